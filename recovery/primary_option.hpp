#pragma once

namespace weft {

class replica;

// Does what replica_options::primary asks for. Members may try at the same time: their consents decide which
// one goes on. On the loop.
void enable_primary_by_option(replica& member);

} // namespace weft
