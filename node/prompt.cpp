#include "node/prompt.hpp"

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <unistd.h>
#ifdef WEFT_HAS_LIBEDIT
#include <editline/readline.h>
#endif

namespace weft {
namespace {

std::optional<std::string> line_of_input() {
    std::string out;
    int c = 0;
    while ((c = std::getchar()) != EOF && c != '\n') out += static_cast<char>(c);
    if (c == EOF && out.empty()) return std::nullopt;
    return out;
}

// Empty if there is no such folder, and none can be made.
std::filesystem::path state_folder() {
    const char* state = std::getenv("XDG_STATE_HOME");
    const char* home = std::getenv("HOME");
    std::filesystem::path out;
    if (state != nullptr && *state != '\0') {
        out = std::filesystem::path(state) / "weft";
    } else if (home != nullptr) {
        out = std::filesystem::path(home) / ".local/state/weft";
    }
    std::error_code failure;
    if (std::filesystem::create_directories(out, failure)) // queries name users' data
        std::filesystem::permissions(out, std::filesystem::perms::owner_all, failure);
    return failure ? std::filesystem::path() : out;
}

} // namespace

prompt::prompt(const std::string& history)
    : is_for_person_(::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1) {
    if (!is_for_person_) return;
    if (auto folder = state_folder(); !folder.empty()) history_ = folder / history;
#ifdef WEFT_HAS_LIBEDIT
    constexpr int entries_kept = 1'000;
    (void)std::setlocale(LC_CTYPE, "C.UTF-8"); // else it drops letters beyond ASCII
    ::using_history();
    ::stifle_history(entries_kept);
    if (!history_.empty()) (void)::read_history(history_.c_str());
#endif
}

std::optional<std::string> prompt::read_line(const char* shown) const {
    if (!is_for_person_) return line_of_input();
#ifdef WEFT_HAS_LIBEDIT
    std::unique_ptr<char, decltype(&std::free)> line(::readline(shown), std::free);
    return line ? std::optional<std::string>(line.get()) : std::nullopt;
#else
    (void)std::fputs(shown, stdout);
    (void)std::fflush(stdout);
    return line_of_input();
#endif
}

void prompt::remember([[maybe_unused]] std::string entry) const {
#ifdef WEFT_HAS_LIBEDIT
    if (!is_for_person_) return;
    if (entry.find("--") == entry.npos)
        std::ranges::replace(entry, '\n', ' '); // a comment ends there
    ::add_history(entry.c_str());
    if (!history_.empty()) (void)::write_history(history_.c_str());
#endif
}

} // namespace weft
