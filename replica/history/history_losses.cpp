// What a history notes of edits whose object was removed or moved meanwhile.
#include "replica/history/history.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/operation_checks.hpp"

namespace weft {

// The dropped writes were last seen just before the remove, or by the change that made them.
void history::note_dropped(const operation& op, const change_view& change, dot at,
                           const version_vector& seen, bool replaying) {
    const bool is_remove = op.path.size() == 1; // of the document
    version_vector moment = is_remove ? applied_ : seen;
    if (std::uint64_t end = is_remove ? change.first : change.end; end > 1)
        moment.advance(at.replica, end - 1);
    removed_documents& documents = arbiter_.documents();
    is_remove ? documents.note_remove(op.path.front(), moment)
              : documents.note_write(op.path.front(), {}, moment);
    if (replaying) return; // it would add entries about what an earlier release has applied
    std::optional<sibling> remove;
    if (is_remove) remove = {at, change.stamp, std::nullopt};
    arbiter_.note_dropped(state_.dropped(), remove, moment, tail_.end());
}

void history::note_own_remove(std::string_view key) {
    version_vector before = applied_;
    if (dot first = own_.so_far().first; first.counter > 1)
        before.advance(first.replica, first.counter - 1);
    arbiter_.documents().note_remove(key, std::move(before));
}

// Before `op` is applied. An edit of a moved document stays in this area. But one that expires with its key
// does not stay long, and a renewal renews nothing. So the audit trail gets those.
void history::note_late(const operation& op, const change_view& change, const operation_seen& seen,
                        const std::string& writer, bool replaying) {
    const std::string_view key = op.path.front();
    const bool is_moved = moved_document(state_, key) != nullptr;
    if (is_moved) arbiter_.documents().note_moved(key);
    const bool renews = op.type.kind == type_kind::expiry && op.what == action::write;
    const bool is_timed = renews || op.moment < 0;
    if (replaying || !(is_moved || is_timed) || seen.covers_all(applied_)) return;
    const expiry_store moments = state_.moments_of(key);
    if (is_moved) {
        if (std::ranges::all_of(moments, [&](const auto& one) { return seen.covers(one.at); }))
            return;
        // The edit of an element that has moved along has an event of its own.
        const bool is_of_element = std::ranges::any_of(op.path.subspan(1), is_object_name);
        if (!options_.is_device() && !is_of_element && op.type.kind != type_kind::expiry)
            arbiter_.losses().note_edit_after_move(key, writer, !adds_state(op.what));
    } else if (!is_device_name(writer) || op.in_document ||
               !(moments.empty() || moments.is_only_carried())) {
        return;
    } else if (renews) {
        // The beginning of a new object under an expired key writes an expiry, too, and then removes.
        auto rest = change.operations.subspan(seen.at.counter - change.first + 1);
        if ((moments.empty() && state_.shows_expirable(key)) ||
            (!rest.empty() && rest.front().path.front() == key &&
             rest.front().what == action::remove))
            return;
    }
    if (!is_timed) return;
    std::vector<dropped_write> late;
    if (renews) {
        late.push_back({{std::string(key)},
                        op.type,
                        seen.at,
                        change.stamp,
                        moment_in(op) == never_ms ? value("never") : op.argument});
    } else {
        add_dropped_write(op, op.argument, seen.at, change.stamp, late);
    }
    arbiter_.audit_dropped(late, {}, tail_.end());
}

} // namespace weft
