#include "recovery/archive/revert_history.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/revert_record.hpp"

#include <algorithm>

namespace weft {

bool is_change_of_revert(const change_view& change) {
    return std::ranges::any_of(change.operations, [](const operation& op) {
        return op.path.size() == 2 && op.path[0] == archive_key &&
               std::ranges::count(revert_fields, op.path[1]) > 0;
    });
}

void revert_history::note(const change_view& change, dot undone) {
    const bool reverts = is_change_of_revert(change);
    for (const operation& op : change.operations) {
        if (op.path.size() != 2 || op.path[0] != archive_key) continue;
        auto content = op.what == action::write ? op.argument.as_binary() : std::nullopt;
        if (content && op.path[1] == revert_fields[1] && undoes_it_)
            undoers_.back().done = as_text(*content);
        if (!content || op.path[1] != revert_fields[0]) continue;
        auto record = decode_revert_record(*content);
        if (!record) continue;
        bool of_one = record->undone.counter != 0;
        if (record->to.empty() && !of_one) continue; // it has not written yet
        undoes_it_ = of_one ? record->undone == undone
                            : !record->deleted && !record->to.covers(undone) &&
                                  record->begun_at().covers(undone);
        if (undoes_it_) undoers_.push_back(std::move(*record));
    }
    for (const operation& op : change.operations) {
        if (is_reserved(op.path.front())) continue;
        object_name name{op.path.front(), op.type};
        if (op.path.size() > 1)
            name.second = {is_member_name(op.path[1]) ? type_kind::sorted_set : type_kind::map};
        if (reverts) {
            if (undoes_it_) undone_.insert(name.first);
            if (deleted_.erase(name) > 0) returned_.insert(std::move(name));
        } else if (deletes_object(op)) {
            returned_.erase(name);
            deleted_.insert(std::move(name));
        }
    }
}

bool revert_history::is_undone(std::string_view key) const {
    return undone_.contains(key) || std::ranges::any_of(undoers_, [key](const revert_record& one) {
               return !one.skips && key <= one.done && one.names(key);
           });
}

} // namespace weft
