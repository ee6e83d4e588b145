#include "crdt/sequence/sequence_edit.hpp"

#include "base/limits.hpp"

namespace weft {
namespace {

constexpr std::uint64_t goes_on_bit = 4;
constexpr std::uint64_t size_unit = 8; // above the kind, in two bits, and that bit

// A clock, and whose it is if not the author's own. `shift` leaves room for what else the number may say.
void encode_item(byte_writer& out, item_id item, author_id author, std::uint64_t shift) {
    bool other = item.author != author;
    out.varint(shift + 2 * item.clock + (other ? 1 : 0));
    if (other) out.u64(static_cast<std::uint64_t>(item.author));
}

item_id decode_item(byte_reader& in, std::uint64_t number, author_id author) {
    item_id out{author, number / 2};
    if (number % 2 == 1) out.author = author_id{in.u64()};
    if (static_cast<std::uint64_t>(out.author) > author_id_max || out.clock >= UINT32_MAX)
        in.reject("invalid item of a text or list");
    return out;
}

} // namespace

std::size_t values_at_once(item_kind kind, std::span<const value> all) {
    if (kind == item_kind::mark) return 2;
    constexpr std::size_t bytes_at_once = 64U << 10U;
    std::size_t bytes_so_far = 0;
    std::size_t out = 0;
    while (out < all.size() && bytes_so_far < bytes_at_once)
        bytes_so_far += sizeof(value) + all[out++].content_bytes();
    return out;
}

bool goes_on(const sequence& in, const item_run& run) {
    std::uint64_t next = in.next_clock(run.first.author);
    return next > 0 && run.after == item_id{run.first.author, next - 1} &&
           run.before == in.before_of(run.after);
}

void encode_insertion(byte_writer& out, const item_run& run, bool goes_on) {
    std::uint64_t size = run.kind == item_kind::text ? run.text.size() : run.values.size();
    out.varint(size * size_unit + (goes_on ? goes_on_bit : 0) +
               static_cast<std::uint64_t>(run.kind));
    author_id author = run.first.author;
    if (!goes_on) {
        if (run.after == no_item) {
            out.varint(0);
        } else {
            encode_item(out, run.after, author, 1);
        }
        if (run.before == no_item) {
            out.varint(0);
        } else if (run.after != no_item &&
                   run.before == item_id{run.after.author, run.after.clock + 1}) {
            out.varint(1);
        } else {
            encode_item(out, run.before, author, 2);
        }
    }
    out.raw(as_bytes(run.text));
    for (const value& each : run.values) encode(out, each);
}

insertion decode_insertion(byte_reader& in, author_id author) {
    insertion out;
    out.run.first.author = author;
    std::uint64_t head = in.varint();
    out.goes_on = (head & goes_on_bit) != 0;
    std::uint64_t kind = head % 4;
    std::uint64_t size = head / size_unit;
    if (kind > static_cast<std::uint64_t>(item_kind::mark)) in.reject("unknown kind of items");
    out.run.kind = static_cast<item_kind>(kind);
    if (!out.goes_on) {
        if (std::uint64_t after = in.varint(); after > 0)
            out.run.after = decode_item(in, after - 1, author);
        std::uint64_t before = in.varint();
        if (before > 1) {
            out.run.before = decode_item(in, before - 2, author);
        } else if (before == 1) {
            out.run.before = {out.run.after.author, out.run.after.clock + 1};
            if (out.run.after == no_item) in.reject("no item behind the beginning");
        }
    }
    if (out.run.kind == item_kind::text) {
        if (size > limits::value_bytes_max) in.reject("text over its limit");
        out.run.text = as_text(in.raw(in.good() ? size : 0));
        if (!is_utf8(out.run.text)) in.reject("text that is not UTF-8");
        return out;
    }
    if (size > in.left() || size == 0 || (out.run.kind == item_kind::mark && size != 2))
        in.reject("unknown number of elements");
    for (; size > 0 && in.good(); --size) out.values.push_back(decode_value(in));
    out.run.values = out.values;
    return out;
}

bool inserts_mark(byte_view edit) {
    return byte_reader(edit).varint() % goes_on_bit == std::to_underlying(item_kind::mark);
}

item_run placed(const insertion& what, const sequence& in, author_id author) {
    item_run out = what.run;
    std::uint64_t next = in.next_clock(author);
    out.first = {author, next};
    if (what.goes_on && next > 0) {
        out.after = {author, next - 1};
        out.before = in.before_of(out.after);
    }
    return out;
}

void encode_ranges(byte_writer& out, std::span<const item_range> ranges, author_id author) {
    out.varint(ranges.size());
    for (const item_range& each : ranges) {
        encode_item(out, {each.author, each.first}, author, 0);
        out.varint(each.end - each.first);
    }
}

std::vector<item_range> decode_ranges(byte_reader& in, author_id author) {
    std::vector<item_range> out;
    for (std::size_t left = in.count(2); left > 0 && in.good(); --left) {
        item_id first = decode_item(in, in.varint(), author);
        std::uint64_t size = in.varint();
        if (size == 0 || size > UINT32_MAX - first.clock) in.reject("no items to delete");
        out.push_back({first.author, first.clock, first.clock + size});
    }
    return out;
}

} // namespace weft
