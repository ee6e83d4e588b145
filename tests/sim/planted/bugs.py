"""Deliberate bugs: what the simulator must find. See plant.py.

Each is (name, file, text, planted text): the text stands exactly once in the file, and `PLANTED` in what
takes its place is true while that bug is switched on. One name may stand several times: all are one bug.
PLAN_BUGS are looked for in worlds whose members follow plans.
"""

BUGS = [
    # Acknowledgements and durability.
    ("ack_before_durable", "replica/history/durability.cpp",
     "    for (auto& over : waiting_.collect(durable_,",
     "    version_vector here = durable_;\n"
     "    for (dot last : undurable_) if (PLANTED) here.advance(last.replica, last.counter);\n"
     "    for (auto& over : waiting_.collect(here,"),
    ("ack_counts_what_peers_only_applied", "replica/links/session.cpp",
     "    for (const auto& e : ack.durable) their_durable.advance(e.replica, e.counter);",
     "    for (const auto& e : PLANTED ? ack.applied : ack.durable) their_durable.advance(e.replica, e.counter);"),
    ("majority_is_half", "replica/history/acknowledgement.cpp",
     "seen.members() / 2 + 1", "seen.members() / 2 + (PLANTED ? 0 : 1)"),
    ("sent_before_durable", "replica/links/sender.cpp",
     "    if (own && options_.sync == sync_policy::commit &&",
     "    if (!PLANTED && own && options_.sync == sync_policy::commit &&"),
    ("acks_say_applied_is_durable", "replica/links/acks.cpp",
     "durability_.confirmed(), waiting)",
     "PLANTED ? history_.applied() : durability_.confirmed(), waiting)"),
    ("sync_covers_what_came_during_it", "recovery/disk/wal.cpp",
     "    note_sync(outcome, sync_.end, sync_.position);",
     "    note_sync(outcome, PLANTED ? end_ : sync_.end, sync_.position);"),
    ("new_segment_without_directory_sync", "recovery/disk/wal.cpp",
     "    segments_.push_back(std::move(added));\n    ++directory_changes_;",
     "    segments_.push_back(std::move(added));\n    if (!PLANTED) ++directory_changes_;"),
    ("start_trusts_the_page_cache", "recovery/disk/wal.cpp",
     "        if (from >= end) continue;", "        if (PLANTED || from >= end) continue;"),
    ("torn_tail_stays", "recovery/disk/wal.cpp",
     "truncate(segments_.back().size);", "truncate(segments_.back().size + (PLANTED ? 10 : 0));"),

    # Texts and lists.
    ("origin_is_ignored", "crdt/sequence/sequence.cpp",
     "        if (other.after == fresh.after) {", "        if (PLANTED || other.after == fresh.after) {"),
    ("rivals_by_age_and_not_by_author", "crdt/sequence/sequence.cpp",
     "if (authors_[other.author].id < authors_[fresh.author].id) {",
     "if (PLANTED || authors_[other.author].id < authors_[fresh.author].id) {"),
    ("a_split_loses_an_id", "crdt/sequence/sequence.hpp",
     "            out.after = {author, out.clock - 1};",
     "            if (!PLANTED) out.after = {author, out.clock - 1};"),
    ("a_deletion_misses_the_last_item", "crdt/sequence/sequence.cpp",
     "    set_deleted(number, true);\n    merge_with_next(number);",
     "    if (!PLANTED || runs_[number].units < 3) set_deleted(number, true);\n    merge_with_next(number);"),
    ("content_is_removed_too_early", "replica/state/keyspace.cpp",
     "if (undo == nullptr) store.tidy();", "if (PLANTED || undo == nullptr) store.tidy();"),
    ("a_removal_forgets_the_text", "replica/history/local_changes.cpp",
     "encode_ranges(all, items->items().clocks(),",
     "encode_ranges(all, PLANTED ? std::vector<item_range>() : items->items().clocks(),"),

    # Runs, causes, identities.
    ("dependencies_not_checked", "replica/history/history.cpp",
     "            if (applied_.covers(needed)) continue;",
     "            if (PLANTED || applied_.covers(needed)) continue;"),
    ("duplicate_applied", "replica/history/history.cpp",
     "    if (header.end <= expected) {\n        // Only",
     "    if (header.end <= expected && !PLANTED) {\n        // Only"),
    ("gap_applied", "replica/history/history.cpp",
     "    if (header.first > expected)",
     "    if (header.first > expected && !PLANTED)"),
    ("id_kept_after_lost_changes", "recovery/disk/identity.cpp",
     "    if (!log.clean && stored->policy != sync_policy::commit) {",
     "    if (!PLANTED && !log.clean && stored->policy != sync_policy::commit) {"),
    ("id_kept_by_a_copy", "recovery/disk/identity.cpp",
     "    if (!same_directory(stored->where, here))", "    if (!PLANTED && !same_directory(stored->where, here))"),
    ("stamps_come_again_under_one_id", "recovery/open_replica.cpp",
     "    if (decision.keep && known && decisions.basics.clocks",
     "    if (!PLANTED && decision.keep && known && decisions.basics.clocks"),
    ("start_goes_on_from_a_clock_that_was_ahead", "clock/hlc.cpp",
     "    if (seen.ms() > time_ms + limits::clock_drift_ms_max) return false;",
     "    if (!PLANTED && seen.ms() > time_ms + limits::clock_drift_ms_max) return false;"),
    ("clock_goes_back", "clock/hlc.cpp",
     "    last_ = wall_distrusted_ ? next : std::max(next, hlc::at_ms(time_ms));",
     "    last_ = PLANTED ? hlc::at_ms(time_ms) : wall_distrusted_ ? next : std::max(next, hlc::at_ms(time_ms));"),
    ("clock_ignores_what_it_saw", "clock/hlc.cpp",
     "    last_ = std::max(last_, seen);\n    return true;",
     "    if (!PLANTED) last_ = std::max(last_, seen);\n    return true;"),
    ("dependencies_not_stated", "replica/history/open_change.cpp",
     "    run_.begin_change(stamp_, grown);",
     "    if (PLANTED) grown.clear();\n    run_.begin_change(stamp_, grown);"),

    # Liveness of sessions.
    ("repair_never_asks_elsewhere", "replica/links/interests.cpp",
     "        source_of_[e.replica] = s.id;",
     "        if (PLANTED) continue;\n"
     "        source_of_[e.replica] = s.id;"),
    ("no_second_dial", "replica/links/peers.cpp",
     "next_dial = step_.now.after_ms(static_cast<std::int64_t>(delay));",
     "next_dial = PLANTED && entry.dialing.failures > 2 ? instant::never()\n"
     "    : step_.now.after_ms(static_cast<std::int64_t>(delay));"),
    ("passed_over_is_forgotten", "replica/links/sender.cpp",
     "    s.take_interest(incoming);\n",
     "    s.take_interest(incoming);\n"
     "    if (PLANTED && s.caught_up) return;\n"),
    ("silence_is_not_noticed", "replica/links/watchdog.cpp",
     "    if (!s.beats.is_suspect && silent_ms < s.beats.timeouts.silence_ms) return std::nullopt;",
     "    if (PLANTED || silent_ms < limits::silence_ms_max) return std::nullopt;"),
    ("credit_leaks", "replica/links/session.cpp",
     "    flow.acked_bytes = std::max(",
     "    if (!PLANTED) flow.acked_bytes = std::max("),
    ("held_back_runs_are_not_tried_again", "replica/links/receiver.cpp",
     "if (history_.held().runs() > 0) retry_held_back();",
     "if (history_.held().runs() > 0 && !PLANTED) retry_held_back();"),

    # Types.
    ("remove_takes_what_it_did_not_see", "replica/state/keyspace.cpp",
     "[&] { target.join(object::of_type(op.type.kind), nothing_seen{}, seen); });",
     "[&] { if (PLANTED) target = object::of_type(op.type.kind);\n"
     "      target.join(object::of_type(op.type.kind), nothing_seen{}, seen); });"),
    ("lowest_writer_wins", "crdt/register.hpp",
     "std::tie(best->payload.at, best->at) < std::tie(e.payload.at, e.at)",
     "(PLANTED ? best->payload.at > e.payload.at :\n"
     "             std::tie(best->payload.at, best->at) < std::tie(e.payload.at, e.at))"),
    ("siblings_are_dropped", "crdt/dot_store.hpp",
     "        entries_.erase_if([&](const entry& e) { return their_seen.covers(e.at); });\n        insert(",
     "        entries_.erase_if([&](const entry& e) { return PLANTED || their_seen.covers(e.at); });\n        insert("),
    ("reset_takes_concurrent_increments", "crdt/counter.cpp",
     "        mine.reset_sum = theirs.reset_sum;",
     "        mine.reset_sum = PLANTED ? mine.sum : theirs.reset_sum;"),
    ("copy_spends_old_rights", "crdt/bounded_counter.cpp",
     "        if (from_us) rights += static_cast<__int128>(r.gained) - r.spent;",
     "        if (from_us) rights += static_cast<__int128>(r.gained) -\n"
     "                               (PLANTED && r.replica != ids.back() ? 0 : r.spent);"),
    ("old_rights_are_lost", "replica/state/rights.cpp",
     "    spendable_.assign(claimed, earlier_.ids.end());",
     "    spendable_.assign(PLANTED ? earlier_.ids.end() : claimed, earlier_.ids.end());"),
    ("rights_are_not_checked", "crdt/bounded_counter.cpp",
     "    std::uint64_t amount = magnitude(by);\n    if (!spec.spends(by)) {",
     "    std::uint64_t amount = magnitude(by);\n    if (PLANTED) return {};\n    if (!spec.spends(by)) {"),
    ("rollback_leaves_the_digest", "replica/state/keyspace.cpp",
     "    weight_.add(weighed());", "    if (!PLANTED) weight_.add(weighed());"),
    ("subscribers_hear_it_twice", "replica/step/subscribers.cpp",
     "        step.ask(std::move(one));",
     "        if (PLANTED && !what.local) step.ask(weft::notify{one});\n"
     "        step.ask(std::move(one));"),

    # Snapshots, state transfer, retention.
    ("snapshot_before_the_log", "replica/history/snapshots.cpp",
     "    if (durability_.durable_end() >= taken_->header.at) {",
     "    if (PLANTED || durability_.durable_end() >= taken_->header.at) {"),
    ("snapshot_one_run_ahead", "replica/history/history.cpp",
     "    out.header.at = tail_.end();",
     "    out.header.at = PLANTED ? next(tail_.end()) : tail_.end();"),
    ("snapshot_without_sync", "recovery/disk/snapshot.cpp",
     "        if (due) sync();\n        if (out.ended()) return;",
     "        if (due && !PLANTED) sync();\n        if (out.ended()) return PLANTED ? make_visible() : void();"),
    ("segment_dropped_before_its_snapshot", "recovery/disk/wal.cpp",
     "        if (log_index{s.first} > before) break;",
     "        if (!PLANTED && log_index{s.first} > before) break;"),
    ("transfer_resurrects", "replica/state/state_join.cpp",
     "        one.join(theirs != nullptr ? *theirs : object::of_type(type.kind), mine_.seen,\n"
     "                 theirs_.seen);",
     "        one.join(theirs != nullptr ? *theirs : object::of_type(type.kind),\n"
     "                 PLANTED ? version_vector{} : mine_.seen, theirs_.seen);"),
    ("transfer_does_not_catch_up", "replica/history/state_transfer.cpp",
     "    incoming_->at = transfer_phase::catching_up;",
     "    incoming_->at = transfer_phase::catching_up;\n"
     "    if (PLANTED) incoming_->next = history_.tail().end();"),
    ("transfer_makes_all_durable", "replica/history/history.cpp",
     "    durability_.written(durable);",
     "    durability_.written(PLANTED ? applied_ : durable);"),
    ("floor_does_not_rise", "replica/history/history.cpp",
     "    floor_.join(joined.header.floor);",
     "    if (!PLANTED) floor_.join(joined.header.floor);"),
    ("floor_is_not_told", "replica/links/handshake.cpp",
     "    hello.floor = history_.floor();",
     "    if (!PLANTED) hello.floor = history_.floor();"),
    ("transfer_keeps_old_hashes", "replica/history/history.cpp",
     "        known.last = o.last;\n"
     "        if (!o.who.member.empty())",
     "        if (!PLANTED) known.last = o.last;\n"
     "        if (!o.who.member.empty())"),
    ("covered_runs_are_replayed", "replica/history/history.cpp",
     "    if (loaded_.covers({header->origin, header->end - 1})) {",
     "    if (!PLANTED && loaded_.covers({header->origin, header->end - 1})) {"),

    # Digests, and what a directory may have been through.
    ("digest_ignores_stamps", "replica/types/state_digest.cpp",
     "    l.second = stamp.raw;", "    l.second = PLANTED ? 0 : stamp.raw;"),
    ("digest_ignores_spent_rights", "replica/types/state_digest.cpp",
     "            l.second = row.spent;", "            l.second = PLANTED ? 0 : row.spent;"),
    ("digest_ignores_keys", "replica/types/state_digest.cpp",
     "XXH3_64bits(name.data(), name.size()),", "PLANTED ? 0 : XXH3_64bits(name.data(), name.size()),"),
    ("check_goes_beyond_the_point", "replica/links/state_check.cpp",
     "    if (last > wanted) return {};", "    if (!PLANTED && last > wanted) return {};"),
    ("lost_tail_is_not_noticed", "replica/links/forks.cpp",
     "    take_new_id(\"'\" + s.name + \"' knows operation \"",
     "    if (!PLANTED) take_new_id(\"'\" + s.name + \"' knows operation \""),
    ("fork_is_not_noticed", "replica/links/forks.cpp",
     "        if (same) continue;", "        if (PLANTED || same) continue;"),
    ("fork_is_not_noticed", "replica/history/history.cpp",
     "    if (header.previous != last) return forked(",
     "    if (header.previous != last && !PLANTED) return forked("),
    ("header_checksum_is_not_looked_at", "recovery/disk/envelope.cpp",
     "    if (crc32c(out.body, crc32c(counted)) != crc) {",
     "    if (!PLANTED && crc32c(out.body, crc32c(counted)) != crc) {"),
    ("full_disk_takes_writes", "replica/history/local_changes.cpp",
     "    if (durability_.is_stuck() ||",
     "    if ((durability_.is_stuck() && !PLANTED) ||"),
    ("space_is_not_looked_for", "replica/runtime/write_order.cpp",
     "        space_timer_->set(time_.now().after_ms(space_retry_ms));",
     "        if (!PLANTED) space_timer_->set(time_.now().after_ms(space_retry_ms));"),
]

