#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"

#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <sys/file.h>
#include <thread>
#include <unistd.h>

namespace weft {
namespace {

constexpr std::chrono::minutes stop_max(10);

// The lock of a node's directory, which the node holds until all else is done.
class node_lock {
public:
    explicit node_lock(const std::string& dir)
        : file_(::open((dir + "/lock").c_str(), O_RDONLY | O_CLOEXEC)) {}
    ~node_lock() {
        if (file_ >= 0) ::close(file_);
    }
    node_lock(const node_lock&) = delete;
    node_lock& operator=(const node_lock&) = delete;

    // Returns once the node has let go of it. False if that cannot be known: the node is on another machine,
    // or the directory cannot be read. timed_out: the node still has it.
    [[nodiscard]] result<bool> wait() const {
        if (file_ < 0) return false;
        auto end = std::chrono::steady_clock::now() + stop_max;
        while (::flock(file_, LOCK_SH | LOCK_NB) != 0) {
            if (errno != EINTR && errno != EWOULDBLOCK) return false;
            if (std::chrono::steady_clock::now() > end) {
                return fail(errc::timed_out, "the node was asked to stop " +
                                                 std::to_string(stop_max.count()) +
                                                 " minutes ago, and still runs");
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
        return true;
    }

private:
    int file_;
};

} // namespace

int run(const stop_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    node_lock held(args.dir);
    auto answer =
        node->ask("POST", target_of({"stop"}, {{"after_s", std::to_string(args.after_s)},
                                               {"when_idle", args.when_idle ? "true" : ""}}));
    if (!answer) return complain(answer.error());
    bool at_once = args.after_s == 0 && !args.when_idle;
    bool has_stopped = false;
    if (at_once) {
        wait_notice waiting("the node at " + args.dir +
                            ", which first hands what it has to its peers and the archive");
        auto waited = held.wait();
        if (!waited) return complain(waited.error());
        has_stopped = *waited;
    }
    if (has_stopped) {
        print_line("the node at " + args.dir + " has stopped");
        return done;
    }
    std::string when;
    if (args.after_s > 0) {
        when = (args.when_idle ? " once no client is connected, at the latest in " : " in ") +
               counted(args.after_s, "second");
    }
    print_line("the node at " + args.dir + " stops" + when);
    return done;
}

} // namespace weft
