#pragma once
#include "replica/parts.hpp"
#include "replica/types/status.hpp"

// What a replica says of itself, of its peers and of its cluster. It is gathered from all parts.
namespace weft {

// The live objects without those under reserved keys.
[[nodiscard]] std::uint64_t users_objects(const keyspace& state);

[[nodiscard]] replica_status status_of(const basic_parts& basics, const history_parts& data,
                                       const link_parts& links, instant now);
[[nodiscard]] cluster_status cluster_of(const basic_parts& basics, const history_parts& data,
                                        const link_parts& links, const common_parts& common,
                                        instant now);

} // namespace weft
