#pragma once
#include "replica/history/local_changes.hpp"
#include "replica/state/rival_copies.hpp"

#include <set>

namespace weft {

// Writes the notes of this replica's copies (state/copy_notes.hpp), and takes a copy back that another one
// has made needless.
//
//   claims    the writer of a copy says once whether it was edited, when it first sees a rival
//   order     an edited copy comes before an unedited one, and then the lower dot
//   yielding  only its writer takes a copy back: an unedited one, for an equal copy that comes before it and
//             is claimed. So the first copy always stays, and all that its writer did while apart is known
class copy_keeper {
public:
    copy_keeper(const engine_options& options, step_context& step, const own_ids& ids,
                arbiter& arbiter, history& history, const initial_sync& initial_sync,
                local_changes& changes);

    // On a device: whether its members take notes from it, in this area.
    void allow_notes(bool allows) { may_note_ = allows; }
    // The open change has just written these objects anew, with all that is in them.
    [[nodiscard]] result<void> note(std::span<const copied_object> all);
    // In the open change: keeps only one side of a conflict between copies, or gives another content.
    [[nodiscard]] result<void> settle(const conflict& seen, const resolution& how);

    void tick();
    [[nodiscard]] instant due() const { return waiting_.empty() ? instant::never() : next_try_; }

private:
    using place = conflict_index::place;
    using path_view = std::span<const std::string_view>;
    class note_writer;

    [[nodiscard]] state_view view() const;
    [[nodiscard]] std::vector<standing_copy> standing_at(const place& where) const;
    [[nodiscard]] result<void> claim_at(const place& where);
    [[nodiscard]] result<void> take_back(const place& where, const standing_copy& own);
    [[nodiscard]] result<void> erase(const place& where, std::vector<item_range> items,
                                     bool with_objects);
    [[nodiscard]] result<void> write_items_anew(const place& where);

    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    arbiter& arbiter_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;

    std::set<place> waiting_; // for a look at their claims
    instant next_try_;
    bool may_note_ = false;
};

} // namespace weft
