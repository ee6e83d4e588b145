#include "replica/step/subscribers.hpp"

#include "base/limits.hpp"
#include "replica/state/shown_objects.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t key_bytes = 64; // that a kept key takes beside its text

} // namespace

result<subscription_id> subscribers::new_id() {
    std::size_t there = of_changes_.size() + of_conflicts_.size() + following_.size();
    if (there < limits::subscriptions_max) return subscription_id{next_id_++};
    return fail(errc::over_limit, "there are " + std::to_string(there) +
                                      " subscriptions already; end one of them first");
}

result<subscription_id> subscribers::add(subscription_filter filter, change_callback callback,
                                         start_with first) {
    auto fresh = new_id();
    if (!fresh) return fresh;
    auto who =
        std::make_shared<const subscriber>(subscriber{std::move(filter), std::move(callback)});
    of_changes_[*fresh] = who;
    by_key_.add(who->filter.key_or_prefix, who->filter.prefix, *fresh);
    if (first == start_with::state) beginnings_.push_back({std::move(who), {}});
    return fresh;
}

result<subscription_id> subscribers::add(conflict_callback callback) {
    auto fresh = new_id();
    if (fresh)
        of_conflicts_[*fresh] = std::make_shared<const conflict_callback>(std::move(callback));
    return fresh;
}

result<subscription_id> subscribers::add(std::string prefix, std::function<void()> wake) {
    auto fresh = new_id();
    if (fresh) following_.add(*fresh, std::move(prefix), std::move(wake));
    return fresh;
}

result<std::shared_ptr<touched_keys>> subscribers::collect(std::string prefix,
                                                           std::vector<std::string> fields) {
    if (auto room = new_id(); !room) return fail(room.error());
    return following_.collect(std::move(prefix), std::move(fields));
}

void subscribers::remove(subscription_id id) {
    following_.remove(id);
    auto who = of_changes_.find(id);
    if (who != of_changes_.end()) {
        std::erase_if(beginnings_,
                      [&](const beginning& one) { return one.callback == who->second; });
        by_key_.remove(who->second->filter.key_or_prefix, who->second->filter.prefix, id);
        of_changes_.erase(who);
    }
    of_conflicts_.erase(id);
}

void subscribers::notify(step_context& step, const change_event& what) {
    if (late_ || waiting_bytes_ > waiting_most_) return note_late_keys(step, what.objects);
    step.unnotified_bytes += what.objects.memory_bytes();
    wanting_.clear();
    std::string_view last_key;
    for (const object_change& one : what.objects) {
        if (wanting_.size() == of_changes_.size()) break;
        if (std::exchange(last_key, one.key) == one.key || is_reserved(one.key)) continue;
        by_key_.for_each(one.key, [this](subscription_id id) {
            const auto at = std::ranges::lower_bound(wanting_, id);
            if (at == wanting_.end() || *at != id) wanting_.insert(at, id);
        });
    }
    for (const subscription_id id : wanting_) {
        weft::notify one{of_changes_.at(id), what};
        one.what.state_follows = !changed_states_.empty();
        one.what.rules_version = rules_version_;
        step.ask(std::move(one));
    }
    if (!wanting_.empty()) events_without_now_.push_back(what.objects);
}

void subscribers::read_now(const state_view& state) {
    for (const object_changes& one : events_without_now_) one.read_now(state);
    events_without_now_.clear();
}

void subscribers::notify(step_context& step, const conflict_event& what) {
    if (of_conflicts_.empty()) return;
    if (late_ || waiting_bytes_ > waiting_most_) {
        late_ = true;
        late_conflicts_.insert_or_assign(what.now.what.path, what);
        if (late_conflicts_.size() > limits::late_conflicts_max) {
            late_conflicts_.erase(late_conflicts_.begin());
            step.report_rate_limited(
                severity::warning, "callbacks.lost", "conflicts",
                "callbacks take so long that not all conflicts can be reported");
        }
        return;
    }
    for (const auto& [id, callback] : of_conflicts_) step.ask(notify_conflict{callback, what});
}

object_changes subscribers::notify(step_context& step, const change_view& change,
                                   const run_header& run, const std::string& member) {
    std::vector<object_change> objects;
    objects.reserve(change.operations.size());
    for (const operation& op : change.operations) describe(op, objects);
    change_event what;
    what.first = {run.origin, change.first};
    what.end = change.end;
    what.stamp = change.stamp;
    what.member = member;
    what.objects = object_changes(std::move(objects));
    notify(step, what);
    return what.objects;
}

void subscribers::add_state(std::string member, std::optional<std::vector<std::string>> keys) {
    changed_states_.push_back({std::move(member), std::move(keys), 0, {}});
}

void subscribers::add_expired(step_context& step, std::vector<std::string> keys) {
    if (keys.size() > limits::state_keys_per_event_max || !changed_states_.empty() || !is_drained())
        return changed_states_.push_back({{}, std::move(keys), 0, {}, true});
    std::vector<object_change> gone(keys.size());
    for (std::size_t at = 0; at < keys.size(); ++at) {
        gone[at].key = std::move(keys[at]);
        gone[at].what = "state";
    }
    change_event what;
    what.objects = object_changes(std::move(gone));
    what.expired = true;
    notify(step, what);
}

