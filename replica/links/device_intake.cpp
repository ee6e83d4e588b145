#include "replica/links/device_intake.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "base/one_line.hpp"
#include "base/shell_word.hpp"
#include "replica/state/fork_notes.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t frame_charge_min = 1'024; // in a queue
constexpr std::size_t small_frame_bytes = 64U
                                          << 10U; // one such frame of each device always finds room
constexpr std::uint64_t run_charge_min = 256;     // against the quota of bytes a second
constexpr std::int64_t processor_ns_a_byte =
    50; // so the default quota is a twentieth of a processor
constexpr std::int64_t written_saved_ms = 1'000;
constexpr std::int64_t queued_ms_max = 5'000; // a device that is further over its quota waits
constexpr std::uint64_t step_bytes_max = 16U << 10U; // of one session; its first run may be larger
constexpr std::int64_t stop_look_ms = 1'000;
// The missing cause may be a run of the device that was dropped. So the device is asked again in any case.
constexpr std::int64_t cause_retry_ms = 60'000;
constexpr std::size_t reason_bytes_max = 500;
constexpr std::size_t duplicates_compared_max = 256;

} // namespace

std::string remedy_for_lost_changes(const std::string& area) {
    return "If the cluster has lost that in a restore, run 'weft reset --area " +
           word_for_shell(area) + " --write-again' on the device";
}

// ---- what comes

result<void> device_intake::on_runs(session& s, runs_message runs, std::size_t frame_bytes) {
    device_account& account = *s.device;
    device_commons& all = *account.commons;
    inflow& from = inflows_[s.id];
    due_ = step_.now;
    std::size_t run_bytes = 0;
    for (const shared_bytes& run : runs.runs) run_bytes += run.view.size();
    std::size_t charged =
        std::max(frame_bytes + runs.runs.size() * sizeof(shared_bytes), frame_charge_min);
    bool fits = account.queued_bytes + charged <= limits::device_queued_bytes_max &&
                (all.queued_bytes + charged <= all.queued_bytes_max ||
                 (account.queued_bytes == 0 && charged <= small_frame_bytes));
    if (!from.stopped && !fits) tell_to_stop(s, from, {stop::until::queue_is_empty});
    if (from.stopped) {
        s.flow.taken_bytes += run_bytes;
        from.stopped->dropped_bytes += frame_bytes;
        if (from.stopped->dropped_bytes <= limits::link_queue_bytes_max) return {};
        return fail(errc::over_limit, "it goes on sending changes that it was told to keep");
    }
    if (runs.runs.empty()) return {};
    account.frames.give_back(1, limits::device_frames_per_s); // its quota of bytes sets the pace
    account.queued_bytes += charged;
    all.queued_bytes += charged;
    from.frames.push_back({std::move(runs.runs), 0, charged});
    return {};
}

void device_intake::release(device_account& account, const queued_frame& frame) {
    account.queued_bytes -= frame.charged;
    account.commons->queued_bytes -= frame.charged;
}

void device_intake::drop_sent(session& s) {
    auto found = inflows_.find(s.id);
    if (found == inflows_.end() || found->second.frames.empty()) return;
    drop_queue(s, found->second);
    tell_to_stop(s, found->second, {stop::until::queue_is_empty});
}

void device_intake::forget(const session& s) {
    auto gone = inflows_.extract(s.id);
    if (gone.empty()) return;
    for (const queued_frame& one : gone.mapped().frames) release(*s.device, one);
}

void device_intake::drop_queue(session& s, inflow& from) {
    for (const queued_frame& one : std::exchange(from.frames, {})) {
        for (const shared_bytes& run : std::span(one.runs).subspan(one.taken))
            s.flow.taken_bytes += run.view.size();
        release(*s.device, one);
    }
}

// ---- turns

