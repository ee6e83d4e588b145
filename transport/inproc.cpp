#include "transport/inproc.hpp"

#include "base/check.hpp"
#include "base/descriptors.hpp"
#include "base/limits.hpp"
#include "transport/link_over.hpp"
#include "transport/link_slots.hpp"
#include "transport/registry.hpp"

#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <optional>

namespace weft {
namespace {

// Posts tasks to another loop, which may end before this side notices. Two replicas of one process may live
// on two threads; the lock matters only at the moment of closing.
class loop_gate {
public:
    explicit loop_gate(loop& event_loop) : loop_(&event_loop) {}

    // False if it is closed; a task that was posted before still runs.
    bool post(std::function<void()> task) {
        std::lock_guard lock(mutex_);
        if (loop_ != nullptr) loop_->post(std::move(task));
        return loop_ != nullptr;
    }

    void close() {
        std::lock_guard lock(mutex_);
        loop_ = nullptr;
    }

private:
    std::mutex mutex_;
    loop* loop_;
};

std::size_t frame_bytes(const bytes& body) { return limits::frame_header_bytes + body.size(); }

// One end of a link. Only `gate_` may be used from the other end's loop. The sender counts a frame as queued
// until the receiver's handler has taken it, because there is no socket whose buffer could fill up.
class inproc_end : public std::enable_shared_from_this<inproc_end> {
public:
    inproc_end(loop& event_loop, std::string url) : url_(std::move(url)), gate_(event_loop) {}

    static std::pair<std::shared_ptr<inproc_end>, std::shared_ptr<inproc_end>>
    make_pair(loop& near, loop& far, const std::string& url) {
        auto a = std::make_shared<inproc_end>(near, url);
        auto b = std::make_shared<inproc_end>(far, url);
        a->other_ = b;
        b->other_ = a;
        return {std::move(a), std::move(b)};
    }

    void counts_as(std::shared_ptr<void> slot) { slot_ = std::move(slot); }

    void start(link_handlers handlers) {
        WEFT_CHECK(!started_ && handlers.on_frame && handlers.on_closed);
        if (!open_) return;
        started_ = true;
        handlers_ = std::make_shared<const link_handlers>(std::move(handlers));
        gate_.post([self = shared_from_this()] { self->deliver(); });
    }

    void send(bytes body) {
        WEFT_CHECK(body.size() <= limits::frame_bytes_max);
        auto other = other_.lock();
        if (!other) return;
        if (queued_bytes_ + frame_bytes(body) > limits::link_queue_bytes_max) {
            auto over = error{errc::over_limit,
                              url_ + ": the peer does not read; send queue above " +
                                  std::to_string(limits::link_queue_bytes_max) + " bytes"};
            hang_up();
            gate_.post([self = shared_from_this(), over] { self->lost(over); });
            return;
        }
        queued_bytes_ += frame_bytes(body);
        peak_bytes_ = std::max(peak_bytes_, queued_bytes_);
        auto parcel = std::make_shared<bytes>(std::move(body));
        other->gate_.post([other, parcel] { other->arrived(std::move(*parcel)); });
    }

    [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }
    [[nodiscard]] std::uint64_t taken_bytes() const { return taken_bytes_; }
    [[nodiscard]] const std::string& peer() const { return url_; }

    // Nothing is taken back: what was sent is at the other end already.
    void close_with(bytes last) {
        if (queued_bytes_ + frame_bytes(last) <= limits::link_queue_bytes_max)
            send(std::move(last));
        close();
    }

    void close() {
        if (!open_) return;
        open_ = false;
        gate_.close();
        hang_up();
        handlers_.reset();
        inbox_.clear();
        slot_.reset();
    }

private:
    // The other end learns of this after all frames that were sent before.
    void hang_up() {
        auto other = other_.lock();
        other_.reset();
        queued_bytes_ = 0;
        if (!other) return;
        other->gate_.post(
            [other] { other->lost({errc::link_lost, other->url_ + ": closed by the peer"}); });
    }

    void arrived(bytes body) {
        if (!open_) return;
        inbox_.push_back(std::move(body));
        deliver();
    }

    void lost(error why) {
        other_.reset();
        queued_bytes_ = 0;
        if (!lost_) lost_ = std::move(why);
        deliver();
    }

    void deliver() {
        std::size_t taken = 0;
        while (handlers_ && !inbox_.empty()) {
            auto handlers = handlers_; // the owner may destroy the link in its handler
            bytes body = std::move(inbox_.front());
            inbox_.pop_front();
            taken += frame_bytes(body);
            handlers->on_frame(std::move(body));
        }
        if (auto other = other_.lock(); other && taken > 0) {
            other->gate_.post([other, taken] { other->was_taken(taken); });
        }
        if (!handlers_ || !lost_) return;
        auto handlers = std::exchange(handlers_, nullptr);
        handlers->on_closed(*lost_);
    }

    void was_taken(std::size_t size) {
        if (other_.expired()) return;
        queued_bytes_ -= size;
        taken_bytes_ += size;
        if (queued_bytes_ > peak_bytes_ / 2) return;
        peak_bytes_ = queued_bytes_;
        if (auto handlers = handlers_; handlers && handlers->on_drained) handlers->on_drained();
    }

