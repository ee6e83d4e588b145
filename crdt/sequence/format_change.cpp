#include "crdt/sequence/format_change.hpp"

#include <algorithm>
#include <set>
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

} // namespace

void format_change::finish(const sequence& items) {
    for (valued_stretch& one :
         side_by_side(std::exchange(before_, {}), items.marks_named(name_), items.size().points)) {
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
    std::set<item_id> is_own;
    for (const item_range& one : own) is_own.insert({one.author, one.first}); // each mark is a run
    const mark_list all = items.marks_named(name_);
    std::vector<item_range> out;
    value in_force;
    for (const sequence::placed_mark& mark : all) {
        const bool ends_last = &mark == &all.back() && mark.content == value();
        if (is_own.contains(mark.item) && mark.content != in_force && !ends_last) {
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
        if (auto done = format_text(to, one.first, one.end - one.first, name_, one.other); !done)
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