std::vector<std::pair<session_id, replica_id>> device_intake::tick() {
    std::vector<std::pair<session_id, replica_id>> forked;
    if (step_.now < due_) return forked;
    due_ = instant::never();
    for (auto at = inflows_.begin(); at != inflows_.end();) {
        session& s = table_.at(at->first);
        inflow& from = at->second;
        if (auto id = take_some(s, from)) forked.emplace_back(s.id, *id);
        if (from.stopped && is_over(s, from)) {
            from.stopped.reset();
            s.device->waits.erase(options_.area);
            table_.send(s, interest_message{false, {}, history_.applied(), true});
        }
        if (from.stopped) due_ = std::min(due_, step_.now.after_ms(stop_look_ms));
        at = from.stopped || !from.frames.empty() ? std::next(at) : inflows_.erase(at);
    }
    return forked;
}

std::optional<replica_id> device_intake::take_some(session& s, inflow& from) {
    device_account& account = *s.device;
    if (s.forked || s.greeting.is_too_old || !account.held_up.empty()) drop_queue(s, from);
    for (std::uint64_t until_bytes = s.flow.taken_bytes + step_bytes_max; !from.frames.empty();) {
        instant turn = std::max(account.written.free_from(), step_.now);
        if (s.stands_still() || forks_.mends())
            turn = std::max(turn, step_.now.after_ms(limits::repair_ms));
        if (auto why = turn > step_.now ? why_no_room(s, {}) : std::nullopt) {
            make_wait(s, from, {stop::until::there_is_room}, *why);
            break;
        }
        // Subscribers and other callers come between.
        if (turn > step_.now || history_.has_many_events() || s.flow.taken_bytes >= until_bytes) {
            due_ = std::min(due_, turn);
            break;
        }
        queued_frame& frame = from.frames.front();
        const shared_bytes run = frame.runs[frame.taken++];
        s.flow.taken_bytes += run.view.size();
        if (frame.taken == frame.runs.size()) {
            release(account, frame);
            from.frames.pop_front();
        }
        const std::int64_t thaw_ns = thaw_keys(s, run);
        std::int64_t began_ns = account.commons->processor_ns();
        std::optional<replica_id> forked = take_one(s, from, run);
        std::uint64_t unpacked = read_run_header(run.view).value_or(run_header()).raw_bytes;
        charge(account, std::max<std::uint64_t>(run.view.size(), unpacked),
               account.commons->processor_ns() - began_ns, thaw_ns);
        if (forked || !account.held_up.empty()) {
            drop_queue(s, from);
            return forked;
        }
        if (unpacked > step_bytes_max) until_bytes = 0;
    }
    return std::nullopt;
}

// A device cannot know which keys are flat or packed at a member. So this time counts for its rate, but never
// shuts it out.
std::int64_t device_intake::thaw_keys(const session& s, const shared_bytes& run) {
    constexpr std::uint64_t quick_operations = 256; // on flat keys, most of which then stay flat
    const keyspace& state = history_.objects();
    if (!state.is_paged()) return 0;
    const auto header = read_run_header(run.view);
    if (header && !state.packs_keys() && header->end - header->first <= quick_operations) return 0;
    if (!header || header->first != history_.applied().at(header->origin) + 1 ||
        header->raw_bytes > limits::device_run_bytes_max ||
        header->end - header->first > limits::device_run_operations_max || why_no_room(s, {}))
        return 0;
    const std::int64_t began_ns = s.device->commons->processor_ns();
    if (const auto decoded = decode_run(*header, run.view)) history_.thaw((*decoded)->operations);
    return s.device->commons->processor_ns() - began_ns;
}

void device_intake::charge(device_account& account, std::uint64_t run_bytes, std::int64_t took_ns,
                           std::int64_t thaw_ns) const {
    auto as_bytes = static_cast<std::uint64_t>((took_ns + thaw_ns) / processor_ns_a_byte);
    (void)account.written.take(std::max({run_bytes, as_bytes, run_charge_min}),
                               account.settings.quota.bytes_per_s, written_saved_ms, step_.now);
    if (std::int64_t took_ms = took_ns / 1'000'000; took_ms > limits::device_run_ms_max)
        account.held_up = "one of its changes in area '" + options_.area + "' took a member " +
                          std::to_string(took_ms) + " ms";
}

