#include "replica/links/lag_history.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <map>

namespace weft {
namespace {

constexpr std::array<std::int64_t, 3> span_s{60, 3'600, 86'400};
constexpr std::uint64_t classes_each = 16; // of each doubling
constexpr double smoothed_s = 5;

std::uint16_t class_of(std::int64_t lag_ms) {
    auto lag = static_cast<std::uint64_t>(std::max<std::int64_t>(lag_ms, 0));
    if (lag < classes_each) return static_cast<std::uint16_t>(lag);
    auto doubling = static_cast<unsigned>(std::bit_width(lag)) - 5; // 0 for 16 to 31
    return static_cast<std::uint16_t>(doubling * classes_each + (lag >> doubling));
}

std::int64_t most_of(std::uint16_t one) {
    if (one < 2 * classes_each) return one;
    auto doubling = static_cast<unsigned>(one / classes_each) - 1;
    std::uint64_t first = one - doubling * classes_each;
    return static_cast<std::int64_t>(((first + 1) << doubling) - 1);
}

} // namespace

void lag_history::add(instant now, std::int64_t lag_ms) {
    constexpr std::int64_t second_ns = 1'000'000'000;
    std::int64_t since_s = spans_.empty() ? 1 : (now.ns - added_.ns + second_ns / 2) / second_ns;
    added_ = now;
    spans_.resize(span_s.size());
    for (std::size_t i = 0; i < span_s.size(); ++i) {
        std::int64_t slot_s = span_s[i] / static_cast<std::int64_t>(slots);
        std::int64_t number = now.ns / second_ns / slot_s;
        slot& here = spans_[i].all[static_cast<std::size_t>(number) % (slots + 1)];
        if (here.number != number) {
            here = {};
            here.number = number;
        }
        auto seconds = static_cast<std::uint32_t>(std::clamp<std::int64_t>(since_s, 1, slot_s));
        auto lag = static_cast<double>(lag_ms);
        here.seconds += seconds;
        here.sum += lag * seconds;
        here.squares += lag * lag * seconds;
        here.most = std::max(here.most, lag_ms);
        std::uint16_t which = class_of(lag_ms);
        auto at = std::lower_bound(here.classes.begin(), here.classes.end(),
                                   std::pair(which, std::uint32_t{0}));
        if (at == here.classes.end() || at->first != which)
            at = here.classes.insert(at, {which, 0});
        at->second += seconds;
    }
}

lag_summary lag_history::over(span which, instant now) const {
    lag_summary out;
    if (spans_.empty()) return out;
    auto index = static_cast<std::size_t>(which);
    std::int64_t slot_s = span_s[index] / static_cast<std::int64_t>(slots);
    std::int64_t newest = now.ns / 1'000'000'000 / slot_s;
    std::map<std::uint16_t, std::uint64_t> classes;
    double sum = 0;
    double squares = 0;
    for (const slot& one : spans_[index].all) {
        if (one.number < 0 || newest - one.number > static_cast<std::int64_t>(slots)) continue;
        out.seconds += one.seconds;
        out.max_ms = std::max(out.max_ms, one.most);
        sum += one.sum;
        squares += one.squares;
        for (auto [lag, seconds] : one.classes) classes[lag] += seconds;
    }
    if (out.seconds == 0) return out;
    auto seconds = static_cast<double>(out.seconds);
    out.mean_ms = sum / seconds;
    out.deviation_ms = std::sqrt(std::max(squares / seconds - out.mean_ms * out.mean_ms, 0.0));
    auto quantile = [&](std::uint64_t percent) {
        std::uint64_t wanted = (out.seconds * percent + 99) / 100;
        for (auto [lag, count] : classes) {
            if (count >= wanted) return std::min(most_of(lag), out.max_ms);
            wanted -= count;
        }
        return out.max_ms;
    };
    out.p50_ms = quantile(50);
    out.p95_ms = quantile(95);
    out.p99_ms = quantile(99);
    return out;
}

void growth::add(instant now, std::uint64_t total) {
    if (at_.ns >= 0 && now > at_) {
        double since_s = static_cast<double>(now.ns - at_.ns) / 1e9;
        double fresh = static_cast<double>(total - std::min(total, total_)) / since_s;
        per_s_ += (fresh - per_s_) * (1 - std::exp(-since_s / smoothed_s));
    }
    at_ = now;
    total_ = total;
}

} // namespace weft