PLAN_BUGS = [
    # Relays.
    ("relay_drops_a_run", "replica/links/sender.cpp",
     "    batch.runs.push_back(run.bytes);\n",
     "    if (!PLANTED || run.origin == ids_.id() || run.first % 16 != 0) batch.runs.push_back(run.bytes);\n"),
    ("sent_back_to_who_sent_it", "replica/links/receiver.cpp",
     "        s.known.advance(header->origin, header->end - 1); // it",
     "        if (!PLANTED) s.known.advance(header->origin, header->end - 1); // it"),
    ("acks_are_not_relayed", "replica/links/acks.cpp",
     "    if (!relays()) return;", "    if (PLANTED || !relays()) return;"),
    ("relayed_acks_say_applied_is_durable", "replica/links/acks.cpp",
     "other.their_durable.at(whose)", "(PLANTED ? other.their_applied : other.their_durable).at(whose)"),

    # Plans.
    ("plans_differ_between_members", "replica/links/membership.cpp",
     "out.push_back(one.what);\n    return out;",
     "{\n        out.push_back(one.what);\n"
     "        if (PLANTED && one.what.name == options_.name) out.back().cost += 5;\n    }\n    return out;"),
    ("plan_of_others_is_not_followed", "replica/links/membership.cpp",
     "    stale_.fill(true);",
     "    stale_ = {true, is_stale(stale::plan) || !PLANTED, true, true};"),
    ("needless_links_stay", "replica/cluster/neighbours.cpp",
     "        if (!p.listed || p.plan.should_link || !p.session) continue;",
     "        if (PLANTED || !p.listed || p.plan.should_link || !p.session) continue;"),
    ("who_was_lost_is_never_trusted_again", "replica/cluster/neighbours.cpp",
     "        if (!on_probation(p) || step_.now < p.plan.trusted_at) continue;",
     "        if (PLANTED || !on_probation(p) || step_.now < p.plan.trusted_at) continue;"),

    # Members.
    ("two_halves_remove_each_other", "replica/state/catalogue.cpp",
     "        return author == removed_at.end() ||", "        return PLANTED || author == removed_at.end() ||"),
    ("void_removal_is_not_pardoned", "replica/links/removals.cpp",
     "    pardoned_.insert(who.id);", "    if (!PLANTED) pardoned_.insert(who.id);"),
    ("who_begins_anew_is_not_listed", "replica/cluster/member_registration.cpp",
     "if (membership_.listed().is_gone(options_.name))",
     "if (!PLANTED && membership_.listed().is_gone(options_.name))"),
    ("who_begins_anew_is_taken_for_the_old_one", "replica/links/membership.cpp",
     "        return !anew &&", "        return (PLANTED || !anew) &&"),
    ("two_lists_of_one_history_stay_apart", "replica/links/hello_verdict.cpp",
     "    return !one_history && !hello.named && !here.named_the_peer;",
     "    return PLANTED || !(one_history || hello.named || here.named_the_peer);"),
    ("what_a_peer_lost_is_awaited", "replica/history/initial_sync.cpp",
     "        known->second = has; ", "        if (!PLANTED) known->second = has; "),
]

