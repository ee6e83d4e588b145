#include "replica/runtime/callbacks.hpp"

#include "base/limits.hpp"
#include "base/thrown_text.hpp"

#include <exception>
#include <utility>

namespace weft {
namespace {

std::size_t bytes_of(const notify& one) {
    return sizeof one + one.what.member.size() + one.what.objects.memory_bytes();
}

std::size_t bytes_of(const notify_conflict& one) {
    std::size_t bytes = sizeof one;
    for (const sibling& each : one.what.now.what.siblings)
        bytes += sizeof each + (each.content ? each.content->content_bytes() : 0);
    return bytes;
}

} // namespace

void callbacks::add(task callback) {
    ++waiting_;
    call([this, callback = std::move(callback)] {
        run(callback);
        --waiting_;
    });
}

void callbacks::add_events(std::vector<event> all) {
    std::size_t size = 0;
    for (const event& one : all) size += std::visit([](auto& e) { return bytes_of(e); }, one);
    event_bytes_ += size;
    call([this, size, all = std::make_shared<std::vector<event>>(std::move(all))] {
        for (event& one : *all) {
            if (!events_end_) run([&] { deliver(one); });
        }
        event_bytes_ -= size;
        check_drained();
    });
}

void callbacks::deliver(event& one) const {
    if (auto* change = std::get_if<notify>(&one)) return change->callback->notify(change->what);
    auto& conflict = std::get<notify_conflict>(one);
    (*conflict.callback)(conflict.what);
}

void callbacks::call(task callback) {
    ++in_progress_;
    run_.call_application([self = shared_from_this(), callback = std::move(callback)]() mutable {
        if (self->elsewhere_) {
            self->hand_over(std::move(callback));
        } else {
            callback();
        }
        callback = nullptr;
        --self->in_progress_;
    });
}

// The application's loop gets a limited number of tasks at a time, because it may stand still.
void callbacks::hand_over(task callback) {
    {
        mutex_lock hold(mutex_);
        queued_elsewhere_.push_back(std::move(callback));
        if (tasks_handed_ >= limits::tasks_elsewhere_max) return;
        ++tasks_handed_;
    }
    hand_task();
}

void callbacks::hand_task() {
    run([this] { elsewhere_([self = shared_from_this()] { self->call_next(); }); });
}

void callbacks::call_next() {
    mutex_lock hold(mutex_);
    task next = std::move(queued_elsewhere_.front());
    queued_elsewhere_.pop_front();
    auto running = running_elsewhere_.emplace(++begun_elsewhere_, std::this_thread::get_id()).first;
    hold.unlock();
    next();
    next = nullptr;
    hold.lock();
    running_elsewhere_.erase(running);
    returned_.notify_all();
    bool more = queued_elsewhere_.size() >= tasks_handed_; // beyond the tasks that the loop has
    if (!more) --tasks_handed_;
    hold.unlock();
    if (more) hand_task();
}

void callbacks::wait_elsewhere() {
    mutex_lock hold(mutex_);
    for (const auto& [number, who] : running_elsewhere_) {
        if (who == std::this_thread::get_id()) return;
    }
    std::uint64_t newest = begun_elsewhere_;
    while (!running_elsewhere_.empty() && running_elsewhere_.begin()->first <= newest)
        hold.wait(returned_);
}

void callbacks::notify_when_drained(std::size_t most) {
    drain_bytes_ = most;
    drain_requested_ = true;
    check_drained();
}

void callbacks::check_drained() {
    if (drain_requested_ && event_bytes_ <= drain_bytes_ && drain_requested_.exchange(false))
        listener_.drained();
}

void callbacks::run(const task& callback) const {
    if (const auto thrown = thrown_by([&] { callback(); })) listener_.threw(*thrown);
}

} // namespace weft
