#include "base/bytes.hpp"
#include "base/descriptors.hpp"
#include "base/plain_text.hpp"
#include "base/system/process.hpp"
#include "base/system/threads.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <mutex>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace weft {
namespace {

// Lines that lie further apart, or further before the end, have nothing to do with each other.
constexpr std::chrono::seconds last_words_time{3};

// By the words of ssh, and of other programs that log in.
bool tells_of_refused_login(std::string_view line) {
    constexpr std::array<std::string_view, 5> words{
        "permission denied (", "permission denied, please", "authentication fail", "access denied",
        "no more authentication methods"};
    std::string lower = lower_case(line);
    return std::ranges::any_of(words,
                               [&](std::string_view one) { return lower.find(one) != lower.npos; });
}

bool open_pipe(std::array<int, 2>& ends) {
    if (open_descriptor([&] { return ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ends[0] : -1; }) < 0)
        return false;
    close_in_children(ends[1]);
    return true;
}

void close_pipe_end(int descriptor) {
    if (descriptor < 0) return;
    keep_in_children(descriptor);
    ::close(descriptor);
}

// 0, or the number of an error.
int spawn_in_group(pid_t& id, std::vector<std::string>& words, int stream, int errors,
                   const std::string& directory) {
    std::vector<char*> argv;
    argv.reserve(words.size() + 1);
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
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
    posix_spawn_file_actions_adddup2(&files, stream, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&files, stream, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
    if (!directory.empty()) posix_spawn_file_actions_addchdir_np(&files, directory.c_str());
    int failed = ::posix_spawnp(&id, words.front().c_str(), &files, &how, argv.data(), environ);
    posix_spawnattr_destroy(&how);
    posix_spawn_file_actions_destroy(&files);
    return failed;
}

// A program in a process group of its own.
//
// Its standard error is a pipe of its own, which a thread copies to ours line by line. If the two shared a
// descriptor, the program could change its flags for both: ssh makes it non-blocking.
class spawned_program final : public running_program {
public:
    spawned_program() = default;
    ~spawned_program() override;
    spawned_program(const spawned_program&) = delete;
    spawned_program& operator=(const spawned_program&) = delete;

    void end() override;
    std::optional<error> why_ended() override;

private:
    friend class running_program;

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

} // namespace

result<std::shared_ptr<running_program>>
running_program::start(std::vector<std::string> words, int stream, const std::string& directory) {
    auto out = std::make_shared<spawned_program>();
    std::array<int, 2> errors{-1, -1};
    int failed = open_pipe(errors) && open_pipe(out->ending_)
                     ? spawn_in_group(out->id_, words, stream, errors[1], directory)
                     : errno;
    out->errors_ = errors[0];
    close_pipe_end(errors[1]);
    if (failed != 0)
        return fail(errc::unreachable,
                    "'" + words.front() + "' cannot be run: " + std::strerror(failed));
    ::fcntl(out->errors_, F_SETFL, O_NONBLOCK);
    start_thread([out] { out->watch(); }).detach();
    return out;
}

spawned_program::~spawned_program() {
    for (int descriptor : {errors_, ending_[0], ending_[1]}) close_pipe_end(descriptor);
}

// The group is signalled also if the program has ended, because its children may not have.
void spawned_program::end() {
    ::kill(-id_, SIGHUP);
    while (::write(ending_[1], "x", 1) < 0 && errno == EINTR) {
    }
}

void spawned_program::watch() {
    std::array<pollfd, 2> awaited{{{ending_[0], POLLIN, 0}, {errors_, POLLIN, 0}}};
    while (awaited[0].revents == 0) {
        ::poll(awaited.data(), awaited.size(), -1);
        if (!copy_errors()) awaited[1].fd = -1;
    }
    constexpr int polls_max = 100;
    for (int polls = 0; polls < 2 * polls_max && !has_group_ended(); ++polls) {
        if (polls == polls_max) ::kill(-id_, SIGKILL);
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
        copy_errors();
    }
    copy_errors();
}

// The first process of a container also inherits the orphans of the group, and has to collect them.
bool spawned_program::has_group_ended() const {
    while (::waitpid(-id_, nullptr, WNOHANG) > 0) {
    }
    return ::kill(-id_, 0) != 0;
}

bool spawned_program::copy_errors() {
    constexpr std::size_t line_bytes_max = 2'000;
    std::lock_guard hold(mutex_);
    std::array<char, 16U << 10U> some{};
    ssize_t size = ::read(errors_, some.data(), some.size());
    for (ssize_t at = 0; at < size; ++at) {
        char one = some[static_cast<std::size_t>(at)];
        if (one != '\n' && one != '\r') line_ += one;
        if (one == '\n' || line_.size() >= line_bytes_max) take_line();
    }
    if (size == 0) take_line();
    return size != 0;
}

void spawned_program::take_line() {
    constexpr std::size_t shown_max = 300;
    std::string line = std::exchange(line_, {});
    if (line.empty()) return;
    offer_line(STDERR_FILENO, line);
    auto now = std::chrono::steady_clock::now();
    bool follows_refusal = last_words_ && last_words_->code == errc::unauthenticated &&
                           now - said_at_ < last_words_time;
    said_at_ = now;
    if (follows_refusal) return;
    last_words_ = error{tells_of_refused_login(line) ? errc::unauthenticated : errc::link_lost,
                        "the program said: " + presentable(line, shown_max)};
}

std::optional<error> spawned_program::why_ended() {
    copy_errors();
    std::lock_guard hold(mutex_);
    take_line();
    bool is_recent = std::chrono::steady_clock::now() - said_at_ < last_words_time;
    return is_recent ? last_words_ : std::nullopt;
}

} // namespace weft
