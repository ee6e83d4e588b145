#pragma once
#include "crdt/sequence/sequence_target.hpp"
#include "replica/structs/member_tree.hpp"

#include <set>
#include <string>
#include <vector>

namespace weft {

// An element of the vector that is written.
struct planned_element {
    item_id item = no_item;  // that shows it now
    std::string object = {}; // its name; empty for a JSON value, and until a new one has a name
    const member_tree* before = nullptr; // null for a new element
    bool moves = true;                   // it needs a place in the list
    bool lacks_key = false;              // in the stored map
};

// Gives the elements their places, and the new ones their names. `leaving` are the items that the writer
// knew: those that do not stay where they are lose their places.
[[nodiscard]] result<void> arrange_elements(sequence_target& to, std::vector<planned_element>& plan,
                                            std::set<item_id> leaving);

} // namespace weft
