// What local_changes does about the marks of emptied optional structs: replica/state/withdrawn_maps.hpp.
#include "replica/history/local_changes.hpp"
#include "replica/state/withdrawn_maps.hpp"

namespace weft {

// Whoever writes here has seen the removal, so the map is what they make of it.
result<void> local_changes::remove_marks_above(std::span<const std::string_view> path) {
    std::size_t depth = is_in_marks(path) ? 0 : next_emptied(history_.objects(), path);
    for (; depth > 0; depth = next_emptied(history_.objects(), path, depth)) {
        std::vector<std::string_view> marks(path.begin(), path.end());
        marks.resize(depth);
        marks.push_back(emptied_field);
        if (auto done = apply(operation_at(marks, type_kind::map, action::remove)); !done)
            return done;
    }
    return {};
}

result<void> local_changes::remove_fragment(std::uint64_t wall_ms,
                                            const std::vector<std::string>& map) {
    std::vector<std::string_view> path = path_views(map);
    const object* there = history_.state().find(path, {type_kind::map});
    if (!is_withdrawn(there)) return {};
    std::vector<child_key> fields;
    for (const child_entry& one : there->as<map_store>().children()) {
        if (one.value.live()) fields.push_back(one.key);
    }
    path.emplace_back();
    removes_fragment_ = true;
    auto made = make(wall_ms, [&]() -> result<void> {
        for (const child_key& one : fields) {
            path.back() = one.name();
            operation removal = operation_at(path, one.type().kind, action::remove);
            removal.type = one.type();
            if (auto done = apply(std::move(removal)); !done) return done;
        }
        return {};
    });
    removes_fragment_ = false;
    return made;
}

} // namespace weft
