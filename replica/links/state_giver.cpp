#include "replica/links/state_giver.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

state_giver::state_giver(const engine_options& options, step_context& step, own_ids& ids,
                         const durability& durability, const history& history, snapshots& snapshots,
                         sessions& sessions, const forks& forks, differences_out& differences_out)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      snapshots_(snapshots), sessions_(sessions), forks_(forks), differences_out_(differences_out) {
}

bool state_giver::left_behind(const session& s) const {
    return s.open && !options_.is_device() && !s.stands_still() && !s.state.difference.is_given &&
           !s.known.covers(history_.floor()) && s.known.covers(s.greeting.sent_floor);
}

// Why this peer gets no state of ours, for now or for good. A state holds the same operations as runs, so
// what is withheld as runs is withheld here, too. But the lost end of our log may come back only after the
// peer has got our state. So we wait for that end only as long as the peer still sends something.
std::optional<error> state_giver::no_state_for(const session& s) const {
    if (options_.is_device()) return error{errc::forbidden, "a device gives no state"};
    if (forks_.mends()) return error{errc::outdated, "it is starting afresh itself"};
    if (s.greeting.is_too_old) return s.blocked;
    if (s.fork.gives_state) return std::nullopt;
    if (ids_.forked() != replica_id{}) {
        return error{errc::dot_reused, "replica id " + to_string(ids_.forked()) +
                                           ", an earlier id of the peer, has two histories: the "
                                           "peer sends its state to nobody"};
    }
    if (s.forked) {
        return error{errc::dot_reused, "the two have two histories of a replica id: no state goes "
                                       "from one to the other"};
    }
    if (s.fork.doubted) return error{errc::outdated, "it compares its history with yours first"};
    bool comes =
        durability_.disk_full() ||
        step_.now.ms_since(std::max(s.opened, s.flow.last_run_at)) < limits::lost_end_wait_ms;
    if (!comes || !forks_.is_withheld(s, ids_.id())) return std::nullopt;
    return error{errc::outdated, "it lost the end of its log, and sends its state once it has "
                                 "recovered that, or has received nothing for " +
                                     std::to_string(limits::lost_end_wait_ms / 1000) + " s"};
}

bool state_giver::refuses_state(session& s) {
    auto why = no_state_for(s);
    if (!why) return false;
    step_.report_rate_limited(severity::warning, "transfer.refused", s.name, why->detail);
    sessions_.send(s, notice_message{why->code, why->detail, false});
    return true;
}

result<void> state_giver::on_difference(session& s, const difference_message& said) {
    using step = difference_message::step;
    if (said.what != step::ask) {
        differences_out_.on_end(s, said);
    } else if (refuses_state(s)) {
        sessions_.send(s, difference_message{step::lost, said.number});
    } else if (s.fork.gives_state) {
        sessions_.send(s, difference_message{step::too_large, said.number});
    } else {
        return differences_out_.on_ask(s, said);
    }
    return {};
}

void state_giver::serve_difference(session& s) {
    if (!s.open || s.fork.compares > 0 || !differences_out_.concerns(s)) return;
    if (s.fork.gives_state || no_state_for(s)) {
        differences_out_.cancel(s);
    } else {
        differences_out_.serve(s);
    }
}

void state_giver::on_request(session& s, const state_request& asked) {
    s.state.asked.reset();
    differences_out_.cancel(s);
    if (refuses_state(s)) return;
    const std::vector<snapshot_info>& kept = snapshots_.kept().snapshots();
    if (!has_snapshot_for(s) || s.fork.compares > 0) {
        s.state.asked = asked;
        if (!has_snapshot_for(s)) snapshots_.take_for_peer();
        return;
    }
    if (kept.empty()) return snapshots_.take_for_peer(); // the peer asks again
    auto found = std::find_if(kept.begin(), kept.end(), [&](const snapshot_info& i) {
        return i.at == asked.snapshot.at && i.size_bytes == asked.snapshot.size;
    });
    bool newest = found == kept.end();
    if (newest) found = std::prev(kept.end());
    snapshot_ref ref{found->at, found->size_bytes};
    std::uint64_t from = newest ? 0 : asked.from;
    std::uint64_t until = newest ? asked.until - asked.from : asked.until;
    // A peer behind a thin line asks again for bytes that still wait here.
    bool repeats = s.flow.undrained_bytes > 0 && from < s.state.serve_next &&
                   s.state.serve_next - from <= s.flow.undrained_bytes + limits::batch_bytes_target;
    bool extends = s.state.serving == ref && (s.state.serve_until == from || repeats);
    if (peer_entry* entry = sessions_.entry_of(s))
        entry->fetching.reset(); // the session says so from here on
    if (s.state.serving != ref) {
        step_.report(severity::info, "transfer.sending",
                     "the state at log run " + std::to_string(static_cast<std::uint64_t>(ref.at)) +
                         ", " + std::to_string(ref.size) + " bytes, to '" + s.name + "'");
    }
    if (s.state.serving != ref && !s.device) {
        for (const auto& e : history_.applied().entries())
            ids_.note_sent({e.replica, e.counter}, s.name);
    }
    s.state.serving = ref;
    s.state.last_served_at = step_.now;
    if (!extends) s.state.serve_next = from;
    s.state.serve_until = std::min(until, ref.size);
}

// A peer that fetches an area, or replaces its state, must get all that was here when it began. So its
// request waits for a snapshot that has it.
bool state_giver::has_snapshot_for(const session& s) const {
    if (options_.is_common() && !s.fork.gives_state) return true;
    const std::vector<snapshot_info>& kept = snapshots_.kept().snapshots();
    return !kept.empty() && kept.back().at >= s.greeting.our_end;
}

void state_giver::serve(session& s) {
    if (s.state.asked && s.fork.compares == 0 && has_snapshot_for(s))
        on_request(s, state_request(*s.state.asked));
    if (!s.fork.gives_state && (ids_.forked() != replica_id{} || s.forked))
        s.state.serving.reset(); // a state holds the ids after the fork, too
    if (!s.open || !s.state.serving || s.state.serve_reading ||
        s.state.serve_next >= s.state.serve_until || sessions_.room(s) == 0)
        return;
    s.state.serve_reading = true;
    std::size_t size = static_cast<std::size_t>(std::min<std::uint64_t>(
        limits::transfer_chunk_bytes, s.state.serve_until - s.state.serve_next));
    step_.ask(read_state{s.id, *s.state.serving, s.state.serve_next, size});
}

void state_giver::on_read(const state_read& read) {
    session* s = sessions_.find(read.session);
    if (s == nullptr) return;
    s->state.serve_reading = false;
    // The peer has asked for something else meanwhile.
    if (s->state.serving != read.snapshot || s->state.serve_next != read.offset) return;
    error why{errc::io_failed, "a snapshot ends early"};
    if (!read.data) why = read.data.error();
    if (!read.data || read.data->view.empty()) {
        s->state.serving.reset();
        if (why.code == errc::not_found) return; // dropped or replaced: it asks again
        if (why.code == errc::log_damaged) {
            snapshots_.lose(read.snapshot.at, why);
        } else {
            step_.report(severity::error, "transfer.unreadable", to_string(why));
        }
        return sessions_.send(*s, notice_message{why.code, "its snapshot: " + why.detail, false});
    }
    std::size_t size = read.data->view.size();
    s->state.serve_next += size;
    s->state.last_served_at = step_.now;
    sessions_.hand_to_link(*s, size);
    sessions_.send(*s, state_chunk{read.snapshot, read.offset, *read.data});
}

} // namespace weft
