#include "replica/history/state_transfer.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "replica/difference/difference_join.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace weft {
namespace {

// Applied to the joined state between two events.
constexpr std::size_t catch_up_bytes = 1U << 20U;
constexpr std::size_t keys_screened_at_once = 256;

// The edit of a removed element changes what is stored, and not what is shown.
const std::optional<std::vector<std::string>>& keys_with_losses(const joined_state& joined) {
    return joined.touched ? joined.touched : joined.changed;
}

// Our state has this run, and the joined one had it before. What followed it there may have undone it, so
// that the join found no change.
void note_keys_of(joined_state& joined, const run_header& header, const shared_bytes& run) {
    auto decoded = decode_run(header, run.view);
    WEFT_CHECK(decoded.has_value());
    for (const operation& op : (*decoded)->operations) {
        for (auto* keys : {&joined.changed, &joined.touched}) {
            if (!*keys) continue;
            auto at = std::ranges::lower_bound(**keys, op.path.front());
            if (at == (*keys)->end() || *at != op.path.front())
                (*keys)->emplace(at, op.path.front());
        }
    }
}

} // namespace

state_transfer::state_transfer(step_context& step, read_gate& readers, clocks& clocks,
                               subscribers& subscribers, const own_ids& ids,
                               const durability& durability, arbiter& arbiter, history& history,
                               snapshots& snapshots)
    : step_(step), readers_(readers), clocks_(clocks), subscribers_(subscribers), ids_(ids),
      durability_(durability), arbiter_(arbiter), history_(history), snapshots_(snapshots) {}

// ---- receiving

void state_transfer::drop_needless(const std::function<bool(replica_id)>& log_reaches) {
    // The process before this one had joined that state, and ended before it removed the file.
    if (staged_ && !incoming_ && log_reaches(staged_->what.from)) {
        staged_.reset();
        step_.ask(discard_staged{});
    }
    bool receiving = incoming_ && incoming_->at == transfer_phase::receiving;
    if (receiving && log_reaches(incoming_->what.from)) { // others' logs brought what it lacks
        step_.report(severity::info, "transfer.needless",
                     "the state of '" + incoming_->peer +
                         "': no longer needed, other peers sent the changes that its log lacks");
        incoming_.reset();
        step_.ask(discard_staged{});
    }
}

bool state_transfer::may_fetch() const {
    if (incoming_ && incoming_->at != transfer_phase::receiving) return false;
    return step_.now >= not_before_ && !durability_.is_stuck();
}

void state_transfer::fetch(session_id link, replica_id from, const std::string& member) {
    bool resumes = incoming_ && incoming_->what.from == from;
    if (!resumes) {
        incoming_.emplace();
        incoming_->what.from = from;
        if (staged_ && staged_->what.from == from) {
            incoming_->what = staged_->what;
            incoming_->staged = staged_->bytes;
            incoming_->of_earlier_life = true;
        }
        staged_.reset();
        step_.report(
            severity::info, "transfer.begin",
            "the log of '" + member +
                "' no longer reaches back to this replica's position: its state is fetched" +
                (incoming_->staged > 0 ? " from where it was cut" : ""));
    }
    incoming_state& t = *incoming_;
    t.peer = member;
    t.from = link;
    t.moved = step_.now;
    if (t.staged > 0 && t.staged == t.what.snapshot.size) { // all came, then the process ended
        t.at = transfer_phase::waiting;
        return;
    }
    t.asked = t.staged + limits::transfer_window_bytes;
    step_.ask(send_message{link, state_request{t.what.snapshot, t.staged, t.asked}});
}

void state_transfer::fetch_instead(session_id link, replica_id from, const std::string& member) {
    if (!incoming_ || !incoming_->replaces) {
        incoming_.emplace();
        incoming_->what.from = from;
        incoming_->replaces = true;
        staged_.reset();
    }
    fetch(link, from, member);
}

bool state_transfer::end_replacing() {
    if (!incoming_ || !incoming_->replaces) return true;
    if (incoming_->at == transfer_phase::joining) return false;
    if (incoming_->at == transfer_phase::writing) snapshots_.end_join();
    step_.ask(release_state{std::move(incoming_->joined.image.objects)});
    discard();
    return true;
}