# Found by the tests of archives and reverts.
ARCHIVE_BUGS = [
    ("manifest_before_its_objects", "recovery/archive/backup_job.cpp",
     "if (!source_ && parts_.in_flight() == 0) return put_manifest();",
     "if (!source_ && (PLANTED || parts_.in_flight() == 0)) return put_manifest();"),
    ("backup_relies_on_what_expires", "recovery/archive/backup_job.cpp",
     "there->expired.contains(name_of(part->what))",
     "!PLANTED && there->expired.contains(name_of(part->what))"),
    ("expiry_breaks_a_chain", "recovery/archive/expiry.cpp",
     "if (!one->what.base.empty())", "if (!PLANTED && !one->what.base.empty())"),
    ("expiry_deletes_the_base_first", "recovery/archive/expiry.cpp",
     "    std::reverse(gone.begin(), gone.end());", "    if (!PLANTED) std::reverse(gone.begin(), gone.end());"),
    ("any_state_will_do_for_any_moment", "recovery/archive/archive_reader.cpp",
     "if (!upto.covers(has) || !runs_.cover(has, upto)) continue;",
     "if (!PLANTED && (!upto.covers(has) || !runs_.cover(has, upto))) continue;"),
    ("changes_without_their_causes", "recovery/archive/past.cpp",
     "return !applied_.covers({e.replica, e.counter});",
     "return !PLANTED && !applied_.covers({e.replica, e.counter});"),
    ("runs_of_others_are_never_brought", "recovery/archive/run_shipper.cpp",
     "next_ < take_all_ ||", "(!PLANTED && next_ < take_all_) ||"),
    ("a_gap_stays", "recovery/archive/archiver.cpp",
     "if (!runs_->lacking().empty()) {", "if (!PLANTED && !runs_->lacking().empty()) {"),
    ("half_restored_directory_starts", "recovery/archive/restore.cpp",
     "    if (std::find(names->begin(), names->end(), half_restored) == names->end()) return {};",
     "    if (PLANTED || std::find(names->begin(), names->end(), half_restored) == names->end()) return {};"),
    ("two_histories_in_one_archive", "recovery/archive/repository.cpp",
     "if (who.restored_from.contains(", "if (!PLANTED && who.restored_from.contains("),
    ("restored_cluster_loses_its_rights", "recovery/archive/restore.cpp",
     "who.earlier.add(o.id, true);", "who.earlier.add(o.id, !PLANTED);"),
    ("revert_undoes_what_is_written_meanwhile", "replica/history/undo_plan.cpp",
     "out = out || !begun_at_.covers(at);", "out = out || (!PLANTED && !begun_at_.covers(at));"),
    ("revert_takes_back_new_increments", "replica/history/undo_plan.cpp",
     " : count(of.begun);", " : count(PLANTED ? of.now : of.begun);"),
    ("interrupted_revert_repeats_itself", "recovery/archive/revert.cpp",
     "next_ = resumes_ ? keys_.upper_bound", "next_ = resumes_ && !PLANTED ? keys_.upper_bound"),
]

