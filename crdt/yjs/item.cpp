#include "crdt/yjs/item.hpp"

#include "base/whole_characters.hpp"
#include "crdt/json_scanner.hpp"

namespace weft::yjs {
namespace {

// The first byte of an item.
constexpr unsigned kind_bits = 0x1F;
constexpr unsigned key_bit = 0x20;
constexpr unsigned right_bit = 0x40;
constexpr unsigned left_bit = 0x80;

constexpr std::string_view half_of_pair = "\uFFFD";

std::uint64_t units_of(char lead) { return character_bytes(lead) == 4 ? 2 : 1; }
bool is_list(content kind) { return kind == content::json || kind == content::any; }

bool is_json(std::string_view text) {
    std::string compact;
    return !check_json(without_lone_surrogates("[" + std::string(text) + "]"), &compact,
                       value_depth_max + 1) &&
           compact.size() > 2 && json_end().find(compact, 1) == compact.size() - 1;
}

void skip_any(byte_reader& in, std::size_t depth) {
    if (depth > value_depth_max) return in.reject("a value is nested too deeply");
    switch (const auto tag = any_tag{in.u8()}; tag) {
        case any_tag::undefined:
        case any_tag::null:
        case any_tag::no:
        case any_tag::yes: return;
        case any_tag::integer: return (void)read_integer(in);
        case any_tag::real32: return (void)in.u32();
        case any_tag::real64:
        case any_tag::big_integer: return (void)in.u64();
        case any_tag::string: return (void)read_text(in);
        case any_tag::bytes: return (void)in.raw(in.varint());
        case any_tag::object:
        case any_tag::array:
            for (std::size_t left = in.count(1); left > 0 && in.good(); --left) {
                if (tag == any_tag::object) (void)read_text(in);
                skip_any(in, depth + 1);
            }
            return;
    }
    in.reject("a value of an unknown kind");
}

void skip_element(byte_reader& in, content kind) {
    if (kind == content::any) return skip_any(in, 0);
    std::string_view text = read_text(in);
    if (text != "undefined" && !is_json(text)) in.reject("invalid JSON");
}

void skip_single(byte_reader& in, content kind) {
    switch (kind) {
        case content::binary: return (void)in.raw(in.varint());
        case content::mark: (void)read_text(in); [[fallthrough]];
        case content::embed: return (void)read_json(in);
        case content::type: {
            const auto type = type_ref{in.u8()};
            if (type > type_ref::xml_text) in.reject("an unknown type");
            if (type == type_ref::element || type == type_ref::hook) (void)read_text(in);
            return;
        }
        case content::subdocument:
            (void)read_text(in);
            if (byte_reader ahead = in; any_tag{ahead.u8()} != any_tag::object)
                in.reject("the options of a subdocument are no object");
            return skip_any(in, 0);
        default: in.reject("an unknown kind of content");
    }
}

void read_body(byte_reader& in, byte_view all, item& out) {
    if (out.kind == content::deleted) {
        out.length = read_number(in);
    } else if (out.kind == content::string) {
        out.body = read_text(in);
        out.length = 0;
        for (char c : out.body) out.length += begins_character(c) ? units_of(c) : 0;
    } else {
        if (is_list(out.kind)) out.length = in.count(1);
        const std::size_t begin = in.position();
        for (std::uint64_t left = out.length; left > 0 && in.good(); --left)
            is_list(out.kind) ? skip_element(in, out.kind) : skip_single(in, out.kind);
        if (in.good()) out.body = as_text(all.subspan(begin, in.position() - begin));
    }
}

} // namespace

std::uint64_t read_number(byte_reader& in) {
    std::uint64_t out = in.varint();
    if (out > number_max) in.reject("a number is too large");
    return out > number_max ? 0 : out;
}

std::string_view read_json(byte_reader& in) {
    std::string_view text = read_text(in);
    if (!is_json(text)) in.reject("invalid JSON");
    return text;
}

// The first byte has six bits of the number, its sign, and whether a varint follows.
std::int64_t read_integer(byte_reader& in) {
    const unsigned first = in.u8();
    std::uint64_t size = (first & 0x3FU) | ((first & 0x80U) == 0 ? 0 : read_number(in) << 6U);
    if (size > number_max) in.reject("a number is too large");
    return (first & 0x40U) == 0 ? static_cast<std::int64_t>(size)
                                : -static_cast<std::int64_t>(size);
}

item item::decode_from(byte_reader& in, byte_view all, unit_id at) {
    const unsigned head = in.u8();
    item out{.clock = at.clock, .kind = static_cast<content>(head & kind_bits)};
    auto read_earlier = [&] {
        unit_id named = read_id(in);
        if (named.client == at.client && named.clock >= at.clock)
            in.reject("an item names one that its client made later");
        return named;
    };
    if (out.kind == content::collected || out.kind == content::skip) {
        out.length = read_number(in);
    } else {
        if ((head & left_bit) != 0) out.left = read_earlier();
        if ((head & right_bit) != 0) out.right = read_earlier();
        if (!out.left && !out.right) {
            const std::size_t begin = in.position();
            in.varint() == 1 ? (void)read_text(in) : (void)read_earlier();
            out.has_key = (head & key_bit) != 0;
            if (out.has_key) (void)read_text(in);
            if (in.good()) out.home = as_text(all.subspan(begin, in.position() - begin));
        }
        read_body(in, all, out);
    }
    if (out.length == 0 || out.end() > number_max) in.reject("an item has an invalid length");
    return out;
}

void item::encode_to(byte_writer& out) const {
    out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(kind) | (left ? left_bit : 0) |
                                     (right ? right_bit : 0) | (has_key ? key_bit : 0)));
    for (const std::optional<unit_id>& neighbour : {left, right}) {
        if (!neighbour) continue;
        out.varint(neighbour->client);
        out.varint(neighbour->clock);
    }
    out.raw(as_bytes(home));
    if (kind == content::string) out.varint(body.size());
    if (is_gone() || is_list(kind) || kind == content::skip) out.varint(length);
    out.raw(as_bytes(body));
}

