@0xa8ca9c0445daf31b;
# What two replicas say to each other: one Message per frame.
#
# A frame is a length, a CRC-32C and a body (base/frame.hpp); the body is one Message in Cap'n
# Proto's stream form: a segment table, then the segments, unpacked.  A reader checks the segment
# table itself before it hands anything to Cap'n Proto, and it sets a traversal limit and a nesting
# limit.  Every bound named here is in base/limits.hpp.  docs/internals/protocol.md walks through a session.
#
# How this page may change:
#   - Fields and members are only ever added, with the next number.  Their default means "as before".
#   - A field that is no longer used keeps its number and tells its story.
#   - New behaviour is agreed in Hello, by protocol range and feature bit, never guessed.
#   - A member that a reader does not know arrives as an unknown discriminant, not as member 0.
#
# A Message that breaks a rule of this page is `bad_message`: the reader closes the session and
# nothing of the message takes effect.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("weft::wire");

struct Message {
  # One frame between two replicas; either may be a release older or newer.

  union {
    unimplemented @0 :UInt16;
    # The sender met this discriminant and does not know it.  May answer any unknown member, which is
    # otherwise passed over; is itself never answered.

    hello @1 :Hello;
    # The first message of both sides, sent at once.  There is one exception: a replica that dials a URL
    # for the first time waits for the other side's Hello, because it may have a link with that replica
    # already, under another URL.

    interest @2 :Interest;
    # Opens the stream towards its sender; a later Interest replaces the earlier one.

    run @3 :Data;
    # Exactly one encoded run (replica/state/change_codec.hpp), as its origin encoded it.  By far the most
    # frequent message of an idle link, so it is a member by itself: 32 bytes around the run, and up
    # to 7 that pad it to a word.  Who says so in Hello gets it barer still: a frame body that begins with
    # the byte 255 is that byte and one run, and no message of this schema.

    runs @4 :List(Data);
    # Several encoded runs, in the order of the sender's log.  At most vector_entries_max of them.

    ack @5 :Ack;
    heartbeat @6 :Heartbeat;
    notice @7 :Notice;
    digests @8 :Digests;
    stateRequest @9 :StateRequest;
    stateChunk @10 :StateChunk;
    check @11 :Check;
    relay @12 :Relay;
    removals @13 :Removals;
    raft @14 :Raft;
    address @15 :Address;
    presence @16 :Presence;
    fork @17 :Fork;
    difference @18 :Difference;
    preface @19 :Preface;

    linkMap @20 :Data;
    # docs/internals/protocol.md, "The map of links".  Only a member whose Hello has bit 23 of `features`
    # gets this.

    detour @21 :Data;
    # docs/internals/protocol.md, "Detours".  Only a member whose Hello has bit 24 of `features` gets this.
  }
}

# ------------------------------------------------------------------------------------------------
# Shared parts

struct Entry {
  # One entry of a version vector: of `replica`, every operation up to `counter` is covered.
  #
  # Lists of entries are sorted by `replica`, strictly; no `counter` is 0; at most
  # vector_entries_max of them.  Vectors that are exchanged stand on run boundaries.

  replica @0 :UInt64;
  counter @1 :UInt64;
}

struct OriginState {
  # An Entry that also says which history it is: two runs that end at the same counter of one origin
  # but differ in `last` are a fork (`dot_reused`).  Lists of these obey the rules of Entry.

  origin @0 :UInt64;
  counter @1 :UInt64;
  last @2 :UInt64;
  # XXH3-64 of the encoded run that ends at `counter`.
}

# ------------------------------------------------------------------------------------------------
# Opening a session

struct Hello {
  # Who the sender is and what it can read.  A reader that finds no common ground says why in a
  # fatal Notice, and closes.

  protocolMin @0 :UInt16 = 1;
  protocolMax @1 :UInt16 = 1;
  # Both sides speak the highest version that lies in both ranges; none is `incompatible`.

  cluster @2 :Text;
  # UTF-8, at most name_bytes_max bytes.  Another cluster than the reader's is `wrong_cluster`.

