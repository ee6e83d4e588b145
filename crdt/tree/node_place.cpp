#include "crdt/tree/node_place.hpp"

#include "base/limits.hpp"
#include "crdt/json_array.hpp"

#include <optional>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t values_per_place = 3;

value stored_parent(const std::string& parent) {
    if (parent == tree_top) return 0;
    return parent == tree_trash ? value(1) : value(parent);
}

std::optional<std::string_view> parent_in(const value& stored) {
    if (stored == value(0)) return tree_top;
    if (stored == value(1)) return tree_trash;
    const auto id = stored.as_text();
    return id && id->size() <= limits::key_bytes_max && is_utf8(*id) ? id : std::nullopt;
}

std::optional<std::vector<value>> elements_in(const value& stored) {
    const auto text = stored.as_text();
    if (!text) return literal_elements_of_json(stored);
    const auto array = value::of_json(*text);
    return array ? literal_elements_of_json(*array) : std::nullopt;
}

} // namespace

value encode_places(std::span<const node_place> places) {
    WEFT_CHECK(places.size() <= places_max);
    std::vector<value> flat;
    flat.reserve(places.size() * values_per_place);
    for (const node_place& one : places) {
        flat.push_back(stored_parent(one.parent));
        flat.emplace_back(child_position_text(one.position));
        flat.emplace_back(one.rank);
    }
    const value array = json_array_of(flat);
    return array.as_json().value_or("[]");
}

std::vector<node_place> decode_places(const value& stored) {
    const auto flat = elements_in(stored);
    if (!flat || flat->size() > places_max * values_per_place ||
        flat->size() % values_per_place != 0)
        return {};
    std::vector<node_place> out;
    out.reserve(places_max);
    for (std::size_t at = 0; at < flat->size(); at += values_per_place) {
        const auto parent = parent_in((*flat)[at]);
        auto position = parse_child_position((*flat)[at + 1].as_text().value_or(""));
        const std::int64_t rank = (*flat)[at + 2].as_int().value_or(-1);
        if (!parent || !position || rank < 0 || rank > place_rank_max) return {};
        out.push_back({std::string(*parent), std::move(*position), rank});
    }
    return out;
}

} // namespace weft
