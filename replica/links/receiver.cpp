#include "replica/links/receiver.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "base/shell_word.hpp"
#include "resolve/decision_pass.hpp"

namespace weft {
namespace {

// Whether a run is a change of replica/bundle_facts.hpp. Users do not see it counted.
bool is_run_of_facts(byte_view run) {
    auto decoded = decode_run(run);
    return decoded && !(*decoded)->operations.empty() &&
           (*decoded)->operations.back().path.front() == bundle_facts_key;
}

} // namespace

receiver::receiver(const engine_options& options, step_context& step, const own_ids& ids,
                   durability& durability, history& history, const membership& membership,
                   sessions& sessions, holders& holders, session_teardown& session_teardown,
                   acks& acks, forks& forks)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      membership_(membership), sessions_(sessions), holders_(holders), teardown_(session_teardown),
      acks_(acks), forks_(forks) {}

void receiver::on_runs(session& s, const runs_message& runs) {
    const decision_pass pass;
    peer_entry* entry = sessions_.entry_of(s);
    for (const shared_bytes& run : runs.runs) {
        s.flow.taken_bytes += run.view.size();
        // Events for subscribers carry whole paths, which a run does not repeat. So a small frame may need
        // much memory.
        if (history_.has_many_events() || s.stands_still() || forks_.mends() ||
            !durability_.admits(run.view)) {
            s.interest.ask_resend = true;
            continue;
        }
        s.flow.last_run_at = step_.now;
        auto header = read_run_header(run.view);
        if (!header) {
            error why = header.error();
            why.detail = s.name + " (" + s.url + "): " + why.detail;
            if (entry != nullptr) entry->blocked = why;
            step_.report(severity::error, "session.bad_run", to_string(why));
            return teardown_.drop(s.id, why, true);
        }
        s.flow.saved_bytes += header->saved_bytes(run.view.size());
        s.known.advance(header->origin, header->end - 1); // it need not come back
        if (s.interest.unreadable.contains(header->origin)) continue;
        auto taken = history_.take(*header, run);
        if (!taken) {
            if (!on_refused_run(s, header->origin, taken.error())) return;
            continue;
        }
        if (taken->ahead) notify_clock_ahead(header->origin);
        if (taken->what == run_outcome::applied) {
            if (entry != nullptr) entry->traffic.changes_in += header->changes;
            session_id link = s.id;
            if (history_.held().runs() > 0) retry_held_back();
            if (sessions_.find(link) == nullptr) return;
        } else if (taken->what == run_outcome::duplicate) {
            if (entry != nullptr) ++entry->traffic.duplicate_runs;
        } else {
            forks_.note_more(s, header->origin, header->end - 1);
            if (history_.hold_back(*header, {run, s.id, step_.now, taken->missing})) continue;
            s.interest.ask_resend = true;
            s.interest.repairing = true;
        }
    }
    if (step_.now < s.acks.at_once_until) durability_.ask_for_sync();
    // interests::check_for_repair asks again for runs that were dropped. Asking at once would loop without a
    // pause if the peer has more than can be held back.
    // An area that is catching up acknowledges at once, because other areas wait for it.
    bool hurries = !options_.is_common() && !s.caught_up;
    if (hurries || s.flow.taken_bytes - s.acks.reported_bytes >= limits::credit_bytes / 4) {
        acks_.send(s);
    } else {
        acks_.send_soon();
    }
}

// False if all sessions were closed.
bool receiver::on_refused_run(session& s, replica_id origin_id, const error& why) {
    if (why.code == errc::dot_reused) return forks_.found(s, origin_id, why);
    // A run that does not decode may have been damaged by this peer: others may have it whole.
    s.interest.unreadable.insert(origin_id);
    bool newer = s.greeting.reads > format_level;
    sessions_.block(
        s, newer ? error{errc::incompatible, "it is of a newer release, and sends what this one "
                                             "cannot read: upgrade weft here (" +
                                                 why.detail + ")"}
                 : why);
    return true;
}

void receiver::retry_held_back() {
    history_.retry_held_back(
        [this](session_id from, const run_header& header, const result<taken_run>& taken) {
            if (taken && taken->ahead) notify_clock_ahead(header.origin);
            session* s = sessions_.find(from);
            if (s == nullptr) return;
            if (!taken && taken.error().code == errc::disk_full) {
                s->interest.ask_resend = true;
                return;
            }
            if (!taken) return (void)on_refused_run(*s, header.origin, taken.error());
            peer_entry* entry = sessions_.entry_of(*s);
            if (entry != nullptr && taken->what == run_outcome::applied)
                entry->traffic.changes_in += header.changes;
        });
}

void receiver::notify_clock_ahead(replica_id whose) {
    for (const auto& [id, s] : sessions_) {
        if (!s.open || s.their_id != whose) continue;
        sessions_.send(
            s, notice_message{
                   errc::clock_ahead,
                   "your clock is ahead of ours by more than the bound; check its time source",
                   false});
    }
}

void receiver::on_brought(const brought_runs& brought) {
    const bundle_content& from = brought.what;
    brought_runs::answer& out = *brought.answer_box;
    auto refuse = [&](errc code, std::string why) { out.refused = error{code, std::move(why)}; };
    if (from.cluster != options_.cluster) {
        std::string own = options_.cluster;
        if (own.ends_with("/" + options_.area)) own.resize(own.size() - options_.area.size() - 1);
        if (from.cluster.starts_with(own + "/")) {
            std::string area = from.cluster.substr(own.size() + 1);
            return refuse(errc::wrong_cluster, "the bundle is of area '" + area +
                                                   "': apply it there, with --area " +
                                                   word_for_shell(area));
        }
        if (from.cluster == own)
            return refuse(errc::wrong_cluster,
                          "the bundle is of the common area: apply it without --area");
        return refuse(errc::wrong_cluster, "the bundle is of cluster '" + from.cluster +
                                               "', here is '" + options_.cluster + "'");
    }
    if (from.cluster_id != 0 && membership_.listed().id != 0 &&
        from.cluster_id != membership_.listed().id)
        return refuse(errc::wrong_cluster, "the bundle is of another cluster of that name");
    if (membership_.was_removed(from.member, from.id, {}))
        return refuse(errc::wrong_cluster, removal_of_member(from.member).detail);
    std::uint64_t size = 0;
    for (const shared_bytes& run : from.runs) size += run.view.size();
    if (durability_.disk_full() || !durability_.claim_space(disk_use::growth, size))
        return refuse(errc::disk_full, "no space for the log; free some, then try again");
    if (forks_.mends())
        return refuse(errc::outdated, "this replica is starting afresh; try again afterwards");
    if (std::uint64_t theirs = from.has.at(ids_.id()); theirs >= history_.own().next_counter()) {
        forks_.take_new_id("a bundle of '" + from.member + "' knows operation " +
                               std::to_string(theirs) + " of it, here are only " +
                               std::to_string(history_.own().next_counter() - 1) +
                               ": the end of the log was lost and comes back with bundles",
                           false);
    }
    holders_.note_brought(from.member, from.has);
    for (const shared_bytes& run : from.runs) {
        auto header = read_run_header(run.view);
        if (!header) return refuse(header.error().code, header.error().detail);
        result<taken_run> taken; // a bundle is of one area, so its parts wait for no others
        history_.parts().let_through(header->joint ? header->joint->number : 0,
                                     [&] { taken = history_.take(*header, run); });
        if (!taken) return refuse(taken.error().code, taken.error().detail);
        if (taken->ahead) notify_clock_ahead(header->origin);
        std::uint64_t changes =
            header->changes == 1 && is_run_of_facts(run.view) ? 0 : header->changes;
        if (taken->what == run_outcome::applied) {
            out.changes += changes;
            history_.retry_soon();
        } else if (taken->what == run_outcome::duplicate) {
            if (!from.since.covers({header->origin, header->end - 1})) out.known += changes;
        } else {
            std::string whose = history_.member_of(taken->missing.replica);
            out.missing = taken->missing;
            out.waits_for = "changes of " +
                            (whose.empty() ? "replica id " + to_string(taken->missing.replica)
                                           : "'" + whose + "'") +
                            " up to operation " + std::to_string(taken->missing.counter);
            return;
        }
    }
}

} // namespace weft
