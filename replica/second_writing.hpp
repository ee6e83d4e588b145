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

    // `last` is the change's last operation, and `seen` what the member had seen when it made the change.
    // What others did later stays: a register keeps the later of two writes, a remove takes nothing that is
    // newer. Gives how many operations were left out; some spend rights on bounded counters that are not
    // here. Gives nothing if the cluster has the change, or if `so_far`, which grows, says that it was made
    // again.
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