  id @3 :UInt64;
  # The sender's replica id: one incarnation of a replica.

  name @4 :Text;
  # The member's name, for people and for membership.  UTF-8, at most name_bytes_max bytes.

  processNonce @5 :UInt64;
  # Random per process.  One id with two nonces, both alive, is `duplicate_replica`.

  applied @6 :List(OriginState);
  # How far the sender has got with each origin.  A peer that knows more of the reader's own
  # operations than the reader itself proves that the reader lost the tail of its log.

  codecs @7 :UInt32;
  # Bit n: the sender reads codec n (base/compress.hpp).

  features @8 :UInt64;
  # Bit n: the sender has optional behaviour n.  Bit 0: it knows Check, and answers Digests.  Bit 1: it knows
  # Raft.  Bit 2: it reads bare runs (see `run`).  Nobody sends these to who does not say so.  Bit 3: it
  # consents to who founds a group of voters, in the replicated data.  Bit 4: it knows Address.
  # Bit 5: it reads frame bodies that begin with the byte 254, which are about areas
  # (docs/internals/protocol.md) and no
  # messages of this schema.  Bit 6: it is a full member, and holds all areas.  Bit 7: it knows Presence.
  # Bit 8: it knows Fork.  Bit 9: it knows the frames about pieces, which are no messages of this schema.
  # Bit 10: it knows Difference.  Bit 11: its line is metered.  Bit 12: it takes no difference in place of
  # the log.  Bit 13: it takes one also where no line is metered.  Bit 14: it knows quiet links: Preface,
  # and compressed frames, which are no messages of this schema.

  clock @9 :UInt64;
  # The sender's hybrid logical clock: 48 bits of Unix milliseconds, 16 bits of logical counter.

  floor @10 :List(Entry);
  # What the sender holds only as state: it cannot send these operations.  A reader that lacks any of
  # them asks for the state (StateRequest) before it sends an Interest.

  rulesVersion @11 :UInt64;
  # A hash of the rules by which the sender settles concurrent writes; 0 for none.  They change what is
  # read, never what is stored, so a reader with others goes on, and tells its operator.

  rulesRevision @23 :UInt64;
  # With bit 25: the revision of these rules if they are stored in the cluster; else 0.

  formats @12 :List(MemberFormat);
  # What the sender knows of the formats that members read, its own among them.  A sender whose own entry
  # is missing reads level 1.

  rights @13 :List(UInt64);
  # Replica ids beside `id` whose rights on bounded counters the sender spends: earlier ids of its member,
  # and ids that an operator claimed for it.  Nobody else may spend them.  At most vector_entries_max.

  claims @14 :List(UInt64);
  # Ids whose rights the sender is about to claim.  The reader consents by sending an Interest.  At most
  # vector_entries_max.

  clusterId @15 :UInt64;
  # Names the sender's list of members; 0 while it has none.  If the reader has another list, and the two
  # share no origin of which both have operations, they belong to two clusters: the reader refuses with
  # `wrong_cluster`.  It does not refuse if an operator named one of the two as a peer of the other.

  joins @16 :Bool;
  # The sender was told to join a cluster, and has no list of members yet.  A reader that has none either,
  # and was not told to join, begins one.

  named @17 :Bool;
  # An operator gave the sender the reader's URL as that of a peer.

  url @18 :Text;
  # Where other members reach the sender; empty if it only dials.  A reader whose list of members lacks the
  # sender may enter it with this.  At most url_bytes_max bytes.

  keepAliveMs @21 :UInt32;
  # With bit 11 or 21: the time between two pings that it wants.  The lower of two holds.

  token @22 :Text;
  # Only from a device, to a listener for devices whose key it has checked: the secret of its
  # invitation.  Then `url` is the address that it dialed.  At most name_bytes_max bytes.

  region @19 :Text;
  observer @20 :Bool;
  # The same of its region, and whether it never votes.
}

struct MemberFormat {
  # Which format level (base/format_level.hpp) a member reads.  Nobody writes what a known member cannot
  # read, so every member passes on what it knows of the others.

