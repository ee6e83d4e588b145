#include "replica/runtime/connections.hpp"

#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/runtime/usage_meter.hpp"
#include "transport/pieces/paced_line.hpp"
#include "transport/pieces/packed_link.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t count_links_ms = 1'000; // how often links are asked what they have taken
constexpr std::int64_t line_poll_ms = 100;     // and lines whether they move
constexpr std::size_t uncopied_bytes_min = 16U << 10U; // below it, a copy costs less than parts

// Batches that each fit one piece. A larger run goes alone, so its frame is the same on every link, and can
// be resumed.
std::vector<runs_message> split_batch(const runs_message& all, std::size_t piece_bytes) {
    constexpr std::size_t frame_overhead = 128; // at most, with the name of an area
    constexpr std::size_t run_overhead = 16;
    std::vector<runs_message> out;
    std::size_t size = 0;
    for (const shared_bytes& run : all.runs) {
        if (out.empty() || size + run.view.size() + run_overhead > piece_bytes) {
            out.push_back({{}, all.bare});
            size = frame_overhead;
        }
        out.back().runs.push_back(run);
        size += run.view.size() + run_overhead;
    }
    return out;
}

std::vector<shared_bytes> parts_of_message(const message& what) {
    const auto* runs = std::get_if<runs_message>(&what);
    if (runs != nullptr && size_of_parts(runs->runs) >= uncopied_bytes_min)
        return encode_in_parts(*runs);
    return {shared_bytes(encode_message(what))};
}

template <class... Kinds>
bool is_message_of(const message& what) {
    return (std::holds_alternative<Kinds>(what) || ...);
}

} // namespace

paced_line* connections::open_link::line() const {
    return channel != nullptr ? channel->carrier() : own_line.get();
}

// Data on a line with pieces is left out: sessions keep it within the budget.
std::size_t connections::open_link::queued_bytes() const {
    std::size_t all = wire->queued_bytes();
    return own_line ? all - std::min(all, own_line->queued_data_bytes_max()) : all;
}

connections::connections(std::size_t buffer_bytes_max) : buffer_bytes_max_(buffer_bytes_max) {}
connections::~connections() = default;

void connections::use_pieces(const env& environment, const engine_options& options) {
    area_ = options.area;
    if (!options.is_common()) return;
    lines_ = std::make_unique<line_context>(line_context{
        environment.time, environment.run, piece_store(limits::buffer_share(buffer_bytes_max_)),
        options.rate_bytes_per_s, options.first});
    meter_ = std::make_unique<usage_meter>(environment.files, environment.time);
    if (options.line == line_kind::metered) meter_->keep();
}

void connections::use_pieces_for_devices(const env& environment) {
    lines_ = std::make_unique<line_context>(line_context{
        environment.time, environment.run, piece_store(limits::buffer_share(buffer_bytes_max_))});
}

bool connections::is_of_device(session_id id) const {
    auto found = links_.find(id);
    return found != links_.end() && found->second.of_device;
}

session_id connections::add(std::unique_ptr<link> fresh, bool of_device) {
    session_id id{next_session_++};
    // The links of the common area may come from an application that is compiled without RTTI.
    auto* channel = area_.empty() ? nullptr : dynamic_cast<inner_link*>(fresh.get());
    open_link& kept = links_[id] = {std::move(fresh), channel, of_device};
    if (!lines_) return id;
    auto packer = std::make_unique<packed_link>(std::move(kept.wire));
    kept.packer = packer.get();
    kept.wire = std::move(packer);
    return id;
}

session_id connections::add_detour(std::unique_ptr<link> fresh) {
    session_id id{next_session_++};
    links_[id] = {std::move(fresh)};
    return id;
}

packed_link* connections::packer(session_id id) const {
    auto found = links_.find(id);
    return found == links_.end() ? nullptr : found->second.packer;
}

std::vector<link_usage> connections::usage() const {
    return meter_ ? meter_->read() : std::vector<link_usage>();
}

void connections::count_usage(const open_link& of) {
    if (!of.member.empty()) meter_->add(of.member, of.packer->take_used_bytes());
}

std::size_t connections::queued_bytes(session_id id) const {
    auto found = links_.find(id);
    return found == links_.end() ? 0 : found->second.queued_bytes();
}

paced_line* connections::line(session_id id) const {
    auto found = links_.find(id);
    return found == links_.end() ? nullptr : found->second.line();
}

std::shared_ptr<const line_gauge> connections::gauge(session_id id) const {
    std::lock_guard hold(gauges_mutex_);
    auto found = gauges_.find(id);
    return found == gauges_.end() ? nullptr : found->second;
}

// ---- what links tell

