#pragma once
#include "replica/arbiter.hpp"
#include "replica/catalogue.hpp"
#include "replica/durability.hpp"
#include "replica/first_state.hpp"
#include "replica/formats.hpp"
#include "replica/history.hpp"
#include "replica/options.hpp"
#include "replica/own_ids.hpp"

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// The open change is the history's. This part decides what a change of this replica may do. Checks each
// operation against limits, types, rights and the formats that members read, and turns a removal into the
// operations that it takes.
class local_changes {
public:
    local_changes(const replica_options& options, member_formats& formats, const own_ids& ids,
                  const durability& durability, const arbiter& arbiter, history& history,
                  const first_state& first_state, std::function<std::string()> unmet_peer);

    // Begins a change. `apply` adds operations, and history::end_change or history::roll_back_change ends it.
    [[nodiscard]] result<void> begin(std::uint64_t wall_ms);
    // Limits and budgets are checked here. The state shows the operation at once.
    [[nodiscard]] result<void> apply(operation&& op);
    // A change of its own: all that `write` does, or nothing where that fails.
    [[nodiscard]] result<void> make(std::uint64_t wall_ms,
                                    const std::function<result<void>()>& write,
                                    open_change::made* made = nullptr);
    // In the open change, below a key of weft's own.
    [[nodiscard]] result<void> write_reserved(std::string_view key, const catalogue_write& what);
    // In the open change, whether the objects are hidden or not.
    [[nodiscard]] result<void> remove_expired(std::string_view key);
    [[nodiscard]] result<void> remove_moment(std::string_view key);
    [[nodiscard]] result<void> forget(std::span<const std::string_view> path, replica_id whose);
    // An error, with the remedy, unless all members can read `what`, which is of that format level.
    [[nodiscard]] result<void> check_readable(std::uint32_t level, const std::string& what) const;

private:
    using owned_place = std::pair<std::vector<std::string>, type_id>;

    // `op` has passed the checks that need no state.
    [[nodiscard]] result<void> write(operation&& op);

    // local_values.cpp
    // Writes what must come before `op`, and says in `op` whether it lies in a document.
    [[nodiscard]] result<void> prepare(operation& op);
    [[nodiscard]] result<void> take_sums(std::span<const std::string_view> path);
    [[nodiscard]] result<void> add_to_register(operation& op, const object* there);
    [[nodiscard]] result<void> create_document(const operation& op);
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

    const replica_options& options_;
    member_formats& formats_;
    const own_ids& ids_;
    const durability& durability_;
    const arbiter& arbiter_;
    history& history_;
    const first_state& first_state_;

    // Gives the URL of a configured peer that never answered; empty if there is none.
    std::function<std::string()> unmet_peer_;
    bool writes_reserved_ = false;
    bool ends_expired_ = false; // such a remove is not kept, whatever rules say
    // Keys with an expiry of which the open change took something away. They keep it if it fills them again.
    std::set<std::string, std::less<>> emptied_;
    byte_writer increment_; // of a register, while it is applied
};

} // namespace weft
