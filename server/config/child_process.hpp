#pragma once
#include "base/result.hpp"

#include <chrono>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

namespace weft {

// A program with its arguments. The program is looked up in PATH, as a shell does.
struct process_command {
    std::vector<std::string> argv;
    std::map<std::string, std::string> environment = {}; // added to the environment of this process
};

// The exit status that a shell reports for a status from waitpid: 128 plus the number after a signal.
[[nodiscard]] int shell_status(int wait_status);

struct program_end {
    int status = 0;           // as a shell gives it
    std::string output;       // the end of its output and errors
    bool interrupted = false; // it was killed, after a timeout or on request
};
// Runs a program to its end. After `patience`, or when `stop` is requested, the program and all that it
// started are killed. io_failed: the program cannot be run.
[[nodiscard]] result<program_end> run_to_end(const process_command& what,
                                             std::chrono::milliseconds patience,
                                             const std::stop_token& stop = {});

} // namespace weft
