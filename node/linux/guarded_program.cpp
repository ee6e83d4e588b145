#include "node/linux/guarded_program.hpp"

#include "base/one_line.hpp"
#include "base/path_text.hpp"
#include "base/system/linux/calls.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <dirent.h>
#include <fstream>
#include <map>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

namespace weft {
namespace {

using std::chrono::milliseconds;

constexpr int no_program = 127;

// A message to the watching process. The only message back is an outcome.
struct order {
    enum class kind : std::uint8_t { start, permit, stop };
    kind what{};
    std::uint64_t fencing_token = 0;
    std::int64_t until_ns = 0;
    std::int64_t ms = 0;
    bool again = false;
};

// An order as sendmsg and recvmsg take it, with room for one descriptor.
struct order_message {
    explicit order_message(order& what) : body{&what, sizeof what} {
        header.msg_iov = &body;
        header.msg_iovlen = 1;
        header.msg_control = control.data();
        header.msg_controllen = control.size();
    }

    iovec body;
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
    msghdr header{};
};

// All descendants of this process. It is a subreaper, so orphans among them became its children.
std::vector<pid_t> descendants() {
    std::multimap<pid_t, pid_t> children;
    DIR* all = ::opendir("/proc");
    if (all == nullptr) return {};
    while (const dirent* one = ::readdir(all)) {
        auto id = static_cast<pid_t>(std::strtol(one->d_name, nullptr, 10));
        if (id <= 0) continue;
        std::ifstream file("/proc/" + std::to_string(id) + "/stat");
        std::string text;
        std::getline(file, text,
                     '\0'); // the process may end meanwhile; an iterator would throw then
        std::size_t name_end = text.rfind(')'); // a program's name may hold anything
        if (name_end == std::string::npos || name_end + 4 >= text.size()) continue;
        bool is_over = text[name_end + 2] == 'Z';
        if (!is_over)
            children.emplace(
                static_cast<pid_t>(std::strtol(text.c_str() + name_end + 4, nullptr, 10)), id);
    }
    ::closedir(all);
    std::vector<pid_t> out{::getpid()};
    for (std::size_t at = 0; at < out.size(); ++at) {
        auto [from, end] = children.equal_range(out[at]);
        for (auto child = from; child != end; ++child) out.push_back(child->second);
    }
    out.erase(out.begin());
    return out;
}

// Signals each descendant once. The process group `first` comes before the search of /proc, which can take
// longer than a program's time to end on a busy machine.
void signal_all(int signal, pid_t first = 0) {
    bool has_group = first > 0 && ::kill(-first, signal) == 0;
    for (pid_t one : descendants())
        if (!has_group || ::getpgid(one) != first) ::kill(one, signal);
}

class overseer {
public:
    overseer(int link, const std::vector<std::string>& argv, const sigset_t& before)
        : link_(link), argv_(argv), signal_mask_(before) {}

