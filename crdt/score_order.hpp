#pragma once
#include "crdt/object.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace weft {

// Nothing if the sorted set lacks that member. `name` is as member_name gives it.
[[nodiscard]] std::optional<double> score_in(const map_store& sorted_set, std::string_view name);

// The members of a sorted set by their scores, and those of one score by their bytes. A member's rank is
// the number of members in front of it.
//
//   cost    insert, erase: O(log n). A rank, and the member at a rank: n / 100 additions more
//   copy    O(1); copies share pages of members until one of them changes a page
class score_order {
public:
    // One member with its score.
    struct entry {
        double score;
        child_key name; // shares its bytes with the sorted set

        // The member as the application gave it: `name` without member_mark.
        [[nodiscard]] std::string_view member() const { return member_in(name.name()); }
    };

    score_order() = default;
    // Sorts all members of the set. O(n log n).
    explicit score_order(const map_store& sorted_set);

    [[nodiscard]] std::size_t size() const { return size_; }
    void insert(entry fresh);                        // the member must not be there
    void erase(double score, std::string_view name); // the member must be there

    // Counts the members for which `is_before` is true. They must come before all others in the order.
    template <class IsBefore>
    [[nodiscard]] std::size_t count_before(IsBefore is_before) const {
        if (size_ == 0) return 0;
        auto [number, at] = find(is_before);
        return members_before(number) + at;
    }
    // The last member for which `is_before` is true; null if there is none.
    template <class IsBefore>
    [[nodiscard]] const entry* last_before(IsBefore is_before) const {
        if (size_ == 0) return nullptr;
        const auto [number, at] = find(is_before);
        if (at > 0) return &(*pages_->all[number])[at - 1];
        return number > 0 ? &pages_->all[number - 1]->back() : nullptr;
    }
    // Visits the members from the first for which `is_before` is false, until `visit` returns false.
    template <class IsBefore, class Visit>
    void for_each_from(IsBefore is_before, Visit visit) const {
        if (size_ == 0) return;
        for (auto [number, at] = find(is_before); number < pages_->all.size(); ++number, at = 0) {
            for (const page& from = *pages_->all[number]; at < from.size(); ++at) {
                if (!visit(from[at])) return;
            }
        }
    }
    // How many members come before that one. `name` is as member_name gives it.
    [[nodiscard]] std::size_t rank_of(double score, std::string_view name) const;
    // The members with ranks from `first` on, up to and without `end`.
    [[nodiscard]] std::vector<entry> between(std::size_t first, std::size_t end) const;

private:
    using page = std::vector<entry>; // never empty
    struct pages {
        std::vector<std::shared_ptr<page>> all;
        std::vector<std::uint32_t> sizes;
        // One for each page but the last: no member of that page is greater, and all later ones are.
        std::vector<entry> ends = {};
    };

    // The page of the first member for which `is_before` is false, and its place there.
    template <class IsBefore>
    [[nodiscard]] std::pair<std::size_t, std::size_t> find(IsBefore is_before) const {
        auto passed = [&](const page& in) {
            return static_cast<std::size_t>(std::partition_point(in.begin(), in.end(), is_before) -
                                            in.begin());
        };
        std::size_t number = passed(pages_->ends);
        return {number, passed(*pages_->all[number])};
    }
    [[nodiscard]] std::size_t members_before(std::size_t number) const;
    page& own(std::size_t number);

    std::shared_ptr<pages> pages_;
    std::size_t size_ = 0;
};

} // namespace weft
