#include "recovery/disk/posix_calls.hpp"

#include "base/descriptors.hpp"
#include "base/file_owner.hpp"

#include <array>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace weft {

tl::unexpected<error> refused(std::string_view call, const std::string& path, int code,
                              const std::string& whole) {
    errc what = code == ENOSPC || code == EDQUOT ? errc::disk_full
                : code == ENOENT                 ? errc::not_found
                                                 : errc::io_failed;
    std::array<char, 128> room{};
    return fail(what, path + ": " + std::string(call) + ": " +
                          strerror_r(code, room.data(), room.size()) +
                          (what == errc::disk_full           ? "; free space on that file system"
                           : code == EMFILE                  ? "; raise the limit (ulimit -n)"
                           : code == EACCES || code == EPERM ? remedy_of_denied(path, whole)
                                                             : ""));
}

int open_path(const std::string& path, int flags, unsigned mode) {
    return uninterrupted([&] {
        return open_descriptor([&] { return ::open(path.c_str(), flags | O_CLOEXEC, mode); });
    });
}

owned_descriptor::~owned_descriptor() {
    if (number < 0) return;
    keep_in_children(number);
    ::close(number);
}

result<void> write_fully(int descriptor, const std::string& path, byte_view data) {
    while (!data.empty()) {
        ssize_t written =
            uninterrupted([&] { return ::write(descriptor, data.data(), data.size()); });
        if (written < 0) return refused("write", path);
        data = data.subspan(static_cast<std::size_t>(written));
    }
    return {};
}

result<bytes> read_fully(int descriptor, const std::string& path, std::uint64_t offset,
                         bytes into) {
    std::size_t filled = 0;
    while (filled < into.size()) {
        ssize_t got = uninterrupted([&] {
            return ::pread(descriptor, into.data() + filled, into.size() - filled,
                           static_cast<off_t>(offset + filled));
        });
        if (got < 0) return refused("read", path);
        if (got == 0) break;
        filled += static_cast<std::size_t>(got);
    }
    into.resize(filled);
    return into;
}

result<std::string> read_small_file(const std::string& path, std::size_t bytes_max) {
    owned_descriptor in(path, O_RDONLY);
    if (in.number < 0) return refused("open", path);
    std::string out(bytes_max + 1, '\0');
    std::size_t filled = 0;
    ssize_t got = 1;
    while (got > 0 && filled < out.size()) {
        got = uninterrupted(
            [&] { return ::read(in.number, out.data() + filled, out.size() - filled); });
        if (got > 0) filled += static_cast<std::size_t>(got);
    }
    if (got < 0) return refused("read", path);
    if (filled > bytes_max)
        return fail(errc::over_limit, path + ": more than " + std::to_string(bytes_max) + " bytes");
    out.resize(filled);
    return out;
}

int sync_directory(int descriptor) {
    int done = uninterrupted([&] { return ::fdatasync(descriptor); });
    bool unknown = done != 0 && (errno == EINVAL || errno == ENOTSUP || errno == ENOSYS);
    return unknown ? 0 : done;
}

result<void> make_directories(const std::string& path, const std::string& whole) {
    std::size_t slash = path.find_last_of('/');
    std::string parent = slash == std::string::npos ? "." : path.substr(0, slash + 1);
    bool made = ::mkdir(path.c_str(), 0750) == 0;
    if (!made && errno == ENOENT && slash != std::string::npos && slash != 0) {
        if (auto above = make_directories(path.substr(0, slash), whole); !above) return above;
        made = ::mkdir(path.c_str(), 0750) == 0;
    }
    if (!made && errno != EEXIST) return refused("mkdir", path, errno, whole);
    if (made) give_to_owner_of(parent, path);
    owned_descriptor folder(parent, O_RDONLY | O_DIRECTORY);
    if (folder.number < 0)
        return {}; // a parent that we may not read is one that we did not make either
    if (sync_directory(folder.number) != 0) return refused("fsync", parent);
    return {};
}

} // namespace weft
