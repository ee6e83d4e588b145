#include "replica/state/primary_copy.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/object_content.hpp"

#include <array>
#include <tuple>

namespace weft {
namespace {

const map_store* primary_map_in(const keyspace& state) {
    std::array<std::string_view, 1> path{primary_key};
    const object* all = state.find(path, {type_kind::map});
    return all == nullptr ? nullptr : &all->as<map_store>();
}

std::optional<primary_request> decode_primary_request(byte_view from) {
    byte_reader in(from);
    primary_request out;
    out.token = in.u64();
    out.to = in.text(limits::name_bytes_max);
    out.drain_ms = in.zigzag();
    if (in.u8() != 0) out.settings = read_settings(in);
    out.off = in.u8() != 0;
    out.runbook = in.text(limits::runbook_bytes_max);
    if (!in.good()) return std::nullopt;
    return out;
}

std::optional<consent> decode_consent(byte_view from) {
    byte_reader in(from);
    consent out;
    out.to = in.text(limits::name_bytes_max);
    out.attempt = in.u64();
    out.again = in.u8() != 0;
    if (!in.good()) return std::nullopt;
    return out;
}

// What each member states for itself, in a register of its own.
template <class What>
std::map<std::string, What> read_by_member(const keyspace& state, std::string_view field,
                                           std::optional<What> (*decode)(byte_view)) {
    std::map<std::string, What> out;
    const map_store* all = primary_map_in(state);
    const object* there = all == nullptr ? nullptr : all->find({field, {type_kind::map}});
    if (there == nullptr) return out;
    for (const auto& child : there->as<map_store>().children()) {
        if (child.key.type().kind != type_kind::lww_register) continue;
        auto content = newest_bytes_in(&child.value);
        auto what = content ? decode(*content) : std::nullopt;
        if (what) out.emplace(child.key.name(), std::move(*what));
    }
    return out;
}

} // namespace

primary_record read_primary(const keyspace& state) {
    primary_record out;
    const map_store* all = primary_map_in(state);
    const object* there =
        all == nullptr ? nullptr : all->find({record_of_primary, {type_kind::lww_register}});
    if (there == nullptr) return out;
    for (const auto& sibling : there->as<register_store<value>>()) {
        auto content = sibling.payload.content.as_binary();
        if (!content) continue;
        auto record = decode_record(as_text(*content));
        if (record && std::tie(record->group, record->at) > std::tie(out.group, out.at))
            out = std::move(*record);
    }
    return out;
}

std::map<std::string, primary_request> read_primary_requests(const keyspace& state) {
    return read_by_member<primary_request>(state, requests_of_members, decode_primary_request);
}

consents read_consents(const keyspace& state) {
    return read_by_member<consent>(state, consents_of_members, decode_consent);
}

std::string encode_consent(const consent& what) {
    byte_writer out;
    out.text(what.to);
    out.u64(what.attempt);
    out.u8(what.again ? 1 : 0);
    return std::string(as_text(out.view()));
}

std::string encode_primary_request(const primary_request& what) {
    byte_writer out;
    out.u64(what.token);
    out.text(what.to);
    out.zigzag(what.drain_ms);
    out.u8(what.settings ? 1 : 0);
    if (what.settings) write_settings(out, *what.settings);
    out.u8(what.off ? 1 : 0);
    out.text(what.runbook);
    return std::string(as_text(out.view()));
}

} // namespace weft
