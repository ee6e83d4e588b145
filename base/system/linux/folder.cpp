// An open folder. It is the same one after it was moved.
#include "base/descriptors.hpp"
#include "base/system/linux/calls.hpp"
#include "base/system/machine.hpp"

#include <cstdio>
#include <dirent.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace weft {
namespace {

constexpr std::size_t spares_kept = 8; // more than a replica has open at once, but for its sockets

// Holds descriptors in reserve. If the application has used up all others, a spare is closed so that a file
// can be opened.
class spare_descriptors {
public:
    // As open_descriptor.
    template <class Call>
    int open(Call call) {
        int opened = open_descriptor(call);
        while (opened < 0 && (errno == EMFILE || errno == ENFILE) && !held_.empty()) {
            held_.pop_back();
            opened = open_descriptor(call);
        }
        int code = errno;
        while (opened >= 0 && held_.size() < spares_kept) {
            auto spare = std::make_unique<owned_descriptor>(open_path("/", O_PATH));
            if (spare->number < 0) break;
            held_.push_back(std::move(spare));
        }
        errno = code;
        return opened;
    }

private:
    std::vector<std::unique_ptr<owned_descriptor>> held_;
};

} // namespace

struct native_folder::state : owned_descriptor {
    state(int opened, std::string named) : owned_descriptor(opened), path(std::move(named)) {}
    [[nodiscard]] std::string at(const std::string& name) const { return path + "/" + name; }
    [[nodiscard]] tl::unexpected<error> refusal(std::string_view call,
                                                const std::string& name) const {
        const int code = errno;
        return refused(call, at(name), code, path);
    }

    const std::string path;
    spare_descriptors spares;
};

result<native_folder> native_folder::open(const std::string& path) {
    int number = open_path(path, O_RDONLY | O_DIRECTORY);
    if (number < 0) return refused("open", path, errno, path);
    return native_folder(std::make_shared<state>(number, path));
}

result<native_file> native_folder::file(const std::string& name, file_creation how) const {
    const bool creates = how != file_creation::never;
    const int flags = O_RDWR | O_APPEND | O_CLOEXEC | (creates ? O_CREAT : 0) |
                      (how == file_creation::must_be_new ? O_EXCL : 0);
    int number = uninterrupted([&] {
        return state_->spares.open(
            [&] { return ::openat(state_->number, name.c_str(), flags, 0640); });
    });
    if (number < 0) return state_->refusal(creates ? "create" : "open", name);
    if (creates) give_to_owner_of(state_->number, number);
    return native_file(std::make_shared<native_file::state>(number, state_->at(name)));
}

result<native_folder> native_folder::folder(const std::string& name, bool makes) const {
    bool is_new = makes && ::mkdirat(state_->number, name.c_str(), 0750) == 0;
    if (makes && !is_new && errno != EEXIST) return state_->refusal("mkdir", name);
    int number = state_->spares.open(
        [&] { return ::openat(state_->number, name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (number < 0) return state_->refusal("open", name);
    if (is_new) give_to_owner_of(state_->number, number);
    return native_folder(std::make_shared<state>(number, state_->at(name)));
}

result<std::vector<std::string>> native_folder::list() const {
    int copy = state_->spares.open(
        [this] { return ::openat(state_->number, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (copy < 0) return refused("open", state_->path, errno, state_->path);
    keep_in_children(copy); // it is closed below
    std::unique_ptr<DIR, int (*)(DIR*)> listing(::fdopendir(copy), ::closedir);
    if (!listing) {
        auto why = refused("fdopendir", state_->path);
        ::close(copy);
        return why;
    }
    std::vector<std::string> out;
    errno = 0;
    while (const dirent* entry = ::readdir(listing.get())) {
        std::string name = entry->d_name;
        struct stat found{};
        bool plain = ::fstatat(copy, name.c_str(), &found, AT_SYMLINK_NOFOLLOW) == 0 &&
                     S_ISREG(found.st_mode);
        if (plain) out.push_back(std::move(name));
        errno = 0;
    }
    if (errno != 0) return refused("readdir", state_->path);
    return out;
}

result<void> native_folder::rename(const std::string& from, const std::string& to) const {
    if (::renameat(state_->number, from.c_str(), state_->number, to.c_str()) != 0)
        return state_->refusal("rename to " + to, from);
    return {};
}

result<void> native_folder::remove(const std::string& name) const {
    if (::unlinkat(state_->number, name.c_str(), 0) != 0) return state_->refusal("unlink", name);
    return {};
}

result<void> native_folder::sync() const {
    if (sync_directory(state_->number) != 0) return refused("fdatasync", state_->path);
    return {};
}

result<directory_facts> native_folder::facts() const {
    directory_facts out;
    auto found = stat_of(state_->number, &out.device);
    if (!found) return refused("statx", state_->path);
    out.machine = machine_id();
    out.boot = boot_id();
    out.filesystem = filesystem_id(state_->number, out.device);
    out.inode = found->inode;
    out.birth_ns = found->birth_ns;
    return out;
}

disk_space native_folder::space() const {
    struct statvfs found{};
    if (::fstatvfs(state_->number, &found) != 0) return {};
    return {std::uint64_t{found.f_blocks} * found.f_frsize,
            std::uint64_t{found.f_bavail} * found.f_frsize, found.f_files, found.f_favail,
            ::geteuid() == 0
                ? std::uint64_t{found.f_bfree - std::min(found.f_bfree, found.f_bavail)} *
                      found.f_frsize
                : 0};
}

} // namespace weft