  member @0 :Text;
  # UTF-8, at most name_bytes_max bytes.
  level @1 :UInt32;
  version @2 :UInt64;
  # Of two statements about a member the higher version holds; of equal ones the lower level.
}

struct Interest {
  # Which origins the sender wants to receive on this link, and from where on.  The receiver of the
  # data decides, so that two links never carry the same runs by accident.

  onlyOwn @0 :Bool;
  # Only runs whose origin is the reader of this message; `except` is then empty.

  except @1 :List(UInt64);
  # Otherwise: all origins but these, because other links bring them.  At most vector_entries_max.

  applied @2 :List(Entry);
  # What the sender of this message has applied: the reader need not send it.

  resend @3 :Bool;
  # The sender dropped runs that it had received on this session, for lack of room or of their causes.
  # The reader forgets what it sent and starts again from the oldest run that `applied` lacks.
  # Otherwise it goes on where it is, and catches up on what the earlier Interest made it pass over.
}

# ------------------------------------------------------------------------------------------------
# The stream

struct Ack {
  # Returns credit and tells progress.  Sent when a quarter of the credit was taken, when something that
  # the peer waits for became durable, and otherwise ack_delay_ms after any of it changed.

  applied @0 :List(Entry);
  # The entries of the applied vector that grew since the last Ack of this session.

  durable @1 :List(Entry);
  # The same of the durable vector: what survives a power cut.  Only this counts for acknowledgements,
  # retention and causal stability.

  takenBytes @2 :UInt64;
  # Bytes of encoded runs taken off this session since it began, applied or not.  The peer starts no
  # run while it has sent credit_bytes more than this.

  waiting @3 :Bool;
  # Somebody at the sender waits for its operations to be durable elsewhere: for ack_at_once_ms from now on
  # each of them that is durable is acknowledged at once.  Said again while they wait.
}

struct Relay {
  # Acknowledgements between members that no link joins: a member between them passes them on.

  awaited @0 :List(UInt64);
  # Somebody at or behind the sender waits for operations of these replica ids to be durable elsewhere: as
  # `waiting` in Ack.  At most vector_entries_max.

  confirmed @1 :List(Confirmed);
  # What the reader awaits, and who has it.  At most vector_entries_max.

  struct Confirmed {
    member @0 :Text;
    # Its name: UTF-8, at most name_bytes_max bytes.
    origin @1 :UInt64;
    counter @2 :UInt64;
    # Of the operations of that origin, those up to this one are durable at the member.
  }
}

struct Removals {
  # Two members may have removed each other while no link joined them.  So a replica that is greeted by a
  # member that it knows as removed sends all removals that it knows.  It accepts no other message before
  # it has the removals of the other side.  Both sides join the two lists, and the link ends.  If the
  # joined list removes neither of them, the next link opens.

  all @0 :List(Removal);
  # At most vector_entries_max.

  struct Removal {
    member @0 :Text;
    # Its name: UTF-8, at most name_bytes_max bytes.
    by @1 :Entry;
    # The operation that removed it.
    known @2 :List(Entry);
    # The last operation of each of the member's replica ids that was known where it was removed.  A
    # removal that the member itself made after these operations is void.
  }
}

struct Heartbeat {
  # Every heartbeat_ms, whatever else is sent; silence_ms_max without any message is a lost link.

  ping @0 :UInt64;
  # A number of the sender's choice that it wants back, usually its monotonic clock; 0 for none.

  pong @1 :UInt64;
  # The `ping` that this heartbeat answers; 0 if it answers none.  A heartbeat with a `ping` is
  # answered at once, by one with `pong` and without `ping`.

  clock @2 :UInt64;
  # The sender's hybrid logical clock.

  wallMs @3 :UInt64;
  # The sender's wall clock, Unix milliseconds.

  applied @4 :List(Entry);
  # The sender's applied vector, whole.  May be empty if it did not change since the last heartbeat of
  # this session, and in an answer.  One that follows the answer to a `ping`, or is in it, holds all that the
  # sender had when that `ping` came.