void connections::start(session_id id) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    // Links may tell something after their owner is gone.
    auto while_owned = [owner = listener_.owner](auto then) {
        return [owner, then](auto&&... what) {
            if (auto alive = owner.lock()) then(std::forward<decltype(what)>(what)...);
        };
    };
    found->second.wire->start({
        .on_frame = while_owned([this, id](bytes body) { on_frame(id, std::move(body)); }),
        .on_drained = while_owned([this, id] { on_drained(id); }),
        .on_closed = while_owned([this, id](const error& why) {
            if (remove(id)) listener_.happened(link_down{id, why});
        }),
        .on_progress = while_owned([this, id] { heard_.try_emplace(id); }),
    });
}

void connections::on_drained(session_id id) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    if (const auto& line = found->second.own_line) {
        line->pump();
        if (line->waiting_bytes("") > 0) return; // the link drains again behind these
    }
    drained_.insert(id);
    listener_.drained(id);
}

void connections::on_frame(session_id id, bytes body) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    open_link& over = found->second;
    std::size_t size = body.size() + limits::frame_header_bytes;
    shared_bytes frame(std::move(body));
    if (over.own_line && is_piece_frame(frame.view)) {
        heard_[id] += std::exchange(size, 0);
        auto whole = over.own_line->take(frame.view);
        if (!whole) return refuse(id, whole.error());
        if (!*whole) return check_queues();
        frame = std::move(**whole);
    }
    auto decoded = decode_message(std::move(frame));
    if (!decoded) return refuse(id, decoded.error());
    // The parts of a heartbeat are no sign that more is on its way.
    if (auto parts = heard_.find(id);
        parts != heard_.end() && parts->second == 0 && is_message_of<heartbeat_message>(*decoded))
        heard_.erase(parts);
    const auto* hello = over.packer != nullptr ? std::get_if<hello_message>(&*decoded) : nullptr;
    if (hello != nullptr && (hello->features & feature_pieces) != 0) begin_line(id, over);
    if (hello != nullptr && meter_) {
        over.member = hello->name;
        if ((hello->features & feature_metered) != 0) meter_->keep();
    }
    listener_.happened(received{id, std::move(*decoded), size});
}

void connections::begin_line(session_id id, open_link& over) {
    if (!lines_ || over.own_line) return;
    over.own_line = std::make_shared<paced_line>(*over.wire, *lines_, [this, id](std::size_t size) {
        sent_[id].bytes += size;
        queued_since_check_ += size;
    });
    std::lock_guard hold(gauges_mutex_);
    gauges_[id] = over.own_line->gauge();
}

void connections::refuse(session_id id, const error& why) {
    link& wire = *links_.at(id).wire;
    wire.send(encode_message(notice_message{why.code, why.detail, true}));
    wire.close();
    remove(id);
    listener_.happened(link_down{id, why});
}

// ---- sending

void connections::send(session_id id, const message& what) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    open_link& over = found->second;
    std::size_t before = over.queued_bytes();
    paced_line* line = over.line();
    // The peer sends no data before one of these.
    if (line != nullptr && is_message_of<interest_message, state_request, difference_message>(what))
        line->state_settings(area_);
    const auto* runs = std::get_if<runs_message>(&what);
    if (line != nullptr && runs != nullptr && runs->runs.size() > 1) {
        for (runs_message& batch : split_batch(*runs, line->piece_bytes()))
            send_frame(id, over, std::move(batch));
    } else if (is_message_of<heartbeat_message>(what)) {
        const std::size_t others = sent_[id].bytes;
        send_frame(id, over, what);
        sent_[id].heartbeat_bytes += sent_[id].bytes - others;
    } else {
        send_frame(id, over, what);
    }
    queued_since_check_ += std::max(over.queued_bytes(), before) - before;
    // Such a frame may be sent from inside a call to another link, which must stay meanwhile.
    if (!is_message_of<detour_message>(what)) check_queues();
}

void connections::send_frame(session_id id, open_link& over, const message& what) {
    bool is_data = carries_data(what);
    sent& counted = sent_[id];
    counted.owed = counted.owed || is_data;
    if (over.own_line) { // it counts the bytes as they leave
        const auto* step = std::get_if<difference_message>(&what);
        bool is_long = step != nullptr && step->data.view.size() > over.own_line->piece_bytes();
        const auto* relayed = std::get_if<detour_message>(&what);
        bool can_wait = is_message_of<presence_message, link_map_message>(what) ||
                        (relayed != nullptr && !relayed->is_urgent);
        if (!is_data && !is_long && !can_wait)
            return over.own_line->send_urgent(encode_message(what));
        return over.own_line->send({parts_of_message(what), is_data ? queued_frame::kind::data
                                                                    : queued_frame::kind::control});
    }
    const auto* runs = std::get_if<runs_message>(&what);
    bool is_for_channel = over.channel != nullptr && is_data;
    if (is_for_channel || (runs != nullptr && size_of_parts(runs->runs) >= uncopied_bytes_min)) {
        std::vector<shared_bytes> parts = parts_of_message(what);
        counted.bytes += limits::frame_header_bytes + size_of_parts(parts);
        if (is_for_channel) return over.channel->send_data(std::move(parts));
        return over.wire->send_parts(std::move(parts));
    }
    bytes body = encode_message(what);
    counted.bytes += limits::frame_header_bytes + body.size();
    over.wire->send(std::move(body));
}

