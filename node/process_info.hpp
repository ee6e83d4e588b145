#pragma once
#include <string>

// Information about processes, read from /proc.
namespace weft {

// The path of this program's file, also after a newer release replaced it; "weft" where Linux does not say.
[[nodiscard]] std::string path_of_program();
// Whether a process holds that lock file. Reads /proc, because trying the lock would disturb a node that
// starts.
[[nodiscard]] bool is_locked(const std::string& path);

} // namespace weft
