#pragma once
#include "crdt/sequence/sequence_target.hpp"

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace weft {

// One author's edits of a text or list, for undo and redo while others go on editing. Undo deletes the
// author's insertions that are still there. It writes the author's deletions again, at their old places. What
// others wrote stays. Each text or list needs a history of its own.
class edit_history {
public:
    // Makes one edit, by the functions of crdt/sequence/sequence_target.hpp.
    using edit = std::function<result<void>(sequence_target&)>;

    // The path of a text or list in a replica: its key, then fields.
    using object_parts = std::span<const std::string_view>;

    // `is_of` says whether this history belongs to that object of a replica. Places in one object mean
    // nothing in another, so `keep_to` clears the history when it is given another object.
    [[nodiscard]] bool is_of(object_parts object) const;
    void keep_to(object_parts object);

    // Makes an edit and remembers it. What was undone can no longer be redone then.
    result<void> make(sequence_target& to, const edit& how);
    // False if there is nothing to undo or redo.
    result<bool> undo(sequence_target& to) { return take_back(undo_stack_, redo_stack_, to); }
    // Makes the edit again that was undone last. False if there is none.
    result<bool> redo(sequence_target& to) { return take_back(redo_stack_, undo_stack_, to); }
    // Edits from here on are undone together with the last one, until `end_group`.
    void begin_group() { grouped_ = true; }
    void end_group() {
        grouped_ = false;
        group_has_edit_ = false;
    }

private:
    struct erased_part {
        item_range items; // as they were; all of them beside each other
        std::string text;
        std::vector<value> elements;
        item_kind kind = item_kind::text;
        std::vector<std::size_t> empty_objects = {}; // the elements that were shown without content
    };
    struct step { // either an insertion or a deletion
        std::vector<item_range> inserted;
        std::vector<erased_part> erased;
        sequence_target::kept_objects objects = nullptr; // the objects among the erased items
    };
    using steps = std::vector<step>;
    class recorder;

    result<bool> take_back(std::vector<steps>& from, std::vector<steps>& onto, sequence_target& to);
    [[nodiscard]] std::vector<item_range> with_successors(std::vector<item_range> items) const;

    std::vector<std::string> object_; // the parts of its path, if it is a replica's
    std::vector<steps> undo_stack_;   // the newest last
    std::vector<steps> redo_stack_;
    // Items that were deleted, and those that were written in their place when that was undone.
    std::vector<std::pair<item_range, item_range>> successors_;
    bool grouped_ = false;
    bool group_has_edit_ = false; // the last edit belongs to the group
};

} // namespace weft