void state_transfer::take_difference(session_id link, transfer_ref what, const std::string& member,
                                     std::shared_ptr<state_difference> found, bool replaces_log) {
    WEFT_CHECK(!incoming_);
    staged_.reset(); // its file goes when this transfer ends
    incoming_state& t = incoming_.emplace();
    t.at = transfer_phase::waiting;
    t.what = what;
    t.staged = what.snapshot.size;
    t.peer = member;
    t.from = link;
    t.is_difference = true;
    t.replaces_log = replaces_log;
    t.difference = std::move(found);
}

void state_transfer::on_chunk(session_id link, const state_chunk& chunk) {
    if (!incoming_ || incoming_->from != link || incoming_->at != transfer_phase::receiving) return;
    incoming_state& t = *incoming_;
    if (chunk.snapshot != t.what.snapshot) {
        if (chunk.offset != 0) return; // of an earlier request
        if (t.staged > 0) {
            step_.report(severity::warning, "transfer.anew",
                         "the state of '" + t.peer + "', of which " + std::to_string(t.staged) +
                             " bytes had come, is not kept there any more: a newer one is fetched "
                             "from its beginning");
        }
        t.what.snapshot = chunk.snapshot;
        t.of_earlier_life = false;
        t.staged = 0;
        t.asked = limits::transfer_window_bytes;
    }
    if (chunk.offset != t.staged) return;
    step_.ask(stage_state{t.what, chunk.offset, chunk.data});
    t.staged += chunk.data.view.size();
    t.moved = step_.now;
    if (t.staged == t.what.snapshot.size) {
        t.at = transfer_phase::waiting;
        return;
    }
    if (t.asked - t.staged > limits::transfer_window_bytes / 2 || t.asked >= t.what.snapshot.size)
        return;
    std::uint64_t until = t.staged + limits::transfer_window_bytes;
    step_.ask(send_message{link, state_request{t.what.snapshot, t.asked, until}});
    t.asked = until;
}

void state_transfer::on_refused(session_id link) {
    if (incoming_ && incoming_->from == link && incoming_->at == transfer_phase::receiving)
        incoming_->from.reset();
}

void state_transfer::discard() {
    incoming_.reset();
    step_.ask(discard_staged{});
}

void state_transfer::on_staging_failed(const staging_failed& failed) {
    // The join may have been asked for already, right behind the last piece.
    if (incoming_ && incoming_->at <= transfer_phase::joining) give_up(failed.why);
}

void state_transfer::give_up(const error& why) {
    step_.report(severity::warning, "transfer.failed",
                 "the state of '" + incoming_->peer + "': " + to_string(why) +
                     "; what came of it is thrown away");
    if (incoming_->at >= transfer_phase::joining) snapshots_.end_join();
    step_.ask(release_state{std::move(incoming_->joined.image.objects)});
    incoming_.reset();
    std::int64_t wait_ms = std::int64_t{limits::transfer_stall_ms} << std::min(failures_++, 6U);
    not_before_ = step_.now.after_ms(wait_ms);
    step_.ask(discard_staged{});
}

// The peer is not at fault if some bytes came to an earlier process: these may have been damaged here.
std::optional<state_transfer::blame> state_transfer::refuse(const error& why) {
    std::optional<blame> out;
    if (incoming_->from && !incoming_->of_earlier_life) out = blame{*incoming_->from, why};
    give_up(why);
    return out;
}

// ---- joining

// The joined state is written as a snapshot. So no other snapshot may be under way, or begin, until the
// joined state is ours.
void state_transfer::join_when_ready() {
    if (!incoming_ || incoming_->at != transfer_phase::waiting || snapshots_.in_progress()) return;
    incoming_->at = transfer_phase::joining;
    snapshots_.begin_join();
    if (!incoming_->is_difference)
        return step_.ask(join_state{incoming_->replaces ? state_image() : history_.image()});
    // The joined state has to become the newest snapshot.
    const std::vector<snapshot_info>& kept = snapshots_.kept().snapshots();
    bool is_overtaken = !kept.empty() && kept.back().at > incoming_->difference->mine.header.at;
    step_.ask(join_difference{std::move(incoming_->difference),
                              is_overtaken ? std::optional(history_.image()) : std::nullopt});
}

