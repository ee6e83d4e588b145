#pragma once
#include "base/bytes.hpp"
#include "base/format_level.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/hlc.hpp"
#include "clock/member_clocks.hpp"
#include "clock/version_vector.hpp"
#include "election/hard_state.hpp"

#include <array>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

// The protocol's messages as plain structs; transport/wire.capnp is their specification.
namespace weft {

struct origin_state { // how far a replica has got with one origin
    replica_id origin{};
    std::uint64_t counter = 0; // highest op counter applied
    run_hash last{};           // hash of the run that ends there

    bool operator==(const origin_state&) const = default;
};

// A state_digest, as messages carry it.
using digest128 = std::array<std::uint64_t, 2>;

// Bits of `features`: what the sender of a Hello can do that others may lack.
inline constexpr std::uint64_t feature_checks = 1;   // bit 0: Check and Digests as below
inline constexpr std::uint64_t feature_election = 2; // bit 1: Raft
inline constexpr std::uint64_t feature_bare_runs =
    4; // bit 2: frames that hold one run and nothing else
inline constexpr std::uint64_t feature_consent = 8;         // bit 3: the bootstrap of an election
inline constexpr std::uint64_t feature_address = 16;        // bit 4: Address
inline constexpr std::uint64_t feature_areas = 32;          // bit 5: frames of areas
inline constexpr std::uint64_t feature_full = 64;           // bit 6: it holds all areas
inline constexpr std::uint64_t feature_presence = 128;      // bit 7: Presence
inline constexpr std::uint64_t feature_forks = 256;         // bit 8: Fork
inline constexpr std::uint64_t feature_pieces = 512;        // bit 9: pieces
inline constexpr std::uint64_t feature_differences = 1'024; // bit 10: Difference
inline constexpr std::uint64_t feature_metered = 2'048;     // bit 11: its line is metered
inline constexpr std::uint64_t feature_wants_log = 4'096;   // bit 12: it wants every change
inline constexpr std::uint64_t feature_wants_difference = 8'192; // bit 13: also on a free line
inline constexpr std::uint64_t feature_quiet = 16'384;           // bit 14: quiet links
inline constexpr std::uint64_t feature_ends_offers = 32'768;     // bit 15: bits 16 to 18 are stated
inline constexpr std::uint64_t feature_offers = 65'536;          // bit 16: offers of areas follow
inline constexpr std::uint64_t feature_is_new = 131'072; // bit 17: it may lack what its cluster has
inline constexpr std::uint64_t feature_state_comes =
    262'144; // bit 18: it awaits data that it knows of
inline constexpr std::uint64_t feature_attachments = 524'288; // bit 19: parts of attachments
// Bit 20: it queues limits::parts_asked_wide_max requests for parts, and knows `ask_archived`.
inline constexpr std::uint64_t feature_many_parts = 1'048'576;
// Bit 21: an idle link between a device and a member has rare pings, also if it is not metered.
inline constexpr std::uint64_t feature_rare_pings = 2'097'152;
// Bit 22: it answers the question whether it has compared all areas.
inline constexpr std::uint64_t feature_comparisons = 4'194'304;
// Bit 23: it knows the map of links.
inline constexpr std::uint64_t feature_link_map = 8'388'608;
// Bit 24: it takes detours, and passes them on if it is a full member.
inline constexpr std::uint64_t feature_detours = 16'777'216;
// Bit 25: it reads by the rules that are stored in the cluster.
inline constexpr std::uint64_t feature_stored_rules = 33'554'432;

struct hello_message { // the first message of both sides
    std::uint16_t protocol_min = 1;
    std::uint16_t protocol_max = 1;
    std::string cluster;
    replica_id id{};
    std::string name;
    std::uint64_t process_nonce = 0;   // random per process: two processes with one id differ in it
    std::vector<origin_state> applied; // sorted by origin
    std::uint32_t codecs = 0;          // bit n: reads codec n
    std::uint64_t features = 0;
    hlc clock{};
    version_vector floor;            // what the sender holds only as state
    std::uint64_t rules_version = 0; // of the rules by which it settles conflicts; 0 for none
    std::vector<member_format> formats = {}; // which formats members read, as far as is known
    std::vector<replica_id> rights; // other ids whose rights on bounded counters it spends; sorted
    std::vector<replica_id> claims; // ids whose rights it is about to claim; sorted
    std::uint64_t cluster_id = 0;   // of its list of members; 0 while it has none
    bool joins = false;      // it looks for a cluster to join, and has no list of members yet
    bool named = false;      // an operator named the reader as its peer
    std::string url = {};    // where other members reach it; empty if it only dials
    std::string region = {}; // as in its entry in the list of members
    bool observer = false;   // as in that entry, too
    std::uint32_t keep_alive_ms = 0;  // if its line is metered, or with bit 21
    std::string token = {};           // of a device, for the listener that it dialed
    std::uint64_t rules_revision = 0; // of stored rules; else 0

