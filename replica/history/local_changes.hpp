#pragma once
#include "replica/history/arbiter.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/memory_share.hpp"
#include "replica/history/owed_start_mark.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/types/engine_options.hpp"

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// The open change is the history's. This part decides what a change of this replica may do. Checks each
// operation against limits, types and rights, and turns a removal into the operations that it takes.
class local_changes {
public:
    local_changes(const engine_options& options, const own_ids& ids, durability& durability,
                  const arbiter& arbiter, history& history, const initial_sync& initial_sync);

    ~local_changes();
    local_changes(const local_changes&) = delete;
    local_changes& operator=(const local_changes&) = delete;

    // Tells the member's memory budget what the state takes, and what else the open change holds.
    void count_memory(std::uint64_t undo_bytes = 0);
    // As transaction::is_full.
    [[nodiscard]] bool is_full() const {
        return further_checks_.unpacked.is_full && history_.objects().is_paged();
    }
    // Begins a change. `apply` adds operations, and history::end_change or history::roll_back_change ends it.
    [[nodiscard]] result<void> begin(std::uint64_t wall_ms, hlc stamp_max = any_stamp);
    // Limits and budgets are checked here. The state shows the operation at once.
    [[nodiscard]] result<void> apply(operation&& op);
    // As store_access::create.
    [[nodiscard]] bool create(std::string_view key, bool is_document, const field_lister& list);
    // An error if the open change, as it is now, must not be committed.
    [[nodiscard]] result<void> check_end() {
        return unlisted_.empty() && !further_checks_.are_due ? result<void>() : check_whole();
    }
    // A change of its own: all that `write` does, or nothing where that fails.
    [[nodiscard]] result<void> make(std::uint64_t wall_ms,
                                    const std::function<result<void>()>& write,
                                    open_change::made* made = nullptr, hlc stamp_max = any_stamp);
    // The open change was acknowledged before. Like a peer's change, it is taken also over the budgets.
    void lift_budgets() {
        allowed_bytes_ = UINT64_MAX;
        device_.is_over_quota = false;
        further_checks_.disk.reset();
    }
    // Whether the disk is so full that only large deletions are taken, and `keys` that take `size` are none.
    [[nodiscard]] bool is_too_small_to_delete(std::uint64_t keys, std::uint64_t size) const;
    // On a device: it adds nothing to a larger state, and writes nothing while its log is full.
    void follow_quota(const device_quota& quota) { device_.quota = quota; }
    void note_log(bool is_full) { device_.is_log_full = is_full; }
    // In the open change, below a key of weft's own.
    [[nodiscard]] result<void> write_reserved(std::string_view key, const catalogue_write& what);
    [[nodiscard]] result<void> apply_reserved(operation&& op);
    // Whether all that read this area are known to read `format_level`.
    void allow_raising(bool allows) { may_raise_level_ = allows; }
    [[nodiscard]] bool may_raise_level() const { return may_raise_level_; }
    // In the open change, unless the area has that level. incompatible if it may not rise.
    [[nodiscard]] result<void> raise_level();
    // In the open change, whether the objects are hidden or not.
    [[nodiscard]] result<void> remove_expired(std::string_view key);
    [[nodiscard]] result<void> remove_moment(std::string_view key);
    // In the open change: hides a document whose fields are removed, until a concurrent edit comes.
    [[nodiscard]] result<void> end_emptied(std::string_view key);
    [[nodiscard]] result<void> forget(std::span<const std::string_view> path, replica_id whose);
    // A change of its own: removes all that readers see of the map, if that is withdrawn. Its marks stay.
    [[nodiscard]] result<void> remove_fragment(std::uint64_t wall_ms,
                                               const std::vector<std::string>& map);
    // The replica id comes from the disk, so it may have another history. The first change under it begins
    // with a start mark (state/start_marks.hpp), which holds the number `start`.
    void continue_id() { start_mark_.owe(ids_.id()); }
    void mark_start(std::int64_t start) { start_mark_.set_start(start); }
    // `free_one` removes an expired object in the open change, when a write needs its memory. It returns
    // false if there is none to remove.
    void when_full(std::function<bool()> free_one) { free_one_ = std::move(free_one); }
    // Whether a write was refused for lack of memory, and would still be.
    [[nodiscard]] bool needs_room();

private:
    using owned_place = std::pair<std::vector<std::string>, type_id>;

    // `op` has passed the checks that need no state.
    [[nodiscard]] result<void> write(operation&& op);
    [[nodiscard]] result<void> prepare_and_write(operation&& op);
    [[nodiscard]] bool follows_field_write(const operation& op) const;
    [[nodiscard]] bool is_in_last_map(const operation& op) const;
    // Each call that can add the first operation of a change sees to the start mark first.
    [[nodiscard]] bool is_start_marked() const { return !start_mark_.is_owed(); }
    [[nodiscard]] result<void> write_start_mark();
    void note_unlisted(const operation& op);
    [[nodiscard]] result<void> check_whole();
    [[nodiscard]] result<void> check_listed();