std::optional<state_transfer::blame> state_transfer::on_joined(const state_joined& joined) {
    if (!incoming_ || incoming_->at != transfer_phase::joining) return std::nullopt;
    if (!joined.outcome) {
        const error& why = joined.outcome.error();
        if (why.code != errc::io_failed && why.code != errc::disk_full) return refuse(why);
        give_up(why);
        return std::nullopt;
    }
    if (incoming_->replaces) {
        incoming_->at = transfer_phase::writing;
        incoming_->joined = *joined.outcome;
        return std::nullopt;
    }
    for (const image_origin& o : joined.outcome->image.header.origins) {
        if (o.id == ids_.id() && o.counter >= history_.own().next_counter()) {
            // The peer's next heartbeat says so, too, and then the id changes.
            give_up(
                {errc::dot_reused, "it holds operations of this replica's id that are not here"});
            return std::nullopt;
        }
    }
    incoming_state& t = *incoming_;
    t.at = transfer_phase::writing;
    t.joined = *joined.outcome;
    t.written = t.joined.image.header.vector();
    t.next = t.joined.image.header.at;
    t.pager = job_pager(history_.pages());
    clocks_.observe(t.joined.newest);
    t.joined.image.header.newest = clocks_.last();
    snapshots_.write_joined(t.joined.image);
    return std::nullopt;
}

bool state_transfer::fails_with(const snapshot_written& written) {
    if (!incoming_ || incoming_->at != transfer_phase::writing) return false;
    if (written.failed) {
        give_up(*written.failed);
        return true;
    }
    incoming_->at = transfer_phase::catching_up;
    return false;
}

// ---- catching up

bool state_transfer::catches_up() const {
    return incoming_ && incoming_->at == transfer_phase::catching_up && !incoming_->reading;
}

instant state_transfer::due() const { return catches_up() ? step_.now : instant::never(); }

// Applies the next run of our log to the joined state. If that fails, its snapshot is of no use.
result<void> state_transfer::take_next(const shared_bytes& run) {
    auto header = read_run_header(run.view);
    WEFT_CHECK(header.has_value());
    if (incoming_->written.covers({header->origin, header->end - 1}))
        note_keys_of(incoming_->joined, *header, run);
    if (incoming_->screened_upto) {
        const auto decoded = decode_run(*header, run.view);
        WEFT_CHECK(decoded.has_value());
        for (const operation& op : (*decoded)->operations)
            incoming_->suspects.emplace(op.path.front());
    }
    auto applied =
        apply_run(incoming_->joined.image, *header, run, &incoming_->joined.dropped.mine);
    if (!applied) {
        snapshots_.remove(incoming_->joined.image.header.at);
        return fail(applied.error());
    }
    incoming_->pager.keep_budget(incoming_->joined.image.objects);
    incoming_->next = next(incoming_->next);
    return {};
}

std::optional<state_transfer::blame> state_transfer::on_log_read(const log_read& read) {
    if (!incoming_ || !incoming_->reading || read.first != incoming_->next) return std::nullopt;
    incoming_->reading = false;
    for (const shared_bytes& run : read.runs) {
        if (auto taken = take_next(run); !taken) return refuse(taken.error());
    }
    return std::nullopt;
}

std::optional<state_transfer::blame> state_transfer::catch_up() {
    if (!catches_up()) return std::nullopt;
    incoming_state& t = *incoming_;
    const log_tail& tail = history_.tail();
    std::size_t done_bytes = 0;
    while (t.next < tail.end() && done_bytes < catch_up_bytes) {
        if (!tail.holds_bytes_of(t.next)) {
            t.reading = true;
            step_.ask(read_log{session_id{}, t.next, {}, catch_up_bytes});
            break;
        }
        const shared_bytes& run = tail.at(t.next).bytes;
        done_bytes += run.view.size();
        if (auto taken = take_next(run); !taken) return refuse(taken.error());
    }
    return std::nullopt;
}

