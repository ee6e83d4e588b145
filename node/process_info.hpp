#pragma once
#include "server/config/child_process.hpp"

#include <string>

// Information about processes, read from /proc.
namespace weft {

// The path of this program's file, also after a newer release replaced it; "weft" where Linux does not say.
[[nodiscard]] std::string path_of_program();
// The `weft` program itself, with `argv` as its arguments and `dir` as WEFT_DIR.
[[nodiscard]] process_command own_program(const std::vector<std::string>& argv,
                                          const std::string& dir);
// Whether a process holds that lock file. Reads /proc, because trying the lock would disturb a node that
// starts.
[[nodiscard]] bool is_locked(const std::string& path);

} // namespace weft