    // local_budget.cpp
    // False if the state is over its budget, and nothing expired can make room.
    // How large a state with packed keys may be, as history::state_bytes counts it, in so much memory.
    [[nodiscard]] std::uint64_t state_bytes_in(std::uint64_t memory_bytes) const;
    [[nodiscard]] bool make_room();
    [[nodiscard]] result<void> write_without_growth(operation&& op, const std::string& where);
    [[nodiscard]] result<void> check_further(const operation& op);
    [[nodiscard]] result<void> check_unpacking(std::string_view key);
    [[nodiscard]] result<void> check_on_device(const operation& op) const;
    [[nodiscard]] result<void> check_attaching_on_device(const operation& op);
    [[nodiscard]] error note_refusal(std::uint64_t held_bytes);

    // local_disk.cpp
    [[nodiscard]] result<void> begin_on_tight_disk();
    [[nodiscard]] result<void> check_disk(const operation& op);
    [[nodiscard]] result<void> claim_disk();
    [[nodiscard]] error no_space(const std::string& remedy) const;

    // local_values.cpp
    // Writes what must come before `op`, and says in `op` whether it lies in a document.
    [[nodiscard]] result<void> prepare(operation& op);
    [[nodiscard]] result<void> take_sums(std::span<const std::string_view> path);
    [[nodiscard]] result<void> add_to_register(operation& op, const object* there);
    [[nodiscard]] result<void> create_document(const operation& op);
    [[nodiscard]] result<void> remove_seen(std::string_view key);
    [[nodiscard]] result<void> check_decidable(const operation& op);
    [[nodiscard]] result<void> remove_ruled_out(const operation& op);

    // local_optionals.cpp
    [[nodiscard]] result<void> remove_marks_above(std::span<const std::string_view> path);

    // local_expiry.cpp
    [[nodiscard]] result<void> apply_expiring(operation&& op);
    [[nodiscard]] bool joins_last_write(const operation& op);
    [[nodiscard]] result<void> prepare_expiry(operation& op);
    [[nodiscard]] result<void> drop_outlived_moments(std::string_view key);
    [[nodiscard]] result<void> change_expiry(const operation& op);
    [[nodiscard]] result<void> write_moment(std::string_view key, std::int64_t moment_ms);
    [[nodiscard]] result<void> end_expired(std::string_view key);
    [[nodiscard]] result<void> remove_objects(std::string_view key);
    [[nodiscard]] result<void> drop_unused_moment(std::string_view key);

    [[nodiscard]] operation emptying(std::span<const std::string_view> path, type_id type) const;
    [[nodiscard]] bool keeps_removes(std::span<const std::string_view> path, type_id type) const;
    void find_kept(const object& here, type_id type, std::vector<std::string>& path,
                   std::vector<owned_place>& out) const;
    [[nodiscard]] result<void> retract(std::span<const owned_place> kept);

    const engine_options& options_;
    const own_ids& ids_;
    durability& durability_;
    const arbiter& arbiter_;
    history& history_;
    const initial_sync& initial_sync_;

    std::function<bool()> free_one_;
    memory_share counted_;
    std::uint64_t allowed_bytes_ = 0; // for the state, in the open change
    std::uint64_t begun_bytes_ = 0;   // of the state, when the open change began
    bool has_refused_ = false;        // a write, because of replica_options::state_bytes_max
    // Objects that the open change wrote while no element of their list stood for them.
    std::set<std::vector<std::string>> unlisted_;
    owed_start_mark start_mark_;
    bool writes_reserved_ = false;
    bool may_raise_level_ = false;
    bool removes_fragment_ = false;
    bool carries_later_ = false; // the write that is being prepared: open_change::carry_later
    bool ends_expired_ = false;  // such a remove is not kept, whatever rules say
    // Keys with an expiry of which the open change took something away. They keep it if it fills them again.
    std::set<std::string, std::less<>> emptied_;
    // The last write of a field. What was found for its key also holds for such a write right behind it.
    struct field_write {
        std::uint64_t next_counter = 0; // behind it; 0 if there is none
        std::vector<std::string> map;   // the path of its map
        bool in_document = false;
        std::int64_t moment = 0;
    };
    field_write last_field_;
    // The blocks that the open change may have unpacked.
    struct unpacked_blocks {
        std::string last_key;
        std::uint64_t keys = 0;
        std::uint64_t begun_bytes = 0;   // the state's memory before them
        std::uint64_t thawed_before = 0; // cold_keys::thawed_bytes
        std::uint64_t unchecked_bytes = 0;
        std::uint64_t taken_bytes = 0;
        bool is_full = false;
    };
    // Only a device, a state with packed keys and a tight disk have them. One test saves time in each other
    // write.
    struct further_checks {
        bool are_due = false;
        unpacked_blocks unpacked = {};
        std::optional<disk_use> disk = {}; // on a tight disk: what the open change is so far
    };
    further_checks further_checks_;
    struct {
        bool is_one = false;
        std::optional<device_quota> quota = {};
        area_usage usage = {};      // when the open change began
        bool is_over_quota = false; // the same
        bool is_log_full = false;
    } device_;
    byte_writer increment_;             // of a register, while it is applied
    std::vector<operation> new_record_; // valid only inside `create`, which reuses its memory
};

} // namespace weft
