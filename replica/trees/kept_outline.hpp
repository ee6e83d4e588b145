#pragma once
#include "base/result.hpp"
#include "crdt/tree/outline.hpp"

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace weft {

class core;
class memory_budget;
class replica;
class touched_keys;
struct state_view;

// The outline of one prefix of one area, kept current by the keys that changes and rollbacks touch. All
// users of that prefix share it. It is guarded by the replica's lock.
class kept_outline {
public:
    // The one that exists, or else a new one that has read nothing yet. Under the lock.
    [[nodiscard]] static result<std::shared_ptr<kept_outline>> of(core& locked,
                                                                  const std::string& prefix);
    kept_outline(std::string prefix, std::shared_ptr<touched_keys> touched,
                 std::shared_ptr<const memory_budget> budget)
        : prefix_(std::move(prefix)), budget_(std::move(budget)), touched_(std::move(touched)) {}

    [[nodiscard]] const std::string& prefix() const { return prefix_; }
    // The outline of the state, with the writes of the open change. Valid until the next call. Under the
    // lock. not_here_yet before the first state, and else the errors of read_outline.
    [[nodiscard]] result<const outline*> now(core& locked);
    // Whether `now` would have much to read. Under the lock.
    [[nodiscard]] bool is_far_behind(core& locked);
    // If `now` would have much to read, this reads it from a frozen state, and so holds up no writer. The
    // caller must not have the lock.
    [[nodiscard]] result<void> read_ahead(replica& of);

private:
    // What has changed since `current_` was read.
    struct backlog {
        bool is_all = true;
        std::vector<std::string> ids = {};
    };

    void take_touched(core& locked);
    [[nodiscard]] result<void> read(const state_view& state, const backlog& due,
                                    outline& into) const;

    const std::string prefix_;
    const std::shared_ptr<const memory_budget> budget_; // may be null
    std::mutex reading_ahead_;                          // taken before the replica's lock
    std::shared_ptr<touched_keys> touched_;
    outline current_;
    backlog due_;
    std::uint64_t takes_ = 0; // how often `due_` was extended
};

// The sorted keys of the nodes below that key, which need not exist, in the trees whose outlines are kept.
[[nodiscard]] result<std::vector<std::string>> known_children(core& locked, std::string_view key);

} // namespace weft
