// The arguments, the console and the signals of the program.
#include "base/system/process.hpp"
#include "base/system/threads.hpp"
#include "base/system/windows/calls.hpp"
#include "base/whole_characters.hpp"

#include <utf8proc.h>

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <io.h>
#include <mutex>
#include <shellapi.h>
#include <thread>

namespace weft {
namespace {

std::atomic<bool> holds_stops = false;

HANDLE stop_event() {
    static HANDLE only = ::CreateEventW(nullptr, FALSE, FALSE, nullptr);
    return only;
}

BOOL WINAPI on_console_event(DWORD which) {
    if (which == CTRL_LOGOFF_EVENT) return TRUE; // a service gets it for any user
    if (!holds_stops) return FALSE;
    signal_own_stop();
    // After these two, Windows ends the process when the handler returns, or else some seconds later.
    if (which == CTRL_CLOSE_EVENT || which == CTRL_SHUTDOWN_EVENT) ::Sleep(INFINITE);
    return TRUE;
}

LRESULT CALLBACK on_window_message(HWND window, UINT message, WPARAM is_ending, LPARAM more) {
    if (message != WM_ENDSESSION || is_ending == FALSE || !holds_stops)
        return ::DefWindowProcW(window, message, is_ending, more);
    signal_own_stop();
    ::Sleep(INFINITE); // Windows ends the process when this returns, or else some seconds later
    return 0;
}

// A program that has loaded user32.dll gets no console event for a shutdown or a logoff, says Microsoft's
// page on SetConsoleCtrlHandler. A hidden window is told instead.
void await_end_of_session() {
    WNDCLASSW kind{};
    kind.lpfnWndProc = on_window_message;
    kind.hInstance = ::GetModuleHandleW(nullptr);
    kind.lpszClassName = L"weft";
    if (::RegisterClassW(&kind) == 0 ||
        ::CreateWindowExW(0, kind.lpszClassName, L"weft", 0, 0, 0, 0, 0, nullptr, nullptr,
                          kind.hInstance, nullptr) == nullptr)
        return; // there is no desktop
    for (MSG next{}; ::GetMessageW(&next, nullptr, 0, 0) > 0;) ::DispatchMessageW(&next);
}

// The console outlives the program, so it gets its code page back.
void show_utf8() {
    static const UINT before = ::GetConsoleOutputCP();
    ::SetConsoleOutputCP(CP_UTF8);
    (void)std::atexit([] {
        (void)std::fflush(stdout);
        ::SetConsoleOutputCP(before);
    });
    ::SetConsoleCtrlHandler(
        [](DWORD /*which*/) -> BOOL {
            ::SetConsoleOutputCP(before);
            return FALSE;
        },
        TRUE);
}

} // namespace

std::vector<std::string> begin_program(int /*count*/, char** /*arguments*/) {
    for (int stream : {standard_input, standard_output, standard_error}) {
        DWORD mode = 0;
        const bool is_console = ::GetConsoleMode(standard_handle(stream), &mode) != 0;
        if (is_console && stream == standard_input) continue; // in text mode, Ctrl-Z ends the input
        (void)::_setmode(stream, _O_BINARY);
        if (is_console)
            ::SetConsoleMode(standard_handle(stream), mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
    }
    if (is_terminal(standard_output) || is_terminal(standard_error)) show_utf8();
    int count = 0;
    wchar_t** wide = ::CommandLineToArgvW(::GetCommandLineW(), &count);
    const local_memory held(static_cast<void*>(wide));
    std::vector<std::string> out;
    for (const wchar_t* one : std::span(wide, static_cast<std::size_t>(count)))
        out.push_back(from_wide(one));
    return out;
}

// The C library says EINVAL for a pipe that is being closed.
void end_if_pipe_broke(int code) {
    constexpr int as_after_sigpipe = 141;
    if ((code == EPIPE || code == EINVAL) &&
        ::GetFileType(standard_handle(standard_output)) == FILE_TYPE_PIPE)
        std::exit(as_after_sigpipe);
}

std::string path_of_program() {
    std::wstring path(32'768, L'\0');
    path.resize(::GetModuleFileNameW(nullptr, path.data(), static_cast<DWORD>(path.size())));
    return path.empty() ? "weft" : from_wide(path);
}

// _isatty would also say yes to NUL.
bool is_terminal(int standard_stream) {
    DWORD mode = 0;
    return ::GetConsoleMode(standard_handle(standard_stream), &mode) != 0;
}

std::size_t terminal_columns(std::string_view text) {
    std::size_t out = 0;
    while (!text.empty()) {
        const utf8_character one = first_character(text);
        out +=
            static_cast<std::size_t>(utf8proc_charwidth(static_cast<utf8proc_int32_t>(one.code)));
        text.remove_prefix(std::max<std::size_t>(one.size, 1));
    }
    return out;
}

std::optional<std::string> read_input_line() {
    std::string out;
    if (is_terminal(standard_input)) { // its bytes would be in the console's code page
        std::wstring typed;
        std::array<wchar_t, 4'096> some{};
        for (DWORD size = 0; !typed.ends_with(L'\n'); typed.append(some.data(), size)) {
            if (::ReadConsoleW(standard_handle(standard_input), some.data(), some.size(), &size,
                               nullptr) == 0 ||
                size == 0)
                break;
        }
        if (!typed.starts_with(L'\x1A')) out = from_wide(typed); // Ctrl-Z
    } else {
        for (int c = 0; c != '\n' && (c = std::getchar()) != EOF;) out += static_cast<char>(c);
    }
    if (out.empty()) return std::nullopt;
    return out.substr(0, out.find_last_not_of("\r\n") + 1);
}

void hold_signals() {
    holds_stops = true;
    ::SetConsoleCtrlHandler(on_console_event, TRUE);
    static std::once_flag has_window;
    std::call_once(has_window, [] { start_thread(await_end_of_session).detach(); });
}

process_signal await_signal(std::chrono::nanoseconds most) {
    const auto wait_ms =
        static_cast<DWORD>(std::chrono::ceil<std::chrono::milliseconds>(most).count());
    return ::WaitForSingleObject(stop_event(), wait_ms) == WAIT_OBJECT_0 ? process_signal::stop
                                                                         : process_signal::none;
}

void signal_own_stop() { ::SetEvent(stop_event()); }

void release_stop_signals() { holds_stops = false; }

} // namespace weft
