#include "base/descriptors.hpp"

#include "base/system/process.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <map>
#include <mutex>
#include <optional>
#include <pthread.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace weft {
namespace {

struct file_place {
    dev_t device;
    ino_t inode; // sockets have one, too
    bool operator==(const file_place&) const = default;
};

std::optional<file_place> place_of(int descriptor) {
    struct stat found{};
    if (::fstat(descriptor, &found) != 0) return std::nullopt;
    return file_place{found.st_dev, found.st_ino};
}

struct open_descriptors {
    std::mutex mutex;
    std::map<int, file_place> ours; // some sockets among them may be closed by now
    std::size_t reservations = 0;
    std::array<bool, 3> placeholders{}; // of 0 to 2
};

open_descriptors& all();

// Puts path descriptors where standard streams are closed. A path descriptor can be neither read nor written,
// as if it were closed. No application has one as a standard stream. So `give_back_streams` can tell whether
// the application has opened a stream in its place.
void take_streams(open_descriptors& known) {
    for (;;) {
        int free = ::open("/", O_PATH | O_CLOEXEC);
        if (free > 2) ::close(free);
        if (free < 0 || free > 2) return;
        known.placeholders.at(static_cast<std::size_t>(free)) = true;
    }
}

void give_back_streams(open_descriptors& known) {
    for (int number = 0; number <= 2; ++number) {
        if (!std::exchange(known.placeholders.at(static_cast<std::size_t>(number)), false))
            continue;
        int flags = ::fcntl(number, F_GETFL);
        if (flags >= 0 && (flags & O_PATH) != 0) ::close(number);
    }
}

// The lock is held over a fork, so that the child finds the table whole. The child has none of the threads
// that had reserved streams.
void before_fork() { all().mutex.lock(); }
void after_fork() { all().mutex.unlock(); }
void begin_child() {
    open_descriptors& known = all();
    for (const auto& [number, place] : known.ours) {
        if (place_of(number) == place) ::close(number);
    }
    known.ours.clear();
    known.reservations = 0;
    give_back_streams(known);
    home_process::count_fork();
    known.mutex.unlock();
}

open_descriptors& all() {
    // For ever: threads may outlive static objects.
    static auto* one = [] {
        ::pthread_atfork(before_fork, after_fork, begin_child);
        return new open_descriptors;
    }();
    return *one;
}

} // namespace

streams_reserved::streams_reserved() {
    open_descriptors& known = all();
    std::lock_guard hold(known.mutex);
    ++known.reservations;
    take_streams(known);
}

streams_reserved::~streams_reserved() {
    int code = errno; // of the call that opened something
    open_descriptors& known = all();
    std::lock_guard hold(known.mutex);
    if (known.reservations == 1) give_back_streams(known);
    if (known.reservations > 0) --known.reservations;
    errno = code;
}

void close_in_children(int descriptor) {
    auto place = place_of(descriptor);
    if (!place) return;
    open_descriptors& known = all();
    std::lock_guard hold(known.mutex);
    known.ours.insert_or_assign(descriptor, *place);
}

void keep_in_children(int descriptor) {
    open_descriptors& known = all();
    std::lock_guard hold(known.mutex);
    known.ours.erase(descriptor);
}

std::uint64_t descriptors_max() {
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur == RLIM_INFINITY)
        return UINT64_MAX;
    return files.rlim_cur;
}

void allow_descriptors(std::uint64_t wanted) {
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
    files.rlim_cur = std::clamp<rlim_t>(wanted, files.rlim_cur, files.rlim_max);
    ::setrlimit(RLIMIT_NOFILE, &files);
}

// The system gives the lowest free number, so the search is short from the top.
bool has_spare_descriptors() {
    const std::uint64_t most = std::min<std::uint64_t>(descriptors_max(), INT32_MAX);
    std::uint64_t wanted = std::min<std::uint64_t>(most / 4, 256);
    for (std::uint64_t left = most; wanted > 0 && left >= wanted; --left) {
        if (::fcntl(static_cast<int>(left - 1), F_GETFD) == -1) --wanted;
    }
    return wanted == 0;
}

bool leaves_free(int descriptor, std::size_t spare) {
    const std::uint64_t most = descriptors_max();
    return static_cast<std::uint64_t>(descriptor) + std::min<std::uint64_t>(spare, most / 2) < most;
}

std::atomic<unsigned> home_process::forks{0};

home_process::home_process() : forks_(forks) {
    (void)all(); // forks are counted from here on
}

bool call_around_fork(void (*before)(), void (*after)()) {
    return ::pthread_atfork(before, after, after) == 0;
}

} // namespace weft