  appliedHash @5 :UInt64;
  # XXH3-64 over the entries of the applied vector that the digest belongs to, `replica` and then
  # `counter`, each as 8 bytes little-endian; 0 if the sender has no digest to compare right now.

  digestLow @6 :UInt64;
  digestHigh @7 :UInt64;
  # The state digest at that vector.  Equal hashes with different digests mean that the states
  # diverged: both sides report it at once, and look for where with a Check.

  formats @8 :List(MemberFormat);
  # As in Hello.  Empty if nothing changed since the sender said it last in this session.

  agreedMs @9 :UInt64;
  # The median of the sender's own clock and those of the members that are linked with it; of two clocks
  # the earlier.  This and the fields below are only in a heartbeat with a `ping`.

  clocks @10 :UInt32;
  # How many clocks these were.  1 if not more than half of them are within clock_drift_ms_max of
  # `agreedMs`: then nobody can say which clock is right.  0 if the sender does not say.

  ahead @11 :List(ClockAhead);
  # At most clocks_ahead_max.
}

struct ClockAhead {
  # A member whose clock, or whose newest stamp, is more than clock_drift_ms_max ahead of the time.  The
  # members that are linked with it find that out, and tell the others.

  member @0 :Text;
  # Its name: UTF-8, at most name_bytes_max bytes.
  aheadMs @1 :UInt64;
  ageMs @2 :UInt64;
  # Since a member that is linked with it found that.  Forgotten after clock_hearsay_ms_max.
}

struct Check {
  # Brings two states to one version vector and compares them there, while both replicas go on.  Each side
  # freezes a copy of its state; the common point is the join of the vectors that the two copies stand at;
  # each adds to its copy, from its own log, what is missing up to there.  A session has one check at a time.

  number @0 :UInt64;
  # Names this check; chosen by the side that begins it.  While a check is under way, a reader ignores the
  # messages of other checks, except a `begin`.

  union {
    begin @1 :List(Entry);
    # The vector of the sender's copy.  The reader replies with `answer` or `ended`.  If both sides begin
    # at once, the check of the lower replica id goes on: that side ignores the other `begin`, and the
    # other side answers.

    answer @2 :List(Entry);
    # The vector of the other side's copy.  Now both sides know the common point.

    digest :group {
      # Once the sender's copy is at the common point.  Both send it; the states are equal if both pairs are.
      appliedHash @3 :UInt64;
      # Of the common point, as in Heartbeat.
      countedLow @4 :UInt64;
      countedHigh @5 :UInt64;
      # The digest, counted anew from the objects.
      keptLow @6 :UInt64;
      keptHigh @7 :UInt64;
      # The digest as it was kept while operations were applied.
    }

    ended :group {
      # The sender ends the check without an outcome, and why: as in Notice.
      code @8 :Text;
      detail @9 :Text;
    }
  }
}

struct Digests {
  # Digests of parts of the keyspace, after a check has shown that the states differ.  They are counted
  # from the copies at the common point.  The side that began the check sends the first.  The reader
  # compares them with its own, and answers with finer parts of the lowest and of the highest part that
  # differ.  When these cannot be divided, both sides can name the keys, and the check ends.

  appliedHash @0 :UInt64;
  # Of the common point.  A reader that has no such check passes the message over.

  ranges @1 :List(Range);
  # At most digest_ranges_max.

  struct Range {
    first @0 :Text;
    end @1 :Text;
    # The keys from `first` on and before `end`, which is after `first` in byte order, or empty for no
    # end.  UTF-8, each at most key_bytes_max bytes.
    digestLow @2 :UInt64;
    digestHigh @3 :UInt64;
  }

  found @2 :Bool;
  # The sender cannot divide these further; the reader reports and does not answer.
}

# ------------------------------------------------------------------------------------------------
# State transfer: for a reader that the sender's log no longer reaches

struct Snapshot {
  # One of the sender's snapshot files: no two of one replica id have the same `at` and `size`.

