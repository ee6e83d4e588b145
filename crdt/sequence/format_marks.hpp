#pragma once
#include "crdt/sequence/sequence_store.hpp"
#include "crdt/sequence/sequence_target.hpp"

#include <compare>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

// What the marks of a text mean. A format is a pair of marks, a beginning and an end. Data below format
// level 8 has single marks, which give a value from their place on. A letter has the value of the open pair
// with the highest name, or else that of the last single mark.
namespace weft {

// Both marks of a pair hold its name. It is no item id, because a redo or a revert writes marks anew.
struct pair_name {
    std::uint64_t rank = 0; // above those of the attribute that the writer had seen
    item_id origin;         // the mark that was written first

    auto operator<=>(const pair_name&) const = default;
};

// A mark, read from its two values. It borrows them.
struct format_mark {
    // The numbers of `begins` and `ends` are stored.
    enum class role : std::uint8_t { begins = 0, ends = 1, single };

    role what = role::single;
    std::string_view attribute;
    pair_name pair = {};
    const value* content = nullptr;

    // Nothing for a malformed mark, which formats nothing.
    [[nodiscard]] static std::optional<format_mark> of(std::span<const value> values);
};

// Calls `visit(item, mark, position)` for the marks that are neither deleted nor malformed.
void for_each_format_mark(const sequence& items, auto visit) {
    items.for_each_mark([&](item_id item, std::span<const value> values, std::uint32_t position) {
        if (const auto mark = format_mark::of(values)) visit(item, *mark, position);
    });
}

// The formats in force at one place, during a walk through a text from its beginning.
class open_formats {
public:
    // Steps behind a mark.
    void pass(const format_mark& mark);
    // Null if the attribute is not set here.
    [[nodiscard]] const value& value_of(std::string_view attribute) const;
    // The pair that gives the attribute its value here, if any does.
    [[nodiscard]] std::optional<pair_name> deciding_pair(std::string_view attribute) const;

private:
    struct marks_in_force {
        const value* single = nullptr;
        std::map<pair_name, const value*> pairs;
    };
    std::map<std::string_view, marks_in_force> by_attribute_;
};

// Formats the code points [first, end) with a pair. Writes nothing if all of them have that value.
result<void> write_format_pair(sequence_target& to, std::uint32_t first, std::uint32_t end,
                               std::string_view attribute, const value& content);

// Whether `mark` begins a pair, and another format gives one of its letters another value. O(runs).
[[nodiscard]] bool is_overridden(const sequence& items, item_id mark);

// Whether marks have just been inserted, or are about to be erased.
enum class marks_change : std::uint8_t { came, go };
// What that changes for readers. `marks` are sorted, and not deleted. O(runs).
[[nodiscard]] std::vector<shown_change> shown_by(const sequence& items,
                                                 std::span<const item_id> marks, marks_change how);

} // namespace weft
