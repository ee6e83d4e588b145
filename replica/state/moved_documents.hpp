#pragma once
#include "replica/state/keyspace.hpp"

// What a move, or the revert of a creation, leaves of a document: see local_changes::remove_seen.
namespace weft {

// Null unless that document was moved away. Every other document has a moment that was set, or none.
[[nodiscard]] inline const map_store* moved_document(const keyspace& state, std::string_view key) {
    if (!state.expiries().had_carried() || !state.moments_of(key).is_only_carried()) return nullptr;
    auto at = state.root_of(key).children().locate(child_ref{key, {type_kind::map}});
    if (at == state.root_of(key).children().end()) return nullptr;
    const auto& fields = at->value.unhidden().as<map_store>();
    return fields.creations() == nullptr ? nullptr : &fields;
}

// Whether it was moved away, and no late edit has given it content.
[[nodiscard]] inline bool is_emptied_by_move(const keyspace& state, std::string_view key) {
    const map_store* fields = moved_document(state, key);
    return fields != nullptr && fields->live_children() == 0;
}

} // namespace weft
