#include "recovery/archive/revert_planner.hpp"

#include "recovery/archive/revert_keys.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/rival_copies.hpp"

#include <set>

namespace weft {

void revert_planner::plan(const std::string& key, const keyspace& now, undo_plan& out) const {
    if (undoes && earlier.is_undone(key)) return;
    const bool has_left = is_emptied_by_move(begun, key); // that counts as deleted
    // A key that was begun anew keeps its own expiry, and gets nothing back that would have expired.
    bool is_anew = only_deleted && is_there(begun, key) && !has_left;
    if (is_anew && then.moment_of(key) <= started_ms) return;
    std::set<type_id> types;
    for (const keyspace* state : {&then, &begun}) {
        const auto& children = state->root_of(key).children();
        for (auto at = children.lower_bound(child_ref{key, before_all_types});
             at != children.end() && at->key.name() == key; ++at)
            types.insert(at->key.type());
    }
    std::size_t first = out.steps.size();
    for (type_id type : types) {
        auto find = [&](const keyspace& in) -> const object* {
            const object* found = in.root_of(key).children().find(child_ref{key, type});
            return found == nullptr ? nullptr : &found->unhidden();
        };
        const object* at_begin = find(begun);
        bool survived = at_begin != nullptr && at_begin->live() && !earlier.is_deleted(key, type);
        if (only_deleted && survived && !has_left) continue;
        if (undoes && earlier.came_back(key, type)) continue;
        make_undo_plan({key}, type,
                       {find(then), at_begin, find(now), &then.root_of(key), &now.root_of(key)},
                       begun_at, rules, out, only_deleted, past);
    }
    refuse_doubled(key, first, out);
    bool moved = then.moment_of(key) != begun.moment_of(key) && !only_deleted;
    if (!is_anew && (moved || out.steps.size() > first))
        add_way_of_expiry(key, then, begun, now, first, out);
}

void revert_planner::refuse_doubled(const std::string& key, std::size_t first_step,
                                    undo_plan& out) const {
    const copy_index::rival_map& all = then_copies.rivals();
    for (auto at = all.lower_bound({{key}, conflict_index::whole_name});
         at != all.end() && at->first.path.front() == key; ++at) {
        const conflict_index::place& where = at->first;
        if (standing_copies(then, where, at->second).size() < 2) continue;
        const auto inside = std::ranges::remove_if(
            out.steps.begin() + static_cast<std::ptrdiff_t>(first_step), out.steps.end(),
            [&](const back_step& one) {
                return std::ranges::mismatch(where.path, one.path).in1 == where.path.end();
            });
        if (inside.empty()) continue;
        out.steps.erase(inside.begin(), inside.end());
        out.impossible.push_back(to_string(where.type) + " " + shown(path_views(where.path)) +
                                 " (it had concurrent copies)");
    }
}

void revert_planner::preview(const std::string& key, engine_port& area, undo_plan& out) const {
    const std::size_t known = out.impossible.size();
    plan(key, begun, out);
    if (!undoes || out.impossible.size() == known) return;
    undo_plan present;
    area.with_state([&](locked_state& now) { plan(key, now.objects(), present); });
    out.impossible.resize(known);
    out.impossible.append_range(present.impossible);
}

} // namespace weft
