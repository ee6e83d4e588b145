#pragma once
#include "crdt/object.hpp"
#include "crdt/sequence/recorded_edit.hpp"
#include "replica/step/watched_objects.hpp"
#include "replica/trees/node_move.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

// What an undo_stack remembers of its transactions. A step owns all its values, so it outlives state
// transfers and the packing of its keys.
namespace weft {

// Of a register, a flag, or one element of a set, which reads as true. value::absent() is "not there".
struct value_change {
    value before;
    value after;
    std::optional<value> element = {};
    // The write of a register that had `before`. A concurrent write may or may not have seen it.
    dot replaced = {};
    hlc replaced_at = {};
};

// Of the expiry of a key.
struct moment_change {
    std::int64_t before_ms = never_ms;
    std::int64_t after_ms = never_ms;
};

// An increment of a counter or register.
struct number_change {
    value before;
    value after;
    value inverse; // the amount that takes it back
    dot at;        // of the operation
};

// An edit of a text or list.
struct items_change {
    recorded_edit edit;
    bool created = false; // the object was not there before
};

// Of a whole object other than a register or flag.
struct object_removal {
    map_store around; // has the object, and the list_objects of a list
};

// Of a record, of an object in a list, or of whatever an undo has written again. It goes back as a whole or
// not at all, so that nobody is left with a fragment. Later writes of the transaction below it are no parts.
struct object_creation {
    std::uint64_t content_hash = 0;    // replica/state/content_hash.hpp
    std::int64_t moment_ms = never_ms; // the expiry of an object with a key of its own
    // As a node of a tree: its parent, and the orphans that named its key before it was made.
    std::string parent = {};
    std::vector<std::string> children = {};
};

// What tells the object of a key from a later one under that key.
struct key_life {
    std::optional<dot> document = {}; // one of its creations
    std::int64_t moment_ms =
        never_ms; // when it expires, or would have expired if the part has removed it
};

// Where a write has left nothing: the first name of its path without the object that the path needs.
struct vacancy {
    std::size_t depth = 0;            // how many names are before it
    std::vector<type_id> others = {}; // what readers saw under that name
};

struct step_part {
    std::vector<std::string> path;
    type_id type;
    std::variant<value_change, moment_change, number_change, items_change, object_removal,
                 object_creation, node_move>
        what;
    key_life life = {};
    std::optional<vacancy> left = {};
    dot at = {};                                  // an operation of its change
    std::shared_ptr<watched_object> watched = {}; // its object, or else the map around that

    // Whether the part has left no object of its type under its key.
    [[nodiscard]] bool ends_key() const { return left && left->depth == 0; }
};

// The type of the object at the first `depth` + 1 names of a path.
[[nodiscard]] inline type_id type_at(std::span<const std::string_view> path, type_id last,
                                     std::size_t depth) {
    return depth + 1 == path.size() ? last : container_of(path[depth + 1]);
}

// What one change takes.
struct change_cost {
    std::size_t operations = 0;
    std::size_t bytes = 0; // encoded

    void add(const change_cost& more) {
        operations += more.operations;
        bytes += more.bytes;
    }
};

// Upper estimates.
struct step_cost {
    std::size_t memory_bytes = 0;
    change_cost undo = {};
    change_cost redo = {};

    void add(const step_cost& more) {
        memory_bytes += more.memory_bytes;
        undo.add(more.undo);
        redo.add(more.redo);
    }
};

struct recorded_step {
    std::string label = {};
    std::vector<step_part> parts = {}; // in the order of the writes
    step_cost cost = {};
    std::uint64_t serial = 0; // grows with each step of a stack
};

// Without the redo, and without what the removal of an object_creation takes.
[[nodiscard]] step_cost cost_of(const step_part& part);

} // namespace weft
