#pragma once
#include "node/archive_args.hpp"
#include "recovery/archive/archive_reader.hpp"

#include <boost/json/object.hpp>

namespace weft {

// Where the timelines of one area end, and what can be restored of the times of their forks.
[[nodiscard]] result<boost::json::object> timelines_of(archive_reader& archive);
// Prints nothing for an area without a fork.
void print_timelines(const boost::json::object& timelines);

// `weft backups timelines`.
[[nodiscard]] int run_timelines(const backups_command& args, object_store& whole);

} // namespace weft
