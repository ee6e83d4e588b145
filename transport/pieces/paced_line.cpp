#include "transport/pieces/paced_line.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t wire_queue_bytes = 4 * limits::batch_bytes_target; // keeps a fast link busy
constexpr std::size_t copied_frame_bytes = 16U << 10U; // below it, a copy costs less than parts
// While frames wait, probes are at most so far apart. Each lets the receiver look for room again.
constexpr std::int64_t backlog_probe_ms = 500;
constexpr std::int64_t timer_lateness_ms = 20; // that costs a paced line nothing
// Urgent frames count against the rate, but leave data a quarter of it.
constexpr std::size_t urgent_per_data_byte = 3;

} // namespace

paced_line::paced_line(link& wire, line_context& context, std::function<void(std::size_t)> on_sent)
    : wire_(wire), context_(context), on_sent_(std::move(on_sent)), receiver_(context.store),
      rate_bytes_per_s_(context.rate_bytes_per_s),
      unstated_first_(context.first_areas.begin(), context.first_areas.end()) {
    for (const std::string& area : context.first_areas) sender_.prefer(area);
}

// ---- sending

void paced_line::send_urgent(bytes body) {
    std::size_t size = limits::frame_header_bytes + body.size();
    if (!sender_.empty()) urgent_bytes_ += size;
    wire_.send(std::move(body));
    on_sent_(size);
}

void paced_line::send(queued_frame frame) {
    instant now = context_.time.now();
    if (!sender_.empty() || !may_send(now) || size_of_parts(frame.body) > piece_bytes()) {
        sender_.add(std::move(frame));
        return pump();
    }
    write(std::move(frame.body), now);
    if (frame.left) frame.left();
}

void paced_line::drop_data(const std::string& area) {
    if (auto cancel = sender_.drop_data(area)) send_urgent(encode_piece_frame(*cancel));
    pump();
}

void paced_line::state_settings(const std::string& area) {
    if (context_.rate_bytes_per_s > 0 && !std::exchange(stated_rate_, true))
        send_urgent(encode_piece_frame(line_rate{context_.rate_bytes_per_s}));
    if (unstated_first_.erase(area) > 0) send_urgent(encode_piece_frame(line_priority{area}));
}

std::size_t paced_line::piece_bytes() const {
    if (rate_bytes_per_s_ == 0) return window_.piece_bytes();
    return std::clamp<std::size_t>(rate_bytes_per_s_ / 1'000 * limits::piece_ms,
                                   limits::piece_bytes_min, window_.piece_bytes());
}

bool paced_line::may_send(instant now) {
    if (!window_.is_open(now) && window_.wants_probe()) probe(now);
    return window_.is_open(now) && now >= paced_until_ && wire_.queued_bytes() < wire_queue_bytes;
}

void paced_line::pump() {
    if (!sender_.empty()) {
        instant now = context_.time.now();
        while (!sender_.empty() && may_send(now)) {
            std::vector<shared_bytes> next = sender_.next(piece_bytes(), window_.size_bytes());
            if (next.empty()) break;
            write(std::move(next), now);
        }
        if (!sender_.empty()) plan_pump(now);
    }
    gauge_->waiting_bytes = sender_.waiting_bytes() + window_.under_way_bytes();
}

// A receipt pumps, too.
void paced_line::plan_pump(instant now) {
    if (!window_.awaits_receipt() && now.ms_since(probed_at_) >= backlog_probe_ms) probe(now);
    instant due =
        window_.awaits_receipt() ? instant::never() : probed_at_.after_ms(backlog_probe_ms);
    if (paced_until_ > now) due = std::min(due, paced_until_);
    if (due == instant::never()) return;
    if (!timer_) timer_ = context_.run.make_timer([this] { pump(); });
    timer_->set(due);
}

void paced_line::flush() {
    for (std::size_t sent = 0; sent < window_.size_bytes();) {
        std::vector<shared_bytes> next = sender_.next(piece_bytes(), window_.size_bytes());
        if (next.empty()) return;
        sent += size_of_parts(next);
        wire_.send_parts(std::move(next));
    }
}