// Hashes show every fork, start marks and stamps only most.
void state_transfer::report_unhashed(const incoming_state& done) {
    std::string members;
    std::set<std::string> named;
    for (const image_origin& one : done.joined.image.header.origins) {
        std::uint64_t here = history_.applied().at(one.id);
        if (here == 0 || here == one.counter || !named.insert(history_.name_of(one.id)).second)
            continue;
        members += (members.empty() ? "" : ", ") + history_.name_of(one.id);
    }
    if (members.empty()) return;
    step_.report(
        severity::info, "fork.unchecked",
        fmt::format(
            "the state of '{}' was checked for forks by start marks and timestamps, not by hashes. "
            "These can miss a virtual machine that was resumed from an older snapshot of its "
            "memory. "
            "If that happened to {}, some of its changes may be missing: compare with a backup",
            done.peer, members));
}

// Screens some more keys. False if none is left.
bool state_transfer::screens_losses() {
    incoming_state& t = *incoming_;
    const auto& changed = keys_with_losses(t.joined);
    if (!changed || changed->size() <= keys_screened_at_once) return false;
    auto at = std::ranges::upper_bound(*changed, t.screened_upto.value_or(""));
    for (std::size_t left = keys_screened_at_once; left > 0 && at != changed->end(); --left, ++at) {
        if (arbiter_.losses().would_report(history_.objects(), t.joined.image.objects, *at,
                                           history_.applied(), t.joined.dropped.their_seen))
            t.suspects.insert(*at);
        t.screened_upto = *at;
    }
    return at != changed->end();
}

bool state_transfer::stand_on_joined() {
    if (!catches_up() || incoming_->next != history_.tail().end() || screens_losses()) return false;
    read_gate::change meanwhile(readers_);
    incoming_state done = std::move(*incoming_);
    incoming_.reset();
    failures_ = 0;
    if (done.is_difference) {
        snapshots_.end_difference();
    } else {
        snapshots_.end_join();
    }
    std::uint64_t operations =
        done.joined.image.header.vector().operations_beyond(history_.applied());
    if (!done.replaces_log) report_unhashed(done);
    const version_vector before = history_.applied();
    std::vector<dropped_write> hidden;
    if (const auto& changed = keys_with_losses(done.joined)) {
        std::vector<std::string> suspects;
        std::ranges::copy_if(done.suspects, std::back_inserter(suspects), [&](const auto& key) {
            return std::ranges::binary_search(*changed, key);
        });
        hidden = arbiter_.losses().after_join(history_.objects(), done.joined.image.objects,
                                              done.screened_upto ? suspects : *changed, before,
                                              done.joined.dropped.their_seen);
    }
    subscribers_.following().watched().note_state(history_.objects(), done.joined.image.objects,
                                                  keys_with_losses(done.joined));
    history_.replace(std::move(done.joined.image), done.written);
    step_.ask(discard_staged{});
    const keyspace& state = history_.objects();
    std::size_t keys = done.joined.changed ? done.joined.changed->size() : state.objects();
    step_.report(
        severity::info, "transfer.done",
        "the state of '" + done.peer + "' was joined with this one: " + std::to_string(operations) +
            " operations, " + std::to_string(keys) + " keys" +
            (done.is_difference ? fmt::format(", by a difference of {} bytes", done.staged) : ""));
    subscribers_.add_state(done.peer, std::move(done.joined.changed));
    arbiter_.rebuild(state, history_.tail().end(), step_.wall_ms, done.joined.touched);
    const dropped_by_join& dropped = done.joined.dropped;
    arbiter_.note_dropped(dropped.mine, {}, before, history_.tail().end());
    arbiter_.note_dropped(dropped.theirs, {}, dropped.their_seen, history_.tail().end());
    arbiter_.audit_dropped(hidden, {}, history_.tail().end());
    return true;
}

} // namespace weft
