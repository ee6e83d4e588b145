#pragma once
#include "base/encryption_key.hpp"
#include "base/env.hpp"
#include "recovery/disk/posix_disk.hpp"

#include <memory>
#include <string>

namespace weft {

// Reads and checks a key, and gives one that holds its bytes. A key that is used more than once needs this,
// because its file may be a pipe. Without a key it gives none.
//
//   invalid_argument   the file cannot be read, or this is no key
[[nodiscard]] result<encryption_key> load_key(const encryption_key& key);

// A replica's directory as `key` shows it: files are encrypted when they are written, and decrypted when they
// are read. Without a key they are plain. An empty directory becomes encrypted with its first file; until
// then nothing is written. docs/internals/formats.md, "Encrypted directories", has the format.
//
//   events   are told of files that belong to another key, and of a key file that others can read
//   seeded   only for simulations: the source of each file's random bytes, instead of OpenSSL's
//   errors   wrong_key: the key is missing or wrong, or the directory is not encrypted. As load_key
[[nodiscard]] result<std::unique_ptr<disk>> open_with_key(std::unique_ptr<disk> files,
                                                          const encryption_key& key,
                                                          event_sink& events,
                                                          random_source* seeded = nullptr);

// The same for a directory of the file system: see open_posix_disk. It is not made if the key is unreadable.
[[nodiscard]] result<std::unique_ptr<disk>> open_with_key(std::string directory,
                                                          const encryption_key& key,
                                                          event_sink& events, loop& event_loop,
                                                          sync_failure_callback on_failure = {});

} // namespace weft