    [[noreturn]] void run() {
        ::prctl(PR_SET_CHILD_SUBREAPER, 1);
        sigset_t all;
        sigfillset(&all); // the parent handles a terminal's signals, and sends orders
        sigprocmask(SIG_SETMASK, &all, nullptr);
        sigset_t ends;
        sigemptyset(&ends);
        sigaddset(&ends, SIGCHLD);
        int deaths = ::signalfd(-1, &ends, SFD_CLOEXEC | SFD_NONBLOCK);
        for (;;) {
            std::array<pollfd, 2> heard{pollfd{link_, POLLIN, 0}, pollfd{deaths, POLLIN, 0}};
            ::poll(heard.data(), parent_gone_ ? 0 : heard.size(), patience_ms());
            signalfd_siginfo ignored{};
            while (::read(deaths, &ignored, sizeof ignored) > 0) {
            }
            take_orders();
            reap();
            enforce_deadlines();
            if (parent_gone_ && program_ == 0) ::_exit(0);
        }
    }

private:
    void take_orders() {
        order received;
        for (;;) {
            order_message message(received);
            ssize_t size = ::recvmsg(link_, &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
            if (size == 0) parent_gone_ = true;
            if (size != sizeof received) return;
            if (const cmsghdr* passed = CMSG_FIRSTHDR(&message.header)) {
                int descriptor = -1;
                std::memcpy(&descriptor, CMSG_DATA(passed), sizeof descriptor);
                held_.emplace(descriptor);
            }
            milliseconds time(received.ms);
            if (received.what == order::kind::stop) {
                end_within(time);
                continue;
            }
            until_ = boot_clock::time_point(std::chrono::nanoseconds(received.until_ns));
            stop_time_ = time;
            if (received.what == order::kind::start && program_ == 0)
                start(received.fencing_token, received.again);
        }
    }
    void start(std::uint64_t fencing_token, bool again) {
        status_.reset();
        kill_at_.reset();
        has_lapsed_ = false;
        const pid_t watcher = ::getpid();
        program_ = ::fork();
        if (program_ < 0) { // `enforce_deadlines` reports it as ended
            std::string why =
                std::string("weft: no process can be started: ") + std::strerror(errno) + "\n";
            (void)!::write(STDERR_FILENO, why.data(), why.size());
            status_ = no_program;
        }
        if (program_ != 0) return;
        ::setpgid(0, 0);
        ::prctl(PR_SET_PDEATHSIG, SIGKILL); // if both watchers are killed, as by their name
        if (::getppid() != watcher) ::_exit(no_program);
        ::setenv("WEFT_TOKEN", std::to_string(fencing_token).c_str(), 1);
        ::unsetenv("WEFT_AGAIN");
        if (again) ::setenv("WEFT_AGAIN", "1", 1);
        std::signal(SIGPIPE, SIG_DFL); // weft itself ignores it
        ::sigprocmask(SIG_SETMASK, &signal_mask_, nullptr);
        std::vector<char*> arguments;
        for (const std::string& arg : argv_) arguments.push_back(const_cast<char*>(arg.c_str()));
        arguments.push_back(nullptr);
        ::execvp(arguments.front(), arguments.data());
        int reason = errno;
        const std::string& name = argv_.front();
        bool by_path = name.find('/') != name.npos;
        std::string why =
            "weft: " + one_line(by_path ? path_text(name) : "'" + name + "'") + " cannot be run: " +
            (reason == ENOENT && !by_path ? "no folder of PATH has it" : std::strerror(reason)) +
            "\n";
        (void)!::write(STDERR_FILENO, why.data(), why.size());
        ::_exit(no_program);
    }
    void reap() {
        int how = 0;
        for (pid_t one = 0; (one = ::waitpid(-1, &how, WNOHANG)) > 0;) {
            if (one == program_) status_ = shell_status(how);
        }
    }
    // The program's process group. Once the program was reaped, another process may get its number.
    [[nodiscard]] pid_t group() const { return status_ ? 0 : program_; }
    void end_within(milliseconds time) {
        if (program_ == 0 || kill_at_) return;
        kill_at_ = boot_clock::now() + time * 3 / 4;
        signal_all(SIGTERM, group());
    }
    void enforce_deadlines() {
        if (program_ == 0) return;
        bool nothing_left = status_ && descendants().empty();
        if (!nothing_left) {
            has_lapsed_ = has_lapsed_ || (!status_ && boot_clock::now() >= until_);
            if (parent_gone_ || status_ || has_lapsed_) end_within(stop_time_);
            // A longer time to end counts only as long as the primary is confirmed.
            if (kill_at_ && boot_clock::now() >= std::min(*kill_at_, until_ + stop_time_ * 3 / 4))
                signal_all(SIGKILL, group());
            return;
        }
        program_ = 0;
        held_.reset();
        const guarded_program::outcome end{*status_, has_lapsed_};
        (void)::send(link_, &end, sizeof end, MSG_NOSIGNAL);
        if (!parent_gone_) ::kill(::getppid(), SIGUSR1);
    }
    [[nodiscard]] int patience_ms() const {
        constexpr int moment_ms = 20;
        if (program_ == 0) return parent_gone_ ? 0 : -1;
        if (kill_at_ || status_ || parent_gone_) return moment_ms;
        auto left = std::chrono::duration_cast<milliseconds>(until_ - boot_clock::now()).count();
        constexpr std::int64_t after_sleep_ms = 100; // poll does not count the machine's sleep
        return static_cast<int>(std::clamp<std::int64_t>(left + 1, 0, after_sleep_ms));
    }

    int link_;
    const std::vector<std::string>& argv_;
    const sigset_t& signal_mask_;
    bool parent_gone_ = false; // the process that forked this one has ended
    pid_t program_ = 0;
    std::optional<owned_descriptor> held_;
    std::optional<int> status_;
    bool has_lapsed_ = false;
    boot_clock::time_point until_;
    milliseconds stop_time_{0};
    std::optional<boot_clock::time_point> kill_at_;
};

} // namespace

guarded_program::guarded_program(const std::vector<std::string>& argv, const sigset_t& before) {
    // If the watching process is killed, this process inherits its descendants, and ends them.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return;
    overseer_ = ::fork();
    if (overseer_ == 0) {
        ::close(ends[0]);
        overseer(ends[1], argv, before).run();
    }
    if (overseer_ > 0)
        ::setpgid(overseer_, overseer_); // so a signal to the caller's group spares it
    ::close(ends[1]);
    link_ = ends[0];
}

guarded_program::~guarded_program() {
    if (link_ < 0) return;
    ::close(link_);
    int ignored = 0;
    if (overseer_ > 0) ::waitpid(overseer_, &ignored, 0);
}

namespace {

void send_order(int link, order::kind what, std::uint64_t fencing_token,
                guarded_program::time until, milliseconds time, bool again = false, int held = -1) {
    auto until_ns = std::chrono::duration_cast<std::chrono::nanoseconds>(until.time_since_epoch());
    order all{what, fencing_token, until_ns.count(), time.count(), again};
    order_message message(all);
    cmsghdr* passed = CMSG_FIRSTHDR(&message.header);
    passed->cmsg_len = CMSG_LEN(sizeof held);
    passed->cmsg_level = SOL_SOCKET;
    passed->cmsg_type = SCM_RIGHTS;
    std::memcpy(CMSG_DATA(passed), &held, sizeof held);
    if (held < 0) message.header.msg_controllen = 0;
    (void)::sendmsg(link, &message.header, MSG_NOSIGNAL);
}

} // namespace

void guarded_program::start(std::uint64_t fencing_token, time until, milliseconds stop, bool again,
                            int held) {
    send_order(link_, order::kind::start, fencing_token, until, stop, again, held);
}

void guarded_program::permit(time until, milliseconds stop) {
    send_order(link_, order::kind::permit, 0, until, stop);
}

void guarded_program::stop(milliseconds within) {
    send_order(link_, order::kind::stop, 0, {}, within);
}

std::optional<guarded_program::outcome> guarded_program::ended() {
    outcome end;
    ssize_t size = ::recv(link_, &end, sizeof end, MSG_DONTWAIT);
    if (size == sizeof end) return end;
    if (size != 0) return std::nullopt;
    signal_all(SIGKILL); // the watching process was killed
    return outcome{128 + SIGKILL};
}

} // namespace weft
