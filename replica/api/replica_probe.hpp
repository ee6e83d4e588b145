#pragma once
#include "base/ids.hpp"
#include "base/result.hpp"
#include "clock/dot.hpp"
#include "clock/hlc.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace weft {

class driver;
class replica;

// For tools that watch or test a running replica: what `replica::status` does not say, or says at a higher
// cost. A probe may be copied, and may outlive its replica; then its calls do nothing and return empty
// values. No call may be made inside a transaction or a read of the replica.
class replica_probe {
public:
    // A probe of a replica, or of one of its areas.
    explicit replica_probe(replica& of);

    // Whether the replica still exists and is not closed. From any thread.
    [[nodiscard]] bool is_open() const;
    // The cause, if a failure has stopped the replica. From any thread.
    [[nodiscard]] result<void> check_failure() const;
    // Runs `task` soon on the replica's own thread, the loop. The task must not block. From any thread.
    void post(std::function<void()> task) const;

    // The memory that the objects take. From any thread; it waits for the replica's lock.
    [[nodiscard]] std::uint64_t state_bytes() const;

    // The progress of count_changes.
    struct change_count {
        std::uint64_t changes = 0;
        std::optional<log_index> counted_until;
    };
    // Adds the changes, local and remote, that came since the previous call with `count`, and returns the
    // sum. If very many come between two calls, it may miss some. Threads may share one `count`.
    std::uint64_t count_changes(change_count& count) const;

    // The member that wrote under a replica id; empty if it is not known. From any thread.
    [[nodiscard]] std::string member_of(replica_id origin) const;
    // The stamp of the change that has this operation. It is only exact to a second if the change is hard to
    // find, and 0 if the log does not reach back so far. It reads some files. Only in a task of `post`.
    [[nodiscard]] hlc stamp_of(dot operation) const;

    // Stops the replica as if its process had been killed: nothing more is written or sent. For drills and
    // tests. Only in a task of `post`.
    void crash() const;

private:
    std::weak_ptr<driver> driver_;
};

} // namespace weft
