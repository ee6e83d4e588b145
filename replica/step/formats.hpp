#pragma once
#include "base/env.hpp"
#include "base/format_level.hpp"
#include "base/limits.hpp"
#include "replica/state/change.hpp"
#include "replica/state/keyspace.hpp"

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace weft {

// Owns which format level each member of the cluster reads, linked or not, and which level the data holds.
//
//   known members   the members whose changes are here, under the name of their newest incarnation. Also
//                   those that said Hello to this replica, or to another that passes the news on
//   sources         each member states its own level. If its release states none, the replicas linked with it
//                   state level 1 for it. Statements travel with Hello and Heartbeat
//   doubt           a member of which nothing is stated reads level 1. If the data is of a higher level,
//                   writes do not wait for it. That guess is told to nobody, and the member stays counted
//   uncounted       a special level: writes do not wait for such a member. It is stated for a member that an
//                   operator took out, for one that is too old for what the data holds already, and for an
//                   old program that was started empty among members of newer releases
//   search          releases that state no level kept no list of their peers. So a replica that opens such a
//                   directory states for a while that an unknown peer may read level 1 only. Other members
//                   drop that statement after the same time, because the searching process may have ended
class member_formats {
public:
    static constexpr std::uint32_t uncounted = UINT32_MAX;
    // A peer that lost its link to an ended process dials again within this time.
    static constexpr std::int64_t search_ms = std::int64_t{limits::backoff_ms_max} + 1'000;

    // `kept` is what was known in an earlier life of the process. `searches`: see above.
    void start(std::string self, std::span<const member_format> kept, bool searches = false);
    // In an area: all who hold one read `areas_level`. Nothing is learned here.
    void leave_to_member() { of_area_ = true; }
    // In an area: the members that read `areas_level` and no more, as the member's core knows them.
    void follow(std::vector<std::string> older) { older_holders_ = std::move(older); }

    // Notes the member behind a replica id whose changes are here. May be called again for the same id.
    void know(replica_id id, const incarnation& who);

    // What a peer knows; says whether it is news.
    [[nodiscard]] bool learn(std::span<const member_format> stated);
    // A peer said Hello and stated no level; says whether that is news.
    [[nodiscard]] bool meet_silent(const std::string& member);
    // That member is uncounted from now on; says whether that is news.
    bool leave_out(const std::string& member);
    [[nodiscard]] bool searches() const { return searches_; }
    void end_search();
    // Whether a search is stated under that name, and no member.
    [[nodiscard]] static bool is_search(std::string_view name);
    // Ends the searches of others that had their time; says whether that is news.
    [[nodiscard]] bool let_searches_lapse(instant now);
    [[nodiscard]] instant next_lapse() const { return next_lapse_; }
    // An operator took that member out: it becomes uncounted, and so does its search. True if either was
    // counted.
    [[nodiscard]] bool remove(const std::string& member);

    // The known members that cannot read what is of that level, in order.
    [[nodiscard]] std::vector<std::string> unable_to_read(std::uint32_t level) const;
    // Whether that list is empty. O(1) while nothing was learned.
    [[nodiscard]] bool all_read(std::uint32_t level);
    // Those of that list whose level is stated. After a restore, all are only guessed to read less. That
    // guess may refuse a write, but must never make a member count less, or a write mean less.
    [[nodiscard]] std::vector<std::string> known_below(std::uint32_t level) const;
    [[nodiscard]] bool knows_one_below(std::uint32_t level) const {
        return !known_below(level).empty();
    }
    // All known members but this one that are not uncounted, in order.
    [[nodiscard]] std::vector<std::string> counted() const;
    // incompatible, with the remedy, if a known member cannot read `what`, which is of that level.
    // outdated: such a member may come back, and it is known soon.
    [[nodiscard]] result<void> check_readable(std::uint32_t level, std::string_view what) const;
    // All statements, or those that are newer than a revision: to be told and kept.
    [[nodiscard]] std::vector<member_format> stated(std::uint64_t since = 0) const;
    // The statements for a Hello. The peer learns from them what this replica reads. So an uncounted replica
    // states its real level, with so low a version that the statement replaces no other.
    [[nodiscard]] std::vector<member_format> stated_in_hello() const;
    // Grows with each new statement. It tells whether a peer has been told all of them.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }

    // The highest level of what the data holds. It is looked for only where some member reads less.
    [[nodiscard]] std::uint32_t held_level(const keyspace& state);
    void hold(std::span<const operation> applied);
    void may_hold(std::uint32_t level) { knows_held_ = knows_held_ && level <= held_; }
    void hold_other_state() {
        knows_held_ = false;
        too_old_checked_at_ = 0;
    }
    // Makes the members uncounted that cannot read what the data holds. True if one of them was counted
    // before.
    [[nodiscard]] bool leave_out_too_old(const keyspace& state, bool holds_level_4);

private:
    struct knowledge {
        std::uint32_t level = 1;
        std::uint64_t version = 0;  // 0: nothing is stated
        std::uint64_t revision = 0; // with which this became known
        instant lapses;             // the statement about a search, once that is known
        bool wrote = false;         // changes of the member are here
        bool passed_over = false;   // nothing is stated, and level 1 is too old for the data
        std::size_t newest = 0;     // how many of its incarnations have no successor
    };
    // The other members below that level, also those that are passed over.
    [[nodiscard]] std::vector<std::string> below(std::uint32_t level) const;
    void state_own();
    void take(knowledge& member, std::uint32_t level, std::uint64_t version);
    // The name under which the search of a member is stated.
    [[nodiscard]] static std::string readers_at(const std::string& member);

    std::string self_;
    std::map<std::string, knowledge> members_;
    std::map<replica_id, std::string> names_;
    std::set<replica_id> replaced_; // ids that another id names as its predecessor
    std::uint64_t revision_ = 1;
    bool own_level_corrected_ = false; // see state_own
    bool searches_ = false;
    bool of_area_ = false;
    std::optional<std::uint32_t>
        lowest_level_; // of the others; nothing if it has to be found again
    std::vector<std::string> older_holders_;
    instant next_lapse_ = instant::never();
    std::uint64_t lapses_checked_at_ = 0; // a revision; see let_searches_lapse
    std::uint32_t held_ = 1;              // as held_level, if `knows_held_`
    bool knows_held_ = false;
    bool held_level_4_ = false;            // when leave_out_too_old looked last
    std::uint64_t too_old_checked_at_ = 0; // a revision; see leave_out_too_old
};

// The format level that a release must have to read this.
[[nodiscard]] std::uint32_t level_of_object(const operation& op); // whatever is written to it
[[nodiscard]] std::uint32_t level_of(const operation& op);
[[nodiscard]] std::uint32_t level_of(std::span<const operation> all);
[[nodiscard]] std::uint32_t level_in(const map_store& state);
// Whether a member of that level reads the run. From `types_level` on, the run's header decides.
[[nodiscard]] bool is_readable(byte_view run, std::uint32_t level);

} // namespace weft
