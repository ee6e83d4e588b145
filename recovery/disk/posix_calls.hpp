#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

// Helpers around the system calls for files.
namespace weft {

// The error for a failed system call: disk_full for ENOSPC and EDQUOT, not_found for ENOENT, else io_failed.
// Its text names the path, the call and the system's reason. If owners or modes are the cause, it adds the
// remedy; `whole` is as in remedy_of_denied.
[[nodiscard]] tl::unexpected<error> refused(std::string_view call, const std::string& path,
                                            int code = errno, const std::string& whole = {});

// Repeats the call while a signal interrupts it.
template <class Call>
auto uninterrupted(Call call) {
    auto outcome = call();
    while (outcome < 0 && errno == EINTR) outcome = call();
    return outcome;
}

// Opens a file or directory that no child process gets; -1 and errno if it cannot.
[[nodiscard]] int open_path(const std::string& path, int flags, unsigned mode = 0);

// Closes a descriptor at the end of its life. `number` is negative if opening failed.
struct owned_descriptor {
    explicit owned_descriptor(int opened) : number(opened) {}
    owned_descriptor(const std::string& path, int flags, unsigned mode = 0)
        : number(open_path(path, flags, mode)) {}
    ~owned_descriptor();
    owned_descriptor(const owned_descriptor&) = delete;
    owned_descriptor& operator=(const owned_descriptor&) = delete;

    const int number;
};

// Writes all of `data` at the file's position. `path` is for messages, here and below.
[[nodiscard]] result<void> write_fully(int descriptor, const std::string& path, byte_view data);

// Fills `into` with the bytes from `offset` on, and shortens it if the file ends before.
[[nodiscard]] result<bytes> read_fully(int descriptor, const std::string& path,
                                       std::uint64_t offset, bytes into);

// All of a small file, such as one that a person wrote. over_limit if it has more than `bytes_max`
[[nodiscard]] result<std::string> read_small_file(const std::string& path, std::size_t bytes_max);

// Makes what was created, renamed and removed in an open directory durable; as fdatasync. Some file systems,
// of FUSE and SMB for example, know no such call.
[[nodiscard]] int sync_directory(int descriptor);

// Makes `path` and what is missing above it, each made durable in its parent. `whole` as in remedy_of_denied.
[[nodiscard]] result<void> make_directories(const std::string& path, const std::string& whole = {});

} // namespace weft
