#include "crdt/sequence/list_edits.hpp"

#include "crdt/sequence/object_name.hpp"

#include <algorithm>
#include <numeric>
#include <set>

namespace weft {
namespace {

constexpr item_id unnamed_item{author_id{author_id_max}, UINT32_MAX};

// The items of the elements at these positions, and all other items that name the same objects.
std::vector<item_range> all_items_of(const list_content& list,
                                     std::span<const std::uint32_t> positions) {
    std::vector<item_range> out;
    auto add = [&](item_id item, std::string_view character) {
        std::uint64_t end = item.clock + (character.size() == 4 ? 2 : 1);
        if (!out.empty() && out.back().author == item.author && out.back().end == item.clock) {
            out.back().end = end;
        } else {
            out.push_back({item.author, item.clock, end});
        }
    };
    bool hides_any = list.size() != list.items().size().points;
    std::set<std::string_view> objects;
    for (std::uint32_t position : positions) {
        list.for_each(
            position, [&](item_id item, std::string_view character, const value* element) {
                auto name = hides_any && element != nullptr ? element->as_object() : std::nullopt;
                if (name) objects.insert(*name);
                if (!name) add(item, character);
                return false;
            });
    }
    for (const std::string_view name : objects) {
        for (const item_id item : list.items().items_naming(name)) add(item, {});
    }
    return out;
}

// Gives new names to the objects without content. An old one is inserted, too, and is not shown. But it
// appears if somebody writes into it concurrently, so that write is not lost.
result<void> insert_at_place(sequence_target& to, std::uint32_t place,
                             std::vector<value>& elements) {
    std::vector<value> empty;
    for (std::size_t at = 0; at < elements.size(); ++at) {
        auto name = elements[at].as_object();
        if (!name || !is_object_name(*name)) continue;
        if (item_in_object_name(*name) != unnamed_item) {
            if (to.has_content(*name)) continue;
            empty.push_back(elements[at]);
        }
        name_anew(to, elements, at);
    }
    empty.insert(empty.begin(), elements.begin(), elements.end());
    sequence::gap where = to.items().gap_at(place, &extent::points);
    item_run run;
    run.after = where.after;
    run.before = where.before;
    run.kind = item_kind::element;
    run.values = empty;
    return insert_in_gap(to, run);
}

} // namespace

value unnamed_object(std::uint8_t type) {
    return value::of_object(object_name(type, unnamed_item));
}

void name_anew(const sequence_target& to, std::span<value> elements, std::size_t at) {
    item_id item{to.author(), to.items().next_clock(to.author()) + at};
    elements[at] = value::of_object(
        object_name(type_in_object_name(elements[at].as_object().value_or("")), item));
}

result<void> rearrange(sequence_target& to, rearrangement& how) {
    std::vector<item_range> erased;
    std::vector<std::uint32_t> places;
    {
        const list_content list = to.content();
        erased = all_items_of(list, how.erased);
        for (const auto& [position, unused] : how.inserted)
            places.push_back(list.place_of(position));
    }
    // From the end on, so that the places in front stay what they are.
    for (auto each = how.inserted.rbegin(); each != how.inserted.rend(); ++each) {
        if (auto done = insert_at_place(to, places.back(), each->second); !done) return done;
        places.pop_back();
    }
    return erased.empty() ? result<void>() : to.erase(erased);
}

result<void> move_element(sequence_target& to, std::uint64_t from, std::uint64_t position) {
    const list_content list = to.content();
    if (std::uint64_t last = std::max(from, position); last >= list.size())
        return fail(errc::invalid_argument, "element " + std::to_string(last) +
                                                " is past the end of a list of " +
                                                std::to_string(list.size()) + ", counted from 0");
    value moved = list.at(from).value_or(value());
    if (!moved.as_object())
        return fail(errc::wrong_type,
                    "element " + std::to_string(from) +
                        " is a plain value, and two concurrent moves would double it; insert "
                        "values that must move as objects of type register");
    if (from == position) return {};
    rearrangement how;
    how.inserted[static_cast<std::uint32_t>(position + (position > from ? 1 : 0))] = {moved};
    how.erased = {static_cast<std::uint32_t>(from)};
    return rearrange(to, how);
}

result<void> reverse_elements(sequence_target& to) {
    std::vector<value> all = to.content().elements();
    if (all.size() < 2) return {};
    rearrangement how; // the last element stays
    how.inserted[static_cast<std::uint32_t>(all.size())].assign(all.rbegin() + 1, all.rend());
    how.erased.resize(all.size() - 1);
    std::iota(how.erased.begin(), how.erased.end(), 0U);
    return rearrange(to, how);
}

result<void> keep_if_empty(sequence_target& to, std::string_view object) {
    const sequence& items = to.items();
    if (!items.has_moved_objects() || to.has_content(object) ||
        items.is_shown(item_in_object_name(object)))
        return {};
    std::uint32_t place = items.size().points;
    for (const item_id item : items.items_naming(object))
        place = std::min(place, items.position_of(item).points);
    if (place == items.size().points) return {};
    std::vector<value> fresh{unnamed_object(type_in_object_name(object))};
    return insert_at_place(to, place, fresh);
}

} // namespace weft