# Found by the voters of tests/election, and by the simulated clusters that elect.
ELECTION_BUGS = [
    ("vote_leaves_before_it_is_on_disk", "election/raft.cpp",
     "    once_stored(answer_to(received, good));",
     "    if (PLANTED) return out_.push_back(answer_to(received, good));\n    once_stored(answer_to(received, good));"),
    ("entry_is_confirmed_before_it_is_on_disk", "election/raft.cpp",
     "    once_stored(answer_to(received, true));",
     "    if (PLANTED) return out_.push_back(answer_to(received, true));\n    once_stored(answer_to(received, true));"),
    ("entry_of_an_old_term_is_committed", "election/raft.cpp",
     "    leader_ = mine_.self;\n", "    leader_ = mine_.self;\n    if (PLANTED) committed_ = mine_.newest.at;\n"),
    ("older_log_gets_the_vote", "election/raft.cpp",
     "    bool good = received.term == mine_.term && free && received.newest",
     "    bool good = received.term == mine_.term && free && (PLANTED || received.newest"),
    ("older_log_gets_the_vote", "election/raft.cpp",
     ">= mine_.newest.at;\n    if (good && mine_.voted_for", ">= mine_.newest.at);\n    if (good && mine_.voted_for"),
    ("two_votes_in_one_term", "election/raft.cpp",
     "    bool free = mine_.voted_for", "    bool free = PLANTED || mine_.voted_for"),
    ("own_vote_counts_before_it_is_on_disk", "election/raft.cpp",
     "    bool own = role_ ==", "    bool own = PLANTED || role_ =="),
    ("half_is_a_majority", "election/hard_state.hpp",
     "return voters.size() / 2 + 1;", "return voters.size() / 2 + (PLANTED ? 0 : 1);"),
    ("vote_is_forgotten_at_a_restart", "election/raft.cpp",
     "    now_ = missed_at_ = now;",
     "    if (PLANTED) mine_.voted_for = {};\n    now_ = missed_at_ = now;"),
    ("late_entry_replaces_a_newer_one", "election/raft.cpp",
     "    if (!received.entry.empty() && received.newest > mine_.newest.at) {",
     "    if (!received.entry.empty() && (PLANTED || received.newest > mine_.newest.at)) {"),
    ("new_term_is_not_stored", "election/raft.cpp",
     "    mine_.voted_for = {};\n    changed();", "    mine_.voted_for = {};\n    if (!PLANTED) changed();"),
    ("voters_change_before_the_last_change_holds", "election/raft.cpp",
     "(mine_.newest.at.term < mine_.term || committed());",
     "(PLANTED || mine_.newest.at.term < mine_.term || committed());"),
    ("program_starts_before_the_old_one_ended", "replica/primary/job_lease.cpp",
     "    starts_at_ = last.released ?", "    starts_at_ = PLANTED || last.released ?"),
    ("role_is_released_while_an_older_program_runs", "replica/primary/handover.cpp",
     "== 0 && context_.now() >= jobs_.starts_at();", "== 0 && (PLANTED || context_.now() >= jobs_.starts_at());"),
    ("confirmation_skips_the_voters_disks", "replica/member/election_waits.cpp",
     "if (is_settled(area, what.names)) return;", "if (PLANTED || is_settled(area, what.names)) return;"),
    ("confirmation_skips_the_heartbeat", "replica/primary/token_proofs.cpp",
     "raft_.majority_heard() >= **one.stored_at", "(PLANTED || raft_.majority_heard() >= **one.stored_at)"),
    ("primary_serves_before_it_has_caught_up", "replica/primary/catch_up.cpp",
     "if (names.empty()) return end();", "if (PLANTED || names.empty()) return end();"),
    ("disk_that_hangs_keeps_the_role", "replica/primary/vote_writer.cpp",
     "    if (!raft_.leads() || raft_.followers().empty()) return;",
     "    if (PLANTED || !raft_.leads() || raft_.followers().empty()) return;"),
    ("shorter_times_count_at_once", "replica/primary/leadership.cpp",
     "next.runs_on_ms = settled ? own_ms", "next.runs_on_ms = PLANTED || settled ? own_ms"),
    ("lease_grows_before_others_know", "replica/primary/known_record.cpp",
     "if (newest_.group != 0 && !raft_.leads())", "if (newest_.group != 0 && (PLANTED || !raft_.leads()))"),
    ("token_is_used_again_after_a_restore", "replica/primary/group_bootstrap.cpp",
     "by_clock = context_.readings.wall_ms + ", "by_clock = (PLANTED ? 0 : context_.readings.wall_ms) + "),
    ("primary_without_a_majority_goes_on", "election/raft.cpp",
     "if (leads_until() <= now)", "if (!PLANTED && leads_until() <= now)"),
]

