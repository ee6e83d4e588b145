#pragma once
#include "recovery/archive/archive_reader.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/member/engine_port.hpp"

namespace weft {

// Reads concurrent writes of a moment by the rules that were stored then. `then` is the state of the area at
// that moment; of the common area, it has `rules_key`. Values that waited for a person are refused, and so
// are those whose rules are not known any more.
[[nodiscard]] past_reader reader_of_past(engine_port& area, const moment& when,
                                         const keyspace& then);

} // namespace weft
