#include "replica/structs/planned_elements.hpp"

#include "crdt/sequence/list_edits.hpp"
#include "crdt/sequence/object_name.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace weft {

result<void> arrange_elements(sequence_target& to, std::vector<planned_element>& plan,
                              std::set<item_id> leaving) {
    std::map<item_id, std::uint32_t> position_of;
    to.content().for_each(0, [&](item_id item, std::string_view, const value*) {
        position_of.emplace(item, position_of.size());
        return true;
    });
    rearrangement how;
    std::vector<std::tuple<planned_element*, std::uint32_t, std::size_t>> inserted;
    std::uint32_t next = 0; // the position behind the last element that stays
    for (planned_element& one : plan) {
        if (one.before != nullptr && one.item == no_item) continue; // somebody has deleted it
        // A moved element that has become empty is not shown any more.
        if (auto there = position_of.find(one.item); !one.moves && there != position_of.end()) {
            next = there->second + 1;
            leaving.erase(one.item);
            continue;
        }
        std::vector<value>& row = how.inserted[next];
        inserted.emplace_back(&one, next, row.size());
        static const value unnamed = unnamed_object(static_cast<std::uint8_t>(type_kind::map));
        row.push_back(one.object.empty() ? unnamed : value::of_object(one.object));
    }
    for (item_id item : leaving) {
        if (auto there = position_of.find(item); there != position_of.end())
            how.erased.push_back(there->second);
    }
    std::ranges::sort(how.erased);
    auto done = how.inserted.empty() ? to.create() : result<void>();
    if (done) done = rearrange(to, how);
    for (auto [one, position, index] : inserted)
        one->object = how.inserted[position][index].as_object().value_or("");
    return done;
}

} // namespace weft
