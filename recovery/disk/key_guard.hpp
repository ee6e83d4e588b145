#pragma once
#include "base/encryption_key.hpp"
#include "base/env.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Which key a directory has. The name of an encrypted file ends in its key's public name, and a plain
// `identity.weft`, the guard, says which key counts. Older releases take the guard for a newer identity, and
// refuse the directory. An empty key name stands for "not encrypted".
namespace weft {

// This empty file exists while `rekey` works. Then all files that lack the directory's key are its own.
inline constexpr std::string_view rekey_marker = "rekey.weft";

// What the names of files end in: ".enc-" and the key's name, or nothing.
[[nodiscard]] std::string suffix_of_key(const std::string& key_name);
// The key's name in the stored name of a file.
[[nodiscard]] std::string key_in_name(std::string_view name);
// Whether a replica makes files with such a stored name.
[[nodiscard]] bool is_replica_file(std::string_view name);

struct directory_keys {
    std::optional<std::string> key; // nothing: no replica is there
    bool guarded = false;
    bool rekey_unfinished = false;
    std::vector<std::string> leftovers; // a replica's files that lack `key`
};

// Reads the stored files. Where the guard is lost or damaged, the names of the files decide.
//
//   log_damaged   they cannot decide
[[nodiscard]] result<directory_keys> find_keys(disk& stored);
// The files of a replica in one of its folders that do not have that key.
[[nodiscard]] result<std::vector<std::string>> files_without_key(disk& folder,
                                                                 const std::string& key_name);

// wrong_key unless `key`, whose public name is `key_name`, opens a directory that has the key `needed`.
// `flag` is the option by which the user gives it.
[[nodiscard]] result<void> check_key(const std::string& place, const std::string& needed,
                                     const encryption_key& key, const std::string& key_name,
                                     std::string_view flag = "--dir-key");

// For a disk that the caller has opened: invalid_argument if it is plain, although a key is given.
[[nodiscard]] result<void> check_keyed(const disk& files, const encryption_key& key);

// Whether a key's file is directly in a directory of the file system.
[[nodiscard]] bool lies_in(const std::string& key_file, const std::string& directory);

// Replaces `identity.weft` by a guard, at once and durably.
[[nodiscard]] result<void> write_guard(disk& stored, const std::string& key_name);

} // namespace weft
