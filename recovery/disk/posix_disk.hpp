#pragma once
#include "base/env.hpp"

#include <functional>
#include <memory>
#include <string>

namespace weft {

// Hears, on any thread, that the sync of a directory or of one of its folders has failed. All its later syncs
// fail, too.
using sync_failure_callback = std::function<void(const error&)>;

// Opens a directory of the file system as a disk. Creates the directory and its parents if they are missing.
//
//   names    plain file names. A name with a '/', and "..", "." and "", are invalid_argument
//   errors   disk_full for ENOSPC and EDQUOT, not_found for ENOENT, locked, else io_failed. Each names the
//            path, the system call and the system's message
//   threads  make all calls from one thread. The first call that ends in `_later` starts one worker thread.
//            Its callbacks run on `event_loop`, which must outlive the disk and its files. Destroying the
//            disk waits for the calls in progress
//   lock     flock on the file `lock`, which holds the owner's process id and is not listed
[[nodiscard]] result<std::unique_ptr<disk>> open_posix_disk(std::string directory, loop& event_loop,
                                                            sync_failure_callback on_failure = {});

} // namespace weft
