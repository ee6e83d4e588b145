// How a conflict_index keeps the conflicts of packed keys out of memory.
#include "replica/state/conflicts.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

namespace weft {
namespace {

// Reads and writes look for the conflicts that read as absent, and would have to unpack their keys.
bool may_be_parked(const open_conflict& one) {
    return !one.made.read || !one.made.read->values.empty();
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
    // Their number is as it was, unless the application's check of a bound has changed its mind.
    const std::vector<std::uint64_t>& ages_ms = parked.second.since_ms;
    for (std::size_t at = 0; at < out.size(); ++at)
        out[at].second.since_ms = ages_ms[std::min(at, ages_ms.size() - 1)];
    return out;
}

conflict_index::found_conflicts conflict_index::conflicts_of(std::string_view key) const {
    if (const auto parked = parked_.all.find(key); parked != parked_.all.end())
        return conflicts_of(*parked, *parked_.state);
    found_conflicts out;
    for (auto at = open_.lower_bound({{std::string(key)}, whole_name});
         at != open_.end() && at->first.path.front() == key; ++at)
        out.emplace_back(*at);
    return out;
}

// The next key with a conflict; null if there is none.
const std::string* conflict_index::key_after(std::string_view key) const {
    const auto open = open_.lower_bound({{std::string(key) + '\0'}, whole_name});
    const auto parked = parked_.all.upper_bound(key);
    if (open != open_.end() &&
        (parked == parked_.all.end() || open->first.path.front() < parked->first))
        return &open->first.path.front();
    return parked == parked_.all.end() ? nullptr : &parked->first;
}

bool conflict_index::has_conflicts(std::string_view key) const {
    const auto open = open_.lower_bound({{std::string(key)}, whole_name});
    return (open != open_.end() && open->first.path.front() == key) || parked_.all.contains(key);
}

void conflict_index::set_ages(std::span<const std::uint64_t> since_ms) {
    auto set_next = [&since_ms](std::uint64_t& one) {
        if (!since_ms.empty()) one = std::exchange(since_ms, since_ms.subspan(1)).front();
    };
    auto open = open_.begin();
    for (auto& [key, parked] : parked_.all) {
        for (; open != open_.end() && open->first.path.front() < key; ++open)
            set_next(open->second.since_ms);
        std::ranges::for_each(parked.since_ms, set_next);
    }
    for (; open != open_.end(); ++open) set_next(open->second.since_ms);
    parked_.whole.reset();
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
    counts_.add(one.counted, comes);
}

void conflict_index::park(const keyspace& state, std::string_view key) {
    const auto first = open_.lower_bound({{std::string(key)}, whole_name});
    auto end = first;
    for (; end != open_.end() && end->first.path.front() == key; ++end) {
        if (!may_be_parked(end->second)) return;
    }
    if (first == end || !state.is_paged() || !state.cold()->is_packed(key)) return;
    // A flat record leaves its block without a thaw. It has no siblings, so it can only break a bound.
    if (const read_scope pins(state); state.is_flat(key)) return;
    if (has_rival_copies() && copies_->has_rivals_in(key)) return;
    parked_key parked;
    const std::uint64_t before_bytes = bytes_;
    for (auto at = first; at != end; ++at) {
        parked.since_ms.push_back(at->second.since_ms);
        parked.counted.add(counts::of(at->second), true);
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
    if (!open_.empty()) parked_.candidates.emplace_back(key);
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
            state.is_paged() && state.cold()->is_packed(key) &&
            ((keys && !std::ranges::binary_search(changed, key)) ||
             std::ranges::equal(conflicts_in(*before, key), conflicts_in(state, key), is_same));
        if (!stays) unpark(parked, *before);
    }
}

void conflict_index::for_each(const place& first, bool only_waiting, const visitor& visit) const {
    auto goes_on = [&](const place& where, const open_conflict& one) {
        return (only_waiting && !one.waits()) || visit(where, one);
    };
    auto open = open_.lower_bound(first);
    auto parked = only_waiting && counts_.waiting == 0
                      ? parked_.all.end()
                      : parked_.all.lower_bound(first.path.empty() ? "" : first.path.front());
    while (open != open_.end() || parked != parked_.all.end()) {
        if (parked == parked_.all.end() ||
            (open != open_.end() && open->first.path.front() < parked->first)) {
            if (!goes_on(open->first, open->second)) return;
            ++open;
            continue;
        }
        const auto& key = *parked++;
        if (only_waiting && key.second.counted.waiting == 0) continue;
        for (const auto& [where, one] : conflicts_of(key, *parked_.state)) {
            if (where >= first && !goes_on(where, one)) return;
        }
    }
}

void conflict_index::for_each_of_both(const conflict_index& one, const conflict_index& other,
                                      const pair_visitor& visit) {
    for (std::string_view key;;) {
        const std::string* of_one = one.key_after(key);
        const std::string* of_other = other.key_after(key);
        if (of_one == nullptr && of_other == nullptr) return;
        key =
            of_other == nullptr || (of_one != nullptr && *of_one < *of_other) ? *of_one : *of_other;
        const found_conflicts left = one.conflicts_of(key);
        const found_conflicts right = other.conflicts_of(key);
        for (auto a = left.begin(), b = right.begin(); a != left.end() || b != right.end();) {
            const bool takes_left = b == right.end() || (a != left.end() && a->first <= b->first);
            const bool takes_right = a == left.end() || (b != right.end() && b->first <= a->first);
            visit(takes_left ? a->first : b->first, takes_left ? &a->second : nullptr,
                  takes_right ? &b->second : nullptr);
            if (takes_left) ++a;
            if (takes_right) ++b;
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
