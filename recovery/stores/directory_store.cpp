#include "base/file_owner.hpp"
#include "recovery/disk/posix_calls.hpp"
#include "recovery/stores/object_store.hpp"

#include <algorithm>
#include <cstdio>
#include <dirent.h>
#include <fcntl.h>
#include <optional>
#include <random>
#include <sys/stat.h>
#include <unistd.h>

namespace weft {
namespace {

// Where objects are written before they get their names.
constexpr std::string_view unfinished_folder = ".unfinished";

// A group that may write into the archive's own directory may use all that is in it, whatever the umask of
// the member that wrote it: so members with users of their own share an archive. Other users get no rights.
struct shared_rights {
    static constexpr mode_t of_file = S_IRUSR | S_IWUSR | S_IRGRP;
    static constexpr mode_t of_folder = S_IRWXU | S_ISGID | S_IRWXG;

    gid_t group = 0;
};

std::optional<shared_rights> rights_in(const std::string& directory) {
    struct stat found{};
    if (::stat(directory.c_str(), &found) != 0) return std::nullopt;
    if ((found.st_mode & S_IWGRP) == 0) return std::nullopt;
    return shared_rights{found.st_gid};
}

// What is made in a folder without S_ISGID has the group of the process. It is no error if that stays so: the
// process may not be in the other group.
void share(int made, const shared_rights& how, mode_t mode) {
    [[maybe_unused]] int ignored = ::fchown(made, static_cast<uid_t>(-1), how.group);
    [[maybe_unused]] int opened = ::fchmod(made, mode);
}

// Gives a new file to the owner of its folder. Uses descriptors, because that owner could put another file
// under the same name meanwhile.
void give_to_owner_above(const std::string& path, int made) {
    owned_descriptor folder(path.substr(0, path.rfind('/')), O_RDONLY | O_DIRECTORY);
    if (folder.number >= 0) give_to_owner_of(folder.number, made);
}

// The folder has its rights before it has its name, since other members may use it from then on.
result<void> make_shared_folder(const std::string& path, const std::string& fresh,
                                const shared_rights& how, const std::string& whole) {
    if (::access(path.c_str(), F_OK) == 0) return {};
    if (::mkdir(fresh.c_str(), S_IRWXU) != 0) return refused("mkdir", path, errno, whole);
    if (owned_descriptor made(fresh, O_RDONLY | O_DIRECTORY | O_NOFOLLOW); made.number >= 0) {
        give_to_owner_above(fresh, made.number);
        share(made.number, how, how.of_folder);
    }
    if (::rename(fresh.c_str(), path.c_str()) == 0) return {};
    bool there = errno == EEXIST || errno == ENOTEMPTY;
    auto why = refused("rename", path, errno, whole);
    ::rmdir(fresh.c_str());
    return there ? result<void>{} : why;
}

result<void> write_durably(const std::string& path, byte_view content,
                           const std::optional<shared_rights>& shared, const std::string& whole) {
    owned_descriptor out(path, O_WRONLY | O_CREAT | O_EXCL, 0640);
    if (out.number < 0) return refused("create", path, errno, whole);
    give_to_owner_above(path, out.number);
    if (shared) share(out.number, *shared, shared->of_file);
    if (auto written = write_fully(out.number, path, content); !written) return written;
    if (uninterrupted([&] { return ::fdatasync(out.number); }) != 0)
        return refused("fdatasync", path);
    return {};
}

class directory_store final : public object_store {
public:
    explicit directory_store(std::string directory) : root_(std::move(directory)) {
        while (root_.size() > 1 && root_.back() == '/') root_.pop_back();
    }

    result<bool> put(std::string_view name, byte_view content) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        std::string path = path_of(name);
        if (::access(path.c_str(), F_OK) == 0) return false;
        std::string folder = path.substr(0, path.rfind('/'));
        auto shared = rights_in(root_);
        for (const std::string& one : {path_of(unfinished_folder), folder}) {
            // The archive may have been replaced since.
            if (one == made_ && ::access(one.c_str(), F_OK) == 0) continue;
            if (auto made = make_folder(one, shared); !made) return fail(made.error());
        }
        made_ = folder;
        std::string fresh =
            path_of(unfinished_folder) + "/" + to_hex(std::uint64_t{random_()} << 32U | random_());
        if (auto written = write_durably(fresh, content, shared, root_); !written) {
            ::unlink(fresh.c_str());
            return fail(written.error());
        }
        return give_name(fresh, path, folder);
    }

    result<bytes> get(std::string_view name, std::uint64_t offset, std::uint64_t size) override {
        if (auto good = check_object_name(name); !good) return fail(good.error());
        std::string path = path_of(name);
        owned_descriptor in(path, O_RDONLY);
        if (in.number < 0) return refused("open", path, errno, root_);
        struct stat found{};
        if (::fstat(in.number, &found) != 0) return refused("fstat", path, errno, root_);
        auto whole = static_cast<std::uint64_t>(found.st_size);
        bytes out(static_cast<std::size_t>(std::min(size, whole - std::min(offset, whole))));
        return read_fully(in.number, path, offset, std::move(out));
    }

