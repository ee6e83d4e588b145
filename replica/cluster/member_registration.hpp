#pragma once
#include "base/random.hpp"
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/initial_sync.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/addresses.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns what this replica states of itself in the list of members. Writes the list, and decides from when on
// this replica may do so.
class member_registration {
public:
    member_registration(const engine_options& options, random_generator& random, step_context& step,
                        const own_ids& ids, const durability& durability, history& history,
                        const initial_sync& initial_sync, local_changes& changes,
                        membership& membership, const peers& peers, const sessions& sessions,
                        addresses& addresses, const member_formats& formats);

    // Where programs reach this replica by HTTP, which it tells all members.
    void is_served_at(std::string url);
    // While the archive may have this member's lost cluster, no list begins here. It would keep that cluster
    // out.
    void wait_for_archive(bool waits);
    // Reads the list if it changed, and writes what the list lacks of this replica.
    void tick();
    [[nodiscard]] instant due() const;

    // The time from which this replica may write changes that no caller asked for. Never, while no link has
    // caught up.
    [[nodiscard]] instant writes_from() const;
    // The listed members, plus those that the next command will enter: this replica and the members linked
    // with it.
    [[nodiscard]] std::vector<member> members_to_be() const;
    // The entries that the list lacks of these members. `by_command`: an operator changes the list here.
    [[nodiscard]] std::vector<catalogue_write> missing_entries(bool by_command);
    // In the open change.
    [[nodiscard]] result<void> write_catalogue(std::span<const catalogue_write> writes);
    // An error until this replica has reached its cluster: a list of its own would keep it out.
    [[nodiscard]] result<void> check_joined() const;
    // Whether another member, a device or an archive reads what this replica stores.
    [[nodiscard]] bool has_readers() const;

private:
    void read_list();
    [[nodiscard]] bool enlist();
    [[nodiscard]] std::vector<catalogue_write> own_entry();
    [[nodiscard]] bool lacks(const session& s) const;
    void replace_old_name(std::vector<catalogue_write>& writes);

    const engine_options& options_;
    random_generator& random_;
    step_context& step_;
    const own_ids& ids_;
    const durability& durability_;
    history& history_;
    const initial_sync& initial_sync_;
    local_changes& changes_;
    membership& membership_;
    const peers& peers_;
    const sessions& sessions_;
    addresses& addresses_;
    const member_formats& formats_;

    std::string own_http_;
    bool waits_for_archive_ = false;
    instant enlists_at_; // this replica's entry is not written before this time
};

} // namespace weft
