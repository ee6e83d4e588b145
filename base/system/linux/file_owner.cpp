// Files that belong to another user. For example, root leaves such files behind by starting the node of a
// service once by hand.
#include "base/descriptors.hpp"
#include "base/shell_word.hpp"
#include "base/system/files.hpp"
#include "base/system/linux/calls.hpp"
#include "base/system/process.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <grp.h>
#include <optional>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

namespace weft {
namespace {

constexpr std::size_t entry_bytes_max = 16'384; // of the lists of users and groups

std::string name_of_user(uid_t id) {
    std::string room(entry_bytes_max, '\0');
    passwd entry{};
    passwd* found = nullptr;
    (void)::getpwuid_r(id, &entry, room.data(), room.size(), &found);
    return found != nullptr ? found->pw_name : std::to_string(id);
}

std::string name_of_group(gid_t id) {
    std::string room(entry_bytes_max, '\0');
    group entry{};
    group* found = nullptr;
    (void)::getgrgid_r(id, &entry, room.data(), room.size(), &found);
    return found != nullptr ? found->gr_name : std::to_string(id);
}

std::optional<struct stat> facts_of(const std::string& path) {
    struct stat found{};
    if (::stat(path.c_str(), &found) != 0) return std::nullopt;
    return found;
}

std::string folder_of(const std::string& path) {
    std::size_t slash = path.find_last_of('/');
    if (slash == std::string::npos) return ".";
    return slash == 0 ? "/" : path.substr(0, slash);
}

// The first folder above `path` that this process may not enter.
std::optional<std::string> closed_folder(const std::string& path) {
    for (std::size_t slash = path.find('/', 1); slash != std::string::npos;
         slash = path.find('/', slash + 1)) {
        std::string folder = path.substr(0, slash);
        if (::faccessat(AT_FDCWD, folder.c_str(), X_OK, AT_EACCESS) == 0) continue;
        if (errno == EACCES) return folder;
        break;
    }
    return std::nullopt;
}

bool contains(const std::string& folder, const std::string& path) {
    return !folder.empty() && path.starts_with(folder) &&
           (path.size() == folder.size() || path[folder.size()] == '/');
}

bool is_in_group(gid_t wanted) {
    std::vector<gid_t> all(static_cast<std::size_t>(std::max(::getgroups(0, nullptr), 0)));
    int count = ::getgroups(static_cast<int>(all.size()), all.data());
    all.resize(static_cast<std::size_t>(std::max(count, 0)));
    all.push_back(::getegid());
    return std::find(all.begin(), all.end(), wanted) != all.end();
}

bool is_root() { return ::geteuid() == 0; }

} // namespace

std::string own_user() { return name_of_user(::geteuid()); }

std::string remedy_of_denied(const std::string& path, const std::string& whole) {
    const std::string self = own_user();
    std::string subject = path;
    if (auto closed = closed_folder(path)) {
        subject = *closed;
        if (!contains(whole, subject)) {
            auto facts = facts_of(subject);
            return "; " + subject +
                   (facts ? " belongs to '" + name_of_user(facts->st_uid) + "' and" : "") +
                   " is closed to '" + self + "', the user of this process: use another path";
        }
    }
    auto facts = facts_of(subject);
    bool missing = !facts;
    if (missing) facts = facts_of(subject = folder_of(path));
    if (!facts) return "";
    auto shared = whole.empty() ? std::nullopt : facts_of(whole);
    if (shared && shared->st_uid != ::geteuid() && (shared->st_mode & S_IWGRP) != 0) {
        std::string group = word_for_shell(name_of_group(shared->st_gid));
        std::string why =
            "; " + subject + " belongs to '" + name_of_user(facts->st_uid) + "', and ";
        if (!is_in_group(shared->st_gid)) {
            return why + "this process, which runs as '" + self + "', is not in the group '" +
                   group + "' that shares " + whole + ". As root: usermod -aG " + group + " " +
                   word_for_shell(self) +
                   "; then a service needs a restart, and a command a new login";
        }
        return why + "is closed to the group '" + group + "' that shares " + whole +
               ". As root: chgrp -R " + group + " " + word_for_shell(whole) +
               " && chmod -R g+rwX " + word_for_shell(whole);
    }
    // The file and its directory do not exist yet, so the command creates instead of changing an owner.
    const bool begins = missing && (whole.empty() || !facts_of(whole));
    const bool for_all = !whole.empty() && !begins;
    const std::string& place = for_all ? whole : subject;
    if (facts->st_uid == ::geteuid()) {
        bool open = (facts->st_mode & S_IRUSR) != 0 && (facts->st_mode & S_IWUSR) != 0;
        if (open) return "";
        return "; its mode keeps its owner out: chmod " + std::string(for_all ? "-R " : "") +
               "u+rwX " + word_for_shell(place);
    }
    std::string command = "chown " + std::string(for_all ? "-R " : "") + word_for_shell(self) + " ";
    if (begins) command = "install -d -o " + word_for_shell(self) + " ";
    return "; " + subject + " belongs to '" + name_of_user(facts->st_uid) +
           "', and this process runs as '" + self + "'. To give it to '" + self +
           "', run as root: " + command +
           word_for_shell(!begins         ? place
                          : whole.empty() ? path
                                          : whole);
}

std::string owner_of(const std::string& path) {
    auto found = facts_of(path);
    return found ? name_of_user(found->st_uid) : "";
}

void give_to_owner_of(int directory, int made) {
    struct stat found{};
    if (!is_root() || ::fstat(directory, &found) != 0 || found.st_uid == 0) return;
    [[maybe_unused]] int changed = ::fchown(made, found.st_uid, found.st_gid);
}

void give_to_owner_of_folder(const std::string& path, int made) {
    if (!is_root()) return;
    auto found = facts_of(folder_of(path));
    if (!found || found->st_uid == 0) return;
    [[maybe_unused]] int changed = ::fchown(made, found->st_uid, found->st_gid);
}

void give_to_owner_of(const std::string& directory, const std::string& made) {
    if (!is_root()) return;
    auto found = facts_of(directory);
    if (!found || found->st_uid == 0) return;
    int place =
        open_descriptor([&] { return ::open(made.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC); });
    if (place < 0) return;
    // The owner of the directory may have put a link to another file there.
    struct stat there{};
    bool is_fresh = ::fstat(place, &there) == 0 && (S_ISDIR(there.st_mode) || there.st_nlink == 1);
    if (is_fresh) {
        [[maybe_unused]] int changed =
            ::fchownat(place, "", found->st_uid, found->st_gid, AT_EMPTY_PATH);
    }
    keep_in_children(place);
    ::close(place);
}

bool has_chosen_group(const std::string& path) {
    const auto file = facts_of(path);
    const auto folder = facts_of(folder_of(path));
    return file && folder &&
           ((folder->st_mode & S_ISGID) != 0 ||
            name_of_group(file->st_gid) == name_of_user(file->st_uid));
}

} // namespace weft
