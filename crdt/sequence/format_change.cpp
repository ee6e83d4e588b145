#include "crdt/sequence/format_change.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
namespace {

using mark_list = format_change::mark_list;

// Positions [first, end) of a text, with the values that two lists of marks give them.
struct valued_stretch {
    std::uint32_t first = 0;
    std::uint32_t end = 0;
    value one;
    value other;
};

// Cuts a text of that size wherever one of the two values changes.
std::vector<valued_stretch> side_by_side(const mark_list& one, const mark_list& other,
                                         std::uint32_t size) {
    std::vector<valued_stretch> out;
    valued_stretch next;
    auto in_one = one.begin();
    auto in_other = other.begin();
    for (; next.first < size; next.first = next.end) {
        for (; in_one != one.end() && in_one->position <= next.first; ++in_one)
            next.one = in_one->content;
        for (; in_other != other.end() && in_other->position <= next.first; ++in_other)
            next.other = in_other->content;
        next.end = std::min(in_one == one.end() ? size : in_one->position,
                            in_other == other.end() ? size : in_other->position);
        if (!out.empty() && out.back().one == next.one && out.back().other == next.other) {
            out.back().end = next.end;
        } else {
            out.push_back(next);
        }
    }
    return out;
}

// Each range is one mark. The result is sorted.
std::vector<item_id> marks_in(const std::vector<item_range>& ranges) {
    std::vector<item_id> out;
    out.reserve(ranges.size());
    for (const item_range& one : ranges) out.push_back({one.author, one.first});
    std::ranges::sort(out);
    return out;
}

result<void> insert_mark(sequence_target& to, std::uint32_t at, std::string_view name,
                         const value& content) {
    const std::array both{value(name), content};
    const sequence::gap where = to.items().gap_at(at, &extent::points);
    return to.insert({.first = {},
                      .after = where.after,
                      .before = where.before,
                      .kind = item_kind::mark,
                      .values = both});
}

} // namespace

result<void> write_single_marks(sequence_target& to, std::uint32_t first, std::uint32_t end,
                                std::string_view name, const value& content) {
    value before;        // in force in front of the part
    value behind;        // in force behind it
    bool closed = false; // a mark behind the part says so already
    std::vector<item_range> replaced;
    for (const sequence::placed_mark& mark : to.items().marks_named(name)) {
        if (mark.position > end) break;
        behind = mark.content;
        if (mark.position < first) before = mark.content;
        if (mark.position == end) closed = true;
        if (mark.position >= first && mark.position < end)
            replaced.push_back({mark.item.author, mark.item.clock, mark.item.clock + 1});
    }
    if (!replaced.empty()) {
        if (auto done = to.erase(replaced); !done) return done;
    }
    // An erased mark may be the end on which a concurrent format relies, so another one takes its place.
    if (!closed && (behind != content || !replaced.empty())) {
        if (auto done = insert_mark(to, end, name, behind); !done) return done;
    }
    if (before == content) return {};
    return insert_mark(to, first, name, content);
}

void format_change::finish(const sequence& items, const std::vector<item_range>& inserted,
                           const std::map<item_id, value>& erased) {
    const std::vector<item_id> fresh = marks_in(inserted);
    std::vector<item_id> gone;
    gone.reserve(erased.size());
    for (const auto& [item, content] : erased) gone.push_back(item);
    auto is_fresh = [&](const auto& mark) { return std::ranges::binary_search(fresh, mark.item); };
    auto is_changed = [&](const auto& mark) {
        return is_fresh(mark) || std::ranges::binary_search(gone, mark.item);
    };

    // Only the text from the first changed mark to the first mark behind the last one can differ.
    const mark_list all = items.marks_named(name_, gone);
    const auto first = std::ranges::find_if(all, is_changed);
    const auto behind = std::find_if(all.rbegin(), all.rend(), is_changed).base();
    mark_list before;
    mark_list after;
    for (auto mark = first == all.begin() ? first : first - 1; mark < behind; ++mark) {
        const auto old = erased.find(mark->item);
        if (old == erased.end()) after.push_back(*mark);
        if (!is_fresh(*mark))
            before.push_back(
                {mark->item, mark->position, old == erased.end() ? mark->content : old->second});
    }
    for (valued_stretch& one : side_by_side(
             before, after, behind == all.end() ? items.size().points : behind->position)) {
        if (one.one == one.other) continue;
        stretches_.push_back({anchor_at(items, one.first, false).value(),
                              anchor_at(items, one.end, true).value(), std::move(one.one),
                              std::move(one.other)});
    }
}

format_change::undone format_change::without(const sequence& items,
                                             const successor_table& successors) const {
    mark_list numbered; // gives each position the number of its stretch, or null
    auto position_of = [&](text_anchor anchor) {
        const auto at = static_cast<std::uint32_t>(index_of(items, successors.follow(anchor)));
        return numbered.empty() ? at : std::max(at, numbered.back().position);
    };
    for (std::int64_t number = 0; const stretch& one : stretches_) {
        numbered.push_back({no_item, position_of(one.first), value(number++)});
        numbered.push_back({no_item, position_of(one.end), value()});
    }
    undone out;
    for (valued_stretch& now :
         side_by_side(items.marks_named(name_), numbered, items.size().points)) {
        if (const auto number = now.other.as_int()) {
            const stretch& changed = stretches_[static_cast<std::size_t>(*number)];
            if (now.one == changed.after) now.one = changed.before;
            out.keeps_some = out.keeps_some || now.one != changed.before;
        }
        out.marks.push_back({no_item, now.first, std::move(now.one)});
    }
    return out;
}

std::vector<item_range> format_change::marks_to_erase(const sequence& items,
                                                      const std::vector<item_range>& own) const {
    const std::vector<item_id> own_marks = marks_in(own);
    const mark_list all = items.marks_named(name_);
    std::vector<item_range> out;
    value in_force;
    for (const sequence::placed_mark& mark : all) {
        const bool ends_last = &mark == &all.back() && mark.content == value();
        if (std::ranges::binary_search(own_marks, mark.item) && mark.content != in_force &&
            !ends_last) {
            out.push_back({mark.item.author, mark.item.clock, mark.item.clock + 1});
        } else {
            in_force = mark.content;
        }
    }
    return out;
}

result<void> format_change::enforce(sequence_target& to, const mark_list& wanted) const {
    for (const valued_stretch& one :
         side_by_side(to.items().marks_named(name_), wanted, to.items().size().points)) {
        if (one.one == one.other) continue;
        if (auto done = write_single_marks(to, one.first, one.end, name_, one.other); !done)
            return done;
    }
    return {};
}

std::size_t format_change::memory_bytes() const {
    std::size_t out = name_.size();
    for (const stretch& one : stretches_)
        out += sizeof one + one.before.allocated_bytes() + one.after.allocated_bytes();
    return out;
}

} // namespace weft
