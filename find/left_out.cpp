#include "find/left_out.hpp"

#include "replica/api/untyped.hpp"
#include "replica/types/devices.hpp"

namespace weft {
namespace {

// What follows `name` and a slash in `path`.
std::optional<std::string_view> path_below(std::string_view path, std::string_view name) {
    if (!path.starts_with(std::string(name) + '/')) return std::nullopt;
    return path.substr(name.size() + 1);
}

void add_writers(field_writers& to, const stored_fields& map, std::string_view path,
                 const conflict_index& names) {
    for (const std::string_view name : map.names()) {
        const auto rest = path_below(path, name);
        if (name != path && !rest) continue;
        const field_view field = map.find(name);
        if (rest && field.type().kind == type_kind::map) {
            add_writers(to, map.below(name, field.map()), *rest, names);
            continue;
        }
        if (field.type().kind == type_kind::list) {
            std::size_t position = 0;
            for (const stored_fields& element : map.list(name)) {
                const auto inner = rest ? path_below(*rest, std::to_string(position++)) : rest;
                if (element.name().empty()) continue; // a value, which the list itself holds
                if (inner) return add_writers(to, element, *inner, names);
                if (rest) continue;
                for (const std::string_view part : element.names())
                    add_writers(to, element, part, names);
            }
        }
        field.entry().value.for_each_dot([&](dot at) {
            (is_device_name(names.written_by(at).member) ? to.has_device : to.has_member) = true;
        });
    }
}

} // namespace

result<field_writers> writers_of(const object_scope& in, std::string_view key,
                                 std::string_view field) {
    field_writers out;
    auto was_read = in.untyped(key).inspect([&](const state_view& now,
                                                std::span<const std::string_view> path) {
        std::optional<unreadable_object> ignored;
        const object* map = now.objects.find(path, {type_kind::map});
        add_writers(out, stored_fields(map, path, &now.conflicts, ignored), field, now.conflicts);
    });
    return was_read ? result<field_writers>(out) : fail(was_read.error());
}

result<void> check_left_out(const frozen_state& state, const unreadable_object& one) {
    if (one.is_expected) return {};
    const auto writers = writers_of(state, one.key, one.field);
    if (!writers) return fail(writers.error());
    if (writers->has_device) return {};
    return fail(errc::wrong_type,
                one.why().detail +
                    ": correct that field, or pass a weft::result_gaps to get the other objects");
}

} // namespace weft
