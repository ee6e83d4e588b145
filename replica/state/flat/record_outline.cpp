#include "replica/state/flat/record_outline.hpp"

#include "base/check.hpp"
#include "replica/state/paging/part_inserter.hpp"

#include <algorithm>

namespace weft {
namespace {

// A set comes as a partial one, and residence_of has to judge the other objects that are left out here.
bool is_plain_part(type_id type, const object& leaf) {
    if (type.kind == type_kind::remove_wins_map) return true; // creations never count as live
    if (is_set(type.kind) || leaf.summed() != nullptr || !leaf.live()) return false;
    if (const auto* writes = leaf.writes()) return writes->size() == 1;
    const auto* list = std::get_if<sequence_store>(&leaf.data());
    return list == nullptr || (list->items().is_whole() && !list->items().has_moved_objects());
}

// Only a list shares its name, with its objects.
bool may_follow(const child_key& before, const child_ref& next) {
    const int order = compare_names(before.name(), next.name);
    return order < 0 || (order == 0 && before.type().kind == type_kind::list &&
                         next.type.kind == type_kind::list_objects);
}

object_weight weigh_outline(const path_hash& above, const outline_entry& one) {
    const path_hash here = above.child(one.key.name(), one.key.type());
    object_weight out = one.size == 0 ? weigh(here, one.value) : object_weight();
    for (const outline_entry& child : one.children) out.add(weigh_outline(here, child));
    out.state_bytes += here.entry_bytes;
    return out;
}

} // namespace

[[gnu::flatten]] bool record_outline::add(std::span<const std::string_view> path, type_id type,
                                          object& fragment) {
    const std::size_t maps = path.size() - 1;
    auto name_at = [&](std::size_t at) {
        return child_ref{path[at], at == maps ? type : container_of(path[at + 1])};
    };
    if (name_at(0).type.kind != type_kind::map || !is_plain_part(type, fragment)) return false;
    std::size_t at = empty() ? 0 : 1;
    while (at < std::min(depth_, maps) && child_less::equal(levels_[at].back().key, name_at(at)))
        ++at;
    if (at > 0 && !may_follow(levels_[at].back().key, name_at(at))) return false;
    auto append = [&](std::size_t level, object&& content) {
        if (level > 0) ++levels_[level - 1].back().size;
        levels_[level].emplace_back(child_key(name_at(level)), std::move(content));
    };
    for (; at < maps; ++at) append(at, {});
    append(maps, std::move(fragment));
    depth_ = maps;
    kinds_ |= 1U << static_cast<unsigned>(type.kind);
    return true;
}

void record_outline::finish() {
    for (std::size_t at = 1; at < levels_.size() && !levels_[at].empty(); ++at) {
        std::span<const outline_entry> left = levels_[at];
        for (outline_entry& one : levels_[at - 1]) {
            one.children = left.first(one.size);
            left = left.subspan(one.size);
        }
    }
}

object_weight record_outline::weight() const { return weigh_outline({}, top()); }

void record_outline::move_to(part_inserter& into) {
    std::array<std::string_view, path_parts_max> path;
    std::array<std::size_t, path_parts_max> moved{};
    auto move_next = [&](this const auto& self, std::size_t at) -> void {
        outline_entry& one = levels_[at][moved[at]++];
        path[at] = one.key.name();
        if (one.size == 0)
            WEFT_CHECK(into.add(std::span(path).first(at + 1), one.key.type(), one.value));
        for (std::size_t child = 0; child < one.size; ++child) self(at + 1);
    };
    if (!empty()) move_next(0);
}

[[gnu::flatten]] void record_outline::clear() {
    for (std::size_t at = 0; at < levels_.size() && !levels_[at].empty(); ++at) levels_[at].clear();
    depth_ = 0;
    kinds_ = 0;
}

} // namespace weft
