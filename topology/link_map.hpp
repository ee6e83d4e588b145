#pragma once
#include "topology/link_record.hpp"
#include "topology/shape.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// How a link_map reaches one member.
struct member_way {
    std::uint64_t nonce = 0; // of its process
    std::string via;         // the first member on the way; itself if it is linked
    std::uint32_t hops = 0;
    std::uint8_t lag = 0;            // the worst one on the way, as in stated_link
    std::uint64_t rules_version = 0; // as in stated_link
    bool is_edge = false;            // the same
    bool passes_edge = false;        // a partial or metered member relays on this way

    bool operator==(const member_way&) const = default;
};

// Which links a way may use.
enum class way_over : std::uint8_t {
    any_links,     // also blocked ones: the member is alive
    working_links, // changes reach the member
    no_edges,      // any links, but no partial or metered member relays
    wanted_links,  // the same, and one of its ends wants each link
};

// What a link_map reaches.
struct map_reach {
    std::map<std::string, member_way, std::less<>> members; // without the map's own member
    std::set<std::uint64_t> relays;  // the processes whose records were followed
    std::set<std::uint64_t> missing; // those whose records should be here, but are not
    std::multimap<std::string, std::uint64_t, std::less<>>
        stopped;                // processes that stopped cleanly
    bool meets_blocked = false; // some link is blocked
};

// A link in a link_map. It is valid until the map changes.
struct mapped_link {
    std::string_view stated_by; // a member whose record is here
    std::string_view peer;
    bool is_blocked = false;  // at either end
    bool is_unwanted = false; // by all ends that say so
    bool is_mutual = false;   // ways go on through `peer`, whose record states the link, too
};

// The links that work in a cluster, as one process knows them: its own record, and the newest records of
// other processes. A process is named by its nonce, so a restart needs no clock.
//
// A way starts at this process, and follows only the records of processes that it has reached. So the last
// record of a dead member does no harm: its living neighbours withdraw their links with it.
class link_map {
public:
    // A map that knows only this process.
    link_map(std::string name, std::uint64_t nonce);

    // The record of this process.
    [[nodiscard]] link_record& own() { return own_; }
    // The record of this process.
    [[nodiscard]] const link_record& own() const { return own_; }

    // The record of another process.
    struct entry {
        std::string name;
        link_record record;
        std::uint64_t source = 0; // the process from which its newest number came
        std::optional<std::int64_t> unused_since_ms = {};
    };
    // By nonce.
    [[nodiscard]] const std::map<std::uint64_t, entry>& records() const { return records_; }
    // Null if there is no record of that process.
    [[nodiscard]] const link_record* find(std::string_view name, std::uint64_t nonce) const;

    // Takes an update of that process's record from the neighbour `source`. An update that would exceed
    // limits::map_records_max or limits::map_links_max is passed over, and counts as known.
    link_record::outcome apply(const std::string& name, std::uint64_t nonce,
                               const record_update& update, std::uint64_t source);
    // Forgets the records that have not been `used` for limits::map_forget_ms, and gives their nonces.
    std::vector<std::uint64_t> forget_unused(const std::set<std::uint64_t>& used,
                                             std::int64_t now_ms);

    // The shortest ways to all members. Of equally short ones, that with the fewest partial or metered
    // members counts, and then that with the least lag.
    [[nodiscard]] map_reach reach(way_over links) const;
    // The links among this process and the members that it reaches over such links, each once.
    [[nodiscard]] std::vector<mapped_link> links(way_over which) const;
    // The working links among this process and the members that it reaches. Each is sorted, and so are all.
    [[nodiscard]] std::vector<planned_link> open_links() const;

    // Whether this process must send the record of `origin` to its neighbour that has the record `reader`.
    // If not, another neighbour of the reader does. Without this rule a change in a mesh of n members would
    // be sent n * n times.
    [[nodiscard]] bool serves(std::uint64_t origin, const link_record& reader) const;

    // Aborts the program if the map is inconsistent.
    void check_invariants() const;

private:
    [[nodiscard]] bool counts(std::string_view name, std::uint64_t nonce, const stated_link& link,
                              way_over links) const;

    std::string name_;
    std::uint64_t nonce_;
    link_record own_;
    std::map<std::uint64_t, entry> records_;
    std::size_t statements_ = 0; // in records_
};

} // namespace weft
