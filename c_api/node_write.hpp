#pragma once
#include "c_api/records.hpp"
#include "replica/api/transaction.hpp"
#include "replica/trees/tree_target.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace weft::c {

// One edit of a tree, until its commit.
struct node_write {
    enum class kind : std::uint8_t { insert, move, remove, restore };

    // The arguments of the C functions. `to` counts for an insertion and a move.
    node_write(kind asked, const char* of_prefix, const char* of_key, const weft_target& to);
    void apply(transaction& in) const;

    kind what;
    std::string prefix;
    std::string key;
    tree_target target;
    std::optional<record_write> content; // of a new node
};

} // namespace weft::c
