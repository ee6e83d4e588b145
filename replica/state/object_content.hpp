#pragma once
#include "crdt/tree/node_place.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/keyspace.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace weft {

// What readers see in one object of the state. Where a function takes a pointer, null stands for an object
// that is not there.

// A counter that has no bound of its own.
[[nodiscard]] constexpr bool is_plain_counter(type_kind kind) {
    return kind == type_kind::counter || kind == type_kind::grow_counter;
}

// The bytes of a register's newest write. Nothing if there is no write, or if its value is not binary.
[[nodiscard]] inline std::optional<byte_view> newest_bytes_in(const object* there) {
    const auto* newest = there == nullptr ? nullptr : latest(there->as<register_store<value>>());
    if (newest == nullptr) return std::nullopt;
    return newest->payload.content.as_binary();
}

// The write that readers see of the register at `path` if no rule decides; null if it has no value.
[[nodiscard]] inline const register_store<value>::entry*
shown_write(const register_store<value>& writes, std::span<const std::string_view> path) {
    return writes.size() > 1 && path.size() == 2 && path[1] == place_field ? standing_place(writes)
                                                                           : latest(writes);
}

// The one value of a register: what a rule decides, else the newest write.
[[nodiscard]] inline std::optional<value> one_value_in(const object& there,
                                                       std::span<const std::string_view> path,
                                                       type_id type,
                                                       const conflict_index& conflicts) {
    const auto& writes = there.as<register_store<value>>();
    auto ruled = conflicts.read(path, type, writes);
    if (ruled && ruled->values.empty()) return std::nullopt;
    if (ruled && ruled->values.size() == 1) return ruled->values.front();
    const auto* newest = shown_write(writes, path);
    if (newest == nullptr) return std::nullopt;
    return newest->payload.content;
}

[[nodiscard]] inline bool flag_is_on(const object& flag, type_kind kind) {
    const auto& marks = flag.as<flag_store>();
    return kind == type_kind::enable_wins_flag ? any_enabled(marks) : all_enabled(marks);
}

// The items of a text or list.
[[nodiscard]] inline const sequence& sequence_items_in(const object* there) {
    static const auto& nothing = *new sequence();
    return there == nullptr ? nothing : there->as<sequence_store>().items();
}

// For a set of any kind.
[[nodiscard]] inline bool set_has_element(const object* set, const value& element) {
    if (set == nullptr) return false;
    if (const auto* adds = std::get_if<add_wins_store<value>>(&set->data())) {
        const dot_set* dots = adds->find(element);
        return dots != nullptr && !dots->empty();
    }
    const flag_store* marks = set->as<remove_wins_elements>().marks().find(element);
    return marks != nullptr && all_enabled(*marks);
}

// Calls `visit` with each element of a set of any kind, and with the element's dots.
template <class Visit>
void for_each_set_element(const object* set, Visit visit) {
    if (set == nullptr) return;
    if (const auto* adds = std::get_if<add_wins_store<value>>(&set->data())) {
        for (const auto& e : *adds) visit(e.key, e.value);
    } else {
        for (const auto& e : set->as<remove_wins_elements>().marks()) {
            if (all_enabled(e.value)) visit(e.key, e.value);
        }
    }
}

} // namespace weft