std::optional<replica_id> device_intake::take_one(session& s, inflow& from,
                                                  const shared_bytes& run) {
    auto header = read_run_header(run.view);
    if (!header) {
        make_wait(s, from, {stop::until::session_ends}, header.error());
        return std::nullopt;
    }
    const origin_state end{header->origin, header->end - 1, hash_of(run.view)};
    const std::uint64_t here = history_.applied().at(end.origin);
    if (end.counter <= here) {
        bool differs = history_.find(end, duplicates_compared_max) == finding::differs;
        return differs ? std::optional(end.origin) : std::nullopt;
    }
    // It was on its way while the runs before it were dropped, and comes again behind them.
    if (header->first > here + 1) return std::nullopt;
    if (auto why = why_no_room(s, {})) {
        make_wait(s, from, {stop::until::there_is_room}, *why);
        return std::nullopt;
    }
    admission judged = history_.judge(*header, run, s.name, s.device->settings.quota.ids);
    if (judged.breaks(admission_rule::chain) && !judged.breaks(admission_rule::own_id))
        return end.origin;
    if (!judged.is_admitted()) {
        auto lasting = std::ranges::find_if(judged.broken, [](const broken_rule& one) {
            return one.rule != admission_rule::causes;
        });
        if (lasting == judged.broken.end()) {
            error why = judged.broken.front().why;
            why.detail += ". " + remedy_for_lost_changes(options_.area);
            make_wait(s, from, {stop::until::cause_is_here, {}, judged.missing}, why);
        } else {
            make_wait(s, from, {stop::until::session_ends}, lasting->why);
        }
        return std::nullopt;
    }
    if (repeats_change_of(history_.applied(), judged.run->operations)) {
        make_wait(s, from, {stop::until::session_ends},
                  {errc::not_here_yet, "the device has written a change again, and the member has "
                                       "the original in its place. " +
                                           remedy_for_lost_changes(options_.area)});
        return std::nullopt;
    }
    const run_demand demand = demand_of(*judged.run, history_.state());
    if (auto why = why_no_room(s, demand)) {
        make_wait(s, from, {stop::until::there_is_room, demand}, *why);
        return std::nullopt;
    }
    history_.take_admitted(std::move(judged), run);
    history_.retry_soon();
    s.flow.last_run_at = step_.now;
    s.known.advance(end.origin, end.counter); // it need not come back
    if (step_.now < s.acks.at_once_until) durability_.ask_for_sync();
    return std::nullopt;
}

// ---- waits