    bool operator==(const hello_message&) const = default;
};

// Before Hello on a quiet link: hashes of what the dialer's Hello will list.
struct preface_message {
    std::uint64_t formats = 0;
    std::uint64_t applied = 0;

    bool operator==(const preface_message&) const = default;
};

// Which origins the sender wants on this link, and what it has of them.
struct interest_message {
    bool only_own = false;          // only runs whose origin is the receiver itself
    std::vector<replica_id> except; // otherwise: all origins but these
    version_vector applied;         // what the sender has
    bool resend = false; // runs sent before were dropped: send again what `applied` lacks

    bool operator==(const interest_message&) const = default;
};

// Carries changes. The bytes of a run are passed on as its origin encoded them.
struct runs_message {
    std::vector<shared_bytes> runs; // whole encoded runs, in the sender's log order
    bool bare = false;              // the reader knows feature_bare_runs: one run goes alone
};

// Says what the sender has applied and made durable, and returns credit.
struct ack_message {
    std::vector<version_vector::entry> applied; // what grew since the last ack on this session
    std::vector<version_vector::entry> durable;
    std::uint64_t taken_bytes = 0; // run bytes taken on this session so far: returns credit
    // Somebody at the sender waits until its own changes are durable elsewhere: acknowledge them at once, for
    // a while.
    bool waiting = false;

    bool operator==(const ack_message&) const = default;
};

// Acknowledgements that a member passes on between two others.
struct relay_message {
    struct confirmation { // `member` has the operations of `origin` up to `counter` on its disk
        std::string member;
        replica_id origin{};
        std::uint64_t counter = 0;

        bool operator==(const confirmation&) const = default;
    };
    // Somebody at or behind the sender waits until operations of these ids are durable elsewhere.
    std::vector<replica_id> awaited;
    std::vector<confirmation> confirmed;

    bool operator==(const relay_message&) const = default;
};

// States that one member removed another for good.
struct removal {
    std::string member;
    dot by; // the operation that removed it
    // The last operation of each of the member's ids that was known where it was removed.
    version_vector known;

    bool operator==(const removal&) const = default;
};

// All removals that the sender knows. It is sent to a member that they remove, before that member may send
// anything else.
struct removals_message {
    std::vector<removal> all;

    bool operator==(const removals_message&) const = default;
};

// Tells a member at which URL others reach it. The member asks a linked peer, and the peer tries URLs.
struct address_message {
    std::string
        listens; // the question: a URL with the sender's port, and no address that leads there
    std::string reached; // the answer: this URL leads to the reader
    std::string failed;  // or instead: why no URL was found, for people

    bool operator==(const address_message&) const = default;
};

// Shows that a link is alive. It also measures the round trip, and compares clocks and digests.
struct heartbeat_message {
    std::uint64_t ping = 0; // the sender's clock, to be sent back; 0 in an answer
    std::uint64_t pong = 0; // the ping that this answers, or 0
    clock_report clocks;    // in an answer only its own clock
    version_vector applied; // whole; in an answer only if it is short
    std::uint64_t applied_hash = 0;
    digest128 digest{};                      // of the state at the vector with that hash
    std::vector<member_format> formats = {}; // as in Hello; empty if nothing changed

    bool operator==(const heartbeat_message&) const = default;
};

struct range_digest { // of the keys from `first` on and before `end`
    std::string first;
    std::string end; // empty: there is no end
    digest128 digest{};

    bool operator==(const range_digest&) const = default;
};

struct digests_message {            // where do two states differ?
    std::uint64_t applied_hash = 0; // of the common point of the check that is in progress
    std::vector<range_digest> ranges;
    bool found = false; // these cannot be divided further

    bool operator==(const digests_message&) const = default;
};

// Are two states equal? Both sides freeze theirs, bring the copies to one version vector, and compare there.
struct check_begin {
    version_vector applied; // where the sender's copy stands

    bool operator==(const check_begin&) const = default;
};
// Answers check_begin: where the other side's copy stands.
struct check_answer {
    version_vector applied;

    bool operator==(const check_answer&) const = default;
};
struct check_digest { // of the sender's copy at the common point
    std::uint64_t applied_hash = 0;
    digest128 counted{}; // counted anew from the objects
    digest128 kept{};    // kept up to date while operations were applied

    bool operator==(const check_digest&) const = default;
};
// One step of a comparison of two states.
struct check_message {
    std::uint64_t number = 0; // of the check; the side that begins chooses it
    std::variant<check_begin, check_answer, check_digest, error> step; // an error: it ends

    bool operator==(const check_message&) const = default;
};

struct snapshot_ref { // a snapshot file of one replica id
    log_index at{};
    std::uint64_t size = 0; // of the file; 0 for none

