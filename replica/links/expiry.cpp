#include "replica/links/expiry.hpp"

#include "base/limits.hpp"
#include "base/name_list.hpp"
#include "base/reserved_key.hpp"

#include <algorithm>
#include <set>

namespace weft {
namespace {

constexpr std::size_t removed_at_once = 500;
constexpr std::size_t removed_in_one_change = 50;
constexpr std::int64_t turn_of_a_holder_ms = 5'000;
constexpr std::int64_t unconsented_event_ms = 10'000; // between two such events
constexpr std::int64_t notable_wait_ms = 15'000;      // of an expired object
constexpr auto jump_ms_min = std::int64_t{limits::clock_drift_ms_max};
// Moments that follow each other closely share a step. Readers do not wait for it.
constexpr std::int64_t hiding_pause_ms = 20;
constexpr std::int64_t expiry_sleep_ms_max = 60'000; // the wall clock may be set meanwhile

} // namespace

expiry::expiry(const engine_options& options, step_context& step, clocks& clocks,
               const member_formats& formats, history& history, const initial_sync& initial_sync,
               local_changes& changes, const membership& membership, const peers& peers,
               const sessions& sessions)
    : options_(options), step_(step), clocks_(clocks), formats_(formats), history_(history),
      initial_sync_(initial_sync), changes_(changes), membership_(membership), peers_(peers),
      sessions_(sessions) {
    changes_.when_full([this] { return free_one(); });
}

void expiry::start() {
    holder_report own = report_of(history_.objects(), options_.name);
    clocks_.promise(own.upto_ms);
    known_ms_ = own.before_jump_ms > 0 ? own.before_jump_ms
                                       : static_cast<std::int64_t>(clocks_.last().ms());
    clock_.since = step_.now;
}

// ---- the clock

void expiry::check_skew(std::int64_t median_ms, instant now) {
    std::int64_t skew_ms = median_ms - now.ms_since({});
    if (std::abs(skew_ms - clock_.skew_ms) > jump_ms_min)
        clock_ = {.since = now, .skew_ms = skew_ms, .has_jumped = clock_.skew_ms != 0};
    clock_.is_steady = now.ms_since(clock_.since) >= limits::expired_kept_ms;
}

void expiry::check_clock(std::uint64_t wall_ms, instant now) {
    std::int64_t median_ms = clocks_.median_ms(wall_ms);
    check_skew(median_ms, now);
    std::size_t heard = 0;
    std::size_t confirming = 0;
    for (const auto& [id, s] : sessions_) {
        if (!s.open || !clocks_.of_members().later_ms(s.name)) continue;
        ++heard;
        if (clocks_.of_members().confirms(s.name, static_cast<std::uint64_t>(median_ms)))
            ++confirming;
    }
    clock_.is_confirmed = confirming > 0 && 2 * (confirming + 1) > heard + 1;
}

void expiry::find_trusted_time() {
    std::int64_t now_ms = history_.now_ms();
    bool is_trusted =
        clock_.is_confirmed || clock_.is_steady || history_.objects().expiries().size() == 0;
    trusted_ms_ =
        is_trusted ? now_ms
                   : std::min(now_ms, known_ms_ + step_.now.ms_since(clock_.since) + jump_ms_min);
    if (trusted_ms_ == now_ms) {
        known_ms_ = now_ms;
        jump_.reset();
    } else if (!jump_) {
        jump_ = {now_ms, history_.last_operation()};
    }
}

// ---- the holders

std::vector<std::string> expiry::distant_members() const {
    bool is_alone = options_.listen.empty() && peers_.empty();
    if (membership_.listed().exists || is_alone) return {};
    std::vector<std::string> out = formats_.counted();
    std::erase_if(out, [this](const std::string& name) { return peers_.named(name).has_value(); });
    return out;
}

void expiry::follow(const clock_standing& clock, std::vector<std::string> full,
                    const std::vector<std::string>& partial) {
    clock_ = clock;
    holders_ = std::move(full);
    full_holders_ = holders_.size();
    std::ranges::copy_if(partial, std::back_inserter(holders_), [this](const std::string& name) {
        return std::ranges::count(holders_, name) == 0;
    });
}

void expiry::find_holders() {
    if (!options_.is_common()) return;
    std::set<std::pair<bool, std::string>> all{{options_.is_partial(), options_.name}};
    for (const listed_member& one : membership_.listed().members) {
        if (one.what.name != options_.name) all.emplace(one.what.partial, one.what.name);
    }
    for (const peer_entry& p : peers_) {
        if (peers_.is_member(p) && membership_.listed().find(p.name) == nullptr)
            all.emplace(false, p.shown_name());
    }
    for (std::string& name : distant_members()) all.emplace(false, std::move(name));
    holders_.clear();
    full_holders_ = 0;
    for (const auto& [is_partial, name] : all) {
        holders_.push_back(name);
        full_holders_ += is_partial ? 0 : 1;
    }
}

bool expiry::has_what_peers_have() const {
    return !initial_sync_.awaits() && std::ranges::all_of(sessions_, [](const auto& e) {
        return !e.second.open || e.second.caught_up;
    });
}

// ---- reports

// A directory that was put back from a copy must hear its peers before it writes. So a holder reports only
// while it is linked with another.
void expiry::report() {
    const expiry_index& all = history_.objects().expiries();
    const holder_report before = report_of(history_.objects(), options_.name);
    holder_report wanted = before;
    wanted.before_jump_ms = holders_.size() == 1 && jump_ && all.hides_any() ? known_ms_ : 0;
    bool is_ahead = before.upto_ms > clocks_.median_ms(step_.wall_ms) + jump_ms_min;
    const auto first = all.first_hidden(holds_.kept_upto());
    if (first && holders_.size() > 1 &&
        (all.last_hidden_ms() > before.upto_ms || !before.hidden.covers(all.hidden_dots()))) {
        wanted.upto_ms = all.last_hidden_ms();
        wanted.hidden = all.hidden_dots();
        holds_.narrow(wanted);
        wanted.upto_ms = std::max(wanted.upto_ms, before.upto_ms);
    } else if (is_ahead && clock_.is_confirmed && !first) {
        wanted = {}; // all clocks were wrong, and what the promise was about is gone
    }
    clocks_.promise(before.upto_ms);
    outlook_.needs_link = wanted != before;
    if (wanted == before || step_.now < next_report_) return;
    bool is_linked =
        std::ranges::any_of(sessions_, [](const auto& e) { return e.second.caught_up; });
    if (holders_.size() > 1 && !(is_linked && clock_.is_confirmed)) return;
    auto written = changes_.make(step_.wall_ms, [&] {
        history_.spends(); // a promise leaves only when it is durable
        return changes_.write_reserved(expiry_reports_key, write_of(options_.name, wanted));
    });
    if (!written) return;
    clocks_.promise(wanted.upto_ms);
    outlook_.needs_link = false;
    // All holders together report about ten times a second.
    next_report_ = step_.now.after_ms(static_cast<std::int64_t>(holders_.size()) * 100);
}

// ---- removal

// `awaited` gets the holders that have not reported the key that expired first.
expiry::permit expiry::find_permit(const expiry_index::due_key& first,
                                   std::vector<std::string>& awaited) const {
    const keyspace& state = history_.objects();
    std::vector<dot> first_dots = dots_of(state.moments_of(first.key.name()));
    permit out{std::min(trusted_ms_, state.expiries().last_hidden_ms()),
               state.expiries().hidden_dots()};
    for (const std::string& name : holders_) {
        if (name == options_.name) continue;
        holder_report its = report_of(state, name);
        auto has_hidden = [&](dot one) { return its.hidden.covers(one); };
        bool has_reported =
            its.upto_ms >= first.moment_ms && std::ranges::all_of(first_dots, has_hidden);
        if (!has_reported) awaited.push_back(name);
        out.upto_ms = std::min(out.upto_ms, its.upto_ms);
        out.hidden.meet(its.hidden);
    }
    if (may_decide_without(awaited)) {
        auto wait_ms = std::min<std::uint64_t>(options_.expired_wait_ms_max, map_timer::unset);
        std::int64_t overdue_ms = trusted_ms_ - static_cast<std::int64_t>(wait_ms);
        if (overdue_ms >= first.moment_ms) out.overdue_ms = overdue_ms;
    }
    if (holders_.size() == 1 && jump_) out.since_jump_ms = state.expiries().last_hidden_ms();
    return out;
}

// A member that is cut off from most full members must not decide for them.
bool expiry::may_decide_without(const std::vector<std::string>& awaited) const {
    auto full = std::span(holders_).first(full_holders_);
    auto away = std::ranges::count_if(
        full, [&](const std::string& name) { return std::ranges::count(awaited, name) > 0; });
    return !options_.is_partial() && 2 * static_cast<std::size_t>(away) <= full.size();
}

void expiry::plan_removal(permit allowed) {
    if (!next_permit_ && allowed != last_permit_) {
        auto rank = std::ranges::find(holders_, options_.name) - holders_.begin();
        next_permit_.emplace(step_.now.after_ms(rank * turn_of_a_holder_ms), std::move(allowed));
    }
    if (!next_permit_ || step_.now < next_permit_->first || pass_) return;
    last_permit_ = std::exchange(next_permit_, std::nullopt)->second;
    pass_ = {last_permit_, holds_.kept_upto()};
}

bool expiry::is_set_since_jump(std::string_view key) const {
    return jump_ && std::ranges::all_of(history_.objects().moments_of(key), [&](const auto& one) {
               return one.at.replica == jump_->last.replica && one.at.counter > jump_->last.counter;
           });
}

void expiry::remove_some() {
    const keyspace& state = history_.objects();
    const permit& allowed = pass_->allowed;
    std::int64_t without_jump_ms = std::max(allowed.upto_ms, allowed.overdue_ms);
    std::vector<std::pair<std::string, bool>> keys; // and whether all holders consent
    bool is_over = false;
    for (std::size_t seen = 0; seen < removed_at_once && !is_over; ++seen) {
        auto next = state.expiries().first_hidden(pass_->after);
        is_over = !next || next->moment_ms > std::max(without_jump_ms, allowed.since_jump_ms);
        if (is_over) break;
        pass_->after = next;
        if (holds_.holds(*next)) continue;
        std::string_view key = next->key.name();
        auto is_hidden_by_all = [&](const auto& one) { return allowed.hidden.covers(one.at); };
        if (next->moment_ms > without_jump_ms && jump_ && next->moment_ms < jump_->to_ms) {
            pass_->after = {jump_->to_ms};
        } else if (next->moment_ms > without_jump_ms) {
            if (is_set_since_jump(key)) keys.emplace_back(key, true);
        } else if (next->moment_ms <= allowed.upto_ms &&
                   std::ranges::all_of(state.moments_of(key), is_hidden_by_all)) {
            keys.emplace_back(key, true);
        } else if (next->moment_ms <= allowed.overdue_ms) {
            keys.emplace_back(key, false);
        }
    }
    if (is_over) pass_.reset();

    auto remove = [&](std::span<const std::pair<std::string, bool>> some) {
        auto removed = changes_.make(step_.wall_ms, [&]() -> result<void> {
            for (const auto& [key, has_consent] : some) {
                if (auto done = changes_.remove_expired(key); !done) return done;
            }
            return {};
        });
        for (const auto& [key, has_consent] : some) unconsented_ += removed && !has_consent ? 1 : 0;
        return removed;
    };
    for (std::span left(std::as_const(keys)); !left.empty();) {
        auto some = left.first(std::min(left.size(), removed_in_one_change));
        left = left.subspan(some.size());
        if (remove(some)) continue;
        for (const auto& one : some) { // perhaps only one is too large
            auto removed = remove({&one, 1});
            if (removed) continue;
            last_permit_ = {}; // it is tried again
            step_.report_rate_limited(
                severity::warning, "expiry.not_removed", "'" + one.first + "'",
                "it has expired, and stays hidden: " + removed.error().detail);
        }
    }
}

// In the open change of a write that needs memory.
bool expiry::free_one() {
    const expiry_index& all = history_.objects().expiries();
    auto first = all.first_hidden(holds_.kept_upto());
    bool is_doubted = first && first->moment_ms > trusted_ms_;
    // A cache that was stopped for a while would else refuse writes for an hour, with no key in it.
    if (is_doubted && (clock_.has_jumped || holders_.size() != 1)) {
        is_doubted = false;
        first = jump_ ? all.first_hidden(expiry_index::due_key{jump_->to_ms}) : std::nullopt;
        if (first && !is_set_since_jump(first->key.name())) return false;
    }
    if (!first) return false;
    std::string key(first->key.name());
    if (!changes_.remove_expired(key)) return false;
    if (is_doubted || holders_.size() > 1) freed_.insert(std::move(key));
    return true;
}

// A write that is refused takes its own removals back, and cannot remove in other areas.
void expiry::free_for_refused_writes() {
    std::size_t freed = 0;
    auto needs_one = [&] {
        return freed < removed_at_once && history_.objects().expiries().hides_any() &&
               changes_.needs_room();
    };
    auto free_some = [&]() -> result<void> {
        while (needs_one() && free_one()) ++freed;
        return {};
    };
    is_freeing_ = needs_one() && changes_.make(step_.wall_ms, free_some).has_value() &&
                  freed == removed_at_once;
}

// ---- steps

void expiry::update_outlook(std::int64_t first_ms, const std::vector<std::string>& awaited) {
    std::int64_t now_ms = history_.now_ms();
    auto wait_ms = std::min<std::uint64_t>(options_.expired_wait_ms_max, map_timer::unset);
    std::int64_t overdue_ms = first_ms + static_cast<std::int64_t>(wait_ms);
    outlook_.check_at_ms = overdue_ms > now_ms ? overdue_ms : now_ms + limits::expired_kept_ms;
    if (awaited.empty()) // no report will come, so only time can allow the removal
        outlook_.check_at_ms = std::min(outlook_.check_at_ms, now_ms + limits::expired_kept_ms);
    if (now_ms - first_ms < notable_wait_ms) {
        outlook_.check_at_ms = first_ms + notable_wait_ms;
    } else if (holds_.has_backlog() && awaited.empty() && first_ms <= trusted_ms_) {
        outlook_.why = holds_.describe_backlog(step_.now);
    } else if (!awaited.empty()) {
        outlook_.why = first_names(awaited) +
                       " may have renewed them, and must first be linked, with a clock that is "
                       "right. 'weft member remove' takes out a member that is gone for good, once "
                       "--peer no longer names it";
        if (!options_.is_common())
            outlook_.why += ". A linked member may be waiting for a device: see its status";
        if (holds_.has_backlog()) outlook_.why += ". Also, " + holds_.describe_backlog(step_.now);
        if (!may_decide_without(awaited))
            outlook_.why += ". --expired-wait applies only at a full member that is in contact "
                            "with half of the full members";
    } else if (first_ms > trusted_ms_) {
        std::int64_t left_ms = limits::expired_kept_ms - step_.now.ms_since(clock_.since);
        outlook_.why = "the clock is " + std::to_string((now_ms - known_ms_) / 60'000) +
                       " minutes beyond the last time that was known here, and no linked member "
                       "confirms it. They go in " +
                       std::to_string(left_ms / 60'000 + 1) +
                       " minutes; set the clock if it is wrong";
    }
}

void expiry::poll() {
    outlook_ = {};
    if (options_.is_device()) outlook_.check_at_ms = never_ms; // it only hides; members remove
    if (initial_sync_.awaits() || options_.is_device()) return;
    find_holders();
    bool may_write = has_what_peers_have() && membership_.knows_members() && !holders_.empty();
    const expiry_index& all = history_.objects().expiries();
    // Reports and removals for a few objects at a time would use up the reserve of a full disk.
    may_write =
        may_write && !changes_.is_too_small_to_delete(all.hidden_objects(), all.hidden_bytes());
    if (may_write) report();
    const auto first = history_.objects().expiries().first_hidden(holds_.kept_upto());
    outlook_.keeps_moved = holds_.kept_upto().has_value();
    if (!first && outlook_.keeps_moved) outlook_.check_at_ms = never_ms;
    if (!first) return next_permit_.reset();
    std::vector<std::string> awaited;
    permit allowed = find_permit(*first, awaited);
    if (may_write) plan_removal(std::move(allowed));
    update_outlook(first->moment_ms, awaited);
    if (!may_write) outlook_.needs_link = true;
}

void expiry::tick() {
    bool polls = step_.now >= next_poll_;
    if (polls && options_.is_common()) check_clock(step_.wall_ms, step_.now);
    check_skew(clocks_.median_ms(step_.wall_ms), step_.now);
    find_trusted_time();
    if (polls) {
        next_poll_ = step_.now.after_ms(limits::expiry_poll_ms);
        if (holds_.update(step_.now)) last_permit_ = {};
        if (history_.objects().may_hold_expiries()) poll();
    }
    if (pass_) remove_some();
    free_for_refused_writes();
    for (const std::string& key : std::exchange(freed_, {})) // unless their change was rolled back
        unconsented_ += history_.objects().is_hidden(key) ? 0 : 1;
    if (unconsented_ == 0 || step_.now < next_event_) return;
    next_event_ = step_.now.after_ms(unconsented_event_ms);
    step_.report(
        severity::warning, "expiry.removed_without_holder",
        std::to_string(std::exchange(unconsented_, 0)) +
            " expired objects were removed before every holder and clock had confirmed their "
            "expiry, because writes needed their memory or the wait was over. A holder "
            "that renewed one while it was away loses it");
}

instant expiry::due() const {
    if (pass_ || is_freeing_ || !freed_.empty()) return step_.now.after_ms(1);
    const expiry_index& all = history_.objects().expiries();
    instant out = unconsented_ > 0 ? next_event_ : instant::never();
    if (all.hides_any() || !outlook_.why.empty() || next_permit_) out = std::min(out, next_poll_);
    if (all.size() == 0) return out;
    std::int64_t in_ms = all.next_ms() - clocks_.shared_ms(step_.wall_ms);
    return std::min(out,
                    step_.now.after_ms(std::clamp(in_ms, hiding_pause_ms, expiry_sleep_ms_max)));
}

} // namespace weft