    result<std::vector<stored_object>> list(std::string_view prefix,
                                            std::string_view after) override {
        std::vector<stored_object> out;
        // The folders above the prefix may have ten thousand entries. The root is read if it is missing, to
        // say so.
        std::string top(prefix.substr(0, prefix.rfind('/') + 1));
        if (!check_object_name(top + 'x') || ::access(path_of(".").c_str(), R_OK) != 0) top.clear();
        if (auto read = read_folder(top, prefix, after, out); !read) return fail(read.error());
        std::sort(out.begin(), out.end(),
                  [](const stored_object& a, const stored_object& b) { return a.name < b.name; });
        return out;
    }

    result<void> remove(std::string_view name) override {
        if (auto good = check_object_name(name); !good) return good;
        std::string path = path_of(name);
        if (::unlink(path.c_str()) != 0 && errno != ENOENT)
            return refused("unlink", path, errno, root_);
        return {};
    }

    std::string place() const override { return root_; }

private:
    [[nodiscard]] std::string path_of(std::string_view name) const {
        return root_ + "/" + std::string(name);
    }

    // `folder` is the root or lies in it.
    result<void> make_folder(const std::string& folder,
                             const std::optional<shared_rights>& shared) {
        for (std::size_t end = root_.size(); shared && end < folder.size();) {
            end = std::min(folder.find('/', end + 1), folder.size());
            std::string part = folder.substr(0, end);
            std::string fresh = path_of(".fresh-") + to_hex(std::uint64_t{random_()});
            if (auto made = make_shared_folder(part, fresh, *shared, root_); !made) return made;
            if (auto durable = make_directories(part, root_); !durable) return durable;
        }
        return make_directories(folder, root_);
    }

    // Renames without replacing, so only one of several writers wins. Falls back to a hard link if the file
    // system cannot do that. Without hard links, too, it looks first and renames then: two writers of one
    // name at one moment can then both win.
    result<bool> give_name(const std::string& fresh, const std::string& path,
                           const std::string& folder) const {
        int moved = ::renameat2(AT_FDCWD, fresh.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE);
        if (moved != 0 && errno != EEXIST) {
            moved = ::link(fresh.c_str(), path.c_str());
            if (moved != 0 && errno != EEXIST) {
                bool is_there = ::access(path.c_str(), F_OK) == 0;
                errno = EEXIST;
                if (!is_there) moved = ::rename(fresh.c_str(), path.c_str());
            }
            if (moved != 0 && errno != EEXIST) {
                auto why = refused("rename", path, errno, root_);
                ::unlink(fresh.c_str());
                return why;
            }
            if (moved == 0) ::unlink(fresh.c_str());
        }
        if (moved != 0) ::unlink(fresh.c_str());
        // Also what another wrote is to be durable when this returns.
        owned_descriptor where(folder, O_RDONLY | O_DIRECTORY);
        if (where.number < 0) return refused("open", folder, errno, root_);
        if (sync_directory(where.number) != 0) return refused("fsync", folder);
        return moved == 0;
    }

    // `folder` ends in '/', or is empty: the root.
    result<void> read_folder(const std::string& folder, std::string_view prefix,
                             std::string_view after, std::vector<stored_object>& out) const {
        std::string path = path_of(folder);
        std::unique_ptr<DIR, int (*)(DIR*)> listing(::opendir(path.c_str()), ::closedir);
        if (!listing && (errno == ENOENT || errno == ENOTDIR) && !folder.empty()) return {};
        if (!listing) return refused("open", path, errno, root_);
        errno = 0;
        while (const dirent* entry = ::readdir(listing.get())) {
            std::string name = folder + entry->d_name;
            errno = 0;
            if (entry->d_name[0] == '.') continue;
            struct stat found{};
            if (::stat(path_of(name).c_str(), &found) != 0) { // another member may have removed it
                errno = 0;
                continue;
            }
            if (S_ISDIR(found.st_mode)) {
                name += '/';
                bool inside = name.starts_with(prefix) || prefix.starts_with(name);
                bool later = name.starts_with(after) || after.starts_with(name) || name > after;
                if (!inside || !later) continue;
                if (auto read = read_folder(name, prefix, after, out); !read) return read;
                errno = 0;
            } else if (name.starts_with(prefix) && name > after) {
                out.push_back({std::move(name), static_cast<std::uint64_t>(found.st_size)});
            }
        }
        if (errno != 0) return refused("readdir", path);
        return {};
    }

    std::string root_;
    std::string made_; // the folder that was written to last
    std::random_device random_;
};

} // namespace

result<void> check_object_name(std::string_view name) {
    auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               std::string_view("-_.%=/").find(c) != std::string_view::npos;
    };
    bool good =
        !name.empty() && name.size() <= 512 && std::all_of(name.begin(), name.end(), plain) &&
        name.front() != '/' && name.back() != '/' && name.front() != '.' &&
        name.find("//") == std::string_view::npos && name.find("/.") == std::string_view::npos;
    if (good) return {};
    return fail(errc::invalid_argument, "'" + std::string(name) + "' is not a valid object name");
}

std::unique_ptr<object_store> open_directory_store(std::string directory) {
    return std::make_unique<directory_store>(std::move(directory));
}

} // namespace weft