    bool operator==(const snapshot_ref&) const = default;
};

// Asks for bytes of a snapshot of the reader; of its newest one if `snapshot` is empty.
struct state_request {
    snapshot_ref snapshot;
    std::uint64_t from = 0;
    std::uint64_t until = 0;

    bool operator==(const state_request&) const = default;
};

// Answers a state_request: bytes of the snapshot's file from `offset` on.
struct state_chunk {
    snapshot_ref snapshot;
    std::uint64_t offset = 0;
    shared_bytes data;
};

// One step of a difference. wire.capnp says which step uses which field.
struct difference_message {
    // The first three are sent by the taker, the others by the giver.
    enum class step : std::uint8_t { ask, done, declined, offer, part, too_large, lost };
    step what{};
    std::uint64_t number = 0;
    std::uint32_t round = 0;
    std::uint64_t offset = 0;
    std::uint64_t size = 0;
    shared_bytes data = {};
};

// A frame about an area that both sides hold: replica/areas/area_frame.hpp says what is in it.
struct area_message {
    shared_bytes content;
};

// What is not logged: steps of presence, and messages. replica/presence/presence_records.hpp reads the
// records.
struct presence_message {
    shared_bytes records; // empty if the frame only returns credit
    // The cost of all frames that the sender has sent on this session, this one included. A frame with
    // records costs their bytes and limits::presence_frame_cost_bytes.
    std::uint64_t sent = 0;
    std::uint64_t taken = 0; // `sent` of the reader's newest frame that the sender took
};

// About the map of working links. replica/cluster/map_frame.hpp reads the content.
struct link_map_message {
    shared_bytes content;
};

// About a session through relays. replica/detours/detour_frame.hpp reads the content.
struct detour_message {
    shared_bytes content;
    bool is_urgent = false; // it passes what waits for the line. This field is not sent
};

// Whether a replica's history has a run with that end and hash.
enum class finding : std::uint8_t {
    same,
    differs,
    dropped, // its log does not reach back so far
    beyond,  // it has less of that origin
};

// About two histories under one replica id. wire.capnp says which step uses which field.
struct fork_message {
    // What the sender reports or asks for.
    enum class step : std::uint8_t {
        found,
        ask,
        answer,
        wants_state,
        takes_state,
        void_runs,
        cannot_heal
    };
    step what{};
    version_vector verdicts = {};
    std::vector<origin_state> points = {};
    std::vector<finding> findings = {};
    version_vector stamps = {};
    std::uint32_t number = 0;
    bool knows_all_holders = false;
    version_vector archived = {};
    bool archive_unknown = false;
    std::vector<std::string> writers = {};

    bool operator==(const fork_message&) const = default;
};

// How many fork_message::writers there may be.
inline constexpr std::size_t fork_writers_max = 64;

// The longest notice_message::detail.
inline constexpr std::size_t notice_bytes_max = 1024;

struct notice_message { // what the sender holds against the receiver
    errc code{};        // `incompatible` for one that this release does not know
    std::string detail; // for people; cut to notice_bytes_max when it is encoded
    bool fatal = false; // the sender closes the session after it

    bool operator==(const notice_message&) const = default;
};

// A message that only a newer release knows. A session ignores it. It may send an unknown_message back with
// `answer` set, unless this one was an answer itself.
struct unknown_message {
    std::uint16_t discriminant = 0;
    bool answer = false; // the peer does not know our message; else we do not know the peer's

    bool operator==(const unknown_message&) const = default;
};

// Any message of the protocol.
using message =
    std::variant<hello_message, interest_message, runs_message, ack_message, heartbeat_message,
                 notice_message, digests_message, check_message, state_request, state_chunk,
                 relay_message, removals_message, raft_message, address_message, area_message,
                 presence_message, fork_message, difference_message, preface_message,
                 unknown_message, link_map_message, detour_message>;

// Whether it carries changes or parts of a state.
[[nodiscard]] inline bool carries_data(const message& what) {
    const auto* step = std::get_if<difference_message>(&what);
    return std::holds_alternative<runs_message>(what) ||
           std::holds_alternative<state_chunk>(what) ||
           (step != nullptr && step->what == difference_message::step::part);
}

// Encodes `what` as one frame body. `what` must be within base/limits.hpp. An unknown_message is only ever
// sent as an answer. One run costs at most 39 bytes around it, and 1 byte if it is bare.
[[nodiscard]] bytes encode_message(const message& what);

// The same body in parts, to be sent back to back. Large runs are not copied, so many peers can share them.
[[nodiscard]] std::vector<shared_bytes> encode_in_parts(const runs_message& what);
// The same for a frame about an area.
[[nodiscard]] std::vector<shared_bytes> encode_area_in_parts(const area_message& what);

// bad_message for anything that is not a whole, well-formed message within the limits. Runs are
// parts of `body`, not copies; they are not looked into.
[[nodiscard]] result<message> decode_message(shared_bytes body);

} // namespace weft
