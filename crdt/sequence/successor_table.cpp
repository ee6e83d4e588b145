#include "crdt/sequence/successor_table.hpp"

#include "base/check.hpp"

#include <algorithm>
#include <iterator>

namespace weft {

void successor_table::add(const item_range& old, item_id fresh) {
    const item_id first{old.author, old.first};
    // An undo that has failed halfway may be tried again.
    if (copies_.insert_or_assign(first, copy{old.end, fresh}).second) added_.push_back(first);
}

void successor_table::drop_oldest() {
    copies_.erase(added_.front());
    added_.pop_front();
}

void successor_table::drop_newest() {
    copies_.erase(added_.back());
    added_.pop_back();
}

successor_table::copy_map::const_iterator successor_table::first_from(item_id item) const {
    const auto behind = copies_.upper_bound(item);
    if (behind == copies_.begin()) return behind;
    const auto before = std::prev(behind);
    return before->first.author == item.author && before->second.old_end > item.clock ? before
                                                                                      : behind;
}

std::vector<item_range> successor_table::with_successors(std::vector<item_range> items) const {
    for (std::size_t at = 0; at < items.size(); ++at) {
        const item_range each = items[at];
        for (auto one = first_from({each.author, each.first});
             one != copies_.end() && one->first < item_id{each.author, each.end}; ++one) {
            const auto& [old, made] = *one;
            const std::uint64_t first = std::max(each.first, old.clock) - old.clock;
            const std::uint64_t end = std::min(each.end, made.old_end) - old.clock;
            if (first < end)
                items.push_back(
                    {made.fresh.author, made.fresh.clock + first, made.fresh.clock + end});
        }
    }
    return items;
}

text_anchor successor_table::follow(text_anchor anchor) const {
    for (auto one = first_from(anchor.item); one != copies_.end() && one->first <= anchor.item;
         one = first_from(anchor.item)) {
        const auto& [old, made] = *one;
        anchor.item = {made.fresh.author, made.fresh.clock + (anchor.item.clock - old.clock)};
    }
    return anchor;
}

void successor_table::check_invariants() const {
    WEFT_CHECK(copies_.size() == added_.size());
    for (const item_id& first : added_) WEFT_CHECK(copies_.contains(first));
    item_id end{};
    for (const auto& [old, made] : copies_) {
        WEFT_CHECK(end <= old && old.clock < made.old_end);
        WEFT_CHECK(made.fresh.author != old.author || made.fresh.clock >= made.old_end);
        end = {old.author, made.old_end};
    }
}

} // namespace weft
