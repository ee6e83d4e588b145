#pragma once
#include "base/env.hpp"
#include "transport/limits.hpp"

#include <deque>
#include <optional>

namespace weft {

// Decides how much data may be under way on a link: what fills the line, and as much again in its buffers.
//
// Probes follow the data. A receipt tells how long its probe waited in buffers: its one-way delay, less the
// lowest one that was seen. The round trip would not do, because a receipt also waits behind the data of the
// other direction. The window is scaled so that this wait nears one round trip and limits::queue_slack_ms.
//
//   full line   the window is spread over a round trip. Receipts come in bursts when both sides send, and
//               data that followed them would leave the line idle in between
//   not used    the window falls back to its initial size: the line may be another one by then
//   collapsed   the way may have become longer. The line is drained, and its delay is measured anew
class send_window {
public:
    // Whether more data may be sent.
    [[nodiscard]] bool is_open(instant now);
    void on_sent(std::size_t size, bool has_backlog, instant now);
    // How fast data may be sent; 0 for as fast as the window allows.
    [[nodiscard]] double pace_bytes_per_s(instant now) const;
    // Whether a probe must be sent now.
    [[nodiscard]] bool wants_probe() const;
    void on_probe(bool has_backlog, instant now);
    // Only while awaits_receipt.
    void on_receipt(std::uint32_t peer_clock_us, instant now);
    [[nodiscard]] bool awaits_receipt() const { return !probes_.empty(); }

    [[nodiscard]] std::size_t size_bytes() const { return size_; }
    // What the line has been carrying in limits::piece_ms.
    [[nodiscard]] std::size_t piece_bytes() const;
    // What is sent, and known not to be confirmed yet.
    [[nodiscard]] std::uint64_t under_way_bytes() const { return probed_ - confirmed_; }
    // Over the last seconds in which data waited for the line; 0 if none ever did.
    [[nodiscard]] double delivered_bytes_per_s() const;
    // By that rate. Until it was measured for a second, a line in a local network counts as fast.
    [[nodiscard]] bool is_fast() const;
    void check_invariants() const;

private:
    struct probe {
        instant sent_at;
        std::uint64_t end = 0;         // of the data before it
        std::uint64_t unconfirmed = 0; // of that data, when it was sent
        instant first_at;              // when the data since the previous probe began
        instant oldest_at;             // when the unconfirmed data began
        bool has_backlog = false;
        bool is_continued = false; // data has waited ever since the previous probe
    };

    [[nodiscard]] double queued_s(const probe& answered, std::uint32_t peer_clock_us);
    void resize(const probe& answered, double waited_s, instant now);
    void measure_rate(const probe& answered, instant now);

    std::size_t size_ = limits::window_bytes_initial;
    std::size_t peak_ = 0; // since the delay was measured
    std::size_t piece_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t probed_ = 0;
    std::uint64_t confirmed_ = 0;
    std::deque<probe> probes_;
    instant unprobed_since_;
    instant used_at_;    // when half of the window was last needed
    instant full_until_; // data has waited in buffers lately

    bool drains_ = true; // the next probe measures the delay of the empty line
    instant drained_at_;
    std::optional<std::uint32_t> lowest_delay_us_; // includes the difference of the two clocks
    double round_trip_s_ = 0;
    double smoothed_round_trip_s_ = 0;
    std::optional<double> lowest_round_trip_s_;

    instant measured_at_; // the last receipt that confirmed data
    bool is_continued_ = false;
    double delivered_bytes_ = 0; // this and the time fade together
    double delivering_s_ = 0;
};

} // namespace weft