// Runs are sent only within the budget for buffers. Answers are not limited so: a peer that asks and never
// reads could fill the memory. Over the budget, the link with the longest queue is closed.
void connections::check_queues() {
    constexpr std::size_t unchecked_bytes_per_link = 256; // the check visits all links
    if (queued_since_check_ <
        std::max(limits::batch_bytes_target, links_.size() * unchecked_bytes_per_link))
        return;
    queued_since_check_ = 0;
    std::size_t most = limits::buffer_share(buffer_bytes_max_) + limits::frame_bytes_max;
    std::size_t queued = 0;
    for (const auto& [id, one] : links_) queued += one.queued_bytes();
    while (queued > most) {
        auto longest =
            std::max_element(links_.begin(), links_.end(), [](const auto& a, const auto& b) {
                return a.second.queued_bytes() < b.second.queued_bytes();
            });
        session_id id = longest->first;
        error why{errc::over_limit, longest->second.wire->peer() +
                                        ": the peer does not read, and what waits for all is over "
                                        "the budget for buffers"};
        queued -= longest->second.queued_bytes();
        close(id, notice_message{why.code, why.detail, true});
        listener_.happened(link_down{id, why});
    }
}

void connections::close(session_id id, const std::optional<notice_message>& instead) {
    auto found = links_.find(id);
    if (found == links_.end()) return;
    if (instead) {
        found->second.wire->close_with(encode_message(*instead));
    } else {
        if (found->second.own_line) found->second.own_line->flush();
        found->second.wire->close();
    }
    remove(id);
}

void connections::close_all() {
    while (!links_.empty()) remove(links_.begin()->first);
    if (meter_) meter_->save();
}

bool connections::remove(session_id id) {
    auto gone = links_.extract(id);
    if (gone) count_usage(gone.mapped());
    std::lock_guard hold(gauges_mutex_);
    gauges_.erase(id);
    return !gone.empty();
}

void connections::report_to(core& decisions, instant now) {
    for (const auto& [id, what] : sent_) {
        sessions& table = decisions.table_of(id);
        table.count_sent(id, what.bytes, what.owed, now);
        if (session* s = table.find(id); s != nullptr && what.bytes > what.heartbeat_bytes)
            s->ping_behind_data(now);
    }
    sent_.clear();
    const bool counts = now >= next_count_;
    if (counts) {
        next_count_ = now.after_ms(count_links_ms);
        for (const auto& [id, one] : links_) {
            decisions.table_of(id).count_taken(id, one.wire->taken_bytes(), now);
            count_usage(one);
        }
        if (lines_) lines_->store.drop_expired(now);
        if (lines_ && lines_->store.take_was_full()) {
            decisions.basics.step.report_rate_limited(
                severity::warning, "link.pieces_wait", "large changes wait at their senders",
                "others that arrive in pieces have used the memory for that. --buffer-bytes-max "
                "raises it");
        }
    }
    if (now >= next_line_poll_ || (counts && decisions.links.devices)) {
        next_line_poll_ = now.after_ms(line_poll_ms);
        for (const auto& [id, one] : links_) {
            if (one.of_device && !counts) continue; // there are many, and their waits are long
            if (const paced_line* line = one.line())
                decisions.table_of(id).count_line(id, line->confirmed_at(), line->peer_backlog_at(),
                                                  line->is_fast_for_peer());
        }
    }
    for (const auto& [id, size] : std::exchange(heard_, {}))
        decisions.table_of(id).count_came(id, size, now);
    for (session_id id : std::exchange(drained_, {})) decisions.table_of(id).count_drained(id, now);
}

std::vector<session_id> connections::take_heard(instant now) {
    sent_.clear();
    drained_.clear();
    lines_->store.drop_expired(now);
    std::vector<session_id> out;
    for (const auto& [id, size] : std::exchange(heard_, {})) out.push_back(id);
    return out;
}

void connections::check_invariants() const {
    if (!lines_) return;
    std::size_t admitted_bytes = 0;
    for (const auto& [id, one] : links_) {
        if (one.own_line) admitted_bytes += one.own_line->check_invariants();
    }
    lines_->store.check_invariants(admitted_bytes);
}

} // namespace weft