bool item::join(std::uint64_t client, const item& next) {
    if (end() != next.clock || kind != next.kind) return false;
    bool follows = next.left == unit_id{client, next.clock - 1} && next.right == right;
    bool has_units = kind == content::deleted || kind == content::string || is_list(kind);
    if (kind != content::collected && !(follows && has_units)) return false;
    length += next.length;
    body += next.body;
    return true;
}

item_home::item_home(const item& of) {
    if (of.home.empty()) return;
    byte_reader in(as_bytes(of.home));
    if (in.varint() == 1) {
        root = read_text(in);
    } else {
        parent = read_id(in);
    }
    if (of.has_key) key = read_text(in);
}

item item_cutter::deleted_part(std::uint64_t from, std::uint64_t to) const {
    if (whole_.kind == content::collected) return {from, to - from};
    if (from > whole_.clock)
        return {from, to - from, content::deleted, false, unit_id{client_, from - 1}, whole_.right};
    return {from,        to - from,    content::deleted, whole_.has_key,
            whole_.left, whole_.right, whole_.home};
}

item item_cutter::part(std::uint64_t from, std::uint64_t to) {
    if (from == whole_.clock && to == whole_.end()) return whole_;
    item out = deleted_part(from, to);
    if (whole_.is_gone()) return out;
    out.kind = whole_.kind;
    advance(from);
    if (clock_ < from) {
        out.body = half_of_pair;
        advance(from + 1);
    }
    const std::size_t begin = at_;
    advance(to);
    out.body.append(whole_.body, begin, at_ - begin);
    if (clock_ < to) out.body += half_of_pair;
    return out;
}

std::uint64_t item_cutter::end_of_part(std::uint64_t from, std::size_t body_bytes) const {
    if (whole_.length == 1 || whole_.body.size() - at_ <= body_bytes) return whole_.end();
    item_cutter ahead = *this;
    ahead.advance(from);
    const std::size_t begin = ahead.at_;
    std::uint64_t to = from;
    do {
        ahead.advance(++to);
    } while (to < whole_.end() && (ahead.clock_ < to || ahead.at_ - begin < body_bytes));
    return to;
}

void item_cutter::advance(std::uint64_t to) {
    if (whole_.kind == content::string) {
        while (clock_ < to && clock_ + units_of(whole_.body[at_]) <= to) {
            clock_ += units_of(whole_.body[at_]);
            at_ += character_bytes(whole_.body[at_]);
        }
        return;
    }
    byte_reader in(as_bytes(whole_.body).subspan(at_));
    for (; clock_ < to; ++clock_) skip_element(in, whole_.kind);
    at_ += in.position();
}

} // namespace weft::yjs
