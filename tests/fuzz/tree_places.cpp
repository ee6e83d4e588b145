#include "base/check.hpp"
#include "crdt/tree/outline_edits.hpp"
#include "tests/fuzz/targets.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace weft::fuzz {

// Each line is the id of a node, which is one letter, and then its stored places.
void places(byte_view data) {
    outline kept;
    std::map<std::string, weft::value> newest;
    for (std::string_view rest = as_text(data); !rest.empty();) {
        const std::string_view line = rest.substr(0, rest.find('\n'));
        rest.remove_prefix(std::min(rest.size(), line.size() + 1));
        if (line.empty() || !is_utf8(line.substr(0, 1))) continue;
        const stored_node one{std::string(line.substr(0, 1)), weft::value(line.substr(1))};
        const std::vector<node_place> read = decode_places(one.places.value());
        WEFT_CHECK(decode_places(encode_places(read)) == read);
        kept.update({&one, 1});
        newest[one.id] = one.places.value();
    }
    kept.check_invariants();
    std::vector<stored_node> all;
    all.reserve(newest.size());
    for (const auto& [id, content] : newest) all.push_back({id, content});
    outline fresh;
    fresh.update(all);
    WEFT_CHECK(fresh == kept);

    // Whatever the positions are, a new node gets the index that it was given.
    const std::size_t index = data.size() % (kept.order().child_count(tree_top) + 1);
    planned_position room = plan_position(kept, "new", tree_top, index, replica_id{1});
    room.renumbered.push_back({"new", room.position});
    for (const child_node& one : room.renumbered) {
        const stored_node placed{
            one.id, encode_places(std::vector<node_place>{{std::string(tree_top), one.position}})};
        fresh.update({&placed, 1});
    }
    for (const place_write& one : plan_settling(kept)) {
        const stored_node settled{one.id, encode_places(one.places)};
        if (std::ranges::count(room.renumbered, one.id, &child_node::id) == 0)
            fresh.update({&settled, 1});
    }
    WEFT_CHECK(fresh.order().index_of(fresh.entry_of("new").value()) == index);
}

} // namespace weft::fuzz
