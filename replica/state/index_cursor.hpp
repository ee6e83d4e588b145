#pragma once
#include "replica/state/index_entries.hpp"
#include "replica/state/paging/block_table.hpp"

#include <vector>

namespace weft {

// Reads the entries of an index, which must not change meanwhile. Each call gives null if there is no such
// entry. An entry is valid until the next call, and may be its argument.
class index_cursor {
public:
    explicit index_cursor(const index_entries& of) : of_(&of) {}

    [[nodiscard]] const index_entries& of() const { return *of_; }
    [[nodiscard]] const ranked_key* first() { return first_from({value::absent()}); }
    [[nodiscard]] const ranked_key* first_from(const rank_probe& place);
    // Behind the entry that `first`, `first_from` or `next` has given.
    [[nodiscard]] const ranked_key* next();
    [[nodiscard]] const ranked_key* last();
    [[nodiscard]] const ranked_key* last_below(const rank_probe& place);

private:
    void load(const key_block& block);
    [[nodiscard]] bool take(std::string_view name);
    void find_packed();
    [[nodiscard]] bool is_packed_next() const;
    [[nodiscard]] const ranked_key* lesser() const;
    [[nodiscard]] const ranked_key* greater(const ranked_keys::entry* added, std::string_view end);

    const index_entries* of_;
    ranked_keys::const_iterator added_;
    std::optional<ranked_key> packed_; // the one at `block_` and `at_`
    block_table::block_map::const_iterator block_;
    std::size_t at_ = 0;
    // The block that was read last.
    std::uint64_t serial_ = 0;
    std::optional<block_reader> reader_;
    std::vector<std::string_view> names_;
};

} // namespace weft
