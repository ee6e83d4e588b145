#pragma once
#include "crdt/sequence/item_id.hpp"
#include "crdt/value.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

class sequence;
struct item_run;
struct shown_change;

// Formatting attributes by name. A null value means that the attribute is not set.
using text_attributes = std::map<std::string, value>;

// Where each attribute of a text with paired marks changes its value. `items` is always that text.
//
//   cost      the first question takes a pass over the text, and later ones O(log n). A pair that is newer
//             than all others of its attribute keeps the index. Any other change of marks drops it
//   threads   as a sequence; several threads may call the const functions at once
class format_index {
public:
    format_index();
    format_index(const format_index& other);
    format_index(format_index&& other) noexcept;
    format_index& operator=(format_index other) noexcept;
    ~format_index();

    // Whether there was ever a paired mark.
    [[nodiscard]] bool is_used() const { return shared_ != nullptr; }

    // A mark was inserted.
    void add(const sequence& items, const item_run& run);
    // A mark was erased, restored or retracted.
    void drop();

    // The highest rank of the attribute, or nothing if all code points [first, end) have `content`.
    [[nodiscard]] std::optional<std::uint64_t>
    rank_to_exceed(const sequence& items, std::uint32_t first, std::uint32_t end,
                   std::string_view attribute, const value& content) const;
    // What the newest mark has changed for readers. Only the writer may ask.
    [[nodiscard]] std::vector<shown_change> effect_of(const sequence& items, item_id mark) const;
    // The attributes in which the code point at `position` differs from the one in front of it.
    [[nodiscard]] text_attributes beginning_at(const sequence& items, std::uint32_t position) const;

private:
    struct shared;
    auto read(const sequence& items, auto reader) const;

    std::unique_ptr<shared> shared_;
};

} // namespace weft
