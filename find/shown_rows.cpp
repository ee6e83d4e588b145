#include "find/shown_rows.hpp"

#include <unordered_map>

namespace weft {
namespace {

// A place in the order that one of the two lists fills, or both.
struct row_slot {
    const shown_row* before = nullptr;
    const shown_row* now = nullptr;
};

std::vector<row_slot> slots_of(const shown_rows& before, const shown_rows& now) {
    std::vector<row_slot> out;
    auto old = before.begin();
    auto fresh = now.begin();
    while (old != before.end() || fresh != now.end()) {
        bool has_old =
            old != before.end() && (fresh == now.end() || !rank_less()(fresh->place, old->place));
        bool has_fresh =
            fresh != now.end() && (old == before.end() || !rank_less()(old->place, fresh->place));
        out.push_back({has_old ? &*old++ : nullptr, has_fresh ? &*fresh++ : nullptr});
    }
    return out;
}

// Counts the filled slots in front of a slot.
//   source  Fenwick, "A new data structure for cumulative frequency tables", 1994
class filled_slots {
public:
    explicit filled_slots(const std::vector<row_slot>& all) : sums_(all.size() + 1) {
        for (std::size_t i = 1; i < sums_.size(); ++i) {
            sums_[i] += all[i - 1].before != nullptr ? 1 : 0;
            if (i + span_of(i) < sums_.size()) sums_[i + span_of(i)] += sums_[i];
        }
    }
    // Both give the slot's position in the list.
    std::size_t fill(std::size_t slot) { return add(slot, 1); }
    std::size_t clear(std::size_t slot) { return add(slot, SIZE_MAX); } // wraps around

private:
    static std::size_t span_of(std::size_t i) { return i & (~i + 1); }
    std::size_t add(std::size_t slot, std::size_t step) {
        for (std::size_t i = slot + 1; i < sums_.size(); i += span_of(i)) sums_[i] += step;
        std::size_t in_front = 0;
        for (std::size_t i = slot; i > 0; i -= span_of(i)) in_front += sums_[i];
        return in_front;
    }

    std::vector<std::size_t> sums_;
};

} // namespace

state_digest content_digest(const frozen_state& state, std::string_view key) {
    const state_view now = state.view();
    const read_scope pins(now.objects);
    state_digest out = weigh({}, *now.objects.root_of(key).find({key, {type_kind::map}})).digest;
    // Other rules give the same writes other values.
    out.words[0] ^= now.conflicts.hash_of_readings(now.objects, key);
    return out;
}

std::string_view to_string(live_change::kind what) {
    switch (what) {
        case live_change::kind::inserted: return "inserted";
        case live_change::kind::removed: return "removed";
        case live_change::kind::moved: return "moved";
        case live_change::kind::changed: break;
    }
    return "changed";
}

std::vector<live_change> differences(const shown_rows& before, const shown_rows& now) {
    using kind = live_change::kind;
    std::vector<row_slot> slots = slots_of(before, now);
    std::unordered_map<std::string_view, std::size_t> left; // the slots that keys have left
    for (std::size_t at = 0; at < slots.size(); ++at) {
        if (slots[at].now == nullptr) left[slots[at].before->place.key.name()] = at;
    }
    std::vector<bool> moves_on(slots.size());
    for (const row_slot& one : slots) {
        auto from = one.before == nullptr ? left.find(one.now->place.key.name()) : left.end();
        if (from != left.end()) moves_on[from->second] = true;
    }

    std::vector<live_change> out;
    auto add_step = [&](kind what, const shown_row& row, std::size_t from, std::size_t at) {
        out.push_back({what, std::string(row.place.key.name()), at, from, false, {}});
    };
    filled_slots list(slots);
    for (std::size_t at = 0; at < slots.size(); ++at) {
        if (slots[at].now != nullptr || moves_on[at]) continue;
        std::size_t position = list.clear(at);
        add_step(kind::removed, *slots[at].before, position, position);
    }
    for (std::size_t at = 0; at < slots.size(); ++at) {
        auto [old, fresh] = slots[at];
        if (fresh == nullptr || (old != nullptr && old->content == fresh->content)) continue;
        auto moved = left.find(fresh->place.key.name());
        if (old == nullptr && moved == left.end()) {
            std::size_t position = list.fill(at);
            add_step(kind::inserted, *fresh, position, position);
            continue;
        }
        std::size_t from = list.clear(old != nullptr ? at : moved->second);
        std::size_t to = list.fill(at);
        add_step(from == to ? kind::changed : kind::moved, *fresh, from, to);
    }
    if (!out.empty()) out.back().is_last = true;
    return out;
}

} // namespace weft
