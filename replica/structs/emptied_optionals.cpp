#include "replica/structs/emptied_optionals.hpp"

#include "base/limits.hpp"
#include "replica/state/withdrawn_maps.hpp"

#include <algorithm>
#include <span>

namespace weft {
namespace {

bool keeps_removes_in(const object& there, type_id type, const rules& all,
                      const object_path& path) {
    if (const auto* map = std::get_if<map_store>(&there.data())) {
        return std::ranges::any_of(map->children(), [&](const child_entry& one) {
            return one.value.live() &&
                   keeps_removes_in(one.value, one.key.type(), all, path.child(one.key.name()));
        });
    }
    const rule* by =
        is_register(type.kind) ? all.find_how(object_path::parts(path), type) : nullptr;
    return by != nullptr && by->keeps_removes;
}

// Adds a mark for each stored field that every writer of this struct writes, also an older one.
void add_marks(const stored_fields& map, const member_tree& of, const object_path& marks,
               std::vector<object_path>& out) {
    using form = member_tree::form;
    for (const member_tree& one :
         std::span(of.parts).first(of.what == form::choice ? 1 : of.parts.size())) {
        std::string_view name = one.name;
        for (const former_field* former : one.former) {
            if (!former->is_one_way() && map.find(former->name)) name = former->name;
        }
        const field_view there = map.find(name);
        if (!there || one.is_optional) continue;
        const object_path mark = marks.child(name);
        const object_path::parts parts(mark);
        if (std::span<const std::string_view>(parts).size() > limits::map_depth_max) return;
        if (one.is_whole || one.what == form::value || one.what == form::list) {
            out.push_back(mark);
        } else if (there.type().kind == type_kind::map && one.what != form::dictionary) {
            add_marks(map.below(name, there.map()),
                      one.defaults != nullptr ? one.defaults(one) : one, mark, out);
        }
    }
}

} // namespace

std::optional<std::vector<object_path>>
marks_for_emptying(const state_view& now, const object_path& above, const member_tree& member) {
    const object_path::parts parts(above);
    std::optional<unreadable_object> failure;
    const stored_fields around(now.objects.find_map(parts), parts, &now.conflicts, failure);
    const std::string_view name = around.name_in_use(member.name, member.former);
    const field_view there = around.find(name, {type_kind::map});
    std::vector<object_path> out;
    if (!there || there.type().kind != type_kind::map) return out;
    if (is_withdrawn(there)) return std::nullopt;
    const object_path map = above.child(name);
    const rules& all = now.conflicts.rules();
    if (!all.any_keeps_removes() || !keeps_removes_in(there.entry().value, there.type(), all, map))
        add_marks(around.below(name, there.map()), member.defaults(member),
                  map.child(emptied_field), out);
    return out;
}

} // namespace weft
