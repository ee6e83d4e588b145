#pragma once
#include "base/env.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

// Files and folders of the operating system. No child process inherits what is opened here.
//
//   errors  disk_full, not_found or io_failed. The text names the path, the call and the system's reason
//   whole   the directory that a path is in, if all of it is weft's. If access is denied, the remedy in the
//           message is then for the whole directory
namespace weft {

enum class file_kind : std::uint8_t { regular, folder, other }; // other: a device, a pipe or a link

struct file_status {
    file_kind kind = file_kind::other;
    std::uint64_t size = 0;
};

// An open file. Copies share it, and the last one closes it. Any thread may call `read_at` and `sync`,
// also while another one writes.
class native_file {
public:
    struct state; // each system has its own
    explicit native_file(std::shared_ptr<state> open) : state_(std::move(open)) {}

    // Writes all of the bytes behind those that are there.
    [[nodiscard]] result<void> append(byte_view data) const;
    [[nodiscard]] result<void> append_all(std::span<const byte_view> parts) const;
    [[nodiscard]] result<void> overwrite(std::uint64_t offset, byte_view data) const;
    [[nodiscard]] result<void> truncate(std::uint64_t size) const;
    // The system may report a failure only once.
    [[nodiscard]] result<void> sync() const;

    // The next bytes, also of a pipe; 0 at the end. Do not mix it with `read_at`.
    [[nodiscard]] result<std::size_t> read_some(std::span<std::byte> into) const;
    // Fills `into` with the bytes from `offset` on, and shortens it if the file ends before.
    [[nodiscard]] result<bytes> read_at(std::uint64_t offset, bytes into) const;

    [[nodiscard]] result<file_status> status() const;
    // As in class file.
    [[nodiscard]] result<file_stat> facts() const;
    [[nodiscard]] result<void> set_written(std::int64_t at_ns) const;

    // False if somebody else has the lock, also in this process. Others can still read the file.
    [[nodiscard]] result<bool> try_lock() const;
    void unlock() const;
    // Whether somebody else has the lock. It takes a shared lock for a moment.
    [[nodiscard]] result<bool> is_locked() const;
    // A child that fork() makes can still read the file.
    void keep_over_fork() const;

private:
    std::shared_ptr<state> state_;
};

enum class file_creation : std::uint8_t { never, if_missing, must_be_new };

// An open folder that is all weft's. Names are plain names in it. Copies share it. Any thread may call
// `sync`; the other calls come from one thread at a time.
class native_folder {
public:
    struct state;
    explicit native_folder(std::shared_ptr<state> open) : state_(std::move(open)) {}
    [[nodiscard]] static result<native_folder> open(const std::string& path);

    // Opens a file to read and write.
    [[nodiscard]] result<native_file> file(const std::string& name, file_creation how) const;
    [[nodiscard]] result<native_folder> folder(const std::string& name, bool makes) const;
    // The names of the regular files, in any order.
    [[nodiscard]] result<std::vector<std::string>> list() const;
    // Replaces `to`. On Windows that may fail while `to` is open.
    [[nodiscard]] result<void> rename(const std::string& from, const std::string& to) const;
    [[nodiscard]] result<void> remove(const std::string& name) const;
    // Makes what was created, renamed and removed durable, if the file system has a call for that.
    [[nodiscard]] result<void> sync() const;

