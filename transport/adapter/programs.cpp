#include "base/descriptors.hpp"
#include "transport/adapter/adapter.hpp"

#include <array>
#include <csignal>
#include <cstring>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace weft {
namespace {

result<std::vector<std::string>> words_of_command(const std::string& command) {
    std::vector<std::string> out;
    bool in_word = false;
    char quote = 0;
    for (char one : command) {
        if (quote == 0 && (one == ' ' || one == '\t')) {
            in_word = false;
            continue;
        }
        if (!std::exchange(in_word, true)) out.emplace_back();
        if (quote == 0 ? one == '\'' || one == '"' : one == quote) {
            quote = quote == 0 ? one : '\0';
        } else {
            out.back() += one;
        }
    }
    if (quote != 0) return fail(errc::invalid_argument, "a quote is not closed");
    if (out.empty()) return fail(errc::invalid_argument, "it names no program");
    return out;
}

// Hangs up on the program and on all that it started. They get some seconds to end.
void end_program(pid_t id) {
    if (::waitpid(id, nullptr, WNOHANG) != 0) return;
    ::kill(-id, SIGHUP);
    std::thread([id] {
        for (int polls = 0; polls < 100; ++polls) {
            std::this_thread::sleep_for(std::chrono::milliseconds(50));
            if (::waitpid(id, nullptr, WNOHANG) != 0) return;
        }
        ::kill(-id, SIGKILL);
        ::waitpid(id, nullptr, 0);
    }).detach();
}

result<own_stream> run_program(const std::string& command) {
    auto words = words_of_command(command);
    if (!words) return fail(words.error());
    std::vector<char*> argv;
    for (std::string& word : *words) argv.push_back(word.data());
    argv.push_back(nullptr);

    std::array<int, 2> ends{};
    {
        streams_reserved meanwhile;
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
            return own_stream(-1);
    }
    own_stream out(ends[0]);
    posix_spawnattr_t how{};
    posix_spawn_file_actions_t files{};
    posix_spawnattr_init(&how);
    posix_spawn_file_actions_init(&files);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&how, &signals);
    sigaddset(&signals, SIGPIPE);
    sigaddset(&signals, SIGHUP);
    posix_spawnattr_setsigdefault(&how, &signals);
    posix_spawnattr_setflags(&how, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                       POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
    pid_t id = 0;
    int failed = ::posix_spawnp(&id, words->front().c_str(), &files, &how, argv.data(), environ);
    posix_spawnattr_destroy(&how);
    posix_spawn_file_actions_destroy(&files);
    ::close(ends[1]);
    if (failed != 0)
        return fail(errc::unreachable,
                    "'" + words->front() + "' cannot be run: " + std::strerror(failed));
    out.keeps = std::shared_ptr<void>(nullptr, [id](void*) { end_program(id); });
    return out;
}

} // namespace

transport_maker over_programs() {
    return over_dialed_streams({run_program}, [](const std::string& command) -> result<void> {
        auto words = words_of_command(command);
        return words ? result<void>{} : fail(words.error());
    });
}

} // namespace weft
