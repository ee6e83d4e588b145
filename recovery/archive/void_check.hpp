#pragma once
#include "recovery/archive/past.hpp"
#include "replica/storage/mark_store.hpp"

// Void changes were written again, so a restore that takes both would count them twice. A timeline leaves
// them out. These checks refuse the restore where no note has begun one yet.
namespace weft {

// dot_reused if the state's notes on forks say that this run, which it lacks, is void.
[[nodiscard]] result<void> check_not_void(const keyspace& state, const run_header& header,
                                          byte_view run);

// dot_reused if `built` has taken a run from `runs` that its notes call void. Its header must still have the
// counters of the state from which it was built.
[[nodiscard]] result<void> check_no_void_runs(const state_image& built,
                                              const version_vector& applied,
                                              const past::run_source& runs);

// dot_reused unless the backup from which `built` was made is proved to lack the void changes that were
// written again beyond `checked`.
[[nodiscard]] result<void> check_valid_base(const time_mark& backup, const keyspace& built,
                                            const version_vector& checked,
                                            const past::run_source& runs);

} // namespace weft
