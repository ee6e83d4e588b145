// The shortcut of an update that has edited one element of a long list.
#include "replica/state/shown_objects.hpp"
#include "replica/structs/merging.hpp"

namespace weft {

// With equal sizes the struct has left no fragment out, so positions agree.
bool narrow_to_element(const store_access& all, const object_path& map, std::size_t size,
                       std::size_t position, member_tree& before, member_tree& after) {
    if (after.is_whole || !after.former.empty() || after.type != type_id{} ||
        !is_surely_same_element(before.parts.front(), after.parts.front()))
        return false;
    std::string name;
    (void)all.read([&](const state_view& now) { // a transaction always reads
        const object_path list = map.child(after.name);
        const object_path::parts path(list);
        if (now.objects.types_at(path) != std::vector{type_id{type_kind::list}}) return;
        const list_content stored = content_of_list(now, path);
        if (stored.size() == size)
            name = stored.at(position).value_or(value()).as_object().value_or("");
    });
    if (name.empty()) return false;
    after.parts.front().name = std::move(name);
    after.is_one_element = true;
    return true;
}

} // namespace weft
