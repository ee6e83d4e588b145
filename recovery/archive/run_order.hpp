#pragma once
#include "recovery/archive/past.hpp"

#include <map>
#include <set>
#include <vector>

namespace weft {

// Reads the runs between two version vectors, each behind its causes, without building a state.
struct run_order {
    past::run_source source;
    version_vector have; // grows with each run that is given
    version_vector upto;
    // The hash of the run that ends at `have`, for the origins whose chain is to be checked.
    std::map<replica_id, run_hash> heads = {};
    // Origins whose next run does not continue that chain. They are read no further.
    std::vector<replica_id> forked = {};
    std::set<run_hash> void_runs = {}; // an origin counts as forked from such a run on

    // The next runs, about a megabyte. None if all that is left lies behind a gap or lacks a cause.
    [[nodiscard]] result<std::vector<shared_bytes>> next();
};

} // namespace weft
