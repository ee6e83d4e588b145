#pragma once
#include "crdt/sequence/edits_again.hpp"
#include "replica/enlisting.hpp"
#include "replica/history.hpp"
#include "replica/local_changes.hpp"
#include "replica/options.hpp"
#include "replica/own_ids.hpp"

#include <optional>

namespace weft {

// Owns nothing. Makes the changes of an old log again, for a member that was removed for good and came back
// under a new id.
class second_writing {
public:
    second_writing(const replica_options& options, const own_ids& ids, history& history,
                   local_changes& changes, enlisting& enlisting);

    // Writes one old change again. `last` is its last operation, and `seen` is what the member had seen when
    // it made the change. Later work of others stays: a register keeps the later of two writes, and a remove
    // takes nothing newer.
    // Returns how many operations were left out, such as those that spend rights on bounded counters that are
    // not here. Returns nothing if the cluster has the change, or if `so_far` says that it was written again
    // already. Updates `so_far`.
    [[nodiscard]] result<std::optional<std::size_t>> write_again(dot last, const change_view& old,
                                                                 const version_vector& seen,
                                                                 made_again& so_far,
                                                                 std::uint64_t wall_ms);

    // What `so_far.upto` was when it was last written down in an area.
    [[nodiscard]] version_vector done_in_area() const;

private:
    [[nodiscard]] bool apply_again(const operation& op, hlc stamp, const version_vector& seen,
                                   replica_id writer, made_again& so_far);

    const replica_options& options_;
    const own_ids& ids_;
    history& history_;
    local_changes& changes_;
    enlisting& enlisting_;
};

} // namespace weft
