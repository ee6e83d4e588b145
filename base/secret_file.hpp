#pragma once
#include "base/env.hpp"

#include <optional>
#include <string>

namespace weft {

// Checks a file that holds a secret. Gives a warning if every user of this machine can read or change the
// file; the warning has the command that mends the rights. Gives nothing for a pipe or a missing file.
//
// On a read-only file system the event is only information: nobody can change the rights there, and whoever
// mounts secrets into a container has chosen them.
[[nodiscard]] std::optional<log_event> exposed_secret(const std::string& file);

} // namespace weft
