#pragma once
#include "recovery/archive/rebuild.hpp"

#include <vector>

namespace weft {

// The full backups from which runs lead to `upto`. Mostly that is one, or none for the empty state. After a
// member has lost its disk, its backups from before and after may each have what no run has. With `may_join`
// they are all given then. not_found says what is missing.
[[nodiscard]] result<std::vector<const listed_backup*>>
bases_for(const archive_reader& from, const version_vector& upto, bool may_join);

// Reads their states, and joins them. Fills in what `out` says of them.
//
//   dot_reused   two of them are on different branches of a fork
[[nodiscard]] result<state_image> load_bases(archive_reader& from,
                                             std::span<const listed_backup* const> bases,
                                             const key_filter& wanted,
                                             const progress_function& progress, rebuilt_state& out,
                                             const paging& pages = {});

} // namespace weft
