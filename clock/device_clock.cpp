#include "clock/device_clock.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"

#include <algorithm>
#include <cstdlib>

namespace weft {
namespace {

constexpr std::uint8_t device_clock_version = 1;
constexpr std::int64_t unsaved_offset_ms_max = 1'000;
constexpr std::int64_t unsaved_time_ms_max = 3'600'000;

} // namespace

void device_clock::start(byte_view saved, std::string boot, time_source& time) {
    boot_ = std::move(boot);
    byte_reader in(saved);
    if (in.u8() != device_clock_version) return;
    const bool is_same_boot = in.text(limits::name_bytes_max) == boot_ && !boot_.empty();
    const auto then_ms = static_cast<std::int64_t>(in.u64());
    const auto booted_ms = static_cast<std::int64_t>(in.u64());
    saved_offset_ms_ = static_cast<std::int64_t>(in.u64());
    if (!in.good()) return;

    saved_at_ = time.now();
    const bool is_sure = is_same_boot && booted_ms >= 0 && time.since_boot_ms() >= booted_ms;
    const std::int64_t now_ms =
        is_sure ? then_ms + time.since_boot_ms() - booted_ms
                : std::max(then_ms, static_cast<std::int64_t>(time.wall_ms()) + saved_offset_ms_);
    earliest_ms_ = latest_ms_ = now_ms - saved_at_.ms_since({});
    floor_ms_ = then_ms - saved_at_.ms_since({});
    knows_ = saved_as_ = is_sure ? knowledge::sure : knowledge::in_doubt;
}

void device_clock::follow(const members_time& heard) {
    WEFT_CHECK(heard.earliest_ms <= heard.latest_ms);
    earliest_ms_ = heard.earliest_ms;
    latest_ms_ = heard.latest_ms;
    knows_ = knowledge::sure;
}

std::pair<std::int64_t, std::int64_t> device_clock::bounds_ms(time_source& time) const {
    const auto wall_ms = static_cast<std::int64_t>(time.wall_ms());
    const knowledge knows = knows_;
    if (knows == knowledge::none) return {wall_ms, wall_ms};
    const std::int64_t ran_ms = time.now().ms_since({});
    auto reading = [&](std::int64_t base_ms) {
        return std::abs(ran_ms + base_ms - wall_ms) < tolerance_ms ? wall_ms : ran_ms + base_ms;
    };
    return std::minmax({reading(earliest_ms_), knows == knowledge::sure
                                                   ? reading(latest_ms_)
                                                   : std::max(wall_ms, ran_ms + floor_ms_)});
}

// In doubt the offset stays as the members gave it, so that the next start has the same two times.
std::int64_t device_clock::offset_ms(time_source& time) const {
    if (knows_ != knowledge::sure) return saved_offset_ms_;
    return bounds_ms(time).first - static_cast<std::int64_t>(time.wall_ms());
}

bool device_clock::needs_saving(time_source& time) const {
    return knows_ != knowledge::none &&
           (knows_ != saved_as_ || time.now().ms_since(saved_at_) > unsaved_time_ms_max ||
            std::abs(offset_ms(time) - saved_offset_ms_) > unsaved_offset_ms_max);
}

bytes device_clock::save(time_source& time) {
    if (knows_ == knowledge::none) return {};
    saved_as_ = knows_;
    saved_at_ = time.now();
    saved_offset_ms_ = offset_ms(time);
    const bool is_sure = saved_as_ == knowledge::sure;
    byte_writer out;
    out.u8(device_clock_version);
    out.text(is_sure ? boot_ : "");
    for (std::int64_t ms : {saved_at_.ms_since({}) + (is_sure ? earliest_ms_.load() : floor_ms_),
                            time.since_boot_ms(), saved_offset_ms_})
        out.u64(static_cast<std::uint64_t>(ms));
    return out.take();
}

} // namespace weft
