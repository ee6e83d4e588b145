// The arguments, the terminal and the signals of the program.
#include "base/system/process.hpp"
#include "base/whole_characters.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cwchar>
#include <locale.h>
#include <unistd.h>

namespace weft {
namespace {

sigset_t set_of(std::initializer_list<int> signals) {
    sigset_t out;
    sigemptyset(&out);
    for (int one : signals) sigaddset(&out, one);
    return out;
}

// SIGHUP also comes when the terminal is closed; the node goes on.
sigset_t held_signals() { return set_of({SIGTERM, SIGINT, SIGHUP}); }

} // namespace

std::vector<std::string> begin_program(int count, char** arguments) {
    std::signal(SIGPIPE, SIG_IGN);
    return {arguments, arguments + count};
}

void end_if_pipe_broke(int code) {
    if (code != EPIPE) return;
    std::signal(SIGPIPE, SIG_DFL);
    std::raise(SIGPIPE);
}

std::string path_of_program() {
    std::array<char, 4'096> path{};
    ssize_t size = ::readlink("/proc/self/exe", path.data(), path.size() - 1);
    std::string self = size > 0 ? std::string(path.data(), static_cast<std::size_t>(size)) : "weft";
    constexpr std::string_view replaced = " (deleted)"; // what Linux appends then
    if (self.ends_with(replaced)) self.resize(self.size() - replaced.size());
    return self;
}

bool is_terminal(int standard_stream) { return ::isatty(standard_stream) == 1; }

std::size_t terminal_columns(std::string_view text) {
    static const locale_t unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", locale_t{});
    locale_t before = unicode == locale_t{} ? locale_t{} : ::uselocale(unicode);
    std::size_t out = 0;
    while (!text.empty()) {
        utf8_character c = first_character(text);
        int columns = before == locale_t{} ? 1 : ::wcwidth(static_cast<wchar_t>(c.code));
        out += static_cast<std::size_t>(std::max(columns, 0));
        text.remove_prefix(std::max<std::size_t>(c.size, 1));
    }
    if (before != locale_t{}) ::uselocale(before);
    return out;
}

std::optional<std::string> read_input_line() {
    std::string out;
    int c = 0;
    while ((c = std::getchar()) != EOF && c != '\n') out += static_cast<char>(c);
    if (c == EOF && out.empty()) return std::nullopt;
    return out;
}

void hold_signals() {
    const sigset_t held = held_signals();
    ::pthread_sigmask(SIG_BLOCK, &held, nullptr);
}

process_signal await_signal(std::chrono::nanoseconds most) {
    const sigset_t held = held_signals();
    const timespec time{most / std::chrono::seconds(1), (most % std::chrono::seconds(1)).count()};
    const int came = ::sigtimedwait(&held, nullptr, &time);
    return came == SIGHUP ? process_signal::reload
           : came > 0     ? process_signal::stop
                          : process_signal::none;
}

void signal_own_stop() { ::kill(::getpid(), SIGTERM); }

void release_stop_signals() {
    const sigset_t stops = set_of({SIGTERM, SIGINT});
    std::signal(SIGTERM, SIG_DFL);
    std::signal(SIGINT, SIG_DFL);
    ::pthread_sigmask(SIG_UNBLOCK, &stops, nullptr);
}

} // namespace weft
