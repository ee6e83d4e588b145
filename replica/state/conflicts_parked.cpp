// How a conflict_index keeps the decided conflicts of packed keys out of memory.
#include "base/check.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>
#include <mutex>

namespace weft {
namespace {

// Only the thawing of a key with siblings is reported. A single write can cross a bound.
bool may_be_parked(const open_conflict& one) {
    return one.what.siblings.size() > 1 && one.made.read && !one.made.read->values.empty() &&
           one.made.failed.empty();
}

} // namespace

conflict_index::found_conflicts conflict_index::conflicts_in(const keyspace& state,
                                                             std::string_view key) const {
    const read_scope pins(state);
    found_conflicts out;
    for (place& where : contested_in(state, key)) {
        if (auto found = conflict_at(state, path_views(where.path), where.type))
            out.emplace_back(std::move(where), std::move(*found));
    }
    std::ranges::sort(out, {}, &found_conflicts::value_type::first);
    return out;
}

conflict_index::found_conflicts conflict_index::conflicts_of(const parked_map::value_type& parked,
                                                             const keyspace& in) const {
    found_conflicts out = conflicts_in(in, parked.first);
    WEFT_CHECK(out.size() == parked.second.since_ms.size());
    for (std::size_t at = 0; at < out.size(); ++at)
        out[at].second.since_ms = parked.second.since_ms[at];
    return out;
}

void conflict_index::count_parked(const parked_map::value_type& parked, bool comes) {
    constexpr std::uint64_t tree_node = 32;
    const std::uint64_t step = comes ? 1 : std::uint64_t{0} - 1; // the sums wrap around
    const auto& [key, one] = parked;
    const std::uint64_t own =
        tree_node + sizeof parked + key.size() + (sizeof(std::uint64_t) * one.since_ms.size());
    parked_.conflicts += step * one.since_ms.size();
    parked_.own_bytes += step * own;
    parked_.saved_bytes += step * (one.counted_bytes - std::min(own, one.counted_bytes));
    bytes_ += step * one.counted_bytes;
}

void conflict_index::park(const keyspace& state, std::string_view key) {
    const auto first = open_.lower_bound({{std::string(key)}, whole_name});
    auto end = first;
    for (; end != open_.end() && end->first.path.front() == key; ++end) {
        if (!may_be_parked(end->second)) return;
    }
    if (first == end || !state.is_paged() || !state.cold()->is_cold(key)) return;
    parked_key parked;
    const std::uint64_t before_bytes = bytes_;
    for (auto at = first; at != end; ++at) {
        parked.since_ms.push_back(at->second.since_ms);
        count(at->second, false);
    }
    parked.counted_bytes = before_bytes - bytes_;
    count_parked(*parked_.all.emplace(key, std::move(parked)).first, true);
    parked_.state = &state;
    open_.erase(first, end);
}

void conflict_index::unpark(parked_map::iterator parked, const keyspace& in) {
    for (auto& [where, one] : conflicts_of(*parked, in)) {
        count(one, true);
        open_.emplace(std::move(where), std::move(one));
    }
    count_parked(*parked, false);
    parked_.all.erase(parked);
}

void conflict_index::on_packed(std::string_view key) {
    if (!rules_.empty()) parked_.candidates.emplace_back(key);
}

void conflict_index::on_thaw(std::string_view key, const keyspace& decoded) {
    if (const auto parked = parked_.all.find(key); parked != parked_.all.end())
        unpark(parked, decoded);
}

void conflict_index::park_packed(const keyspace& state) {
    for (const std::string& key : std::exchange(parked_.candidates, {})) park(state, key);
}

void conflict_index::before_replacement(const keyspace& state) {
    if (!parked_.all.empty()) parked_.replaced = std::make_shared<const keyspace>(state);
}

// A key stays parked if the new state has it packed, with the same conflicts.
void conflict_index::unpark_changed(const keyspace& state,
                                    const std::optional<std::vector<std::string>>& keys) {
    const auto before = std::exchange(parked_.replaced, nullptr);
    if (!before) return;
    std::vector<std::string_view> changed;
    if (keys) changed.assign(keys->begin(), keys->end());
    std::ranges::sort(changed);
    auto is_same = [](const auto& one, const auto& other) {
        return one.first == other.first && same_siblings(one.second.what, other.second.what);
    };
    for (auto at = parked_.all.begin(); at != parked_.all.end();) {
        const auto parked = at++;
        const std::string& key = parked->first;
        const bool stays =
            state.is_paged() && state.cold()->is_cold(key) &&
            ((keys && !std::ranges::binary_search(changed, key)) ||
             std::ranges::equal(conflicts_in(*before, key), conflicts_in(state, key), is_same));
        if (!stays) unpark(parked, *before);
    }
}

void conflict_index::for_each(const place& first, bool skips_parked, const visitor& visit) const {
    auto open = open_.lower_bound(first);
    auto parked = skips_parked
                      ? parked_.all.end()
                      : parked_.all.lower_bound(first.path.empty() ? "" : first.path.front());
    while (open != open_.end() || parked != parked_.all.end()) {
        if (parked == parked_.all.end() ||
            (open != open_.end() && open->first.path.front() < parked->first)) {
            if (!visit(open->first, open->second)) return;
            ++open;
            continue;
        }
        for (const auto& [where, one] : conflicts_of(*parked++, *parked_.state)) {
            if (where >= first && !visit(where, one)) return;
        }
    }
}

const std::map<conflict_index::place, open_conflict>& conflict_index::all() const {
    if (parked_.all.empty()) return open_;
    static std::mutex of_copies; // reads come from any thread
    std::unique_lock hold(of_copies);
    if (parked_.whole) return *parked_.whole;
    hold.unlock();
    auto copy = std::make_shared<std::map<place, open_conflict>>();
    for_each({}, false, [&](const place& where, const open_conflict& one) {
        return copy->emplace(where, one).second;
    });
    hold.lock();
    if (!parked_.whole) parked_.whole = std::move(copy);
    return *parked_.whole;
}

} // namespace weft
