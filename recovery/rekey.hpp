#pragma once
#include "base/encryption_key.hpp"
#include "base/env.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace weft {

// The key that a directory has, and the key that it shall have. No key means a plain directory.
struct rekey_options {
    encryption_key from = {};
    encryption_key to = {};
    // Called after each piece that was copied.
    std::function<void(std::uint64_t done_bytes, std::uint64_t all_bytes)> progress = {};
};

// What `rekey` has done.
struct rekey_report {
    std::string key_name;    // the public name of the directory's key now; empty: not encrypted
    std::uint64_t files = 0; // that were written anew; 0 if the directory had that key already
    std::uint64_t bytes = 0; // of their contents
    bool resumed = false;    // an earlier call was interrupted, and what it left is removed now
    std::vector<std::string> other_files; // not weft's, and therefore left as they are
};

// Encrypts a replica's directory, changes its key, or decrypts it. Nothing may run in the directory. The
// replica keeps its id, its vote and its rights on bounded counters. Blocks.
//
// Every file is copied, so the disk needs space for a second copy. After a crash the directory opens with
// either the old key or the new one, and the same call finishes the work.
//
//   wrong_key          the directory has neither key
//   locked             a replica runs there, or the directory was restored only half
//   not_found          no replica is there
//   disk_full          the second copy does not fit; the directory is as it was
//   invalid_argument   a key is unreadable, or the directory also has files of another key
[[nodiscard]] result<rekey_report> rekey(const std::string& directory,
                                         const rekey_options& options);

// The same on a disk of your own, which must show the files as they are stored: not through open_with_key.
[[nodiscard]] result<rekey_report> rekey(disk& files, const rekey_options& options);

} // namespace weft