    std::string url_;
    loop_gate gate_;
    std::weak_ptr<inproc_end> other_; // until one of both closes
    std::shared_ptr<void> slot_;      // of the listener that accepted it
    std::shared_ptr<const link_handlers> handlers_;
    std::deque<bytes> inbox_;
    std::optional<error> lost_;
    std::uint64_t taken_bytes_ = 0;
    std::size_t queued_bytes_ = 0;
    std::size_t peak_bytes_ = 0; // since on_drained was last due
    bool started_ = false;
    bool open_ = true;
};

using inproc_link = link_over<inproc_end>;

// What a listener shares with the dialers. Only `event_loop` and `gate` may be used from a dialer's loop.
struct inproc_port {
    inproc_port(loop& where, std::function<void(std::unique_ptr<link>)> what)
        : event_loop(where), gate(where), on_link(std::move(what)) {}

    void accept(const std::shared_ptr<inproc_end>& end) {
        if (!on_link || slots.full()) {
            end->close();
            return;
        }
        end->counts_as(slots.take());
        auto handler = on_link; // it may destroy the listener
        handler(std::make_unique<inproc_link>(end));
    }

    loop& event_loop;
    loop_gate gate;
    std::function<void(std::unique_ptr<link>)> on_link; // empty once the listener is destroyed
    link_slots slots;
};

} // namespace

struct inproc_hub::state {
    std::mutex mutex;
    std::map<std::string, std::shared_ptr<inproc_port>, std::less<>> ports;
};

inproc_hub::inproc_hub() : state_(std::make_shared<state>()) {}
inproc_hub::~inproc_hub() = default;

namespace {

struct hub_of_process {
    home_process home;
    inproc_hub hub;
    // The parent's hub is kept and not destroyed: a thread that the child does not have may hold its lock.
    const hub_of_process* before = nullptr;
};

} // namespace

inproc_hub& process_hub() {
    // Never deleted: threads may outlive static objects.
    static std::atomic<hub_of_process*> newest = new hub_of_process;
    hub_of_process* here = newest;
    if (here->home.left()) {
        auto fresh = std::make_unique<hub_of_process>();
        fresh->before = here;
        if (newest.compare_exchange_strong(here, fresh.get())) here = fresh.release();
    }
    return here->hub;
}

class inproc_transport final : public transport {
public:
    inproc_transport(loop& event_loop, inproc_hub& hub) : loop_(event_loop), hub_(hub.state_) {}

    result<std::unique_ptr<listener>>
    listen(std::string_view url, std::function<void(std::unique_ptr<link>)> on_link) override {
        std::string name(url_rest(url));
        if (name.empty()) {
            return fail(errc::invalid_argument,
                        "\"" + std::string(url) + "\": no name; say inproc:name");
        }
        std::lock_guard lock(hub_->mutex);
        auto [place, fresh] = hub_->ports.try_emplace(name);
        if (!fresh) {
            return fail(errc::io_failed, "inproc:" + name +
                                             ": somebody in this process listens there already; "
                                             "choose another name, or close that replica first");
        }
        place->second = std::make_shared<inproc_port>(loop_, std::move(on_link));
        return std::make_unique<inproc_listener>(hub_, name, place->second);
    }

    void dial(std::string_view url, std::uint32_t, // needs no time: it is known at once who listens
              std::function<void(result<std::unique_ptr<link>>)> done) override {
        std::string name(url_rest(url));
        std::shared_ptr<inproc_end> end;
        {
            std::lock_guard lock(hub_->mutex);
            auto found = hub_->ports.find(name);
            if (found != hub_->ports.end()) {
                std::shared_ptr<inproc_port> port = found->second;
                auto [near, far] = inproc_end::make_pair(loop_, port->event_loop, "inproc:" + name);
                port->gate.post([port, theirs = std::move(far)] { port->accept(theirs); });
                end = std::move(near);
            }
        }
        loop_.post([alive = std::weak_ptr<void>(alive_), end, name, done = std::move(done)] {
            if (!alive.expired() && end) {
                done(std::make_unique<inproc_link>(end));
            } else if (!alive.expired()) {
                done(fail(errc::unreachable,
                          "inproc:" + name + ": nobody in this process listens there"));
            } else if (end) {
                end->close();
            }
        });
    }

private:
    class inproc_listener final : public listener {
    public:
        inproc_listener(std::shared_ptr<inproc_hub::state> hub, std::string name,
                        std::shared_ptr<inproc_port> port)
            : hub_(std::move(hub)), name_(std::move(name)), port_(std::move(port)) {}
        ~inproc_listener() override {
            {
                std::lock_guard lock(hub_->mutex);
                hub_->ports.erase(name_);
            }
            port_->gate.close();
            port_->on_link = nullptr;
        }
        std::string url() const override { return "inproc:" + name_; }

    private:
        std::shared_ptr<inproc_hub::state> hub_;
        std::string name_;
        std::shared_ptr<inproc_port> port_;
    };

    loop& loop_;
    std::shared_ptr<inproc_hub::state> hub_;
    std::shared_ptr<void> alive_ = std::make_shared<char>(); // posted tasks look whether it is gone
};

std::unique_ptr<transport> make_inproc_transport(loop& event_loop, inproc_hub& hub) {
    return std::make_unique<inproc_transport>(event_loop, hub);
}

} // namespace weft
