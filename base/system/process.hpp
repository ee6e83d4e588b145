#pragma once
#include "base/result.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

// This process and its children. Each system also defines what the public base/descriptors.hpp declares.
namespace weft {

inline constexpr int standard_input = 0;
inline constexpr int standard_output = 1;
inline constexpr int standard_error = 2;

[[nodiscard]] std::int64_t process_id();
[[nodiscard]] bool process_exists(std::int64_t id);
// The user as whom this process runs: by number if the system knows no name.
[[nodiscard]] std::string own_user();
// In UTF-8; nothing if it is not set.
[[nodiscard]] std::optional<std::string> environment_variable(const char* name);
// Nothing removes it. Only while no other thread reads the environment.
void set_environment_variable(const char* name, const std::optional<std::string>& content);
// Whether the process is far from descriptors_max(): it can still open a quarter of them, or 256.
[[nodiscard]] bool has_spare_descriptors();
// Raises descriptors_max() to `wanted`, as far as the process may.
void allow_descriptors(std::uint64_t wanted);

// Each later fork() calls `before`, and then `after` in both processes. False if there is no memory for that.
bool call_around_fork(void (*before)(), void (*after)());

// Writes a line and a newline to a descriptor, for logs of events, which must not stop the program. It never
// waits, never fails and raises no SIGPIPE. Lines for which a slow reader leaves no room are dropped. Their
// number is written before the next line that fits. Windows takes only standard output and standard error,
// and waits a moment for the first line that does not fit.
void offer_line(int to, std::string_view line);

// ---- Other programs

// A program with its arguments. The program is looked up in PATH, as a shell does.
struct process_command {
    std::vector<std::string> argv;
    std::map<std::string, std::string> environment = {}; // added to the environment of this process
};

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

// The program behind an exec: link, which needs Linux. From any thread.
class running_program {
public:
    // `stream` becomes its standard input and output. It runs in `directory`, unless that is empty.
    [[nodiscard]] static result<std::shared_ptr<running_program>>
    start(std::vector<std::string> words, int stream, const std::string& directory);
    virtual ~running_program() = default;

    // Hangs up on the program and on all that it started. They get some seconds to end. Call it once.
    virtual void end() = 0;
    // What it has just written to its standard error; unauthenticated if that is a refused login.
    [[nodiscard]] virtual std::optional<error> why_ended() = 0;
};

// ---- For the program `weft`. A library must leave these to its application

// Call it first in `main`. Gives the arguments in UTF-8. From now on the standard streams pass bytes
// unchanged, and a write into a pipe without a reader fails.
[[nodiscard]] std::vector<std::string> begin_program(int count, char** arguments);
// Ends the process without a message if that errno of a write says that the reader has gone.
void end_if_pipe_broke(int code);
// The program's file, also after a newer release has replaced it; "weft" if the system does not say.
[[nodiscard]] std::string path_of_program();

[[nodiscard]] bool is_terminal(int standard_stream);
// Columns of a terminal: two for 東, none for an accent that joins the letter before it.
[[nodiscard]] std::size_t terminal_columns(std::string_view text);
// A line of standard input in UTF-8, without its newline; nothing at the end.
[[nodiscard]] std::optional<std::string> read_input_line();

// stop: SIGTERM, Ctrl-C, or the end of a console of Windows. reload: SIGHUP.
enum class process_signal : std::uint8_t { none, stop, reload };
// From now on these signals wait for `await_signal`. Call it before any thread starts.
void hold_signals();
[[nodiscard]] process_signal await_signal(std::chrono::nanoseconds most);
void signal_own_stop();
// From now on a stop ends the process at once again.
void release_stop_signals();

} // namespace weft
