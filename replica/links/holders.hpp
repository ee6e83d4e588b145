#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/marks.hpp"
#include "replica/links/confirmations.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"
#include "replica/types/engine_options.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace weft {

// Owns what bundles said about members that have no link. Knows how much of this history the other members
// and the archive hold. So it decides for whom the log and older snapshots are kept.
class holders {
public:
    holders(const engine_options& options, const step_context& step, const durability& durability,
            const history& history, const marks& marks, const membership& membership, peers& peers,
            const sessions& sessions);

    [[nodiscard]] confirmations& of_full() { return confirmations_; }
    [[nodiscard]] const confirmations& of_full() const { return confirmations_; }

    // A bundle of that member says that the member has these operations.
    void note_brought(const std::string& member, const version_vector& has);
    // What a member is known to have: by its link, or by what it last sent.
    [[nodiscard]] result<version_vector> known_to(std::string_view member) const;
    // The operations that are durable at all members that get their log from here. That includes members that
    // are not configured and dialed us.
    [[nodiscard]] version_vector seen_by_all() const;
    // For a compaction: `seen_by_all` also counts these members, and an archive that has not answered yet.
    void keep_log_for(std::optional<std::set<std::string>> absent) { absent_ = std::move(absent); }
    [[nodiscard]] std::set<std::string> senders_of_bundles() const;
    // A text for people: who has not confirmed all of these operations.
    [[nodiscard]] std::string behind(const version_vector& floor) const;
    // The names of peers that fetch this snapshot, for people; empty if nobody does.
    [[nodiscard]] std::string fetchers_of(log_index snapshot) const;
    // What some other member, or the archive, has confirmed.
    [[nodiscard]] version_vector elsewhere() const;
    // The applied operations that this replica has not written.
    [[nodiscard]] version_vector of_others() const;
    // What would be lost with this machine: operations that no other member and no archive confirmed.
    [[nodiscard]] missing_part only_here() const;
    // What a member has confirmed to be on its disk.
    [[nodiscard]] version_vector confirmed_by(const std::string& member) const;

private:
    [[nodiscard]] bool members_may_return() const;
    [[nodiscard]] bool awaits_archive() const;

    const engine_options& options_;
    const step_context& step_;
    const durability& durability_;
    const history& history_;
    const marks& marks_;
    const membership& membership_;
    peers& peers_;
    const sessions& sessions_;

    confirmations confirmations_;
    std::map<std::string, version_vector, std::less<>> brought_by_;
    std::optional<std::set<std::string>> absent_;
};

} // namespace weft
