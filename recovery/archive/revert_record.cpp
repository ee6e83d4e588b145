#include "recovery/archive/revert_record.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/api/replica.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/vector_codec.hpp"

#include <array>

namespace weft {
namespace {

constexpr std::string_view record_field = revert_fields[0];
constexpr std::string_view progress_field = revert_fields[1];

std::vector<std::string> decode_texts(byte_reader& in) {
    std::vector<std::string> out;
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.emplace_back(in.text(limits::key_bytes_max));
    return out;
}

std::optional<bytes> find_bytes(const keyspace& state, std::string_view field) {
    std::array<std::string_view, 2> path{archive_key, field};
    const object* there = state.find(path, {type_kind::lww_register});
    if (there == nullptr) return std::nullopt;
    const auto* newest = latest(there->as<register_store<value>>());
    auto content = newest == nullptr ? std::nullopt : newest->payload.content.as_binary();
    if (!content) return std::nullopt;
    return bytes(content->begin(), content->end());
}

} // namespace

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
    auto content = find_bytes(state, record_field);
    auto out = content ? decode_revert_record(*content) : std::nullopt;
    if (!out) return out;
    if (auto done = find_bytes(state, progress_field)) out->done = as_text(*done);
    return out;
}

result<void> write_revert_record(locked_state& locked, const revert_record& what) {
    byte_writer out;
    out.text(what.member);
    bool is_plain = !what.deleted && what.since.empty() && !what.skips;
    encode_vector(out, is_plain ? what.to : version_vector());
    encode_vector(out, what.begun);
    out.u8(what.all ? 1 : 0);
    for (const auto* all : {&what.keys, &what.prefixes}) {
        out.varint(all->size());
        for (const std::string& one : *all) out.text(one);
    }
    if (!is_plain) {
        out.u8(what.deleted ? 1 : 0);
        encode_vector(out, what.since);
        encode_vector(out, what.to);
        out.u64(static_cast<std::uint64_t>(what.undone.replica));
        out.varint(what.undone.counter);
        if (what.skips) out.u8(1);
    }
    return locked.write_reserved(archive_key, record_field, value::of_bytes(out.view()));
}

result<void> write_revert_progress(locked_state& locked, const std::string& done) {
    return locked.write_reserved(archive_key, progress_field, value::of_bytes(as_bytes(done)));
}

result<void> write_counting_revert(locked_state& locked, const std::string& key) {
    std::optional<value> note;
    if (!key.empty()) note = value("of '" + key + "' at '" + locked.member_name() + "'");
    return locked.write_reserved(archive_key, counting_revert_field, note);
}

result<void> remove_revert_record(locked_state& locked) {
    for (std::string_view field : revert_fields) {
        if (auto done = locked.write_reserved(archive_key, field, std::nullopt); !done) return done;
    }
    return {};
}

result<void> forget_revert_record(locked_state& locked) {
    auto made = locked.change([&] { return remove_revert_record(locked); });
    if (!made) return fail(made.error());
    return {};
}

result<void> forget_revert(replica& node) {
    engine_port& engine = engine_port::of(node);
    if (engine.closed()) return fail(engine.why_closed());
    return engine.with_state([&](locked_state& locked) -> result<void> {
        if (!read_revert_record(locked.objects()) && concurrent_reverts(locked.objects()).empty())
            return fail(errc::not_found, "no revert is under way");
        auto made = locked.change([&] {
            auto removed = remove_revert_record(locked);
            return removed ? write_counting_revert(locked, "") : removed;
        });
        if (!made) return fail(made.error());
        return {};
    });
}

result<void> check_may_go_on(const locked_state& locked, const revert_record& own,
                             const rules& planned_by) {
    auto noted = read_revert_record(locked.objects());
    if (!noted || noted->member != own.member || noted->begun != own.begun) {
        return fail(errc::locked, "another revert began at the same time, or somebody ran "
                                  "'weft revert --forget'");
    }
    if (locked.conflict_rules().version() != planned_by.version())
        return fail(errc::outdated,
                    "the conflict rules changed during the revert, so run it again");
    return {};
}

} // namespace weft
