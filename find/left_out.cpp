#include "find/left_out.hpp"

#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace {

// What follows `name` and a slash in `path`.
std::optional<std::string_view> path_below(std::string_view path, std::string_view name) {
    if (!path.starts_with(std::string(name) + '/')) return std::nullopt;
    return path.substr(name.size() + 1);
}

bool has_device_written(const stored_fields& map, std::string_view path,
                        const conflict_index& writers) {
    return std::ranges::any_of(map.names(), [&](std::string_view name) {
        const auto rest = path_below(path, name);
        if (name != path && !rest) return false;
        const stored_fields::entry& field = *map.find(name);
        if (rest && field.key.type().kind == type_kind::map)
            return has_device_written(map.below(name, &field.value), *rest, writers);
        if (rest && field.key.type().kind == type_kind::list) {
            std::size_t position = 0;
            for (const stored_fields& element : map.list(name)) {
                const auto inner = path_below(*rest, std::to_string(position++));
                if (inner && !element.name().empty())
                    return has_device_written(element, *inner, writers);
            }
        }
        bool out = false;
        field.value.for_each_dot(
            [&](dot at) { out = out || is_device_name(writers.written_by(at).member); });
        return out;
    });
}

} // namespace

bool is_written_by_device(const frozen_state& state, std::string_view key, std::string_view field) {
    bool out = false;
    if (const auto record = state.find_map(key)) {
        record->with_fields([&](const stored_fields& all) {
            out = has_device_written(all, field, state.view().conflicts);
        });
    }
    return out;
}

result<void> check_left_out(const frozen_state& state, const unreadable_object& one) {
    if (one.is_expected || is_written_by_device(state, one.key, one.field)) return {};
    return fail(errc::wrong_type,
                one.why().detail +
                    ": correct that field, or pass a weft::result_gaps to get the other objects");
}

} // namespace weft
