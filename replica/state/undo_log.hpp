#pragma once
#include "replica/state/change.hpp"
#include "replica/types/state_digest.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace weft {

// How to take back one operation of a local transaction.
struct undo_step {
    undo_step() {} // with `= default` a vector would fill all of its bytes with zeros

    std::size_t path_at = 0; // its parts are names of the log
    std::size_t path_size = 0;
    type_id type;
    std::optional<value> element; // of a set
    std::variant<std::monostate, register_store<value>, flag_store, dot_set, counter_store::row,
                 sum_row, object, sequence_undo>
        before;
};
struct undo_log {
    std::vector<undo_step> steps;
    std::string names; // of all paths, one after the other
    std::vector<std::size_t> name_ends;

    void add(std::span<const std::string_view> path, type_id type);
    void add(const operation& op) { add(op.path, op.type); }
    [[nodiscard]] std::string_view name(std::size_t index) const;
    void clear(); // keeps some space for the next transaction
};

} // namespace weft
