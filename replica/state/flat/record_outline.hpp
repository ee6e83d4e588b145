#pragma once
#include "replica/state/path_codec.hpp"
#include "replica/types/state_digest.hpp"

#include <array>
#include <span>
#include <vector>

namespace weft {

class part_inserter;

// An object of an outline. A map has `children`, and any other object has a `value`.
struct outline_entry {
    child_key key;
    object value;
    std::size_t size = 0; // of `children`
    std::span<const outline_entry> children = {};
};

// The parts of one record in a state image, on their way to a flat record. It takes only live objects that
// nothing keeps in the tree, and reuses its memory for the next record.
class record_outline {
public:
    // False, with nothing taken, unless the part is such an object, and lies behind all others of the record.
    [[nodiscard]] bool add(std::span<const std::string_view> path, type_id type, object& fragment);
    // Makes the functions below valid, until the next `add`.
    void finish();
    // The record's map.
    [[nodiscard]] const outline_entry& top() const { return levels_.front().front(); }
    // What the record would weigh in the tree, without its moments.
    [[nodiscard]] object_weight weight() const;
    // Whether one of the parts has that kind.
    [[nodiscard]] bool has(type_kind kind) const {
        return (kinds_ >> static_cast<unsigned>(kind) & 1U) != 0;
    }

    // Gives all parts to an empty inserter, which borrows their names until `clear`.
    void move_to(part_inserter& into);
    // Forgets the record.
    void clear();
    // Whether it has taken no part.
    [[nodiscard]] bool empty() const { return depth_ == 0; }

private:
    // The children of a map follow one another in the next level.
    std::array<std::vector<outline_entry>, path_parts_max> levels_;
    std::size_t depth_ = 0; // of the last part, without its own name
    std::uint32_t kinds_ = 0;
};

} // namespace weft
