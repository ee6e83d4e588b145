#pragma once
#include "crdt/sequence/item_id.hpp"
#include "crdt/value.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace weft {

// Tells the states of a list's objects apart, as far as they decide what the list shows. While `losses`
// stays, no object has lost its content.
struct objects_version {
    std::uint32_t losses = 0;
    std::uint32_t with_content = 0;
};

// An index of the items of a sequence that are later places of objects, and are not erased.
//
//   cost      O(log m) for each such item that comes or goes, of m; one pointer if there was never one
//   threads   as a sequence; several threads may call the const functions at once
class moved_objects {
public:
    moved_objects();
    moved_objects(const moved_objects& other);
    moved_objects(moved_objects&& other) noexcept;
    moved_objects& operator=(moved_objects other) noexcept;
    ~moved_objects();

    // Whether there was ever such an item.
    [[nodiscard]] bool is_used() const { return index_ != nullptr; }
    // An estimate.
    [[nodiscard]] std::size_t memory_bytes() const;

    // The elements from that item on were inserted, or are no longer erased.
    void add(item_id first, std::span<const value> elements, bool are_erased = false);
    // The elements from that item on were erased or retracted.
    void erase(item_id first, std::span<const value> elements);

    // The later places of an object, in no order.
    [[nodiscard]] std::span<const item_id> places_of(std::string_view object) const;
    // Calls `hides` with the moved objects for which it may be true. With a `version`, it leaves out those
    // for which it was false before, unless something has happened to them.
    void check(std::optional<objects_version> version,
               const std::function<bool(std::string_view object)>& hides) const;

private:
    struct index;
    std::unique_ptr<index> index_;
};

} // namespace weft