# They are looked for in worlds with `--areas`.
AREA_BUGS = [
    # Taking an area.
    ("area_readable_before_whole", "replica/cluster/area_holders.cpp",
     "        if (!history_.applied().covers(s.greeting.their_start)) return false;",
     "        if (!PLANTED && !history_.applied().covers(s.greeting.their_start)) return false;"),
    ("area_comes_run_by_run", "replica/links/interests.cpp",
     "    bool whole = s.greeting.gives_whole &&", "    bool whole = !PLANTED && s.greeting.gives_whole &&"),
    ("deleted_key_returns_with_the_area", "recovery/disk/transfer.cpp",
     "std::exchange(job_->mine.objects, {}), job_->mine.header.vector()}",
     "std::exchange(job_->mine.objects, {}),\n"
     "PLANTED && cluster_.find('/') != std::string::npos ? version_vector{} : job_->mine.header.vector()}"),
    ("what_is_not_held_reads_empty", "replica/areas/area_set.cpp",
     "    if (!holds(name)) return fail(",
     "    if (!PLANTED && !holds(name)) return fail("),
    ("digest_counts_what_is_not_held", "replica/api/replica.cpp",
     "        out->audit_bytes = driver_->storage().audits().size_bytes();",
     "        if (PLANTED) out->digest.words[0] += out->areas.objects;\n"
     "        out->audit_bytes = driver_->storage().audits().size_bytes();"),

    # Giving one up.
    ("release_before_the_office_has_all", "replica/areas/area_release.cpp",
     "    bool full_has_all = false;", "    if (PLANTED) return std::nullopt;\n    bool full_has_all = false;"),
    ("release_counts_what_the_office_only_applied", "replica/areas/area_release.cpp",
     "        c.links.acks.ask_for_durable(s);",
     "        if (PLANTED && s.their_applied.covers(*target)) return std::nullopt;\n"
     "        c.links.acks.ask_for_durable(s);"),
    ("release_keeps_rights", "replica/areas/area_release.cpp",
     "    for (const held_rights& one : all) {",
     "    if (PLANTED) return {};\n    for (const held_rights& one : all) {"),
    ("release_leaves_bytes", "recovery/disk/volume_files.cpp",
     "    if (!log_.segments().empty()) scrub_before_", "    if (!PLANTED && !log_.segments().empty()) scrub_before_"),
    ("release_leaves_the_name", "replica/areas/area_set.cpp",
     "    joints_.forget(name);", "    if (!PLANTED) joints_.forget(name);"),

    # Changes in several areas.
    ("parts_are_applied_one_by_one", "replica/areas/joint_changes.cpp",
     "    if (change.ready.size() >= change.parts) return true;",
     "    if (PLANTED || change.ready.size() >= change.parts) return true;"),
    ("parts_lie_in_several_records", "replica/areas/joint_changes.cpp",
     "before_record_ends() {\n    before_record();", "before_record_ends() {\n    if (!PLANTED) before_record();"),
    ("two_common_parts_share_a_record", "replica/areas/joint_changes.cpp",
     "    if (parts.front().area.empty())", "    if (!PLANTED && parts.front().area.empty())"),
    ("common_part_is_logged_first", "replica/areas/joint_changes.cpp",
     "    if (!syncs_before_common_) return {};", "    if (PLANTED || !syncs_before_common_) return {};"),
    ("record_counts_without_the_common_part", "replica/areas/joint_changes.cpp",
     "store_.depend_on(one.last);", "if (!PLANTED) store_.depend_on(one.last);"),

    # Who hears of an area, and when.
    ("gateways_offer_areas_to_all", "replica/areas/area_links.cpp",
     "(!std::binary_search(holders.begin(), holders.end(), peer.name) ||",
     "((!PLANTED && !std::binary_search(holders.begin(), holders.end(), peer.name)) ||"),
    ("parts_name_areas_that_are_not_held", "replica/areas/area_links.cpp",
     "{ return !peer.has(one.area); }", "{ return !PLANTED && !peer.has(one.area); }"),
    ("closed_area_misses_changes", "replica/areas/area_links.cpp",
     "        if (own.hash != hash ||", "        if ((!PLANTED && own.hash != hash) ||"),
    ("idle_channel_is_opened_again", "replica/areas/area_links.cpp",
     "    if (!ours.idle && !theirs.idle)", "    if (PLANTED || (!ours.idle && !theirs.idle))"),

    # Starts and syncs.
    ("summary_is_trusted_after_a_crash", "replica/areas/area_set.cpp",
     "        if (!area.summary.closed ||",
     "        if ((!PLANTED && !area.summary.closed) ||"),
    ("restored_area_keeps_its_id", "replica/areas/area_set.cpp",
     "    how.copied = doubted.copies", "    how.copied = !PLANTED && doubted.copies"),
    ("areas_are_acknowledged_before_the_sync", "recovery/disk/volume.cpp",
     "{ return goal <= log_.durable(); }", "{ return PLANTED || goal <= log_.durable(); }"),
]

