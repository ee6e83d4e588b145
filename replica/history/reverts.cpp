#include "replica/history/reverts.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t windows_max = 64;
constexpr std::size_t window_names_max = 1'000;
constexpr std::size_t windows_bytes_max = 256U << 10U;

const register_store<value>& writes_of_field(const keyspace& state, std::string_view field) {
    static const auto& none = *new register_store<value>();
    const object* there = state.find(std::array{archive_key, field}, {type_kind::lww_register});
    return there == nullptr ? none : *there->writes();
}

std::vector<std::string> decode_texts(byte_reader& in) {
    std::vector<std::string> out;
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.emplace_back(in.text(limits::key_bytes_max));
    return out;
}

std::optional<byte_view> find_bytes(const keyspace& state, std::string_view field) {
    return newest_bytes_in(state.find(std::array{archive_key, field}, {type_kind::lww_register}));
}

} // namespace

bool revert_record::names(std::string_view key) const {
    auto begins_key = [key](const std::string& prefix) { return key.starts_with(prefix); };
    return all || std::ranges::count(keys, key) > 0 || std::ranges::any_of(prefixes, begins_key);
}

std::optional<revert_record> decode_revert_record(byte_view content) {
    byte_reader in(content);
    revert_record out;
    out.member = in.text(limits::name_bytes_max);
    out.to = decode_vector(in);
    out.begun = decode_vector(in);
    out.all = in.u8() != 0;
    out.keys = decode_texts(in);
    out.prefixes = decode_texts(in);
    if (in.good() && !in.at_end()) {
        out.deleted = in.u8() != 0;
        out.since = decode_vector(in);
        out.to = decode_vector(in);
        out.undone.replica = replica_id{in.u64()};
        out.undone.counter = in.varint();
        out.skips = in.good() && !in.at_end() && in.u8() != 0;
    }
    if (!in.good()) return std::nullopt;
    return out;
}

std::optional<revert_record> read_revert_record(const keyspace& state) {
    auto content = find_bytes(state, revert_fields[0]);
    auto out = content ? decode_revert_record(*content) : std::nullopt;
    if (!out) return out;
    if (auto done = find_bytes(state, revert_fields[1])) out->done = as_text(*done);
    return out;
}

std::optional<std::string> reverting_member(const keyspace& state, std::string_view key,
                                            dot operation) {
    for (const auto& one : writes_of_field(state, revert_fields[0])) {
        const auto record =
            decode_revert_record(one.payload.content.as_binary().value_or(byte_view()));
        if (record && record->begun.covers(operation) && record->names(key)) return record->member;
    }
    return std::nullopt;
}

std::string concurrent_reverts(const keyspace& state) {
    const auto& writes = writes_of_field(state, counting_revert_field);
    std::string out;
    if (writes.size() < 2) return out;
    for (const auto& one : writes)
        out +=
            (out.empty() ? "" : " and ") + std::string(one.payload.content.as_text().value_or(""));
    return out;
}

bool has_counting_revert_beyond(const keyspace& state, const version_vector& seen) {
    return std::ranges::any_of(writes_of_field(state, counting_revert_field),
                               [&](const auto& one) { return !seen.covers(one.at); });
}

revert_windows::revert_windows(const keyspace& state) {
    for (const auto& write : writes_of_field(state, field)) {
        byte_reader in(write.payload.content.as_binary().value_or(byte_view()));
        while (in.good() && !in.at_end()) {
            window one{decode_vector(in), decode_vector(in)};
            for (std::size_t left = in.count(1); left > 0 && in.good(); --left) {
                const std::uint64_t size = in.varint();
                one.names.emplace_back(size, in.u64());
            }
            if (in.good() && std::ranges::count(all_, one) == 0) all_.push_back(std::move(one));
        }
    }
}

bool revert_windows::covers(std::string_view key, dot operation) const {
    auto names_key = [key](const auto& name) {
        return name.first <= key.size() &&
               name.second == hash_of(name.first == 0 ? key : key.substr(0, name.first));
    };
    return std::ranges::any_of(all_, [&](const window& one) {
        return one.upto.covers(operation) && !one.after.covers(operation) &&
               (one.names.empty() || std::ranges::any_of(one.names, names_key));
    });
}

value revert_windows::with(const revert_record& fresh) && {
    window& added = all_.emplace_back();
    for (const auto& one : fresh.begun_at().entries()) {
        const std::uint64_t kept = fresh.to.at(one.replica);
        if (kept >= one.counter) continue;
        added.upto.advance(one.replica, one.counter);
        if (kept > 0) added.after.advance(one.replica, kept);
    }
    if (!fresh.all && fresh.keys.size() + fresh.prefixes.size() <= window_names_max) {
        for (const std::string& key : fresh.keys) added.names.emplace_back(0, hash_of(key));
        for (const std::string& prefix : fresh.prefixes)
            added.names.emplace_back(prefix.size(), hash_of(prefix));
    }
    while (all_.size() > windows_max || (all_.size() > 1 && encoded().size() > windows_bytes_max)) {
        window both{{}, all_[0].upto};
        both.upto.join(all_[1].upto);
        for (const auto& one : both.upto.entries()) {
            auto kept_by = [&](const window& of) {
                return of.upto.at(one.replica) == 0 ? UINT64_MAX : of.after.at(one.replica);
            };
            if (const std::uint64_t kept = std::min(kept_by(all_[0]), kept_by(all_[1])); kept > 0)
                both.after.advance(one.replica, kept);
        }
        all_.erase(all_.begin());
        all_.front() = std::move(both);
    }
    return value::of_bytes(encoded());
}

bytes revert_windows::encoded() const {
    byte_writer out;
    for (const window& one : all_) {
        encode_vector(out, one.after);
        encode_vector(out, one.upto);
        out.varint(one.names.size());
        for (const auto& [size, hash] : one.names) {
            out.varint(size);
            out.u64(hash);
        }
    }
    return out.take();
}

} // namespace weft