  at @0 :UInt64;
  # The log index that it stands at.
  size @1 :UInt64;
  # Of the file, in bytes.
}

struct StateRequest {
  # Asks for bytes of a snapshot file of the reader.  The side that asks keeps what came, so a transfer
  # goes on where a cut link or a restart left it.

  snapshot @0 :Snapshot;
  # If `size` is 0, the newest snapshot is wanted, whichever that is.  If the snapshot is gone, the answer
  # begins at the first byte of the newest one.
  from @1 :UInt64;
  until @2 :UInt64;
  # What is wanted now, half-open; `until` may be beyond the end of the file, and is at most
  # transfer_window_bytes after `from`.  A request that begins where the one before ends extends it.
}

struct StateChunk {
  snapshot @0 :Snapshot;
  offset @1 :UInt64;
  data @2 :Data;
  # At most transfer_chunk_bytes, and inside `size`.  The file's own checksums are verified when it is
  # whole.
}

# ------------------------------------------------------------------------------------------------
# The election of a primary

struct Raft {
  # Between two voters.  election/raft.hpp says when which is sent, and docs/internals/protocol.md what it
  # means.

  what @0 :UInt8;
  # 0 announce, 1 ask, 2 vote, 3 append, 4 takeOver.  A reader passes another one over.
  answer @1 :Bool;
  granted @2 :Bool;
  # Of an answer.
  handedOver @3 :Bool;
  # Of a vote: the leader asked for this election, so voters that still hear the leader may vote, too.

  group @4 :UInt64;
  # The term in which the group of voters was founded.
  from @5 :UInt64;
  to @6 :UInt64;
  # Voter ids: each names one vote file.  `to` is 0 in an announce.
  term @7 :UInt64;

  newestTerm @8 :UInt64;
  newestIndex @9 :UInt64;
  # Of the sender's newest entry.

  committed @10 :UInt64;
  ping @11 :UInt64;
  # Of an append or an ask: the sender's clock.  Its answer gives it back.
  entry @12 :Data;
  # Of an append: the newest entry, if the reader may lack it (election/hard_state.hpp).
  successors @13 :List(UInt64);
  # Of an append: voter ids, in the order in which they are to follow.  At most voters_max.

  operationReplica @14 :UInt64;
  operationCounter @15 :UInt64;
  # The sender's own newest operation.
  load @16 :UInt32;
  # How much of its time the sender is busy, in thousandths.
  fitness @17 :UInt8;
  # Whether the sender can do the work of the primary: 0 fit, 1 doubtful, 2 or more unfit.
}

struct Address {
  # Tells a member where others reach it.  One that listens at all addresses of its machine has a port, and
  # does not know which of the addresses lead to it.  It asks a member that it is linked with.  That one tries
  # the URL that the asker's Hello stated, then the URL at which it dialed the asker, or else the address from
  # which the link came.  It answers with the first of them that leads to the asker.

  listens @0 :Text;
  # The question: the URL at which the sender listens, such as tcp://0.0.0.0:7411.
  reached @1 :Text;
  # The answer: this URL leads to the reader.  Each URL has at most url_bytes_max bytes.
  failed @2 :Text;
  # Or why no URL was found, for people.  At most notice_bytes_max bytes.
}

struct Presence {
  # What is not logged: the newest entries of members, and published messages.  Only a peer whose Hello has
  # bit 7 of `features` gets this, and only once some member has entries or publishes.

  records @0 :Data;
  # Records back to back, as docs/internals/protocol.md describes them; at most presence_frame_bytes_max
  # bytes.  A
  # relay passes the content of a record on as it came.  Empty if the frame only returns credit.

  sent @1 :UInt64;
  # The cost of all frames that the sender has sent on this session, this one included.  A frame with records
  # costs their bytes and presence_frame_cost_bytes.  A reader ignores the records unless `sent` has grown.

  taken @2 :UInt64;
  # `sent` of the reader's newest frame that the sender took.  This returns credit.
}

