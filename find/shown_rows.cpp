#include "find/shown_rows.hpp"

#include <algorithm>
#include <unordered_map>

namespace weft {
namespace {

constexpr std::size_t page_rows = 128;

// A place in the order that one of the two lists fills, or both; or else a page that they share.
struct row_slot {
    const shown_row* before = nullptr;
    const shown_row* now = nullptr;
    std::size_t shared_rows = 0;

    [[nodiscard]] bool is_left() const { return before != nullptr && now == nullptr; }
    [[nodiscard]] bool is_taken() const { return before == nullptr && now != nullptr; }
};

class row_cursor {
public:
    explicit row_cursor(const shown_rows& of) : pages_(of.pages()) {}

    [[nodiscard]] const shown_row* row() const {
        return pages_.empty() ? nullptr : &(*pages_[0])[at_];
    }
    // Both give what they have passed.
    const shown_row* pass_row() {
        const shown_row* out = row();
        if (++at_ == pages_[0]->size()) (void)pass_page();
        return out;
    }
    std::size_t pass_page() {
        const std::size_t rest = pages_[0]->size() - std::exchange(at_, 0);
        pages_ = pages_.subspan(1);
        return rest;
    }

private:
    std::span<const std::shared_ptr<shown_rows::page>> pages_;
    std::size_t at_ = 0;
};

std::vector<row_slot> slots_of(const shown_rows& before, const shown_rows& now) {
    std::vector<row_slot> out;
    for (row_cursor old(before), fresh(now); old.row() != nullptr || fresh.row() != nullptr;) {
        if (old.row() == fresh.row()) {
            (void)old.pass_page();
            out.push_back({.shared_rows = fresh.pass_page()});
            continue;
        }
        auto is_next = [](const shown_row* one, const shown_row* other) {
            return one != nullptr && (other == nullptr || !rank_less()(other->place, one->place));
        };
        const bool has_old = is_next(old.row(), fresh.row());
        const bool has_fresh = is_next(fresh.row(), old.row());
        out.push_back({has_old ? old.pass_row() : nullptr, has_fresh ? fresh.pass_row() : nullptr});
    }
    return out;
}

// Counts the filled slots in front of a slot.
//   source  Fenwick, "A new data structure for cumulative frequency tables", 1994
class filled_slots {
public:
    explicit filled_slots(const std::vector<row_slot>& all) : sums_(all.size() + 1) {
        for (std::size_t i = 1; i < sums_.size(); ++i) {
            sums_[i] += all[i - 1].before != nullptr ? 1 : all[i - 1].shared_rows;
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

void shown_rows::push_back(shown_row row) {
    if (pages_.empty() || pages_.back()->size() >= page_rows)
        pages_.push_back(std::make_shared<page>());
    pages_.back()->push_back(std::move(row));
    ++size_;
}

std::pair<std::vector<std::shared_ptr<shown_rows::page>>::iterator, shown_rows::page::iterator>
shown_rows::own_page(const ranked_key& place) {
    const auto in = std::partition_point(pages_.begin(), pages_.end() - 1, [&](const auto& one) {
        return rank_less()(one->back().place, place);
    });
    if (in->use_count() > 1) *in = std::make_shared<page>(**in);
    return {in, std::ranges::lower_bound(**in, place, rank_less(), &shown_row::place)};
}

void shown_rows::insert(shown_row row) {
    if (empty()) return push_back(std::move(row));
    const auto [in, at] = own_page(row.place);
    page& rows = **in;
    rows.insert(at, std::move(row));
    ++size_;
    if (rows.size() < 2 * page_rows) return;
    const auto half = rows.begin() + page_rows;
    auto upper = std::make_shared<page>(std::move_iterator(half), std::move_iterator(rows.end()));
    rows.erase(half, rows.end());
    pages_.insert(in + 1, std::move(upper));
}

void shown_rows::erase(const ranked_key& place) {
    if (empty()) return;
    const auto [in, at] = own_page(place);
    if (at == (*in)->end() || rank_less()(place, at->place)) return;
    (*in)->erase(at);
    --size_;
    if ((*in)->empty()) pages_.erase(in);
}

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
        if (slots[at].is_left()) left[slots[at].before->place.key.name()] = at;
    }
    std::vector<bool> moves_on(slots.size());
    for (const row_slot& one : slots) {
        auto from = one.is_taken() ? left.find(one.now->place.key.name()) : left.end();
        if (from != left.end()) moves_on[from->second] = true;
    }

    std::vector<live_change> out;
    auto add_step = [&](kind what, const shown_row& row, std::size_t from, std::size_t at) {
        out.push_back({what, std::string(row.place.key.name()), at, from, false, {}});
    };
    filled_slots list(slots);
    for (std::size_t at = 0; at < slots.size(); ++at) {
        if (!slots[at].is_left() || moves_on[at]) continue;
        std::size_t position = list.clear(at);
        add_step(kind::removed, *slots[at].before, position, position);
    }
    for (std::size_t at = 0; at < slots.size(); ++at) {
        const shown_row* old = slots[at].before;
        const shown_row* fresh = slots[at].now;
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