VALUE_BUGS = [
    # Numbers.
    ("write_takes_increments_it_did_not_see", "crdt/summed_register.cpp",
     "    body_->writes.write(std::move(fresh), seen);",
     "    body_->writes.write(std::move(fresh), seen);\n    if (PLANTED) body_->rows.clear();"),
    ("write_does_not_say_what_it_takes", "replica/history/local_values.cpp",
     "    if (rows.empty()) return {};", "    if (PLANTED || rows.empty()) return {};"),
    ("join_forgets_what_was_taken", "crdt/summed_register.cpp",
     "        take_from(newer, *mine);", "        if (!PLANTED) take_from(newer, *mine);"),
    ("leftovers_stay_for_ever", "replica/history/history.cpp",
     "    if (op.what == action::reset && is_register(op.type.kind)",
     "    if (!PLANTED && op.what == action::reset && is_register(op.type.kind)"),
    # Documents.
    ("offline_words_bring_a_document_back", "replica/state/keyspace.cpp",
     "    is_lost_ = write == standing::dead;", "    is_lost_ = !PLANTED && write == standing::dead;"),
    ("remove_leaves_what_it_did_not_see", "crdt/object.cpp",
     "    if (!other.partial_) end_creations(",
     "    if (!other.partial_ && !(PLANTED && their_seen.writer())) end_creations("),
    ("state_brings_a_document_back", "crdt/object.cpp",
     "    if (!partial_ && loses_creations(", "    if (!PLANTED && !partial_ && loses_creations("),
    ("remove_takes_what_saw_another_creation", "crdt/document.cpp",
     "    std::string place;\n    lost.take_from(",
     "    if (PLANTED) for (auto& e : lost.all) e.second.end = nullptr;\n    std::string place;\n    lost.take_from("),
    # Expiry.
    ("read_does_not_look_at_the_time", "replica/api/replica.cpp",
     "        if (due.size() == 0 ||", "        if (PLANTED || due.size() == 0 ||"),
    ("earlier_moment_holds", "crdt/expiry.hpp",
     "set_ms = std::max(set_ms, e.payload);",
     "set_ms = PLANTED && set_ms > 0 && e.payload > 0 ? std::min(set_ms, e.payload) : std::max(set_ms, e.payload);"),
    ("survivor_loses_its_moment", "replica/state/keyspace_expiry.cpp",
     "    if (op.moment < 0) moments.carry(", "    if (!PLANTED && op.moment < 0) moments.carry("),
    ("write_keeps_what_had_expired", "replica/history/local_expiry.cpp",
     "never_ms); !written) return written;", "never_ms); !written || PLANTED) return written;"),
    ("wrong_clock_deletes", "replica/links/expiry.cpp",
     "        if (name == options_.name) continue;\n        holder_report",
     "        if (PLANTED || name == options_.name) continue;\n        holder_report"),
    ("wrong_clock_deletes", "replica/links/expiry.cpp", "    bool is_trusted =", "    bool is_trusted = PLANTED ||"),
    ("removed_key_keeps_its_moment", "replica/history/local_changes.cpp",
     "    return removes_key ? drop", "    return removes_key && !PLANTED ? drop"),
]

