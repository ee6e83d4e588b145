#include "replica/areas/area_channels.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "transport/message.hpp"
#include "transport/pieces/paced_line.hpp"

#include <vector>

namespace weft {
namespace {

// Before this side has said Hello, a peer has little to say.
constexpr std::size_t early_frames_max = 16;

} // namespace

struct area_channels::channel {
    session_id over{};
    std::string area;
    std::string url;
    link_timeouts timeouts;
    std::optional<link_handlers> handlers; // from `start` until the channel closes
    std::deque<bytes> early;               // frames that came before `start`, and those behind them
    std::optional<channel_close> closed;   // what this side said
    std::optional<error> lost;             // why it ended, if the core was not the one to close it
    std::size_t queued_bytes = 0;
    std::size_t queued_data_frames = 0; // on a link with pieces; they are not in `queued_bytes`
    std::uint64_t taken_bytes = 0;

    // The core may close the channel from inside a handler, so each call has its own copy.
    void deliver() {
        while (handlers && !early.empty()) {
            auto on_frame = handlers->on_frame;
            bytes body = std::move(early.front());
            early.pop_front();
            on_frame(std::move(body));
        }
        if (handlers && lost) std::exchange(handlers, std::nullopt)->on_closed(*lost);
    }
};

class area_channels::channel_link final : public inner_link {
public:
    channel_link(std::weak_ptr<area_channels> all, std::shared_ptr<channel> of)
        : all_(std::move(all)), of_(std::move(of)) {}
    ~channel_link() override { channel_link::close(); }
    channel_link(const channel_link&) = delete;
    channel_link& operator=(const channel_link&) = delete;

