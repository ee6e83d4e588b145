#pragma once
#include "simulator/host.hpp"

#include <optional>
#include <string>

namespace weft::sim {

// What a host holds and waits for, in all areas or in one, for whoever looks for the cause of a failure. It
// opens no area.
[[nodiscard]] std::string dump_of(host& one, const std::optional<std::string>& only_area);

} // namespace weft::sim
