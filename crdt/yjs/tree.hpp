#pragma once
#include "crdt/yjs/store.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft::yjs {

// A document as Yjs shows it: its shared types, with their items in order. Deleted items are left out, and so
// are those that build on a missing one.
struct tree {
    struct entry {
        content kind{};
        std::uint64_t length = 0;
        std::string body = {};
        std::size_t inner = 0; // of a type: its place in `nodes`
    };
    struct node {
        std::vector<entry> list = {};
        std::map<std::string, entry> map = {}; // the last unit of an entry counts
    };
    std::vector<node> nodes;
    std::map<std::string, std::size_t> roots; // places in `nodes`
    // An item that is not deleted builds on a missing one. Items that only wait for earlier ones of their own
    // client do not count: y-websocket sends new keystrokes before the offline ones.
    bool hides_content = false;

    // over_limit if so many items are concurrent at one place that ordering them would take long.
    [[nodiscard]] static result<tree> of(store document);
};

} // namespace weft::yjs
