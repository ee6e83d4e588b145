#include "transport/pieces/send_window.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr double window_growth_max = 4;   // in one round trip
constexpr double window_halving_s = 0.25; // and two round trips, while it is not used
constexpr double drain_pause_s = 5;       // and twenty round trips
constexpr double rate_memory_s = 3;
constexpr double local_round_trip_s = 0.01;
constexpr double pace_gain = 1.25; // so that the window stays the limit

double seconds_between(instant earlier, instant later) {
    return static_cast<double>(std::max<std::int64_t>(later.ns - earlier.ns, 1'000)) / 1e9;
}

std::size_t within_window_limits(double size) {
    return static_cast<std::size_t>(
        std::clamp<double>(size, limits::window_bytes_min, limits::window_bytes_max));
}

} // namespace

bool send_window::is_open(instant now) {
    auto halving_ns = static_cast<std::int64_t>((window_halving_s + 2 * round_trip_s_) * 1e9);
    for (; size_ > limits::window_bytes_initial && now.ns - used_at_.ns > halving_ns;
         used_at_.ns += halving_ns) {
        size_ = std::max(size_ / 2, limits::window_bytes_initial);
        if (probes_.empty()) peak_ = size_;
    }
    return !drains_ && sent_ - confirmed_ < size_;
}

void send_window::on_sent(std::size_t size, bool has_backlog, instant now) {
    is_continued_ = is_continued_ && has_backlog;
    if (sent_ == probed_) unprobed_since_ = now;
    sent_ += size;
}

double send_window::pace_bytes_per_s(instant now) const {
    return now < full_until_ ? pace_gain * static_cast<double>(size_) / smoothed_round_trip_s_ : 0;
}

bool send_window::wants_probe() const {
    if (drains_) return probes_.empty();
    return sent_ - probed_ >=
           std::max(size_ / (probes_.empty() ? 4 : 8), limits::window_bytes_min / 2);
}

void send_window::on_probe(bool has_backlog, instant now) {
    if (drains_ && probes_.empty()) {
        drains_ = false;
        drained_at_ = now;
        lowest_delay_us_.reset();
        peak_ = size_;
    }
    instant first_at = sent_ == probed_ ? now : unprobed_since_;
    probes_.push_back({now, sent_, sent_ - confirmed_, first_at,
                       probes_.empty() ? first_at : probes_.front().first_at, has_backlog,
                       is_continued_});
    if (sent_ > probed_) is_continued_ = has_backlog;
    probed_ = sent_;
}

void send_window::on_receipt(std::uint32_t peer_clock_us, instant now) {
    probe answered = probes_.front();
    probes_.pop_front();
    round_trip_s_ = seconds_between(answered.sent_at, now);
    smoothed_round_trip_s_ +=
        (round_trip_s_ - smoothed_round_trip_s_) / (lowest_round_trip_s_ ? 4 : 1);
    lowest_round_trip_s_ = std::min(round_trip_s_, lowest_round_trip_s_.value_or(round_trip_s_));
    double waited_s = queued_s(answered, peer_clock_us);
    if (answered.end > confirmed_) {
        resize(answered, waited_s, now);
        measure_rate(answered, now);
    }
    confirmed_ = answered.end;
}

// The round trip bounds the error of clocks that drift apart.
double send_window::queued_s(const probe& answered, std::uint32_t peer_clock_us) {
    std::uint32_t delay_us =
        peer_clock_us - static_cast<std::uint32_t>(answered.sent_at.ns / 1'000);
    auto longer_us = static_cast<std::int32_t>(delay_us - lowest_delay_us_.value_or(delay_us));
    if (longer_us <= 0) lowest_delay_us_ = delay_us;
    return std::clamp(longer_us / 1e6, 0.0, round_trip_s_ - *lowest_round_trip_s_);
}

void send_window::resize(const probe& answered, double waited_s, instant now) {
    auto unconfirmed = static_cast<double>(answered.unconfirmed);
    double proved_per_s = unconfirmed / seconds_between(answered.oldest_at, now);
    piece_ = std::max(piece_ / 2, static_cast<std::size_t>(proved_per_s * limits::piece_ms / 1e3));

    double target_s = *lowest_round_trip_s_ + limits::queue_slack_ms / 1e3;
    double factor = (round_trip_s_ - waited_s + target_s) / round_trip_s_;
    if (waited_s > target_s / 2)
        full_until_ =
            now.after_ms(static_cast<std::int64_t>(3'000 * (round_trip_s_ - waited_s + target_s)));
    bool has_much_room = now >= full_until_ && waited_s < target_s / 8;
    if (has_much_room || factor > window_growth_max) factor = window_growth_max;
    std::size_t wanted = within_window_limits(unconfirmed * factor);
    if (factor < 1) {
        size_ = std::clamp(wanted, size_ / 2, size_);
    } else {
        // Data that trickled out proves no more than its own rate.
        if (answered.unconfirmed < size_ / 2 && !answered.has_backlog)
            wanted =
                within_window_limits(std::min(2 * unconfirmed * factor, proved_per_s * target_s));
        size_ = std::max(size_, wanted);
    }
    if (wanted >= size_ / 2) used_at_ = now;
    peak_ = std::max(peak_, size_);
    bool has_collapsed = factor < 1 && size_ <= std::max(peak_ / 8, limits::window_bytes_min);
    if (has_collapsed &&
        seconds_between(drained_at_, now) > drain_pause_s + 20 * *lowest_round_trip_s_)
        drains_ = true;
}

void send_window::measure_rate(const probe& answered, instant now) {
    // A pause that the pace has caused counts; one in which nothing waited does not.
    double took_s = seconds_between(
        answered.is_continued ? measured_at_ : std::max(measured_at_, answered.first_at), now);
    measured_at_ = now;
    bool has_trickled = took_s > round_trip_s_ + rate_memory_s ||
                        answered.end - confirmed_ < limits::piece_bytes_min / 2;
    if (!answered.has_backlog || has_trickled) return;
    double kept = rate_memory_s / (rate_memory_s + took_s);
    delivered_bytes_ = kept * delivered_bytes_ + static_cast<double>(answered.end - confirmed_);
    delivering_s_ = kept * delivering_s_ + took_s;
}

std::size_t send_window::piece_bytes() const {
    return std::clamp(piece_, limits::piece_bytes_min, size_ / 2);
}

double send_window::delivered_bytes_per_s() const {
    return delivering_s_ > 0 ? delivered_bytes_ / delivering_s_ : 0;
}

void send_window::check_invariants() const {
    WEFT_CHECK(size_ > 0 && confirmed_ <= probed_ && probed_ <= sent_);
    WEFT_CHECK(probes_.empty()
                   ? confirmed_ == probed_
                   : probes_.front().end >= confirmed_ && probes_.back().end == probed_);
}

bool send_window::is_fast() const {
    return delivered_bytes_per_s() >= limits::fast_line_bytes_per_s ||
           (delivering_s_ < 1 && lowest_round_trip_s_.value_or(1) < local_round_trip_s);
}

} // namespace weft
