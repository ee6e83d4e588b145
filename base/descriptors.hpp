#pragma once
#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>

// Every descriptor that weft opens, in its program and in an application that embeds the library, files and
// sockets alike:
//
//   never 0 to 2   the application may have closed its standard streams, and what it prints must not reach
//                  our files
//   close-on-exec  a program that the process starts gets neither our ports nor our locks
//   not after      only the parent runs the replica; a child that kept its lock and its port would keep the
//   fork()         next one from starting
namespace weft {

// While an object of this class lives, none of the descriptors 0 to 2 is free. So whatever is opened
// meanwhile, also inside another library, gets a higher one. Reading or writing a standard stream that the
// application closed still fails. From any thread.
class streams_reserved {
public:
    streams_reserved();
    ~streams_reserved();
    streams_reserved(const streams_reserved&) = delete;
    streams_reserved& operator=(const streams_reserved&) = delete;
};

// Children that fork() makes will close `descriptor`, if it still is the same file or socket then.
void close_in_children(int descriptor);
// Undoes close_in_children. To be called before a file is closed, because the system may give its inode to
// another file. A socket may be closed without this call.
void keep_in_children(int descriptor);

// Everything is opened through this function. `call` asks the system for a descriptor that is close-on-exec.
// It returns the descriptor, or -1 and errno.
template <std::invocable Call>
[[nodiscard]] int open_descriptor(Call call) {
    streams_reserved meanwhile;
    int opened = call();
    if (opened >= 0) close_in_children(opened);
    return opened;
}

// How many files the process may have open: the soft `ulimit -n`.
[[nodiscard]] std::uint64_t descriptors_max();
// Whether the process can still open `spare` files after a connection got `descriptor`. Half of what its
// limit allows is enough if that is less. The system gives the lowest free number, so the number shows how
// many descriptors are taken.
[[nodiscard]] bool leaves_free(int descriptor, std::size_t spare);

// Remembers the process in which it was made. A child that fork() makes has copies of all objects, but none
// of their threads: there `left` is true. Asking costs one load.
class home_process {
public:
    home_process();
    [[nodiscard]] bool left() const { return forks_ != forks.load(std::memory_order_relaxed); }
    static void count_fork() { ++forks; } // in the child

private:
    static std::atomic<unsigned> forks; // between the start of the program and this process
    unsigned forks_;
};

} // namespace weft
