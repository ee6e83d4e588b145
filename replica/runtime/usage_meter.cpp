#include "replica/runtime/usage_meter.hpp"

#include "base/codec.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "replica/storage/small_file.hpp"

#include <chrono>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view usage_file = "usage.weft";
constexpr std::string_view fresh_usage_file = "usage.weft.new";
constexpr std::uint8_t usage_version = 1;
constexpr std::int64_t usage_save_ms = 600'000;

std::chrono::year_month month_of(std::uint32_t day) {
    std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(day))};
    return date.year() / date.month();
}

} // namespace

// A clock that is behind, as on a machine that has just started, erases nothing.
usage_meter::counts usage_meter::counts::on(std::uint32_t other) const {
    if (other <= day) return *this;
    return {other, 0, month_of(other) == month_of(day) ? of_month : 0};
}

std::uint32_t usage_meter::today() const {
    return static_cast<std::uint32_t>(time_.wall_ms() / 86'400'000);
}

void usage_meter::merge(const std::string& member, const counts& more) {
    std::lock_guard hold(mutex_);
    if (all_.size() >= limits::vector_entries_max && !all_.contains(member)) return;
    counts& sum = all_[member];
    sum = sum.on(more.day);
    sum.of_day += more.of_day;
    sum.of_month += more.of_month;
}

void usage_meter::add(const std::string& member, std::uint64_t size) {
    if (size == 0) return;
    merge(member, {today(), size, size});
    has_news_ = true;
    if (time_.now() >= next_save_) save();
}

void usage_meter::keep() {
    if (std::exchange(keeps_, true)) return;
    next_save_ = time_.now().after_ms(usage_save_ms);
    auto content = read_file(files_, usage_file);
    if (!content) return;
    byte_reader in(*content);
    std::uint32_t checksum = in.u32();
    if (in.u8() != usage_version || crc32c(byte_view(*content).subspan(4)) != checksum) return;
    while (!in.at_end()) {
        std::string member(in.text(limits::name_bytes_max));
        counts before = counts{in.u32(), in.varint(), in.varint()}.on(today());
        if (in.good() && before.of_month > 0) merge(member, before);
    }
}

void usage_meter::save() {
    if (!keeps_ || !std::exchange(has_news_, false)) return;
    next_save_ = time_.now().after_ms(usage_save_ms);
    byte_writer body;
    body.u8(usage_version);
    for (const auto& [member, one] : all_) {
        body.text(member);
        body.u32(one.day);
        body.varint(one.of_day);
        body.varint(one.of_month);
    }
    byte_writer out;
    out.u32(crc32c(body.view()));
    out.raw(body.view());
    (void)replace_file(files_, usage_file, fresh_usage_file, out.view(), file_sync::none);
}

std::vector<link_usage> usage_meter::read() const {
    std::uint32_t day = today();
    std::lock_guard hold(mutex_);
    std::vector<link_usage> out;
    for (const auto& [member, one] : all_) {
        if (counts now = one.on(day); now.of_month > 0)
            out.push_back({member, now.of_day, now.of_month});
    }
    return out;
}

} // namespace weft
