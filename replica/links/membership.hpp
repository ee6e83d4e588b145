#pragma once
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <array>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// What has to be worked out again, because the list of members or a link changed.
enum class stale : std::uint8_t {
    own_entry, // what the list says of this replica: member_registration
    plan,      // which members this replica should be linked with: neighbours; implies `links`
    count,     // which peers count as members: neighbours, together with `links`
    links,     // whom this replica dials, and what it asks for on each link: neighbours
    map,       // what follows from the map of links: neighbours, also with `links`
};

// Owns the list of members as this replica last read it from the state. Tracks which results derived from the
// list are stale. Says who is a member, and who was removed.
class membership {
public:
    membership(const engine_options& options, step_context& step, const own_ids& ids,
               const history& history, const initial_sync& initial_sync);

    void read_list();
    // An area has no list of its own: its members are its holders. `knows` is what knows_members says.
    void take_list(const std::set<std::string>& holders, const std::set<std::string>& gone,
                   bool complete_mesh, bool knows, bool has_list);
    [[nodiscard]] const catalogue& listed() const { return catalogue_; }
    // Whether the cluster has a list. Unlike `listed().exists`, this also holds in an area.
    [[nodiscard]] bool has_list() const { return has_list_; }
    // All listed members, for plans.
    [[nodiscard]] std::vector<member> planned_members() const;
    // Whether the plan links every two members.
    [[nodiscard]] bool complete_mesh() const { return complete_mesh_; }

    // A peer wants to join: this replica begins the list.
    void begin_list();
    [[nodiscard]] bool begins_list() const { return begins_list_; }
    // Whether the cluster has a list, or is about to have one.
    [[nodiscard]] bool follows_list() const;
    // Whether the list has this replica, and the state of its cluster is here.
    [[nodiscard]] bool is_listed() const;
    // Whether this replica knows how many members there are. A joining replica knows it once the list is here
    // and names this replica. A replica that started empty does not know it while a peer's state is on its
    // way.
    [[nodiscard]] bool knows_members() const;

    // `before` are earlier ids of the replica `id`.
    [[nodiscard]] bool was_removed(const std::string& name, replica_id id,
                                   std::span<const replica_id> before) const;
    // Whether one of the removals in `all` names that replica, by its id or by an earlier one. A replica that
    // came back under the same name after the removal is not named, though it may spend the removed one's
    // rights.
    [[nodiscard]] bool is_named(std::span<const removal> all, const std::string& name,
                                replica_id id, std::span<const replica_id> before) const;
    // Whether the list, or a peer, says that this replica was removed.
    [[nodiscard]] bool is_removed() const;
    // An earlier process was told so. That only makes writes warn, until a peer answers.
    void remember_removal(bool was_notified) { remembers_removal_ = was_notified; }
    [[nodiscard]] bool remembers_removal() const { return remembers_removal_; }
    [[nodiscard]] bool knows_removal() const { return remembers_removal_ || is_removed(); }
    void learn_own_removal();
    // When this replica last heard that it was removed.
    [[nodiscard]] const std::optional<instant>& removed_at() const { return removed_at_; }

    void mark(stale what);
    [[nodiscard]] bool is_stale(stale what) const { return stale_[static_cast<std::size_t>(what)]; }
    // As is_stale, and clears the mark: the caller recomputes the result.
    [[nodiscard]] bool take(stale what) {
        return std::exchange(stale_[static_cast<std::size_t>(what)], false);
    }
    // For the election of a primary. This number grows when the list or a link may have changed.
    [[nodiscard]] std::uint64_t news() const { return news_; }
    void note_news() { ++news_; }

private:
    const engine_options& options_;
    step_context& step_;
    const own_ids& ids_;
    const history& history_;
    const initial_sync& initial_sync_;

    catalogue catalogue_;
    bool has_list_ = false;
    bool complete_mesh_ = true;
    bool begins_list_ = false;
    bool knows_holders_ = true;
    std::optional<instant> removed_at_;
    bool remembers_removal_ = false;
    std::set<dot> reported_void_; // removals that were reported as void
    std::array<bool, 5> stale_{true, false, false, false, false};
    std::uint64_t news_ = 0;
};

// The listed members whose release is too old for the root of the tree. Empty if the plan has no root.
[[nodiscard]] std::vector<std::string> root_waits_for(const catalogue& list,
                                                      const member_formats& formats);
// The shape that members follow now: the listed one, whose root may still wait.
[[nodiscard]] plan_shape followed_shape(const catalogue& list, const member_formats& formats);

// What a member that was removed is told, with the remedy.
[[nodiscard]] error removal_of_member(const std::string& name);

} // namespace weft
