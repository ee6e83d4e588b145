#include "replica/cluster/map_frame.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// The first byte of a frame.
constexpr unsigned wants_records_bit = 1;
constexpr unsigned needs_bridge_bit = 2;
constexpr unsigned lists_all_bit = 4;
constexpr unsigned has_own_bit = 8;
constexpr unsigned has_view_bit = 16;
constexpr unsigned has_missing_bit = 32;
constexpr unsigned has_rules_bit = 64;
constexpr unsigned states_rules_bit = 128; // each statement of a link has a version of rules
// The byte of a statement: the state in three bits, the lag in two, and then these.
constexpr unsigned relays_bit = 32;
constexpr unsigned edge_bit = 64;
constexpr unsigned older_bit = 128;
// An unwanted link has this added to its state.
constexpr unsigned unwanted_states = static_cast<unsigned>(link_state::lost);

constexpr std::uint64_t record_number_max = std::uint64_t{1} << 62U; // so that it can always rise

unsigned bit_if(bool is_set, unsigned bit) { return is_set ? bit : 0; }

// A cluster without conflict rules spends no byte on them.
bool states_rules(const map_frame& frame) {
    auto has_any = [](const record_update& update) {
        return std::ranges::any_of(update.links,
                                   [](const stated_link& one) { return one.rules_version != 0; });
    };
    return (frame.own && has_any(*frame.own)) || (frame.view && has_any(*frame.view)) ||
           std::ranges::any_of(frame.passed, has_any, &map_frame::passed_record::update);
}

void write_update(byte_writer& out, const record_update& update, bool with_rules) {
    out.varint(update.from);
    out.varint(update.number);
    out.varint(update.links.size());
    for (const stated_link& link : update.links) {
        out.text(link.peer);
        const unsigned state = static_cast<unsigned>(link.state) +
                               (link.is_linked() && link.is_unwanted ? unwanted_states : 0);
        out.u8(static_cast<std::uint8_t>(
            state | unsigned{link.lag} << 3U | bit_if(link.relays, relays_bit) |
            bit_if(link.is_edge, edge_bit) | bit_if(link.is_older, older_bit)));
        if (link.state != link_state::none) out.u64(link.nonce);
        if (with_rules && link.is_linked()) out.u64(link.rules_version);
    }
}

std::uint64_t read_update_number(byte_reader& in) {
    const std::uint64_t out = in.varint();
    if (out > record_number_max) in.reject("the number of a record is too high");
    return out;
}

std::size_t read_bounded_count(byte_reader& in, std::size_t bytes_each, std::size_t most) {
    const std::size_t out = in.count(bytes_each);
    if (out <= most) return out;
    in.reject("a list is too long");
    return 0;
}

stated_link read_statement(byte_reader& in, bool with_rules) {
    stated_link out{std::string(in.text(limits::name_bytes_max))};
    const unsigned bits = in.u8();
    out.is_unwanted = (bits & 7U) > unwanted_states;
    out.state = static_cast<link_state>((bits & 7U) - (out.is_unwanted ? unwanted_states : 0));
    if (out.is_unwanted && !out.is_linked()) in.reject("an unknown state");
    out.lag = static_cast<std::uint8_t>(bits >> 3U & 3U);
    out.relays = (bits & relays_bit) != 0;
    out.is_edge = (bits & edge_bit) != 0;
    out.is_older = (bits & older_bit) != 0;
    if (out.peer.empty() || out.lag > 2) in.reject("a statement without a name or a known lag");
    if (out.relays && !out.is_linked()) in.reject("a relay without a link");
    if (out.state != link_state::none) out.nonce = in.u64();
    if (with_rules && out.is_linked()) out.rules_version = in.u64();
    return out;
}

