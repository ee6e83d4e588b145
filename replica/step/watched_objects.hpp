#pragma once
#include "replica/state/change.hpp"
#include "replica/state/keyspace.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weft {

// One life of a map, set, counter, text or list. The state cannot tell an empty object from a removed one,
// nor a plain map from a later one under its name. So the steps of undo stacks hold these, and use them under
// the replica's lock.
struct watched_object {
    std::shared_ptr<watched_object> parent;
    const void* stack = nullptr; // whose steps hold it
    std::size_t depth = 0;       // how many names of its path are before its own
    // 0 unless somebody else has removed it. That removal had seen the operations of this replica
    // before that counter.
    std::uint64_t removed_before = 0;
    // Of a record for which `watch_children` was called: the keys whose places have named it since, each with
    // the length of its tree's prefix. Nothing if they are not known.
    std::optional<std::map<std::string, std::size_t>> children{std::in_place};
};

// Tells watched objects what happens to them, for as long as somebody holds them.
class watched_objects {
public:
    // The stack that is writing. It can take its own removals back, so for it they end no life.
    const void* writer = nullptr;
    // While this is set, a removal only clears away an object that holds nothing, and ends no life at all.
    bool is_tidying = false;

    // For a stack: the present life of the object at `path`; for a register or flag, of the map around it.
    [[nodiscard]] std::shared_ptr<watched_object> watch(std::span<const std::string_view> path,
                                                        type_id type, const void* stack);
    void watch_children(std::string_view key, const std::shared_ptr<watched_object>& record);
    // The open change writes a removed object again, or has failed to. `own` is as in `note`.
    void set_removed(const std::shared_ptr<watched_object>& one, bool is_removed,
                     std::uint64_t own);

    [[nodiscard]] bool empty() const { return root_.expired(); }
    // After an operation, whose writer had seen those of this replica before the counter `own`.
    void note(const keyspace& state, const operation& op, std::uint64_t own, bool is_local);
    // The open change is rolled back. `first` is as `own` in `note`, for its first operation.
    void roll_back(std::uint64_t first);
    // `fresh` replaces `old`. They differ in those keys, which are sorted, or in any.
    void note_state(const keyspace& old, const keyspace& fresh,
                    const std::optional<std::vector<std::string>>& changed);
    // No change is open.
    void tick();

private:
    using name = std::pair<std::vector<std::string>, type_id>;
    struct former_life {
        std::uint64_t changed_at = 0; // a counter of this replica
        std::shared_ptr<watched_object> of;
        std::uint64_t removed_before = 0;
    };
    void note_places(const keyspace& state, std::string_view key);

    std::weak_ptr<watched_object> root_; // the parent of top-level objects
    std::multimap<name, std::weak_ptr<watched_object>> all_;
    std::multimap<std::string, std::weak_ptr<watched_object>, std::less<>> records_;
    std::size_t swept_size_ = 0;
    std::vector<former_life> for_roll_back_;
};

} // namespace weft
