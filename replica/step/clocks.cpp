#include "replica/step/clocks.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// How long a fault of this replica's clock stands before it is told.
constexpr std::int64_t clock_fault_ms_min = 3 * std::int64_t{limits::heartbeat_ms};
// Clocks that differ by less are taken for equal: a heartbeat may have been under way so long.
constexpr std::int64_t offset_ms_min = 250;
constexpr std::int64_t held_up_ms_max = limits::silence_ms_max + limits::heartbeat_ms;

} // namespace

clocks::clocks(const engine_options& options, step_context& step)
    : options_(options), step_(step) {}

void clocks::load(hlc newest, const version_vector& holds) {
    if (slow_clock_of_ != replica_id{}) members_.is_at_least(newest.ms(), step_.wall_ms);
    // A snapshot does not say which of its stamps were ahead: any may have been.
    if (!observe(newest)) stamped_ahead_ = holds;
}

void clocks::replay(dot last, hlc newest) {
    if (last.replica == slow_clock_of_) members_.is_at_least(newest.ms(), step_.wall_ms);
    if (!observe(newest)) stamped_ahead_.advance(last.replica, last.counter);
}

void clocks::start(bool behind) {
    behind_ = behind;
    fault_.since = step_.now;
}

void clocks::follow_wall_clock() {
    if (std::int64_t by_ms = correction_.made_up_ms(step_.wall_ms, step_.now); by_ms != 0) {
        members_.wall_clock_was_set(by_ms);
        if (offset_ms() != 0)
            offset_ms_ = std::abs(offset_ms() - by_ms) < offset_ms_min ? 0 : offset_ms() - by_ms;
    }
    note_correction();
}

// The offset is of the wall clock as it runs now. The next step notes how that is.
void clocks::follow_offset(std::int64_t offset_ms) {
    if (offset_ms_.exchange(offset_ms) == offset_ms) return;
    correction_.set(0, 0, {});
    if (offset_ms != 0) step_.again();
}

void clocks::note_correction() {
    auto of_stamps_ms = static_cast<std::int64_t>(members_.time_ms(step_.wall_ms) - step_.wall_ms);
    correction_.set(offset_ms() != 0 ? offset_ms() : of_stamps_ms, step_.wall_ms, step_.now);
}

clock_report clocks::report() {
    return members_.report(options_.name, own_.last(), step_.wall_ms, step_.now);
}

// Reports once that this replica's own clock is wrong, or may be. While links open, the first peer that
// speaks may be the one whose clock is wrong. So a fault is reported only after the others had time to speak.
void clocks::hear(const std::string& member, const clock_report& heard) {
    members_.hear(member, heard, step_.wall_ms, step_.now);
    follow_median();
    note_correction();
    auto all = members_.ahead(options_.name, own_.last(), step_.wall_ms, step_.now);
    auto here = std::find_if(all.begin(), all.end(), [this](const clock_ahead& one) {
        return one.member == options_.name;
    });
    auto seconds = [](auto ms) { return std::to_string(ms / 1000) + " s"; };
    std::string fault;
    std::string text;
    if (here != all.end()) {
        fault = "clock.ahead_here";
        text = "the stamps of this replica are " + seconds(here->ahead_ms) +
               " ahead of the clocks of most others, so its writes win over later ones. "
               "Set the time of this machine, then restart the replica; no write is lost";
    } else if (members_.behind_ms() > 0) {
        fault = "clock.behind_here";
        text = "the clock of this machine is " + seconds(members_.behind_ms()) +
               " behind those of most others; stamps follow theirs. Set the time";
    } else if (auto differing = members_.differing(); !differing.empty()) {
        fault = "clock.differs";
        text = "the clocks of " + options_.name + " and " + differing.front().member +
               " differ by " + seconds(std::abs(differing.front().later_ms)) +
               "; check which one is right, and set the other";
    }
    if (fault != fault_.event) fault_ = {fault, step_.now, false};
    bool stands = step_.now.ms_since(fault_.since) >= clock_fault_ms_min;
    bool behind = fault == "clock.behind_here";
    bool in_doubt = fault == "clock.differs"; // does not tell whose clock is wrong
    if (behind != behind_ && !in_doubt && (behind || stands)) {
        behind_ = behind;
        step_.store_identity();
    }
    if (fault.empty() || fault_.reported || !stands) return;
    fault_.reported = true;
    step_.report(severity::warning, fault, text);
}

// A heartbeat may have waited for hours, in the socket of a sleeping device. So it only bounds the time.
void clocks::hear_time(const std::string& member, std::uint64_t its_ms, instant after) {
    if (its_ms == 0 || its_ms > hlc{UINT64_MAX}.ms() || after > step_.now) return;
    const std::int64_t least_ms = static_cast<std::int64_t>(its_ms) - step_.now.ms_since({});
    const std::int64_t own_ms = static_cast<std::int64_t>(step_.wall_ms) - step_.now.ms_since({});
    std::int64_t& known_ms = times_ms_.try_emplace(member, own_ms).first->second;
    const std::int64_t nearest_ms =
        std::clamp(known_ms, least_ms, least_ms + step_.now.ms_since(after));
    if (std::abs(nearest_ms - known_ms) >= device_clock::tolerance_ms) known_ms = nearest_ms;
}

std::optional<members_time> clocks::time_of_members() const {
    std::optional<members_time> out;
    for (const auto& [member, ms] : times_ms_)
        out = out ? members_time{std::min(out->earliest_ms, ms), std::max(out->latest_ms, ms)}
                  : members_time{ms, ms};
    return out;
}

void clocks::forget(const std::string& member) {
    times_ms_.erase(member);
    members_.forget(member);
    follow_median();
    note_correction();
}

void clocks::follow_median() {
    if (!options_.is_common()) return;
    std::int64_t median_ms = members_.median_offset_ms();
    if (std::abs(median_ms) < offset_ms_min) median_ms = 0;
    // A delayed heartbeat makes its sender's clock look earlier. So a median that is a little earlier counts
    // only once it has stayed so for a while.
    std::int64_t earlier_ms = offset_ms() - median_ms;
    if (earlier_ms < offset_ms_min || earlier_ms > 2 * held_up_ms_max)
        earlier_since_ = instant::never();
    if (earlier_ms >= offset_ms_min && earlier_ms <= 2 * held_up_ms_max) {
        earlier_since_ = std::min(earlier_since_, step_.now);
        if (step_.now.ms_since(earlier_since_) <= held_up_ms_max) return;
    }
    if (median_ms == 0 || std::abs(earlier_ms) >= offset_ms_min) offset_ms_ = median_ms;
}

void clocks::describe(replica_status& out, instant now) const {
    out.clocks_ahead = members_.ahead(options_.name, own_.last(), step_.wall_ms, now);
    for (const auto& one : out.clocks_ahead)
        out.clock_ahead = out.clock_ahead || one.member == options_.name;
    out.clock_behind_ms = members_.behind_ms();
    out.clocks_differ = members_.differing();
}

} // namespace weft
