#include "recovery/whole_file.hpp"

#include "base/path_text.hpp"
#include "recovery/disk/posix_calls.hpp"

#include <atomic>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

namespace weft {
namespace {

// Links in /dev/fd stand for open files, such as standard output, which must not be replaced.
std::string behind_links(std::filesystem::path path) {
    constexpr int links_max = 40;
    std::error_code failed;
    for (int i = 0; i < links_max && std::filesystem::is_symlink(path, failed); ++i) {
        const auto folder = std::filesystem::canonical(path.parent_path() / ".", failed);
        if (failed || std::filesystem::equivalent(folder, "/dev/fd", failed)) break;
        path = folder / std::filesystem::read_symlink(path, failed);
    }
    return path;
}

} // namespace

struct whole_file::state {
    state() = default;
    state(const state&) = delete;
    state& operator=(const state&) = delete;
    ~state() {
        if (!beside.empty()) (void)::unlink(beside.c_str());
    }

    std::string path;
    std::string beside; // empty if `path` is written directly, and once it is renamed
    std::optional<owned_descriptor> open;
};

result<whole_file> whole_file::begin(const std::string& path) {
    static std::atomic<unsigned> begun = 0;
    const std::string target = behind_links(path);
    struct stat there{};
    bool exists = ::lstat(target.c_str(), &there) == 0;
    if (exists && S_ISDIR(there.st_mode))
        return fail(errc::invalid_argument, path_text(path) + " is a directory: name a file");
    auto shared = std::make_shared<state>();
    shared->path = target;
    if (exists && !S_ISREG(there.st_mode)) {
        shared->open.emplace(path, O_WRONLY | O_CREAT | O_TRUNC, 0666);
    } else {
        shared->beside = target.substr(0, target.rfind('/') + 1) + ".weft-" +
                         std::to_string(::getpid()) + "-" + std::to_string(begun++) + ".part";
        (void)::unlink(shared->beside.c_str()); // of an earlier process with this id
        shared->open.emplace(shared->beside, O_WRONLY | O_CREAT | O_EXCL,
                             exists ? there.st_mode & 0777U : 0666);
    }
    if (shared->open->number < 0) return refused("create", path);
    return whole_file(std::move(shared));
}

result<void> whole_file::append(byte_view data) {
    return write_fully(state_->open->number, state_->path, data);
}

result<void> whole_file::finish() {
    if (state_->beside.empty()) return {};
    if (uninterrupted([&] { return ::fdatasync(state_->open->number); }) != 0)
        return refused("fdatasync", state_->path);
    if (std::rename(state_->beside.c_str(), state_->path.c_str()) != 0)
        return refused("rename", state_->path);
    state_->beside.clear();
    return {};
}

} // namespace weft
