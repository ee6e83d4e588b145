#pragma once
#include "replica/state/state_image.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/snapshot_info.hpp"

#include <functional>
#include <map>

namespace weft {

// The files with which a replica starts afresh, and those of its void changes. recovery/disk/afresh_files
// fulfils it on a disk. Loop thread only.
class afresh_store {
public:
    virtual ~afresh_store() = default;

    // Writes the giver's state, as snapshot_store does. No start reads it before `commit`.
    virtual void write_later(state_image given,
                             std::function<void(result<snapshot_info>)> done) = 0;
    // Whether the log is neither being synced nor trimmed.
    [[nodiscard]] virtual bool may_commit() const = 0;
    // Writes what is set aside, and an empty log that begins at the state's index. Blocks.
    [[nodiscard]] virtual result<void> prepare(log_index at, byte_view aside) = 0;
    // Stores the identity. With that, what was prepared takes the place of all snapshots and of the log, also
    // if the process ends. Blocks. After an error it is unknown which files count: stop the process.
    [[nodiscard]] virtual result<void> commit(const replica_identity& who) = 0;
    // Removes what was written for a commit that does not come. No write may be under way.
    virtual void give_up() = 0;

    // What was set aside, by number. After a commit, its number is the log index.
    [[nodiscard]] virtual result<std::map<std::uint64_t, shared_bytes>> read_aside() = 0;
    // Replaces it, at once and durably. Blocks.
    [[nodiscard]] virtual result<void> keep_aside(std::uint64_t number, byte_view aside) = 0;
    [[nodiscard]] virtual result<void> remove_aside(std::uint64_t number) = 0;
};

} // namespace weft
