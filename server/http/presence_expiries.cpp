#include "server/http/presence_expiries.hpp"

#include "base/system/threads.hpp"

namespace weft {

result<void> presence_expiries::put(const replica& area, const std::string& name,
                                    const value& content,
                                    std::optional<std::chrono::milliseconds> life) {
    auto kept = area.open_area(area.area_name());
    if (!kept) return fail(kept.error());
    std::lock_guard hold(mutex_);
    if (auto done = area.presence().put(name, content); !done) return done;
    entries_.erase({area.area_name(), name});
    if (!life) return {};
    entries_[{area.area_name(), name}] = {std::move(*kept), clock::now() + *life};
    if (!thread_.joinable())
        thread_ =
            start_thread<std::jthread>([this](const std::stop_token& stop) { remove_due(stop); });
    has_news_ = true;
    changed_.notify_one();
    return {};
}

void presence_expiries::remove_due(const std::stop_token& stop) {
    std::unique_lock hold(mutex_);
    while (!stop.stop_requested()) {
        auto next = clock::now() + clock::wait_max;
        std::erase_if(entries_, [&](const auto& one) {
            bool is_due = one.second.end <= clock::now();
            if (is_due) (void)one.second.area->presence().remove(one.first.second);
            if (!is_due) next = std::min(next, one.second.end);
            return is_due;
        });
        changed_.wait_until(hold, stop, next, [this] { return std::exchange(has_news_, false); });
    }
    // The replica may outlive the server.
    for (const auto& [name, one] : entries_) (void)one.area->presence().remove(name.second);
}

} // namespace weft
