// What a writer asks a conflict_index before it replaces or copies concurrent values.
#include "replica/state/conflicts.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/restorable.hpp"

#include <algorithm>

namespace weft {

result<void> conflict_index::check_decidable(path_view path, type_id type,
                                             const register_store<value>& writes) const {
    if (!rules_.may_lack_function() || writes.size() < 2) return {};
    const auto found = conflict_at(path, type, writes);
    if (!found || !found->made.lacks_function) return {};
    const std::vector<sibling>& all = found->what.siblings;
    if (std::ranges::all_of(all, [&](const sibling& s) { return s.content == all[0].content; }))
        return {};
    const auto why = std::ranges::find(found->made.failed.rbegin(), found->made.failed.rend(),
                                       errc::incompatible, &error::code);
    return fail(errc::incompatible,
                weft::shown(path) + " has concurrent values that cannot be decided here (" +
                    why->detail + "). Use a replica that can decide them, or settle the conflict");
}

result<void> conflict_index::check_decidable(const keyspace& state, std::string_view key) const {
    if (!rules_.may_lack_function()) return {};
    for (const place& where : contested_in(state, key)) {
        const std::vector<std::string_view> path = path_views(where.path);
        const object* there = is_register(where.type.kind) ? state.find(path, where.type) : nullptr;
        if (there == nullptr) continue;
        if (auto may = check_decidable(path, where.type, *there->writes()); !may) return may;
    }
    return {};
}

bool conflict_index::waits(path_view path, type_id type,
                           const register_store<value>& writes) const {
    auto differs = [&](const auto& one) {
        return one.payload.content != writes.begin()->payload.content;
    };
    if (std::ranges::none_of(writes, differs)) return false;
    const auto found = conflict_at(path, type, writes);
    return found && found->waits();
}

result<void> check_restorable(const state_view& now, std::span<const std::string_view> replaced,
                              type_id type) {
    const conflict_index& all = now.conflicts;
    if (all.waiting() == 0 && !all.rules().may_lack_function()) return {};
    for (const conflict_index::place& where : all.at_and_below(replaced)) {
        const std::vector<std::string_view> path = path_views(where.path);
        type_id outermost =
            path.size() == replaced.size() ? where.type : container_of(path[replaced.size()]);
        if (outermost.kind == type_kind::list_objects && type.kind == type_kind::list)
            outermost = type;
        if (const auto open = all.in_memory().find(where); outermost == stored_type(type) &&
                                                           open != all.in_memory().end() &&
                                                           open->second.is_of_copies())
            return fail(errc::outdated,
                        shown(path) +
                            " has concurrent copies, and an undo would bring back all as one. "
                            "Settle the conflict first, or write without the undo_stack");
        const object* there = outermost == stored_type(type) && is_register(where.type.kind)
                                  ? now.objects.find(path, where.type)
                                  : nullptr;
        if (there == nullptr) continue;
        if (auto may = all.check_decidable(path, where.type, *there->writes()); !may) return may;
        if (all.waits(path, where.type, *there->writes()))
            return fail(
                errc::outdated,
                shown(path) +
                    " has concurrent values that wait for a person, and an undo would bring "
                    "back only one. Settle the conflict first, or write without the undo_stack");
    }
    return {};
}

} // namespace weft
