// The calls of `replica` that are about presence and messages.
#include "base/limits.hpp"
#include "base/thread_safety.hpp"
#include "replica/api/replica.hpp"
#include "replica/api/subscribing.hpp"
#include "replica/core.hpp"

#include <deque>

namespace weft {
namespace {

// The messages that one subscriber was not told yet. When they are too many, the oldest are dropped.
class message_backlog : public std::enable_shared_from_this<message_backlog> {
public:
    message_backlog(std::string topic, message_callback callback, std::weak_ptr<callbacks> calls)
        : topic_(std::move(topic)), callback_(std::move(callback)), calls_(std::move(calls)) {}

    // On the loop.
    void add(const std::vector<messages::arrival>& fresh) {
        mutex_lock hold(mutex_);
        for (const messages::arrival& one : fresh) {
            if (!wants(one.what->topic)) continue;
            waiting_.push_back(one);
            bytes_ += memory_bytes_of(*one.what);
            for (; bytes_ > limits::messages_waiting_bytes_max; ++missed_) (void)take_first();
        }
        if (waiting_.empty() || std::exchange(call_pending_, true)) return;
        hold.unlock();
        ask_for_call();
    }

private:
    [[nodiscard]] bool wants(std::string_view topic) const {
        if (!topic_.ends_with('*')) return topic == topic_;
        return topic.starts_with(std::string_view(topic_).substr(0, topic_.size() - 1));
    }
    messages::arrival take_first() WEFT_REQUIRES(mutex_) {
        messages::arrival first = std::move(waiting_.front());
        waiting_.pop_front();
        bytes_ -= memory_bytes_of(*first.what);
        return first;
    }
    void ask_for_call() {
        if (auto calls = calls_.lock())
            calls->add([self = shared_from_this()] { self->deliver(); });
    }
    // Delivers some messages, and lets other callbacks run before the rest.
    void deliver() {
        constexpr int delivered_at_once = 16;
        try {
            for (int delivered = 0; delivered < delivered_at_once; ++delivered) {
                if (!deliver_next()) return;
            }
        } catch (...) {
            ask_for_call();
            throw;
        }
        ask_for_call();
    }
    bool deliver_next() {
        auto calls = calls_.lock();
        if (!calls || calls->events_ended()) return false;
        mutex_lock hold(mutex_);
        call_pending_ = !waiting_.empty();
        if (!call_pending_) return false;
        auto [what, local] = take_first();
        message_event event{what->member, what->topic, what->text, local,
                            std::exchange(missed_, 0)};
        hold.unlock();
        callback_(event);
        return true;
    }