    [[nodiscard]] result<directory_facts> facts() const;
    [[nodiscard]] disk_space space() const;

private:
    std::shared_ptr<state> state_;
};

// ---- By path

// A folder can be opened, too, for its status.
[[nodiscard]] result<native_file> open_to_read(const std::string& path,
                                               const std::string& whole = {});
// Empties or creates the file. It may be a device or a pipe.
[[nodiscard]] result<native_file> open_to_write(const std::string& path);
// A new file that is to replace `target`. It gets the rights of `target` if that exists. Messages name
// `target`.
[[nodiscard]] result<native_file> create_to_replace(const std::string& path,
                                                    const std::string& target);
// A new file that only its owner can read.
[[nodiscard]] result<native_file> create_private(const std::string& path);
// Standard input or output, by the numbers of process.hpp. Messages call it `name`.
[[nodiscard]] result<native_file> open_standard_stream(int number, const std::string& name);

// An error of this header without the path and the call at its beginning.
[[nodiscard]] std::string reason_of(const error& why, const std::string& path);

// The next `size` bytes; fewer only at the end.
[[nodiscard]] result<std::string> read_up_to(const native_file& from, std::size_t size);
// All of a small file, such as one that a person wrote. over_limit if it has more than `bytes_max`.
[[nodiscard]] result<std::string> read_small_file(const std::string& path, std::size_t bytes_max);

[[nodiscard]] bool path_exists(const std::string& path);
// Whether a process has the lock of that file. This does not disturb one that is about to take it.
[[nodiscard]] bool is_locked(const std::string& path);
[[nodiscard]] bool may_read(const std::string& path);
// Whether somebody chose the file's group to share it: the group has the name of the owner, or the folder
// has the setgid bit.
[[nodiscard]] bool has_chosen_group(const std::string& path);
// What is at `path` itself, without following a link; nothing if there is nothing.
[[nodiscard]] std::optional<file_kind> kind_at(const std::string& path);
// The file that a symbolic link leads to, which need not exist; else `path`.
[[nodiscard]] std::string behind_links(const std::string& path);

// Windows takes "Oslo" and "oslo" for one name. If a part of `name`, which lies below `root`, is stored in
// another spelling, this gives the name up to that part, as it is stored.
[[nodiscard]] std::optional<std::string> other_spelling(const std::string& root,
                                                        std::string_view name);
// A warning if the system knows that a replica's directory is not safe at that place.
[[nodiscard]] std::optional<log_event> unsuitable_directory(const std::string& path);

struct folder_entry {
    std::string name;
    file_status status;
};
// In any order, and without names that begin with a dot. Links are followed. not_found if a path below
// `whole` is no folder.
[[nodiscard]] result<std::vector<folder_entry>> list_folder(const std::string& path,
                                                            const std::string& whole);

[[nodiscard]] result<void> remove_file(const std::string& path, const std::string& whole = {});
[[nodiscard]] result<void> rename_over(const std::string& from, const std::string& to);
// False if `to` exists, so only one of several writers wins. Then `from` stays.
[[nodiscard]] result<bool> rename_if_free(const std::string& from, const std::string& to,
                                          const std::string& whole);
// As native_folder::sync.
[[nodiscard]] result<void> sync_folder(const std::string& path, const std::string& whole);
// Makes `path` and what is missing above it, durably, and closed to other users. The group may read what
// lies inside `whole`, or in a folder with the setgid bit.
[[nodiscard]] result<void> make_directories(const std::string& path, const std::string& whole = {});

// These two make something below `root`, for everybody who may write into `root`. So members that run as
// different users can share an archive.
[[nodiscard]] result<void> make_shared_directories(const std::string& path,
                                                   const std::string& root);
[[nodiscard]] result<native_file> create_shared(const std::string& path, const std::string& root);

// ---- Owners and rights

// Text to append to a message after the system refused access to `path`. It names the owner of the file, the
// user of this process, and the command that fixes the rights. Empty if rights do not explain the refusal.
[[nodiscard]] std::string remedy_of_denied(const std::string& path, const std::string& whole = {});
// The name of the user that a file belongs to; empty if this process cannot see the file.
[[nodiscard]] std::string owner_of(const std::string& path);

// Checks a file that holds a secret. Gives a warning if every user of this machine can read or change the
// file; the warning has the command that fixes the rights. Gives nothing for a pipe or a missing file.
//
// On a read-only file system the event is only information: nobody can change the rights there, and whoever
// mounts secrets into a container has chosen them.
[[nodiscard]] std::optional<log_event> exposed_secret(const std::string& file);

} // namespace weft
