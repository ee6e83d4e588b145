#pragma once
#include "base/result.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// The program behind an exec: link, in a process group of its own. From any thread.
//
// Its standard error is a pipe of its own, which a thread copies to ours line by line. If the two shared a
// descriptor, the program could change its flags for both: ssh makes it non-blocking.
class running_program : public std::enable_shared_from_this<running_program> {
public:
    // `stream` becomes its standard input and output. It runs in `directory`, unless that is empty.
    [[nodiscard]] static result<std::shared_ptr<running_program>>
    start(std::vector<std::string> words, int stream, const std::string& directory);
    running_program() = default;
    ~running_program();
    running_program(const running_program&) = delete;
    running_program& operator=(const running_program&) = delete;

    // Hangs up on the program and on all that it started. They get some seconds to end. Call it once.
    void end();
    // What it has just written to its standard error; unauthenticated if that is a refused login.
    [[nodiscard]] std::optional<error> why_ended();

private:
    void watch();
    // False once the pipe has no writer any more.
    bool copy_errors();
    void take_line();
    [[nodiscard]] bool has_group_ended() const;

    int id_ = 0;                        // of the process, and of its group
    int errors_ = -1;                   // our end of the pipe
    std::array<int, 2> ending_{-1, -1}; // a pipe by which `end` wakes the thread

    std::mutex mutex_; // for reading the pipe, and for the rest
    std::string line_; // begun
    std::optional<error> last_words_;
    std::chrono::steady_clock::time_point said_at_;
};

} // namespace weft