record_update read_update(byte_reader& in, bool with_rules) {
    record_update out;
    out.from = read_update_number(in);
    out.number = read_update_number(in);
    if (out.from >= out.number) in.reject("an update that does not raise the number");
    for (std::size_t left = read_bounded_count(in, 3, limits::record_links_max);
         left > 0 && in.good(); --left) {
        stated_link next = read_statement(in, with_rules);
        if (!out.links.empty() && out.links.back().peer >= next.peer)
            in.reject("statements are not strictly sorted");
        out.links.push_back(std::move(next));
    }
    return out;
}

} // namespace

std::size_t encoded_bytes_max(const record_update& update) {
    std::size_t out = 40 + limits::name_bytes_max;
    for (const stated_link& link : update.links) out += 18 + link.peer.size();
    return out;
}

bytes encode_map_frame(const map_frame& what) {
    byte_writer out;
    const bool with_rules = states_rules(what);
    out.u8(static_cast<std::uint8_t>(
        bit_if(what.wants_records, wants_records_bit) |
        bit_if(what.needs_bridge, needs_bridge_bit) | bit_if(what.lists_all, lists_all_bit) |
        bit_if(what.own.has_value(), has_own_bit) | bit_if(what.view.has_value(), has_view_bit) |
        bit_if(what.missing.has_value(), has_missing_bit) |
        bit_if(what.rules_version.has_value(), has_rules_bit) |
        bit_if(with_rules, states_rules_bit)));
    out.varint(what.question);
    out.varint(what.answer);
    out.varint(what.held.size());
    for (const map_frame::held_record& one : what.held) {
        out.u64(one.nonce);
        out.varint(one.number);
    }
    if (what.own) write_update(out, *what.own, with_rules);
    if (what.view) write_update(out, *what.view, with_rules);
    out.varint(what.passed.size());
    for (const map_frame::passed_record& one : what.passed) {
        out.text(one.name);
        out.u64(one.nonce);
        write_update(out, one.update, with_rules);
    }
    if (what.missing) {
        out.varint(what.missing->size());
        for (const std::string& name : *what.missing) out.text(name);
    }
    if (what.rules_version) {
        out.u64(*what.rules_version);
        out.varint(what.rules_revision);
    }
    return out.take();
}

// Bytes behind the last field are left for later releases.
result<map_frame> decode_map_frame(byte_view data) {
    byte_reader in(data);
    map_frame out;
    const unsigned bits = in.u8();
    const bool with_rules = (bits & states_rules_bit) != 0;
    out.wants_records = (bits & wants_records_bit) != 0;
    out.needs_bridge = (bits & needs_bridge_bit) != 0;
    out.lists_all = (bits & lists_all_bit) != 0;
    out.question = in.varint();
    out.answer = in.varint();
    out.held.resize(read_bounded_count(in, 9, limits::map_records_max));
    for (map_frame::held_record& one : out.held) {
        one.nonce = in.u64();
        one.number = read_update_number(in);
    }
    if ((bits & has_own_bit) != 0) out.own = read_update(in, with_rules);
    if ((bits & has_view_bit) != 0) out.view = read_update(in, with_rules);
    out.passed.resize(read_bounded_count(in, 13, limits::map_records_max));
    for (map_frame::passed_record& one : out.passed) {
        one.name = in.text(limits::name_bytes_max);
        if (one.name.empty()) in.reject("a record without a name");
        one.nonce = in.u64();
        one.update = read_update(in, with_rules);
    }
    if ((bits & has_missing_bit) != 0) {
        // An empty name takes one byte. It is harmless, because the names only filter the reader's own.
        out.missing.emplace(read_bounded_count(in, 1, limits::view_members_max));
        for (std::string& name : *out.missing) name = in.text(limits::name_bytes_max);
    }
    if ((bits & has_rules_bit) != 0) {
        out.rules_version = in.u64();
        out.rules_revision = in.varint();
    }
    if (!in.good()) return fail(errc::bad_message, "a frame of the map of links: " + in.problem());
    return out;
}

} // namespace weft