// Adds an entry for each type that the key has; one without a type if it holds nothing any more.
void subscribers::add_types(const state_view& state, std::string_view key,
                            std::vector<object_change>& to) {
    std::string_view path[] = {key};
    object_change one;
    one.key = key;
    one.what = "state";
    std::vector<type_id> types = shown_types(state, path);
    for (type_id type : types) {
        one.type = type;
        to.push_back(one);
    }
    if (types.empty()) to.push_back(std::move(one));
}

bool subscribers::add_next(const state_view& state, const subscription_filter& wanted,
                           std::string& after, std::vector<object_change>& to) {
    std::size_t visited = 0;
    bool more = false;
    std::string last = after;
    for (auto at = key_cursor::with_prefix(state.objects, wanted.key_or_prefix, last); at; ++at) {
        std::string_view key = at->key.name();
        if (key == last) continue;
        more = ++visited > limits::state_keys_per_event_max;
        if (more) break;
        last = key;
        if (at->value.live() && wanted.matches(key)) add_types(state, key, to);
    }
    after = last;
    return more;
}

void subscribers::notify_initial_state(step_context& step, const state_view& state) {
    beginning& one = beginnings_.front();
    std::vector<object_change> keys;
    bool more = add_next(state, one.callback->filter, one.after, keys);
    change_event what;
    what.objects = object_changes(std::move(keys));
    what.rules_version = rules_version_;
    if (!what.objects.empty()) {
        step.unnotified_bytes += what.objects.memory_bytes();
        step.ask(weft::notify{one.callback, what});
        events_without_now_.push_back(what.objects);
    }
    if (!more) beginnings_.pop_front();
}

// ---- an application that takes long

void subscribers::count_waiting(std::size_t size, std::size_t most) {
    waiting_bytes_ = size;
    waiting_most_ = most;
}

std::optional<std::size_t> subscribers::waits_for_drain() const {
    bool waits = late_ || !changed_states_.empty() || !beginnings_.empty();
    if (!waits || is_drained()) return std::nullopt;
    return waiting_most_ / drained_part;
}

void subscribers::note_late_keys(step_context& step, const object_changes& objects) {
    if (!std::exchange(late_, true)) {
        step.report_rate_limited(
            severity::warning, "callbacks.slow", "subscriptions",
            "callbacks take longer than changes come, and too many events wait for them. "
            "Subscribers are notified later which keys changed meanwhile");
    }
    for (const object_change& o : objects) {
        bool wanted = false;
        by_key_.for_each(o.key, [&](subscription_id) { wanted = !is_reserved(o.key); });
        if (wanted && late_keys_.insert(o.key).second) late_key_bytes_ += o.key.size() + key_bytes;
    }
}

// Too many keys are late. All live keys will be told, so only the removed keys are still kept by name.
void subscribers::keep_only_removed_keys(step_context& step, const state_view& state) {
    late_all_ = true;
    late_key_bytes_ = 0;
    std::erase_if(late_keys_, [&](const std::string& key) {
        std::string_view path[] = {key};
        if (!shown_types(state, path).empty()) return true;
        late_key_bytes_ += key.size() + key_bytes;
        return false;
    });
    if (late_key_bytes_ <= limits::late_keys_bytes_max / 2) return;
    late_keys_.clear();
    late_key_bytes_ = 0;
    step.report_rate_limited(severity::warning, "callbacks.lost", "subscriptions",
                             "callbacks take so long that not all removed keys can be reported: "
                             "read the current state again");
}

void subscribers::notify_late_keys(step_context& step) {
    late_ = false;
    if (!late_keys_.empty()) add_state({}, std::vector(late_keys_.begin(), late_keys_.end()));
    if (std::exchange(late_all_, false)) add_state({}, std::nullopt);
    late_keys_.clear();
    late_key_bytes_ = 0;
    for (const auto& [path, what] : std::exchange(late_conflicts_, {})) notify(step, what);
}

void subscribers::notify_states(step_context& step, const state_view& state) {
    if (late_key_bytes_ > limits::late_keys_bytes_max) keep_only_removed_keys(step, state);
    if (late_ && is_drained()) notify_late_keys(step);
    if (of_changes_.empty()) changed_states_.clear();
    if (due() > step.now) return;
    next_notification_ = step.now.after_ms(limits::state_keys_ms);
    if (!beginnings_.empty()) return notify_initial_state(step, state);
    changed_state& from = changed_states_.front();
    std::vector<object_change> keys;
    bool more = false;
    if (from.keys) {
        std::size_t end = std::min(from.keys->size(), from.next + limits::state_keys_per_event_max);
        while (from.next < end) add_types(state, (*from.keys)[from.next++], keys);
        more = end < from.keys->size();
    } else {
        more = add_next(state, {"", true}, from.after, keys);
    }
    change_event what;
    what.member = from.member;
    what.expired = from.expired;
    what.objects = object_changes(std::move(keys));
    notify(step, what);
    if (!more) changed_states_.pop_front();
}

instant subscribers::due() const {
    bool waits = !changed_states_.empty() || !beginnings_.empty();
    return waits && is_drained() ? next_notification_ : instant::never();
}

} // namespace weft
