#include "replica/state/expiry_index.hpp"

#include <vector>

namespace weft {
namespace {

expiry_index::due_key due_at(std::int64_t moment_ms, std::string_view key = {}) {
    return {moment_ms, child_key({key, {}})};
}

} // namespace

std::int64_t expiry_index::moment_of(const map_store& root, std::string_view key) {
    const object* there = root.find({key, {type_kind::expiry}});
    return there == nullptr ? never_ms : there->as<expiry_store>().moment_ms();
}

void expiry_index::hide(map_store& root, std::string_view key, bool hidden) {
    hidden_keys_ = hidden ? hidden_keys_ + 1 : hidden_keys_ - 1;
    std::vector<type_id> types;
    const auto& all = std::as_const(root).children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at) {
        type_kind kind = at->key.type().kind;
        if (kind != type_kind::expiry && kind != type_kind::bounded_counter)
            types.push_back(at->key.type());
    }
    hidden_objects_ += root.live_children();
    for (type_id type : types) root.hide({key, type}, hidden);
    hidden_objects_ -= root.live_children();
}

void expiry_index::find_next() {
    auto next = std::as_const(order_).lower_bound(due_at(hidden_upto_ms_ + 1));
    next_ms_ = next == order_.end() ? never_ms : next->key.moment_ms;
}

void expiry_index::hide_upto(map_store& root, std::int64_t now_ms, const flip& flipped) {
    bool hides = now_ms > hidden_upto_ms_;
    auto [after_ms, upto_ms] = std::minmax<std::int64_t>({hidden_upto_ms_, now_ms});
    for (auto at = std::as_const(order_).lower_bound(due_at(after_ms + 1));
         at != order_.end() && at->key.moment_ms <= upto_ms; ++at) {
        hide(root, at->key.key.name(), hides);
        if (flipped) flipped(at->key.key.name(), hides);
    }
    hidden_upto_ms_ = now_ms;
    find_next();
}

bool expiry_index::change(map_store& root, std::string_view key,
                          const std::function<void()>& change) {
    std::int64_t before = moment_of(root, key);
    bool was_hidden = before <= hidden_upto_ms_;
    if (was_hidden) hide(root, key, false);
    change();
    std::int64_t after = moment_of(root, key);
    bool is_hidden = after <= hidden_upto_ms_;
    if (is_hidden) hide(root, key, true);
    if (after == before) return false;
    if (before != never_ms) order_.erase(due_at(before, key));
    if (after != never_ms)
        (void)order_.find_or_insert(due_at(after, key), [] { return no_payload{}; });
    if (before == next_ms_ && before != never_ms) find_next();
    if (!is_hidden) next_ms_ = std::min(next_ms_, after);
    return was_hidden != is_hidden;
}

std::optional<expiry_index::due_key>
expiry_index::first(const std::optional<due_key>& after) const {
    auto at = after ? order_.lower_bound(*after) : order_.begin();
    if (after && at != order_.end() && !(*after < at->key)) ++at;
    return at == order_.end() ? std::nullopt : std::optional(at->key);
}

bool expiry_index::release(std::size_t& left) {
    return order_.release(left, [](no_payload&, std::size_t&) { return true; });
}

} // namespace weft
