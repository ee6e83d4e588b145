#pragma once
#include "crdt/sequence/recorded_edit.hpp"

#include <functional>
#include <span>
#include <string>
#include <string_view>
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
    // An anchor in deleted text stays at that place. This gives the anchor in the text that an undo has
    // written again.
    [[nodiscard]] text_anchor follow(text_anchor anchor) const {
        return successors_.follow(anchor);
    }

private:
    struct step {
        recorded_edit edit;
        sequence_target::kept_objects objects = nullptr; // the objects among the erased items
    };
    using steps = std::vector<step>;
    class recorder;

    result<bool> take_back(std::vector<steps>& from, std::vector<steps>& onto, sequence_target& to);

    std::vector<std::string> object_; // the parts of its path, if it is a replica's
    std::vector<steps> undo_stack_;   // the newest last
    std::vector<steps> redo_stack_;
    successor_table successors_;
    bool grouped_ = false;
    bool group_has_edit_ = false; // the last edit belongs to the group
};

} // namespace weft
