#pragma once
#include "recovery/archive/archive_reader.hpp"
#include "replica/state/device_list.hpp"

#include <string>
#include <vector>

namespace weft {

// What became of the access tokens of an earlier moment. A restore must not make a revoked token valid again.
struct revoked_tokens {
    std::vector<std::string> hashes;    // of the tokens that the archive's latest state lacks
    std::vector<listed_device> devices; // that are revoked in that state
    // If that state cannot be read: the tokens that may have been revoked, and why that is not known.
    std::string unknown;
};

// Reads the common area a second time, but only if `then` has tokens or devices.
[[nodiscard]] revoked_tokens find_revoked_tokens(archive_reader& archive, const keyspace& then);

} // namespace weft
