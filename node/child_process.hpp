#pragma once
#include "base/result.hpp"

#include <chrono>
#include <map>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// A program with its arguments, found like a shell does.
struct program_words {
    std::vector<std::string> words;
    std::map<std::string, std::string> environment = {}; // beside what this process has
};
// This program itself, with that command.
[[nodiscard]] program_words own_program(const std::vector<std::string>& words,
                                        const std::string& dir);

// The exit status that a shell reports for a status from waitpid: 128 plus the number after a signal.
[[nodiscard]] int shell_status(int wait_status);

struct program_end {
    int status = 0;           // as a shell gives it
    std::string said;         // the end of its output and errors
    bool interrupted = false; // it was killed, for it took too long or was to stop
};
// Runs a program to its end. After `patience`, or when `stop` is requested, the program and all that it
// started are killed. io_failed: the program cannot be run.
[[nodiscard]] result<program_end> run_to_end(const program_words& what,
                                             std::chrono::milliseconds patience,
                                             const std::stop_token& stop = {});

// A program that runs beside this process, until the object is destroyed.
class background_program {
public:
    [[nodiscard]] static result<background_program> start(const program_words& what,
                                                          const std::string& log_file);
    background_program(background_program&& other) noexcept : id_(std::exchange(other.id_, 0)) {}
    background_program& operator=(background_program&& other) noexcept {
        std::swap(id_, other.id_);
        return *this;
    }
    ~background_program() { kill(); }
    void kill(); // at once, and waits for it

private:
    explicit background_program(int id) : id_(id) {}
    int id_;
};

} // namespace weft