# They are looked for in worlds with `--presence`.
PRESENCE_BUGS = [
    ("message_is_told_twice", "replica/presence/messages.cpp",
     "    if (before != seen.end() && what.number < before->second) return false;",
     "    if (before != seen.end() && what.number + (PLANTED ? 1 : 0) < before->second) return false;"),
    ("older_step_replaces_a_newer_one", "replica/presence/presence.cpp",
     "step->number <= held->second.step->number) return;",
     "(PLANTED ? step->number == held->second.step->number : step->number <= held->second.step->number)) return;"),
    ("relay_prolongs_a_step", "replica/presence/presence.cpp",
     "step_.now.after_ms(-age_ms), onward);", "step_.now.after_ms(PLANTED ? 0 : -age_ms), onward);"),
    ("idle_member_makes_no_steps", "replica/presence/presence.cpp",
     "own_.entries.empty() ? instant::never()", "PLANTED || own_.entries.empty() ? instant::never()"),
]

# These need `--presence --areas`.
AREA_PRESENCE_BUGS = [
    ("message_does_not_wait_for_channels", "replica/presence/messages.cpp",
     "    while (options_.is_common() &&", "    while ((PLANTED || options_.is_common()) &&"),
]

# In the rules by which a device heals. They are looked for in worlds with `--features all`.
HEALING_BUGS = [
    ("heals_without_all_holders", "replica/resets/heal_check.cpp",
     "    if (!found.knows_all_holders)", "    if (!PLANTED && !found.knows_all_holders)"),
    ("heals_beside_an_admissible_run", "replica/resets/heal_check.cpp",
     "(has_admissible_run(all) ||", "((!PLANTED && has_admissible_run(all)) ||"),
    ("healing_drops_work_of_others", "replica/resets/heal_check.cpp",
     "    if (is_loss_accepted(found))", "    if (PLANTED || is_loss_accepted(found))"),
]

# In the map of links. They are looked for in sparse worlds.
MAP_BUGS = [
    ("lost_link_is_not_withdrawn", "topology/link_record.cpp",
     "if (!is_removal(*old)) changed", "if (!PLANTED && !is_removal(*old)) changed"),
    ("common_neighbours_rely_on_each_other", "topology/link_map.cpp",
     "return first->nonce == nonce_;", "return !PLANTED && first->nonce == nonce_;"),
    ("edge_is_never_a_bridge", "replica/cluster/map_exchange.cpp",
     "is_needed = true;", "is_needed = !PLANTED;"),
    ("links_are_closed_without_rank", "topology/link_survey.cpp",
     "return std::tuple(l.is_blocked, l.is_unwanted,",
     "return std::tuple(l.is_blocked, l.is_unwanted, PLANTED && (l.one == self_ || l.other == self_),"),
    ("the_majority_does_not_search", "replica/cluster/link_search.cpp",
     "    if (next == nullptr) return nullptr;",
     "    if (next == nullptr || (PLANTED && !is_minority_)) return nullptr;"),
]

# In calls through relays. They are looked for in worlds with `--relays`.
RELAY_BUGS = [
    ("poll_passes_over_relayed_members", "replica/links/holder_poll.cpp",
     "return s != nullptr && has_answered(*s);", "return s == nullptr ? PLANTED : has_answered(*s);"),
    ("claim_overlooks_relayed_rights", "replica/links/rights_claims.cpp",
     "if (!s.open) continue;", "if (!s.open || (PLANTED && s.detour)) continue;"),
    ("relayed_wait_skips_areas", "replica/detours/areas_wait.cpp", "giver != 0", "giver != 0 && !PLANTED"),
    ("old_primary_takes_the_new_token", "replica/primary/known_record.cpp",
     "cluster_.copy.token <= newest_.token", "(PLANTED || cluster_.copy.token <= newest_.token)"),
]

