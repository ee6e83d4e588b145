#include "replica/state/paging/residence.hpp"

#include "base/reserved_key.hpp"
#include "crdt/sequence/list_content.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/moved_documents.hpp"
#include "replica/state/paging/packed_key.hpp"

#include <algorithm>

namespace weft {
namespace {

// A list remembers that it had moved objects, and its events depend on that. Its packed form shows it only
// while one of them is left.
bool survives_packing(const sequence& items) {
    if (!items.is_whole()) return false;
    if (!items.has_moved_objects()) return true;
    bool shows_one = false;
    items.for_each_shown(0, [&](item_id item, std::string_view, const value* element) {
        shows_one = is_moved(item, element);
        return !shows_one;
    });
    return shows_one;
}

void note_siblings(const register_store<value>& writes, type_id type, residence& out) {
    out.marks |= mark_siblings;
    if (type.kind == type_kind::mv_register) out.marks |= mark_mv_siblings;
    for (const auto& one : writes) {
        if (lost_reference(one.payload.content, {})) out.marks |= mark_mv_siblings;
        if (!is_present(one.payload.content)) out.stays = stay_reason::kept_remove;
    }
}

void find_residence(key_window::place at, const key_window::place& end, residence& out) {
    std::string_view last_live;
    for (; at != end && !out.stays; ++at) {
        const object& one = at->value.unhidden();
        if (one.live() && std::exchange(last_live, at->key.name()) == at->key.name())
            out.stays = stay_reason::type_clash;
        if (at->key.type().kind == type_kind::bounded_counter)
            out.stays = stay_reason::bounded_counter;
        if (one.writes() != nullptr && one.writes()->size() > 1)
            note_siblings(*one.writes(), at->key.type(), out);
        if (one.summed() != nullptr && !std::ranges::all_of(one.summed()->rows(), &sum_row::live))
            out.stays = stay_reason::replaced_increments;
        if (const auto* items = std::get_if<sequence_store>(&one.data());
            items != nullptr && !survives_packing(items->items()))
            out.stays = stay_reason::moved_elements;
        if (const auto* map = std::get_if<map_store>(&one.data()))
            find_residence(map->children().begin(), {}, out);
    }
}

} // namespace

residence residence_of(const keyspace& in, std::string_view key, const key_window& entries) {
    if (is_reserved(key)) return {stay_reason::own_keys};
    residence out;
    if (in.is_hidden(key)) {
        // Other hidden keys are about to be removed.
        if (!is_emptied_by_move(in, key)) return {stay_reason::expired};
        out.marks = mark_hidden;
    }
    find_residence(entries.at, entries.end, out);
    if ((out.marks & mark_siblings) != 0 && in.expiries().has_beaten_moment(in.resident(), key))
        out.stays = stay_reason::expired;
    return out;
}

} // namespace weft