struct Preface {
  # The first message of a dialer whose last link at that URL was quiet: hashes of its two dictionaries.
  # docs/internals/protocol.md, "Quiet links".

  formats @0 :UInt64;
  applied @1 :UInt64;
}

struct Difference {
  # docs/internals/protocol.md, "Differences".  Only a peer whose Hello has bit 10 of `features` gets this.

  what @0 :UInt8;
  # Of the taker: 0 asks the question `data`, and wants the answer from `offset` on; 1 needs the difference
  # no more; 2 declines it, and wants the log.  Of the giver: 3 offers a difference, and sends no runs until
  # it has ended; 4 has the bytes `data` of an answer of `size` bytes, from `offset` on; 5 says that it is
  # too large; 6 says that it is not kept any more.

  number @1 :UInt64;
  # Names the difference, and salts its hashes.  Even if the taker began it, odd if it was offered.

  round @2 :UInt32;
  # Counts the questions, from 0.

  offset @3 :UInt64;
  size @4 :UInt64;
  data @5 :Data;
}

struct Fork {
  # About two histories under one replica id: docs/internals/protocol.md, "Forks".  Only a peer whose Hello
  # has bit 8
  # of `features` gets this.

  what @0 :UInt8;
  # 0 found: the two sides have two histories, and no run passes between them.
  # 1 ask: which of these `points` are in the reader's history?
  # 2 answer.
  # 3 wantsState: the sender will replace its state by the reader's.  Its next StateRequest is answered with a
  #   snapshot that holds all that the reader has now.
  # 4 takesState: the same, by an operator's word or a verdict.  A reader that doubts its own history gives
  #   its state, too.
  # 5 voidRuns: verdicts name the runs that end at these `points`, and the sender cannot tell whether the
  #   reader has them.  A reader that has one says `found`.
  # 6 cannotHeal: a device tells a member why it does not heal the area; `number` is a `heal_obstacle`.
  # A reader passes another one over.

  verdicts @1 :List(Entry);
  # Of found: the ids that have two histories.  `counter` is 1 more than the number of the sender's newest
  # verdict on that id, and 1 if it has none.
  # Of a device's question: its own lost changes that it can write again.  Of the answer: those of all linked
  # devices.

  points @2 :List(OriginState);
  # Of ask and voidRuns: ends of runs, in any order.  Of answer: how far the sender has got with each origin,
  # as in Hello.  At most vector_entries_max.

  findings @3 :Data;
  # Of answer: a byte for each point that was asked for.  0: the same run ends there.  1: it does not.  2: the
  # log does not reach back so far.  3: the sender has less of that origin.

  stamps @4 :List(Entry);
  # Of answer, for origins with a finding 2: `counter` is a stamp.  No change of that origin that the sender's
  # log has dropped is stamped later.

  number @5 :UInt32;
  # Of ask: counts the sender's questions on this link, from 1.  Of answer: that of the question.  0 from a
  # release that does not number them.

  knowsAllHolders @6 :Bool;
  # Of a member's answer to a device: all holders of the area are linked with the sender, and neither they nor
  # their archives have a change of that device beyond `points`.

  archived @7 :List(Entry);
  # Of an answer to a member's question without points: where the sender's archive has more than the sender.

  archiveUnknown @8 :Bool;
  # Of such an answer: the sender has yet to look into its archive.  The question may be repeated.

  writers @9 :List(Text);
  # Of a device's question: the members that it has met, or of which it has changes that the reader lacks.
  # Of a member's question: members that it is not linked with.  Of the answer: those of them that have
  # nothing of the area beyond `points`.  At most 64.
}

struct Notice {
  # What the sender holds against the reader.

  code @0 :Text;
  # The name of an error code of base/result.hpp, "dot_reused" for one; at most name_bytes_max
  # bytes.  A name and not a number, so that a code of a newer release still tells people something;
  # programs take an unknown one for `incompatible`.

  detail @1 :Text;
  # What, where and why, for people.  UTF-8, at most notice_bytes_max (message.hpp) bytes.

  fatal @2 :Bool;
  # The sender closes the session after this.
}
