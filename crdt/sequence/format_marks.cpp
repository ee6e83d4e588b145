#include "crdt/sequence/format_marks.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace weft {
namespace {

// The first value of a paired mark: docs/internals/formats.md, "Edits of texts and lists".
value head_of(format_mark::role what, const pair_name& pair, std::string_view attribute) {
    byte_writer out;
    out.u8(std::to_underlying(what));
    out.varint(pair.rank);
    out.u64(std::to_underlying(pair.origin.author));
    out.varint(pair.origin.clock);
    out.raw(as_bytes(attribute));
    return value::of_bytes(out.view());
}

result<void> insert_paired(sequence_target& to, sequence::gap where, value head, value content) {
    const std::array both{std::move(head), std::move(content)};
    return to.insert({.first = {},
                      .after = where.after,
                      .before = where.before,
                      .kind = item_kind::mark,
                      .values = both});
}

} // namespace

std::optional<format_mark> format_mark::of(std::span<const value> values) {
    const auto head = values[0].as_binary();
    if (!head)
        return format_mark{.attribute = values[0].as_text().value_or(""), .content = &values[1]};
    byte_reader in(*head);
    format_mark out{.what = role{in.u8()}, .attribute = {}, .content = &values[1]};
    out.pair.rank = in.varint();
    out.pair.origin.author = author_id{in.u64()};
    out.pair.origin.clock = in.varint();
    out.attribute = as_text(in.raw(in.left()));
    if (!in.good() || out.what > role::ends || !is_utf8(out.attribute)) return std::nullopt;
    return out;
}

void open_formats::pass(const format_mark& mark) {
    marks_in_force& here = by_attribute_[mark.attribute];
    switch (mark.what) {
        case format_mark::role::begins: here.pairs[mark.pair] = mark.content; break;
        case format_mark::role::ends: here.pairs.erase(mark.pair); break;
        case format_mark::role::single: here.single = mark.content; break;
    }
}

const value& open_formats::value_of(std::string_view attribute) const {
    static const value& unset = *new value();
    const auto found = by_attribute_.find(attribute);
    if (found == by_attribute_.end()) return unset;
    const marks_in_force& here = found->second;
    if (!here.pairs.empty()) return *here.pairs.rbegin()->second;
    return here.single == nullptr ? unset : *here.single;
}

std::optional<pair_name> open_formats::deciding_pair(std::string_view attribute) const {
    const auto found = by_attribute_.find(attribute);
    if (found == by_attribute_.end() || found->second.pairs.empty()) return std::nullopt;
    return found->second.pairs.rbegin()->first;
}

result<void> write_format_pair(sequence_target& to, std::uint32_t first, std::uint32_t end,
                               std::string_view attribute, const value& content) {
    if (!is_utf8(attribute))
        return fail(errc::invalid_argument, "the name of a format is not UTF-8");
    const auto highest =
        to.items().formats().rank_to_exceed(to.items(), first, end, attribute, content);
    if (!highest) return {};

    // The end comes first, and an undo takes it last: alone, it shows nothing. Each mark is the outermost
    // on its side, so the pair also covers what others type at the ends of the part.
    const pair_name name{*highest + (*highest < UINT64_MAX ? 1 : 0),
                         {to.author(), to.items().next_clock(to.author())}};
    auto ended = insert_paired(to, to.items().gap_in_front_of(end),
                               head_of(format_mark::role::ends, name, attribute), value());
    if (!ended) return ended;
    return insert_paired(to, to.items().gap_at(first, &extent::points),
                         head_of(format_mark::role::begins, name, attribute), content);
}

bool is_overridden(const sequence& items, item_id mark) {
    const value* values = items.mark_at(mark);
    const auto own = values == nullptr ? std::nullopt : format_mark::of({values, 2});
    if (!own || own->what != format_mark::role::begins) return false;
    open_formats open;
    bool is_inside = false;
    bool out = false;
    std::uint32_t passed = 0;
    for_each_format_mark(items, [&](item_id, const format_mark& one, std::uint32_t position) {
        if (one.attribute != own->attribute) return;
        if (std::exchange(passed, position) < position && is_inside)
            out = out || open.value_of(one.attribute) != *own->content;
        if (one.what != format_mark::role::single && one.pair == own->pair)
            is_inside = one.what == format_mark::role::begins;
        open.pass(one);
    });
    return out;
}

std::vector<shown_change> shown_by(const sequence& items, std::span<const item_id> marks,
                                   marks_change how) {
    std::set<std::string_view> attributes;
    for (const item_id item : marks) {
        if (const auto mark = format_mark::of({items.mark_at(item), 2}))
            attributes.insert(mark->attribute);
    }
    open_formats before;
    open_formats after;
    text_attributes changed; // from `shown_upto` on
    std::uint32_t shown_upto = 0;
    std::vector<shown_change> out;
    const auto show_upto = [&](std::uint32_t position) {
        const std::uint32_t first = std::exchange(shown_upto, position);
        if (changed.empty() || first == position) return;
        if (out.empty() || out.back().at + out.back().formatted != first ||
            out.back().attributes != changed)
            out.push_back({.at = first, .attributes = changed});
        out.back().formatted += position - first;
    };
    for_each_format_mark(items, [&](item_id item, const format_mark& mark, std::uint32_t position) {
        if (!attributes.contains(mark.attribute)) return;
        show_upto(position);
        const bool stays = !std::ranges::binary_search(marks, item);
        if (stays || how == marks_change::go) before.pass(mark);
        if (stays || how == marks_change::came) after.pass(mark);
        const value& now = after.value_of(mark.attribute);
        if (now != before.value_of(mark.attribute)) {
            changed[std::string(mark.attribute)] = now;
        } else if (!changed.empty()) {
            changed.erase(std::string(mark.attribute));
        }
    });
    show_upto(items.size().points);
    return out;
}

} // namespace weft
