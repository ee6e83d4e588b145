// Calls that name a file or a folder by its path.
#include "base/system/linux/calls.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "base/system/sockets.hpp"

#include <cstdio>
#include <dirent.h>
#include <fcntl.h>
#include <fstream>
#include <unistd.h>

namespace weft {
namespace {

result<native_file> opened_as(int number, std::string_view call, const std::string& path,
                              const std::string& whole = {}) {
    if (number < 0) return refused(call, path, errno, whole);
    return native_file(std::make_shared<native_file::state>(number, path));
}

} // namespace

std::filesystem::path native_path(const std::string& path) { return path; }

std::filesystem::path lexical_path(const std::string& path) { return path; }

std::string utf8_path(const std::filesystem::path& path) { return path; }

std::string home_folder() { return environment_variable("HOME").value_or(""); }

std::string scratch_folder() {
    std::string named = environment_variable("TMPDIR").value_or("");
    return named.empty() ? "/var/tmp" : named; // /tmp often lies in memory
}

result<native_file> open_to_read(const std::string& path, const std::string& whole) {
    return opened_as(open_path(path, O_RDONLY), "open", path, whole);
}

result<native_file> open_to_write(const std::string& path) {
    return opened_as(open_path(path, O_WRONLY | O_CREAT | O_TRUNC, 0666), "create", path);
}

result<native_file> create_to_replace(const std::string& path, const std::string& target) {
    struct stat there{};
    const unsigned mode = ::stat(target.c_str(), &there) == 0 ? there.st_mode & 0777U : 0666;
    return opened_as(open_path(path, O_WRONLY | O_CREAT | O_EXCL, mode), "create", target);
}

result<native_file> create_private(const std::string& path) {
    int made = open_path(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    if (made >= 0) give_to_owner_of_folder(path, made);
    return opened_as(made, "create", path);
}

result<native_file> open_standard_stream(int number, const std::string& name) {
    return opened_as(duplicate_descriptor(number), "open", name);
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

bool is_locked(const std::string& path) {
    struct stat file{};
    if (::stat(path.c_str(), &file) != 0) return false;
    std::string name = ":" + std::to_string(file.st_ino) + " ";
    std::ifstream all("/proc/locks");
    for (std::string line; std::getline(all, line);) {
        if (line.find("FLOCK") == line.npos || line.find(name) == line.npos) continue;
        // The inode may be one of another file system. Only now is the lock tried, because that could
        // refuse a process that starts.
        const int number = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
        const auto opened = opened_as(number, "open", path);
        return !opened || opened->is_locked().value_or(true);
    }
    return false;
}

bool may_read(const std::string& path) { return ::access(path.c_str(), R_OK) == 0; }

std::optional<file_kind> kind_at(const std::string& path) {
    struct stat there{};
    if (::lstat(path.c_str(), &there) != 0) return std::nullopt;
    return status_from(there).kind;
}

// Links in /dev/fd stand for open files, such as standard output. They are not followed.
std::string behind_links(const std::string& path) {
    constexpr int links_max = 40;
    std::filesystem::path out = path;
    std::error_code failed;
    for (int i = 0; i < links_max && std::filesystem::is_symlink(out, failed); ++i) {
        const auto folder = std::filesystem::canonical(out.parent_path() / ".", failed);
        if (failed || std::filesystem::equivalent(folder, "/dev/fd", failed)) break;
        out = folder / std::filesystem::read_symlink(out, failed);
    }
    return out;
}

std::optional<std::string> other_spelling(const std::string& /*root*/, std::string_view /*name*/) {
    return std::nullopt;
}

std::optional<log_event> unsuitable_directory(const std::string& /*path*/) { return std::nullopt; }

result<std::vector<folder_entry>> list_folder(const std::string& path, const std::string& whole) {
    std::unique_ptr<DIR, int (*)(DIR*)> listing(::opendir(path.c_str()), ::closedir);
    if (!listing) {
        const int code = errno;
        auto why = refused("open", path, code, whole);
        if (code == ENOTDIR && path != whole + "/") why.value().code = errc::not_found;
        return why;
    }
    std::vector<folder_entry> out;
    for (errno = 0; const dirent* entry = ::readdir(listing.get()); errno = 0) {
        struct stat found{};
        // Another process may have removed it.
        if (entry->d_name[0] != '.' && ::stat((path + "/" + entry->d_name).c_str(), &found) == 0)
            out.push_back({entry->d_name, status_from(found)});
    }
    if (errno != 0) return refused("readdir", path);
    return out;
}

result<void> remove_file(const std::string& path, const std::string& whole) {
    if (::unlink(path.c_str()) != 0) return refused("unlink", path, errno, whole);
    return {};
}

result<void> rename_over(const std::string& from, const std::string& to) {
    if (::rename(from.c_str(), to.c_str()) != 0) return refused("rename", to);
    return {};
}

// Falls back to a hard link if the file system cannot rename without replacing. Without hard links, too, it
// looks first and renames then: two writers of one name at one moment can then both win.
result<bool> rename_if_free(const std::string& from, const std::string& to,
                            const std::string& whole) {
    if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0)
        return true;
    if (errno == EEXIST) return false;
    if (::link(from.c_str(), to.c_str()) == 0) {
        ::unlink(from.c_str());
        return true;
    }
    if (errno == EEXIST || path_exists(to)) return false;
    if (::rename(from.c_str(), to.c_str()) == 0) return true;
    if (errno == EEXIST) return false;
    return refused("rename", to, errno, whole);
}

result<void> sync_folder(const std::string& path, const std::string& whole) {
    owned_descriptor where(path, O_RDONLY | O_DIRECTORY);
    if (where.number < 0) return refused("open", path, errno, whole);
    if (sync_directory(where.number) != 0) return refused("fsync", path);
    return {};
}

result<void> make_directories(const std::string& path, const std::string& whole) {
    std::size_t slash = path.find_last_of('/');
    std::string parent = slash == std::string::npos ? "." : path.substr(0, slash + 1);
    const auto make = [&] {
        struct stat above{};
        const bool is_inside = !whole.empty() && path.size() > whole.size();
        const bool is_shared =
            ::stat(parent.c_str(), &above) == 0 && (above.st_mode & S_ISGID) != 0;
        return ::mkdir(path.c_str(), is_inside || is_shared ? 0750 : 0700) == 0;
    };
    bool made = make();
    if (!made && errno == ENOENT && slash != std::string::npos && slash != 0) {
        if (auto above = make_directories(path.substr(0, slash), whole); !above) return above;
        made = make();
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
