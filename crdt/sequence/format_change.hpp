#pragma once
#include "crdt/sequence/successor_table.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

// Formats the code points [first, end) as release 0.6.0 reads it. Concurrent formats can end each other.
result<void> write_single_marks(sequence_target& to, std::uint32_t first, std::uint32_t end,
                                std::string_view name, const value& content);

// What some single marks of one attribute have changed for readers.
//
// Later formats rely on the marks that they find: one inside a bold part leaves the end of that part to the
// older closing mark. So taking the marks away is not enough for an undo, which asks this class what readers
// have to see afterwards.
class format_change {
public:
    // The marks of one attribute, in order. Each gives the value from its position on.
    using mark_list = std::vector<sequence::placed_mark>;

    // For the marks of the attribute `name`.
    explicit format_change(std::string name) : name_(std::move(name)) {}
    // The attribute.
    [[nodiscard]] const std::string& name() const { return name_; }

    // Call it once the marks are written, before anything else of the text changes. `erased` has the values
    // that those marks had.
    void finish(const sequence& items, const std::vector<item_range>& inserted,
                const std::map<item_id, value>& erased);

    // The formatting after an undo.
    struct undone {
        mark_list marks;
        bool keeps_some = false; // somebody has given a part another value since, which stays
    };
    // The present formatting, but with the former values wherever the text still has those of this change.
    [[nodiscard]] undone without(const sequence& items, const successor_table& successors) const;
    // Those of its `own` marks that an undo erases. The others say what holds without them, or end the last
    // format. They stay, because a concurrent format may rely on them as its end.
    [[nodiscard]] std::vector<item_range> marks_to_erase(const sequence& items,
                                                         const std::vector<item_range>& own) const;
    // Formats the text wherever it differs from `wanted`.
    result<void> enforce(sequence_target& to, const mark_list& wanted) const;

    // About the memory that it owns.
    [[nodiscard]] std::size_t memory_bytes() const;

private:
    struct stretch {
        text_anchor first;
        text_anchor end;
        value before;
        value after;
    };

    std::string name_;
    std::vector<stretch> stretches_;
};

} // namespace weft
