// The calls of `replica` that find/ stands on: indexes, and the news that something changed.
#include "replica/api/replica.hpp"
#include "replica/api/subscribing.hpp"
#include "replica/api/weak_replica.hpp"
#include "replica/core.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft {

weak_replica::weak_replica(const replica& of) : driver_(of.driver_) {}

result<std::shared_ptr<replica>> weak_replica::lock() const {
    auto engine = driver_.lock();
    if (!engine) return fail(errc::closed, "the replica is closed");
    return replica::view_of(std::move(engine));
}

result<commit> replica::add_index(std::string_view prefix, std::string_view field) {
    return transact_erased([&](transaction&) -> result<void> {
        core& open = driver_->unlocked_core();
        return open.data.indexes.add(prefix, field);
    });
}

result<commit> replica::remove_index(std::string_view prefix, std::string_view field) {
    return transact_erased(
        [&](transaction&) { return driver_->unlocked_core().data.indexes.remove(prefix, field); });
}

result<scoped_subscription> replica::on_touch(std::string prefix,
                                              std::function<void()> on_touched) {
    using callback = std::function<void(const bool&)>;
    callback wrapped = [on_touched = std::move(on_touched)](bool) { on_touched(); };
    auto made = subscribe(std::move(wrapped), [&](core& c, callback pass) {
        auto once = newest_only<bool>(
            *driver_, std::move(pass), [](bool) { return std::string(); }, [](bool&, bool) {});
        c.basics.step.again();
        return c.basics.subscribers.add(std::move(prefix), [once] { once(true); });
    });
    if (!made) return fail(made.error());
    return scoped_subscription(*this, *made);
}

void replica::warn(const char* event, const std::string& subject, const std::string& text) const {
    (void)driver_->with_open_core([&](core& c) {
        c.basics.step.report_rate_limited(severity::warning, event, subject, text);
        return result<void>{};
    });
}

result<std::vector<std::string>> replica::keys(std::string_view prefix) const {
    if (auto whole = check_synced(); !whole) return fail(whole.error());
    std::vector<std::string> out;
    auto done = read([&](const state_view& now) {
        for_each_shown_key(now, prefix, {}, [&out](std::string_view key) {
            out.emplace_back(key);
            return true;
        });
    });
    if (!done) return fail(done.error());
    return out;
}

} // namespace weft