    void start(link_handlers handlers) override {
        of_->handlers = std::move(handlers);
        if (auto all = all_.lock()) all->run_.post([of = of_] { of->deliver(); });
    }
    void send(bytes body) override {
        auto all = all_.lock();
        if (all && !of_->closed && !of_->lost)
            all->queue(of_->over, channel_data{of_->area, std::move(body)}, of_);
    }
    void send_data(std::vector<shared_bytes> body) override {
        paced_line* line = carrier();
        if (line == nullptr) return send_parts(std::move(body));
        if (!of_->closed) all_.lock()->queue_data(*line, of_, std::move(body));
    }
    paced_line* carrier() const override {
        auto all = all_.lock();
        return all && !of_->lost ? all->listener_.line(of_->over) : nullptr;
    }
    std::size_t queued_bytes() const override { return of_->queued_bytes; }
    std::uint64_t taken_bytes() const override { return of_->taken_bytes; }
    void close() override {
        of_->handlers.reset();
        auto all = all_.lock();
        if (all && !of_->lost) all->close(*of_);
    }
    void close_with(bytes last) override {
        send(std::move(last));
        close();
    }
    std::string peer() const override { return of_->url; }
    link_timeouts timeouts() const override { return of_->timeouts; }

private:
    std::weak_ptr<area_channels> all_;
    std::shared_ptr<channel> of_;
};

void area_channels::add_link(session_id id, std::string url, link_timeouts timeouts) {
    links_[id].url = std::move(url);
    links_[id].timeouts = timeouts;
}

void area_channels::remove_link(session_id id) {
    auto gone = links_.extract(id);
    if (gone.empty()) return;
    busy_.erase(id);
    for (const auto& [area, one] : gone.mapped().channels)
        one->lost = error{errc::link_lost, "the link of the two members ended"};
    for (const auto& [area, one] : gone.mapped().channels) one->deliver();
}

std::shared_ptr<area_channels::channel> area_channels::find(session_id id,
                                                            const std::string& area) const {
    auto over = links_.find(id);
    if (over == links_.end()) return nullptr;
    auto found = over->second.channels.find(area);
    return found == over->second.channels.end() ? nullptr : found->second;
}

bool area_channels::has(session_id id, const std::string& area) const {
    return find(id, area) != nullptr;
}

std::unique_ptr<link> area_channels::open(session_id id, const area_standing& of) {
    member_link& over = links_.at(id);
    auto fresh = std::make_shared<channel>();
    fresh->over = id;
    fresh->area = of.area;
    fresh->url = over.url;
    fresh->timeouts = over.timeouts;
    bool is_new = over.channels.emplace(of.area, fresh).second;
    WEFT_CHECK(is_new);
    queue(id, channel_open{of}, nullptr);
    return std::make_unique<channel_link>(weak_from_this(), std::move(fresh));
}

void area_channels::close(channel& which) {
    if (which.closed) return;
    which.closed = listener_.closing(which.area);
    queue(which.over, *which.closed, nullptr);
}

// ---- frames that come

void area_channels::take(session_id id, const channel_open& frame) {
    if (!links_.contains(id) || has(id, frame.of.area)) return;
    listener_.asked(id, frame.of);
    if (!links_.contains(id) || has(id, frame.of.area)) return;
    auto refused = std::make_shared<channel>();
    refused->over = id;
    refused->area = frame.of.area;
    links_.at(id).channels.emplace(frame.of.area, refused);
    close(*refused);
}

void area_channels::take(session_id id, channel_data frame) {
    auto to = find(id, frame.area);
    if (!to || to->closed) return;
    to->early.push_back(std::move(frame.body));
    if (!to->handlers && to->early.size() > early_frames_max) {
        close(*to);
        to->lost = error{errc::bad_message, "the peer sent too much before Hello"};
    }
    to->deliver();
}

void area_channels::take(session_id id, const channel_close& frame) {
    auto ends = find(id, frame.of.area);
    if (!ends) return;
    close(*ends);
    if (paced_line* line = listener_.line(id)) line->drop_data(frame.of.area);
    links_.at(id).channels.erase(frame.of.area);
    ends->lost =
        error{errc::closed, frame.idle ? "the area is idle" : "the peer closed the channel"};
    ends->deliver();
    listener_.ended(id, *ends->closed, frame);
}

// ---- frames that go

void area_channels::queue(session_id id, const area_frame& what, std::shared_ptr<channel> of) {
    auto over = links_.find(id);
    if (over == links_.end()) return;
    std::size_t counted = 0;
    if (of) {
        counted = std::get<channel_data>(what).body.size() + limits::frame_header_bytes;
        of->queued_bytes += counted;
    }
    paced_line* line = listener_.line(id);
    if (line == nullptr) {
        over->second.waiting.push_back({encode_area_frame(what), std::move(of), counted});
        busy_.insert(id);
        return pump_soon();
    }
    queued_frame frame{encode_area_in_parts({shared_bytes(encode_area_frame(what))})};
    if (const auto* closes = std::get_if<channel_close>(&what)) {
        frame.what = queued_frame::kind::end;
        frame.area = closes->of.area;
    }
    if (of) {
        frame.left = [of, counted] {
            of->queued_bytes -= counted;
            of->taken_bytes += counted;
        };
    }
    line->send(std::move(frame));
}

// The body is the end of a channel_data, so it need not be copied.
void area_channels::queue_data(paced_line& line, const std::shared_ptr<channel>& of,
                               std::vector<shared_bytes> body) {
    auto left = [weak = weak_from_this(), of, size = size_of_parts(body)] {
        of->taken_bytes += limits::frame_header_bytes + size;
        auto self = weak.lock();
        if (--of->queued_data_frames > 0 || !self) return;
        self->drained_.push_back(of);
        self->pump_soon();
    };
    auto head = encode_area_in_parts({shared_bytes(encode_area_frame(channel_data{of->area, {}}))});
    body.insert(body.begin(), head.begin(), head.end());
    ++of->queued_data_frames;
    line.send({std::move(body), queued_frame::kind::data, of->area, std::move(left)});
}

void area_channels::pump_soon() {
    if (std::exchange(pump_posted_, true)) return;
    run_.post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->pump();
    });
}

void area_channels::pump() {
    auto keep = shared_from_this();
    pump_posted_ = false;
    for (session_id id : std::set(busy_)) pump(id);
    for (const auto& one : std::exchange(drained_, {})) {
        if (!one->handlers || !one->handlers->on_drained || one->queued_data_frames > 0) continue;
        auto on_drained = one->handlers->on_drained;
        on_drained();
    }
}

void area_channels::check_invariants() const {
    for (const auto& [id, over] : links_) WEFT_CHECK(over.waiting.empty() != busy_.contains(id));
}

// Sending may end the link, so the link is looked up for each frame.
void area_channels::pump(session_id id) {
    for (auto over = links_.find(id); over != links_.end() && !over->second.waiting.empty() &&
                                      listener_.queued_bytes(id) < 2 * limits::batch_bytes_target;
         over = links_.find(id)) {
        waiting_frame next = std::move(over->second.waiting.front());
        over->second.waiting.pop_front();
        if (over->second.waiting.empty()) busy_.erase(id);
        listener_.send(id, std::move(next.content));
        if (!next.of) continue;
        next.of->queued_bytes -= next.counted_bytes;
        next.of->taken_bytes += next.counted_bytes;
        if (next.of->queued_bytes == 0) drained_.push_back(std::move(next.of));
    }
}

} // namespace weft
