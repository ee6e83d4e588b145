#include "replica/trees/stored_places.hpp"

#include "base/bytes_text.hpp"
#include "base/reserved_key.hpp"
#include "base/unreadable_block.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/structs/stored_fields.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace weft {
namespace {

// No release writes a key that is not UTF-8, and an outline relies on that.
bool is_node(const scanned_object& one, const conflict_index& rules) {
    return one && one.type().kind == type_kind::map && is_shown(one, &rules) &&
           !is_reserved(one.key()) && is_utf8(one.key());
}

value places_of_node(const scanned_object& node, const conflict_index& rules) {
    std::optional<object> made;
    return places_in(node.fields([](std::string_view field) { return field == place_field; }, made),
                     node.key(), rules);
}

result<void> check_memory(std::string_view prefix, std::size_t nodes, const memory_budget* budget) {
    constexpr std::size_t node_bytes = 400; // while it is read; less than half of that stays
    const std::uint64_t needed = nodes * node_bytes;
    if (budget == nullptr || needed <= limits::small_outline_bytes) return {};
    const std::uint64_t left =
        budget->limit_bytes() - std::min(budget->limit_bytes(), budget->used_bytes());
    if (needed <= left) return {};
    return fail(errc::over_budget,
                "reading the " + std::to_string(nodes) + " nodes of the tree of '" +
                    std::string(prefix) + "' takes about " + rounded_bytes(needed) + ", and " +
                    rounded_bytes(left) +
                    " of the memory budget is left. Raise the budget, or delete records");
}

} // namespace

value places_in(const map_view& map, std::string_view key, const conflict_index& rules) {
    std::optional<unreadable_object> failure; // a field of another type has no places
    const stored_fields fields(map, {&key, 1}, rules.rules().empty() ? nullptr : &rules, failure);
    value made;
    const value* content = fields.value_of(place_field, {}, made);
    return content == nullptr ? value() : *content;
}

result<void> check_tree_size(std::string_view prefix, std::size_t nodes, std::size_t nodes_max) {
    if (nodes <= nodes_max) return {};
    return fail(errc::over_limit, "a tree may have " + std::to_string(nodes_max) +
                                      " nodes, and that of '" + std::string(prefix) +
                                      "' would have " + std::to_string(nodes) +
                                      ". Delete records, or use several prefixes");
}

result<outline> read_outline(const state_view& now, std::string_view prefix,
                             outline_limits most) try {
    if (!is_utf8(prefix)) return fail(errc::invalid_argument, "the prefix of a tree is not UTF-8");
    const std::size_t count = count_shown_keys(now, prefix, true);
    if (auto fits = check_tree_size(prefix, count, most.nodes_max); !fits)
        return fail(fits.error());
    if (auto fits = check_memory(prefix, count, most.budget); !fits) return fail(fits.error());
    std::vector<stored_node> nodes;
    nodes.reserve(count);
    for (scan_cursor at(now.objects, prefix, std::string(prefix) + '\xFF'); at; ++at) {
        if (is_node(*at, now.conflicts))
            nodes.push_back(
                {std::string(at->key().substr(prefix.size())), places_of_node(*at, now.conflicts)});
    }
    outline out;
    out.update(nodes);
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

result<void> read_nodes(const state_view& now, std::string_view prefix,
                        std::span<const std::string> ids, outline& tree) try {
    std::vector<stored_node> nodes;
    nodes.reserve(ids.size());
    for (const std::string& id : ids) {
        const scanned_object found =
            map_or_first(now.objects, std::string(prefix) + id, &now.conflicts);
        if (is_node(found, now.conflicts)) {
            nodes.push_back({id, places_of_node(found, now.conflicts)});
        } else {
            nodes.push_back({id, std::nullopt});
        }
    }
    tree.update(nodes);
    return {};
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace weft