    const std::string topic_;
    const message_callback callback_;
    const std::weak_ptr<callbacks> calls_;
    checked_mutex mutex_;
    std::deque<messages::arrival> waiting_ WEFT_GUARDED_BY(mutex_);
    std::size_t bytes_ WEFT_GUARDED_BY(mutex_) = 0;
    std::uint64_t missed_ WEFT_GUARDED_BY(mutex_) = 0;
    bool call_pending_ WEFT_GUARDED_BY(mutex_) = false; // a call of `deliver` is to come, or runs
};

// The newest change of this member in that core's area, if it has made any. `area` is as in earlier_write.
void add_last_write(const core& of, std::uint64_t area, std::vector<earlier_write>& to) {
    dot last = of.data.history.last_operation();
    if (replica_id before = of.data.ids.predecessor(); last.counter == 0)
        last = {before, of.applied().at(before)};
    if (last.counter > 0) to.push_back({area, last});
}

} // namespace

// ---- replica

result<void> replica::with_presence(bool sends,
                                    const std::function<result<void>(core&)>& use) const {
    if (sends && driver_->inside()) {
        return fail(driver_->refuse_inside(
            {errc::nested_transaction, "presence and messages are not logged, so no transaction "
                                       "can hold them: put or publish after the transaction"}));
    }
    if (driver_->options().is_device())
        return fail(
            errc::forbidden,
            "a device has no presence and no messages: write an object with an expiry instead");
    if (auto alone = check_alone(); !alone) return alone;
    return driver_->with_open_core(use);
}

presence_handle replica::presence() const { return presence_handle(driver_); }

result<void> replica::publish(std::string_view topic, std::string_view text) {
    return publish(topic, text, {});
}

result<void> replica::publish(std::string_view topic, std::string_view text,
                              std::span<const replica* const> also) {
    if (also.size() >= earlier_writes_max)
        return fail(errc::over_limit,
                    "too many areas: a message can wait for the changes of at most 16 other areas");
    std::vector<earlier_write> after;
    for (const replica* other : also) {
        if (other->driver_ == driver_ || other->driver_->closed()) continue;
        auto noted = other->with_presence(true, [&](core& c) -> result<void> {
            add_last_write(c, hash_of_area(other->area_name()), after);
            return {};
        });
        if (!noted) return noted;
    }
    return with_presence(true, [&](core& c) {
        add_last_write(c, 0, after);
        return c.basics.messages.publish(topic, text, driver_->now(), std::move(after));
    });
}

result<scoped_subscription> replica::on_presence(presence_callback callback) {
    auto made = subscribe(std::move(callback), [&](core& c, presence_callback pass) {
        auto newest = newest_only<presence_event>(
            *driver_, std::move(pass), [](const presence_event& one) { return one.member; },
            [](presence_event& waiting, const presence_event& fresh) { waiting = fresh; });
        return c.basics.presence.subscribe(std::move(newest), driver_->now());
    });
    if (!made) return fail(made.error());
    return scoped_subscription(*this, *made);
}

result<scoped_subscription> replica::on_message(std::string topic, message_callback callback) {
    if (auto good = check_topic(topic); !good) return fail(good.error());
    auto made = subscribe(std::move(callback), [&](core& c, message_callback pass) {
        auto backlog = std::make_shared<message_backlog>(std::move(topic), std::move(pass),
                                                         driver_->calls().weak_from_this());
        return c.basics.messages.subscribe([backlog](const auto& fresh) { backlog->add(fresh); });
    });
    if (!made) return fail(made.error());
    return scoped_subscription(*this, *made);
}

// ---- presence_handle

presence_handle::presence_handle(const std::shared_ptr<driver>& engine)
    : driver_(engine), keeps_(engine->is_common() ? nullptr : engine) {}

result<void> presence_handle::change(const std::function<void(presence_entries&)>& how) const {
    auto engine = driver_.lock();
    if (!engine) return fail(errc::closed, "the replica is closed");
    return replica::view_of(std::move(engine))->with_presence(true, [&](core& c) {
        presence_entries all = c.basics.presence.own();
        how(all);
        std::vector<earlier_write> after;
        add_last_write(c, 0, after);
        return c.basics.presence.set(std::move(all), std::move(after));
    });
}

result<void> presence_handle::put(std::string_view name, const value& content) const {
    return change([&](presence_entries& all) { all[std::string(name)] = content; });
}

result<void> presence_handle::put(const presence_entries& several) const {
    return change([&](presence_entries& all) {
        for (const auto& [name, content] : several) all[name] = content;
    });
}

result<void> presence_handle::remove(std::string_view name) const {
    return change([&](presence_entries& all) { all.erase(std::string(name)); });
}

result<void> presence_handle::clear() const {
    return change([](presence_entries& all) { all.clear(); });
}

result<std::vector<member_presence>> presence_handle::everybody() const {
    auto engine = driver_.lock();
    if (!engine) return fail(errc::closed, "the replica is closed");
    std::vector<member_presence> out;
    auto read = replica::view_of(engine)->with_presence(false, [&](core& c) -> result<void> {
        out = c.basics.presence.everybody(engine->now());
        return {};
    });
    if (!read) return fail(read.error());
    return out;
}

} // namespace weft
