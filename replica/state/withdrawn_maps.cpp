#include "replica/state/withdrawn_maps.hpp"

#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>

namespace weft {
namespace {

bool lacks_marked_field(const map_store& map, const map_store& marks) {
    return std::ranges::any_of(marks.children(), [&](const child_entry& mark) {
        if (mark.key.type().kind != type_kind::map)
            return first_live(map, mark.key.name()) == nullptr;
        const object* inner = map.find({mark.key.name(), {type_kind::map}});
        // A struct that is stored as one value may have taken the place of the map.
        return inner == nullptr || !inner->live()
                   ? first_live(map, mark.key.name()) == nullptr
                   : lacks_marked_field(inner->as<map_store>(), mark.value.as<map_store>());
    });
}

} // namespace

const object* marks_of_emptied(const object* map) {
    if (map == nullptr || !map->as<map_store>().may_hold(type_kind::map)) return nullptr;
    return map->as<map_store>().find({emptied_field, {type_kind::map}});
}

bool is_withdrawn(const object* map) {
    const object* marks = marks_of_emptied(map);
    return marks != nullptr && lacks_marked_field(map->as<map_store>(), marks->as<map_store>());
}

bool is_withdrawn(const field_view& field) {
    return field.type().kind == type_kind::map &&
           field.map().has({emptied_field, {type_kind::map}}) && is_withdrawn(&field.entry().value);
}

std::size_t next_emptied(const keyspace& state, std::span<const std::string_view> path,
                         std::size_t after) {
    for (std::size_t depth = after + 1; depth < path.size(); ++depth) {
        if (!is_object_name(path[depth - 1]) && container_of(path[depth]).kind == type_kind::map &&
            state.find_map_record(path.first(depth)).has({emptied_field, {type_kind::map}}))
            return depth;
    }
    return 0;
}

bool is_in_marks(std::span<const std::string_view> path) {
    return path.size() > 2 && std::ranges::count(path.subspan(2), emptied_field) > 0;
}

} // namespace weft