// The texts go to the device.
std::optional<error> device_intake::why_no_room(const session& s, const run_demand& demand) const {
    const device_account& account = *s.device;
    const device_quota& quota = account.settings.quota;
    if (!account.settings.grants.may_write(options_.area)) {
        return error{errc::forbidden,
                     "the device may not write this area. At a member, 'weft device set " +
                         word_for_shell(account.name.substr(device_name_prefix.size())) +
                         " --add-write " + word_for_shell(options_.area) + "' allows it"};
    }
    if (account.commons->why_all_wait && (demand.adds || !account.commons->takes_removals))
        return account.commons->why_all_wait;
    const bool has_room =
        demand.adds ? !durability_.disk_full()
                    : !durability_.is_stuck() &&
                          (!options_.disk || options_.disk->fits(disk_use::small_deletion, 0));
    if (!has_room) return error{errc::disk_full, "the member's disk is full"};
    if (!account.commons->has_room_for_areas && history_.applied().empty())
        return error{errc::over_limit,
                     "the member has too many areas to begin another one for a device"};
    // Some removals leave marks, so they are bounded, too.
    const quota_share allowed{account.name, quota, quota_share::at_member * (demand.adds ? 1 : 2)};
    const area_usage used = history_.usage();
    // Expired objects stay until the backlogs have come, so each of those needs room of its own.
    if (!fits_state(allowed, {used.state_bytes,
                              used.expired_bytes / std::max<std::size_t>(holds_.uploaders(), 1)}))
        return over_quota(allowed, used, history_.objects(),
                          "remove something at a member: removals on the device wait, too");
    if (demand.attached_bytes > 0) {
        auto fits = check_attachment_quota({account.name, quota, quota_share::at_member}, used,
                                           demand.attached_bytes);
        if (!fits) return fits.error();
    }
    if (const memory_budget* all = options_.memory.get();
        all != nullptr && all->shown_limit_bytes() > 0 &&
        all->shown_bytes() + demand.memory_bytes > all->shown_limit_bytes() / 4 * 3) {
        return error{errc::over_budget,
                     "the member has too little memory left for changes of devices. There, "
                     "remove something or raise --memory-bytes-max"};
    }
    if (account.written.free_from() > step_.now.after_ms(queued_ms_max)) {
        return error{
            errc::over_limit,
            "the device writes more than its quota of " + std::to_string(quota.bytes_per_s) +
                " bytes a second, so its changes go on later. At a member, 'weft device set' "
                "with --max-rate allows more"};
    }
    return std::nullopt;
}

// The device gives only runs of its own, so naming what it has is enough.
void device_intake::tell_to_stop(session& s, inflow& from, stop what) {
    what.since = step_.now;
    if (std::exchange(from.stopped, what)) return;
    interest_message nothing{false, {}, history_.applied()};
    for (const auto& e : s.their_applied.entries()) nothing.except.push_back(e.replica);
    if (nothing.except.size() < limits::vector_entries_max)
        nothing.except.push_back(s.greeting.claimed_id);
    table_.send(s, std::move(nothing));
}

void device_intake::make_wait(session& s, inflow& from, stop what, const error& why) {
    drop_queue(s, from);
    tell_to_stop(s, from, what);
    std::string reason =
        presentable(one_line(why.detail), reason_bytes_max); // it may quote the device
    step_.report_rate_limited(severity::warning, "device.waits", s.name, reason);
    std::map<std::string, error>& waits = s.device->waits;
    if (waits.size() >= s.device->settings.quota.areas && !waits.empty() &&
        !waits.contains(options_.area))
        waits.erase(waits.begin()); // it has released some of these areas
    waits[options_.area] = {why.code, std::move(reason)};
}

bool device_intake::is_over(const session& s, const inflow& from) const {
    const stop& what = *from.stopped;
    std::int64_t lasted_ms = step_.now.ms_since(what.since);
    if (lasted_ms < stop_look_ms || s.forked) return false;
    switch (what.ends) {
        case stop::until::queue_is_empty: return from.frames.empty();
        case stop::until::there_is_room: return !why_no_room(s, what.demand);
        case stop::until::cause_is_here:
            return history_.applied().covers(what.missing) || lasted_ms >= cause_retry_ms;
        case stop::until::session_ends: break;
    }
    return false;
}

void device_intake::check_invariants() const {
    for (const auto& [id, from] : inflows_) {
        const device_account& account = *table_.at(id).device;
        std::size_t queued = 0;
        for (const queued_frame& one : from.frames) {
            WEFT_CHECK(one.taken < one.runs.size());
            queued += one.charged;
        }
        WEFT_CHECK(queued <= account.queued_bytes &&
                   account.queued_bytes <= limits::device_queued_bytes_max);
        WEFT_CHECK(account.queued_bytes <= account.commons->queued_bytes);
        WEFT_CHECK(from.frames.empty() || !from.stopped ||
                   from.stopped->ends == stop::until::queue_is_empty);
        WEFT_CHECK(due_ != instant::never()); // no queue and no wait is forgotten
    }
}

} // namespace weft
