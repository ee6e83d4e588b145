#pragma once
#include "replica/state/keyspace.hpp"

#include <string_view>
#include <vector>

namespace weft {

// The unit of a difference: an object that holds no others, one element of a set, or the moments of a key.
struct state_entry {
    std::vector<std::string_view> path;
    type_id type;
    path_hash place;               // of `path` and `type`
    const object* whole = nullptr; // or an element, with its adds or its marks
    const value* element = nullptr;
    const dot_set* adds = nullptr;
    const flag_store* marks = nullptr;

    // Whether `seen` covers all its dots. If not, a state with that vector does not have this entry.
    [[nodiscard]] bool is_within(const version_vector& seen) const;
    // A hash of where it lies, and one of all that is stored. `scratch` is overwritten.
    [[nodiscard]] std::uint64_t name_hash(byte_writer& scratch) const;
    [[nodiscard]] std::uint64_t hash(byte_writer& scratch, std::uint64_t salt) const;
    // As the content of an image_part.
    void encode_to(byte_writer& out) const;
    void copy_to(keyspace& other) const;
};

// Visits the entries of a frozen state, from a key on, in the order of the keys.
class entry_walk {
public:
    explicit entry_walk(keyspace frozen, std::string_view first_key = {});
    entry_walk(const entry_walk&) = delete; // its places point into its own state
    entry_walk& operator=(const entry_walk&) = delete;
    ~entry_walk() = default;

    // Null at the end. Valid until the next call.
    [[nodiscard]] const state_entry* next();

private:
    struct level {
        map_store::children_type::const_iterator next;
        path_hash place; // of the map
    };
    [[nodiscard]] bool next_element();
    [[nodiscard]] const object* next_object();

    keyspace frozen_;
    key_cursor keys_;
    bool is_entered_ = false;   // the entry of `keys_`
    std::vector<level> levels_; // the maps below it
    add_wins_store<value>::map_type::const_iterator adds_;
    remove_wins_store<value>::map_type::const_iterator marks_;
    bool gave_timer_ = false; // of the entry of `keys_`
    object timer_;
    state_entry entry_;
};

} // namespace weft
