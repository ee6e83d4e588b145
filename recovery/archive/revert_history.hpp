#pragma once
#include "recovery/archive/rival_undos.hpp"
#include "replica/state/change.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace weft {

// Whether the operation deletes a whole object. A counter is deleted by a reset, and a rule may keep the
// remove of a register.
[[nodiscard]] inline bool deletes_object(const operation& op) {
    return op.path.size() == 1 &&
           (op.what == action::remove || op.what == action::reset || op.what == action::retract);
}

// Whether a revert has made that change: it notes its record or its progress there.
[[nodiscard]] bool is_change_of_revert(const change_view& change);

// What the log says of deletions and of earlier reverts. Without it, a counter that came back already would
// get its count twice. Changes are given in the order of a log.
class revert_history {
public:
    // `undone` is the change that is to be undone now, by its last operation; none if it is a moment that is
    // gone back to.
    void note(const change_view& change, dot undone);

    // Whether that whole object was deleted, and no revert has brought it back.
    [[nodiscard]] bool is_deleted(std::string_view key, type_id type) const {
        return deleted_.contains({std::string(key), type});
    }
    // Whether a revert has brought that deleted object back.
    [[nodiscard]] bool came_back(std::string_view key, type_id type) const {
        return returned_.contains({std::string(key), type});
    }
    // Whether an earlier revert undid for that key what is to be undone now.
    [[nodiscard]] bool is_undone(std::string_view key) const;

private:
    using object_name = std::pair<std::string, type_id>;

    std::set<object_name> deleted_;
    std::set<object_name> returned_;
    std::set<std::string, std::less<>> undone_;
    std::vector<revert_record> undoers_; // they may have needed no step for a counter
    bool undoes_it_ = false;             // the revert whose changes come now
};

// What earlier reverts and undos have brought back since the moment.
struct earlier_reverts {
    revert_history history;
    version_vector noted;    // `history` has these changes without the log
    bool is_complete = true; // no change since the moment is missing in `history`
    rival_undos rivals = {};
};

} // namespace weft
