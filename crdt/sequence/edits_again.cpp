#include "crdt/sequence/edits_again.hpp"

#include <algorithm>

namespace weft {
namespace {

// The first part that was made again and does not end before that clock.
auto made_from(const void_items& items, std::uint64_t clock) {
    return std::ranges::upper_bound(items.made, clock, {}, &void_items::part::end);
}

} // namespace

std::optional<item_id> edits_again::renamed(item_id item) const {
    auto items = void_.find(item.author);
    if (item == no_item || items == void_.end() || item.clock < items->second.first) return item;
    auto part = made_from(items->second, item.clock);
    if (part == items->second.made.end() || item.clock < part->first) return std::nullopt;
    return item_id{part->now.author, part->now.clock + item.clock - part->first};
}

std::optional<bytes> edits_again::insert(const insertion& what, item_id first, const sequence& in,
                                         author_id by) {
    item_run run = what.run;
    if (what.goes_on && first.clock > 0) run.after = {first.author, first.clock - 1};
    auto after = renamed(run.after);
    auto before = renamed(run.before);
    if (!after || !before) return std::nullopt;
    run.first = {by, in.next_clock(by)};
    run.after = *after;
    run.before = what.goes_on ? no_item : *before;
    if (in.lacks(run)) return std::nullopt;
    if (what.goes_on) run.before = in.before_of(*after);

    void_items& items = void_.at(first.author);
    auto at = items.made.begin() + (made_from(items, first.clock) - items.made.cbegin());
    void_items::part* last = at == items.made.begin() ? nullptr : &*std::prev(at);
    if (last != nullptr && last->end == first.clock &&
        item_id{last->now.author, last->now.clock + last->end - last->first} == run.first) {
        last->end += run.items();
    } else {
        items.made.insert(at, {first.clock, first.clock + run.items(), run.first});
    }
    byte_writer out;
    encode_insertion(out, run, goes_on(in, run));
    return out.take();
}

std::optional<bytes> edits_again::erase(byte_view edit, author_id old, const sequence& in,
                                        author_id by) const {
    byte_reader from(edit);
    std::vector<item_range> out;
    for (const item_range& each : decode_ranges(from, old)) {
        auto items = void_.find(each.author);
        std::uint64_t next = each.end; // the first clock that is not in `out` yet
        if (items != void_.end()) next = std::clamp(items->second.first, each.first, each.end);
        if (next > each.first && next > in.next_clock(each.author)) return std::nullopt;
        if (next > each.first) out.push_back({each.author, each.first, next});
        while (next < each.end) {
            auto part = made_from(items->second, next);
            if (part == items->second.made.end() || next < part->first) return std::nullopt;
            std::uint64_t end = std::min(each.end, part->end);
            out.push_back({part->now.author, part->now.clock + next - part->first,
                           part->now.clock + end - part->first});
            next = end;
        }
    }
    byte_writer again;
    encode_ranges(again, out, by);
    return again.take();
}

} // namespace weft