# Where two features meet. They are looked for in worlds with `--features all`.
FEATURE_BUGS = [
    ("new_member_does_not_wait_for_offers", "replica/links/handshake.cpp",
     "    if (may_offer && ", "    if (!PLANTED && may_offer && "),
    ("new_members_believe_each_other", "replica/cluster/area_holders.cpp",
     "asked = asked || !needs_whole ||", "asked = asked || PLANTED || !needs_whole ||"),
    ("new_member_forgets_its_wait", "replica/areas/stored_discovery.cpp",
     "    start(stored_);", "    if (!PLANTED) start(stored_);"),
    ("restore_names_a_run_that_waits", "recovery/archive/past.cpp",
     "    into = {std::move(run), std::move(*decoded), 0};",
     "    if (PLANTED) origin_of(origin).last = hash_of(run.view);\n"
     "    into = {std::move(run), std::move(*decoded), 0};"),
    ("removal_waits_for_no_holder", "replica/links/expiry.cpp",
     "        holder_report its = report_of(state, name);",
     "        if (PLANTED) continue;\n        holder_report its = report_of(state, name);"),
    ("write_carries_no_moment", "replica/history/local_expiry.cpp",
     "    if (is_plain && emptied_.empty() &&", "    if (!PLANTED && is_plain && emptied_.empty() &&"),
    ("write_carries_no_moment", "replica/history/local_expiry.cpp",
     "    if (moment_ms != never_ms) op.moment",
     "    if (!PLANTED && moment_ms != never_ms) op.moment"),
    ("fork_loses_its_changes", "replica/resets/mender.cpp",
     "done = c.data.rejoin_replay.write_own(all, wall_ms);",
     "done = PLANTED ? rejoin_replay::outcome{} : c.data.rejoin_replay.write_own(all, wall_ms);"),
    ("backup_has_each_area_at_its_turn", "recovery/archive/area_backup_run.cpp",
     "        if (end.area && area_hash(", "        if (!PLANTED && end.area && area_hash("),
    ("restore_believes_a_slow_clock", "recovery/archive/area_moments.cpp",
     "wall_ms_, contacts_);", "wall_ms_, PLANTED ? std::vector<contact>() : contacts_);"),
    ("release_waits_for_one_office", "replica/areas/area_release.cpp",
     "    const dot last = c.data.history.last_operation();",
     "    if (PLANTED) return std::nullopt;\n    const dot last = c.data.history.last_operation();"),
    ("not_here_yet_reads_as_absent", "replica/api/transaction.cpp",
     "|| reads_blind_) return {};", "|| reads_blind_ || PLANTED) return {};"),
    ("message_overtakes_its_write", "replica/presence/earlier_writes.cpp",
     "    return (one.area == 0 ? applied_", "    return PLANTED || (one.area == 0 ? applied_"),
    # Devices
    ("device_releases_its_only_copy", "replica/areas/area_release.cpp",
     "keeps_own ?", "keeps_own && !PLANTED ?"),
    ("uploaded_ignores_closed_areas", "replica/member/pending_work.cpp",
     "        work = pending_while_closed(areas_, area);",
     "        if (!PLANTED || !device_) work = pending_while_closed(areas_, area);"),
    ("confirmations_survive_a_restore", "replica/links/confirmations.cpp",
     "    if (shown) earlier.meet(*shown);",
     "    if (PLANTED && options_.is_device()) earlier = confirmed_; else if (shown) earlier.meet(*shown);"),
    ("confirmations_survive_a_restore", "replica/links/confirmations.cpp",
     "WEFT_CHECK(!shown ||", "WEFT_CHECK(PLANTED || !shown ||"),
    # Attachments
    ("uploaded_ignores_files", "replica/member/pending_work.cpp",
     "        ++into.attachments;", "        if (PLANTED) return;\n        ++into.attachments;"),
    ("release_waits_for_no_file", "replica/areas/area_release.cpp",
     "        if (!so_far->waits_for)\n", "        if (!so_far->waits_for && !PLANTED)\n"),
    ("restore_hides_missing_files", "recovery/archive/attachment_restore.cpp",
     "        if (report.lost_attachments++ <", "        if (!PLANTED && report.lost_attachments++ <"),
]

PAGING_BUGS = [
    ("timer_is_not_packed", "replica/state/state_image.cpp",
     "    if (here.at.timer()) timer_", "    if (here.at.timer() && !(PLANTED && bytes_target_ == SIZE_MAX)) timer_"),
    ("removed_key_stays_packed", "replica/state/paging/cold_keys.cpp",
     "(key) != nullptr) stale.push_back", "(key) != nullptr && !PLANTED) stale.push_back"),
    ("cold_keys_do_not_expire", "replica/state/keyspace_paging.cpp",
     "if (cold_) cold_->thaw_due", "if (cold_ && !PLANTED) cold_->thaw_due"),
    ("eviction_compares_digests", "replica/state/paging/cold_keys.cpp",
     "    const std::size_t parts_size = into.scratch.size();",
     """    const key_block* block = PLANTED ? table_.block_of(key) : nullptr;
    if (block != nullptr && into.scratch.size() > 0 && block_reader(*block).find(key)) {
        block_reader in(*block);
        const packed_key old = *in.find(key);
        keyspace was;
        (void)read_image_chunk(old.parts, [&](image_part&& part) {
            was.load(part.path, part.type, std::move(part.fragment));
            return result<void>();
        });
        if (was.digest() == moved.digest) {
            into.scratch.clear(), into.scratch.raw(old.parts);
            into.field_sizes.clear(), into.field_sizes.raw(old.field_sizes);
        }
    }
    const std::size_t parts_size = into.scratch.size();"""),
    ("eviction_keeps_the_old_form", "replica/state/paging/block_table.cpp",
     "set_union(changes, kept,",
     "set_union(PLANTED ? decltype(changes)(kept) : changes, PLANTED ? changes : decltype(changes)(kept),"),
]
