#pragma once
#include "replica/state/keyspace.hpp"
#include "replica/types/status.hpp"
#include "topology/members.hpp"
#include "topology/shape.hpp"
#include "transport/message.hpp"

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// A member that the catalogue lists.
struct listed_member {
    member what;            // for plans: `set` overrides `stated`
    member_settings stated; // by the member itself
    member_settings set;    // by an operator
    replica_id returned{};  // its id since it came back after a removal; 0: it never did
    std::uint32_t priority = default_priority; // in the election of the primary
    bool observer = false;                     // an observer is never the primary
    std::string http;                          // where programs reach it
    // The changes of the member's old directory that it wrote again under release 0.2.0, after a removal.
    version_vector rewritten;
    std::vector<std::string> stated_also; // its further addresses
    std::string service_url;              // as in engine_options

    // The addresses to dial after `what.url`. An operator's URL overrides them all.
    [[nodiscard]] std::span<const std::string> also() const {
        return set.url ? std::span<const std::string>() : stated_also;
    }
    [[nodiscard]] bool is_at(std::string_view url) const;
};

// Writes `content` into a field below a reserved key; with no content it deletes the field.
struct catalogue_write {
    std::vector<std::string> fields;
    std::optional<value> content;
};

// Who the members of the cluster are, and the plan that links them. It is replicated like any other data: a
// map under a reserved key.
//
//   id        drawn by the member that begins the list. If several did, the lowest id counts
//   members   one map each, by name. What a member states of itself and what an operator set are different
//             fields, so neither undoes the other
//   removed   a removal lists the replica ids that the member had. Under one of these it is refused; under a
//             new id it is a member again
//   plan      its fields are written in one change. So if two plans are set at the same time, one of them
//             holds whole
struct catalogue {
    bool exists = false; // somebody joined, or set a plan
    std::uint64_t id = 0;
    std::vector<listed_member> members; // by name
    std::vector<removal> removals;      // by name; a member may have several
    std::vector<removal> void_removals; // take_void says which
    plan_shape shape;

    [[nodiscard]] const listed_member* find(std::string_view name) const;
    [[nodiscard]] std::span<const removal> removals_of(std::string_view name) const;
    // Whether the member was removed, and has not come back.
    [[nodiscard]] bool is_gone(std::string_view name) const {
        return find(name) == nullptr && !removals_of(name).empty();
    }
};

// Takes the void removals out of `all`, and returns them. A removal is void if its author was removed, too,
// by a member that had not seen this removal. So if two members remove each other at the same time, both
// stay.
[[nodiscard]] std::vector<removal> take_void(std::vector<removal>& all);

[[nodiscard]] catalogue read_catalogue(const keyspace& state);
// A member's further addresses. They count only in one change with its `url`.
[[nodiscard]] catalogue_write write_of_also(const std::string& name,
                                            std::span<const std::string> urls);
[[nodiscard]] catalogue_write write_of_service(const std::string& name, const std::string& url);
// All ids that members drew for the list, also those that do not count.
[[nodiscard]] std::set<std::uint64_t> list_ids(const keyspace& state);

[[nodiscard]] catalogue_write write_of_id(std::uint64_t id);
[[nodiscard]] std::vector<catalogue_write> writes_of(const plan_shape& shape);
// With `by_itself` the member states these settings of itself; else an operator sets them.
[[nodiscard]] std::vector<catalogue_write> writes_of(const std::string& name,
                                                     const member_settings& what, bool by_itself);
// `known`: as in removal.
[[nodiscard]] std::vector<catalogue_write> removal_of(const std::string& name,
                                                      const version_vector& known);
// A member that was removed comes back, with this replica id.
[[nodiscard]] catalogue_write return_of(const std::string& name, replica_id as);

} // namespace weft
