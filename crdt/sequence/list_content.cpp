#include "crdt/sequence/list_content.hpp"

#include "crdt/sequence/object_name.hpp"

#include <algorithm>

namespace weft {

bool is_moved(item_id item, const value* element) {
    auto name = element == nullptr ? std::nullopt : element->as_object();
    return name && is_object_name(*name) && item_in_object_name(*name) != item;
}

list_content::list_content(const sequence& items,
                           const std::function<bool(std::string_view)>& has_content,
                           std::optional<objects_version> version)
    : items_(&items) {
    if (!items.has_moved_objects()) return;
    items.moved().check(version, [&](std::string_view name) {
        std::vector<item_id> all = items.items_naming(name);
        const bool is_shown = has_content(name);
        if (is_shown && all.size() == 1) return false;
        if (!is_shown) std::erase(all, item_in_object_name(name));
        const auto first = static_cast<std::ptrdiff_t>(hidden_.size());
        for (const item_id item : all) hidden_.push_back(items.position_of(item).points);
        if (is_shown) hidden_.erase(std::min_element(hidden_.begin() + first, hidden_.end()));
        return true;
    });
    std::ranges::sort(hidden_);
}

std::uint32_t list_content::place_of(std::uint32_t position) const {
    std::uint32_t place = position;
    for (auto at = hidden_.begin(); at != hidden_.end() && *at <= place; ++at) ++place;
    return place;
}

std::uint32_t list_content::position_of(std::uint32_t place) const {
    return place -
           static_cast<std::uint32_t>(std::ranges::lower_bound(hidden_, place) - hidden_.begin());
}

std::optional<value> list_content::at(std::uint64_t position) const {
    std::optional<value> out;
    if (position >= size()) return out;
    for_each(static_cast<std::uint32_t>(position),
             [&](item_id, std::string_view character, const value* element) {
                 out = element == nullptr ? value(character) : *element;
                 return false;
             });
    return out;
}

std::vector<value> list_content::elements() const {
    std::vector<value> out;
    out.reserve(size());
    for_each(0, [&](item_id, std::string_view character, const value* element) {
        out.push_back(element == nullptr ? value(character) : *element);
        return true;
    });
    return out;
}

} // namespace weft
