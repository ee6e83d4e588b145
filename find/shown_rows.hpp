#pragma once
#include "find/live_change.hpp"
#include "replica/state/field_index.hpp"
#include "replica/types/state_digest.hpp"

#include <memory>
#include <ranges>
#include <vector>

namespace weft {

// An object of a live result.
struct shown_row {
    ranked_key place;
    state_digest content;
};

// The rows of a result, in the order of rank_less.
//
//   copy   n / 100 pointers. Copies share each page of rows until one of them changes it
class shown_rows {
public:
    using page = std::vector<shown_row>; // never empty

    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] const shown_row& back() const { return pages_.back()->back(); }
    [[nodiscard]] const std::vector<std::shared_ptr<page>>& pages() const { return pages_; }
    [[nodiscard]] auto rows() const {
        return pages_ | std::views::transform([](const auto& one) -> const page& { return *one; }) |
               std::views::join;
    }

    // Behind all others. No copy may have been made yet.
    void push_back(shown_row row);
    void insert(shown_row row);          // its place must be free
    void erase(const ranked_key& place); // if it is there

private:
    // The page for that place, as a copy that nobody else has, and the position in it.
    [[nodiscard]] std::pair<std::vector<std::shared_ptr<page>>::iterator, page::iterator>
    own_page(const ranked_key& place);

    std::vector<std::shared_ptr<page>> pages_;
    std::size_t size_ = 0;
};

// Differs when readers see other content in the map `key`, which must exist. O(size of the map).
[[nodiscard]] state_digest content_digest(const frozen_state& state, std::string_view key);

// The steps that turn `before` into `now`: first the removals, then the rest from the top. Their `object` is
// not set.
//
//   cost    O(n + d log n) for d differences, and n rows. A page that both share counts as one row
[[nodiscard]] std::vector<live_change> differences(const shown_rows& before, const shown_rows& now);

} // namespace weft
