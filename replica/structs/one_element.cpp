// The shortcut of an update that has edited one element of a long list.
#include "replica/structs/merging.hpp"

namespace weft {

// With equal sizes the struct has left no fragment out, so positions agree.
bool narrow_to_element(const store_access& all, const object_path& map, std::size_t size,
                       std::size_t position, member_tree& before, member_tree& after) {
    const member_tree& was = before.parts.front();
    member_tree& is = after.parts.front();
    if (after.is_whole || !after.former.empty() || !is_surely_same_element(was, is)) return false;
    std::string name;
    (void)all.read([&](const state_view& now) { // a transaction always reads
        const object_path::parts path(map);
        std::optional<unreadable_object> failure;
        const stored_fields fields(now.objects.find_map(path), path, &now.conflicts, failure);
        const std::vector<stored_fields> stored =
            fields.is_empty() ? std::vector<stored_fields>() : fields.list(after.name);
        if (stored.size() != size) return;
        // Beside an equal element, the edit could also be a removal and an insertion.
        for (const std::size_t at : {position - 1, position + 1}) {
            if (at >= size) continue;
            const member_tree beside = after.read_element(stored[at], after);
            if (is_same_content(beside, was) || is_same_content(beside, is)) return;
        }
        name = stored[position].name();
    });
    if (name.empty()) return false;
    is.name = std::move(name);
    after.is_one_element = true;
    return true;
}

} // namespace weft