void paced_line::write(std::vector<shared_bytes> body, instant now) {
    std::size_t size = limits::frame_header_bytes + size_of_parts(body);
    if (size < copied_frame_bytes) {
        wire_.link::send_parts(std::move(body));
    } else {
        wire_.send_parts(std::move(body));
    }
    on_sent_(size);
    window_.on_sent(size, !sender_.empty(), now);
    if (window_.wants_probe()) probe(now);
    pace(size, now);
}

void paced_line::pace(std::size_t size, instant now) {
    double per_s = window_.pace_bytes_per_s(now);
    double takes_s = per_s > 0 ? static_cast<double>(size) / per_s : 0;
    if (rate_bytes_per_s_ > 0) {
        urgent_bytes_ = std::min(urgent_bytes_, urgent_per_data_byte * piece_bytes());
        std::size_t urgent = std::min(urgent_bytes_, urgent_per_data_byte * size);
        urgent_bytes_ -= urgent;
        takes_s = std::max(takes_s, static_cast<double>(size + urgent) /
                                        static_cast<double>(rate_bytes_per_s_));
    }
    paced_until_ = std::max(paced_until_, now.after_ms(-timer_lateness_ms));
    paced_until_.ns += static_cast<std::int64_t>(takes_s * 1e9);
}

void paced_line::probe(instant now) {
    probed_at_ = now;
    window_.on_probe(!sender_.empty(), now);
    bool is_fast = window_.is_fast() &&
                   (rate_bytes_per_s_ == 0 || rate_bytes_per_s_ >= limits::fast_line_bytes_per_s);
    send_urgent(encode_piece_frame(line_probe{!sender_.empty(), is_fast}));
    gauge_->waiting_bytes = sender_.waiting_bytes() + window_.under_way_bytes();
}

// ---- receiving

result<std::optional<shared_bytes>> paced_line::take(byte_view body) {
    auto frame = decode_piece_frame(body);
    auto out = frame ? take(*frame, context_.time.now()) : fail(frame.error());
    if (!out && out.error().code == errc::bad_message) receiver_.drop_all();
    return out;
}

result<std::optional<shared_bytes>> paced_line::take(const piece_frame& frame, instant now) {
    if (const auto* piece = std::get_if<frame_piece>(&frame)) {
        peer_backlog_at_ = now;
        return receiver_.take(*piece, now);
    }
    if (const auto* begin = std::get_if<frame_begin>(&frame)) {
        peer_backlog_at_ = now;
        if (auto begun = receiver_.begin(*begin, now); !begun) return fail(begun.error());
    } else if (const auto* grant = std::get_if<frame_grant>(&frame)) {
        if (auto taken = sender_.take(*grant); !taken) return fail(taken.error());
    } else if (const auto* cancel = std::get_if<frame_cancel>(&frame)) {
        receiver_.cancel(cancel->id);
    } else if (const auto* asked = std::get_if<line_probe>(&frame)) {
        is_fast_for_peer_ = asked->is_fast;
        if (asked->has_backlog) peer_backlog_at_ = now;
        send_urgent(encode_piece_frame(line_receipt{static_cast<std::uint32_t>(now.ns / 1'000)}));
    } else if (const auto* receipt = std::get_if<line_receipt>(&frame)) {
        if (!window_.awaits_receipt()) return fail(errc::bad_message, "a receipt without a probe");
        window_.on_receipt(receipt->clock_us, now);
        confirmed_at_ = now;
        gauge_->delivered_bytes_per_s = window_.delivered_bytes_per_s();
    } else if (const auto* rate = std::get_if<line_rate>(&frame)) {
        if (rate_bytes_per_s_ == 0 || rate->bytes_per_s < rate_bytes_per_s_)
            rate_bytes_per_s_ = rate->bytes_per_s;
    } else if (const auto* first = std::get_if<line_priority>(&frame)) {
        sender_.prefer(first->area);
    }
    for (const frame_grant& one : receiver_.grant(is_fast_for_peer_, now))
        send_urgent(encode_piece_frame(one));
    pump();
    return std::nullopt;
}

} // namespace weft
