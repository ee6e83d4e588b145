#include "replica/links/membership.hpp"

#include "base/format_level.hpp"

#include <algorithm>

namespace weft {

membership::membership(const engine_options& options, step_context& step, const own_ids& ids,
                       const history& history, const initial_sync& initial_sync)
    : options_(options), step_(step), ids_(ids), history_(history), initial_sync_(initial_sync) {}

void membership::read_list() {
    catalogue_ = read_catalogue(history_.objects());
    has_list_ = catalogue_.exists;
    ++news_;
    stale_.fill(true);
    std::size_t only_dial = 0;
    std::size_t partial = 0;
    std::size_t metered = 0;
    for (const listed_member& one : catalogue_.members) {
        only_dial += one.what.url.empty() ? 1 : 0;
        partial += one.what.partial ? 1 : 0;
        metered += one.what.metered ? 1 : 0;
    }
    // Two partial members have no link with each other, unless there is no full member. A metered
    // member may have a single link.
    complete_mesh_ = catalogue_.shape.kind == plan_kind::mesh && only_dial < 2 &&
                     (partial < 2 || partial == catalogue_.members.size()) &&
                     (metered == 0 || catalogue_.members.size() <= 2);
    for (const removal& one : catalogue_.void_removals) {
        if (!reported_void_.insert(one.by).second) continue;
        step_.report(
            severity::warning, "member.stays",
            "'" + one.member + "' stays a member: the member that removed it, '" +
                history_.name_of(one.by.replica) +
                "', had itself been removed and did not know. If it should go, remove it again");
    }
}

void membership::take_list(const std::set<std::string>& holders, const std::set<std::string>& gone,
                           bool complete_mesh, bool knows, bool has_list) {
    catalogue_ = {};
    has_list_ = has_list;
    for (const std::string& name : holders) catalogue_.members.emplace_back().what.name = name;
    for (const std::string& name : gone) catalogue_.removals.push_back({name, {}, {}});
    complete_mesh_ = complete_mesh;
    knows_holders_ = knows;
    stale_.fill(false);
}

void membership::mark(stale what) {
    stale_[static_cast<std::size_t>(what)] = true;
    if (what == stale::plan) mark(stale::links);
}

std::vector<member> membership::planned_members() const {
    std::vector<member> out;
    out.reserve(catalogue_.members.size());
    for (const listed_member& one : catalogue_.members) out.push_back(one.what);
    return out;
}

void membership::begin_list() {
    begins_list_ = true;
    mark(stale::own_entry);
}

bool membership::follows_list() const {
    return catalogue_.exists || begins_list_ || !options_.join.empty();
}

bool membership::is_listed() const {
    return !initial_sync_.awaits() && catalogue_.find(options_.name) != nullptr;
}

bool membership::knows_members() const {
    if (initial_sync_.is_on_its_way()) return false;
    if (!options_.is_common()) return knows_holders_ && !initial_sync_.awaits();
    return options_.join.empty() || catalogue_.find(options_.name) != nullptr || is_removed();
}

std::vector<std::string> root_waits_for(const catalogue& list, const member_formats& formats) {
    if (!list.shape.has_root()) return {};
    std::vector<std::string> out = formats.known_below(tree_root_level);
    std::erase_if(out, [&](const std::string& name) { return list.find(name) == nullptr; });
    return out;
}

plan_shape followed_shape(const catalogue& list, const member_formats& formats) {
    plan_shape out = list.shape;
    if (!root_waits_for(list, formats).empty()) out.root = tree_root::waits;
    return out;
}

// ---- removals

bool membership::was_removed(const std::string& name, replica_id id,
                             std::span<const replica_id> before) const {
    return is_named(catalogue_.removals_of(name), name, id, before);
}

bool membership::is_named(std::span<const removal> all, const std::string& name, replica_id id,
                          std::span<const replica_id> before) const {
    const listed_member* entry = catalogue_.find(name);
    return std::any_of(all.begin(), all.end(), [&](const removal& one) {
        if (one.member != name) return false;
        auto is_any = [&](const auto& wanted) {
            return wanted(id) || std::any_of(before.begin(), before.end(), wanted);
        };
        bool anew = entry != nullptr && entry->returned != replica_id{} &&
                    one.known.at(entry->returned) == 0 &&
                    is_any([&](replica_id its) { return its == entry->returned; });
        return !anew && is_any([&](replica_id its) { return one.known.at(its) > 0; });
    });
}

bool membership::is_removed() const {
    return removed_at_ || was_removed(options_.name, ids_.id(), ids_.past());
}

void membership::learn_own_removal() {
    if (!std::exchange(removed_at_, step_.now)) step_.store_identity();
    step_.report_rate_limited(
        severity::error, "member.removed", options_.name,
        removal_of_member(options_.name).detail +
            (options_.rejoin
                 ? ". It has rejoined before: first move the files rejoin-* out of its directory"
                 : ""));
}

error removal_of_member(const std::string& name) {
    return {
        errc::wrong_cluster,
        "member '" + name +
            "' was removed from this cluster for good. What only it has stays in its "
            "directory. 'weft serve --rejoin --join URL' makes it a new member, and writes that "
            "again"};
}

} // namespace weft
