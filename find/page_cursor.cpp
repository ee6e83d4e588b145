#include "find/page_cursor.hpp"

#include "base/codec.hpp"
#include "base/frame.hpp"

#include <algorithm>

namespace weft {
namespace {

void invert_from(std::string& rank, std::size_t begin) {
    for (std::size_t at = begin; at < rank.size(); ++at) rank[at] = static_cast<char>(~rank[at]);
}

// The cursors of such an order have a zero behind their key. Without it, members of 0.6.0 would continue in
// the order of an earlier release.
bool is_folded(const object_query& asked) {
    return std::ranges::any_of(asked.order, &member_order::is_folded);
}

} // namespace

object_rank rank_by(const std::vector<member_order>& order, const frozen_object& one) {
    std::string out;
    std::size_t first_bytes = 0;
    for (const member_order& by : order) {
        std::size_t begin = out.size();
        value member = by.member.read(one);
        if (member.is_absent()) break; // unreadable: it might be the first
        if (const auto text = member.as_text(); text && by.key.of) {
            member = value(by.key.of(*text));
        } else if (text && by.is_folded) {
            member = value(fold_for_order(*text));
        }
        append_in_order(out, member);
        if (begin == 0) first_bytes = out.size();
        if (by.descends) invert_from(out, begin);
    }
    return {value::of_bytes(as_bytes(out)), first_bytes};
}

value first_member_in(const value& rank, const member_order& by) {
    std::string ascending(as_text(rank.as_binary().value_or(byte_view())));
    if (by.descends) invert_from(ascending, 0);
    std::string_view left = ascending;
    return take_in_order(left).value_or(value());
}

// The checksum also covers the prefix and the orders, because a place means nothing in another list.
std::string cursor_at(const ranked_key& place, const object_query& asked) {
    byte_writer list;
    list.text(asked.prefix);
    for (const member_order& by : asked.order) {
        list.text(by.member.field + by.member.inner);
        list.u8(by.descends ? 1 : 0);
        list.u8(by.key.of ? 2 : by.is_folded ? 1 : 0);
        if (by.key.of) list.text(by.key.name);
    }
    byte_writer out;
    out.text(as_text(place.rank.as_binary().value_or(byte_view())));
    out.text(std::string(place.key.name()).append(is_folded(asked) ? 1 : 0, '\0'));
    out.u32(crc32c(out.view(), crc32c(list.view())));
    return to_hex(out.view());
}

result<std::optional<ranked_key>> start_of(const object_query& asked) {
    if (asked.cursor.empty()) return std::nullopt;
    const bytes data = parse_hex_bytes(asked.cursor).value_or(bytes());
    byte_reader in(data);
    value rank = value::of_bytes(in.raw(in.varint()));
    std::string_view key = as_text(in.raw(in.varint())).substr(0, limits::key_bytes_max + 1);
    if (is_folded(asked) && key.ends_with('\0')) key.remove_suffix(1);
    ranked_key place{std::move(rank), child_key({key, {type_kind::map}})};
    if (cursor_at(place, asked) == asked.cursor) return place;
    return fail(errc::invalid_argument,
                "the cursor is not that of a page of '" + asked.prefix +
                    "' in this order. After a change of the order, begin with an empty cursor");
}

} // namespace weft
