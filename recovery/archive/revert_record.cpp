#include "recovery/archive/revert_record.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/api/replica.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/vector_codec.hpp"

namespace weft {
namespace {

constexpr std::string_view record_field = revert_fields[0];
constexpr std::string_view progress_field = revert_fields[1];

} // namespace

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

result<void> write_revert_window(locked_state& locked, const revert_record& of) {
    return locked.write_reserved(archive_key, revert_windows::field,
                                 revert_windows(locked.objects()).with(of));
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

result<void> check_only_revert(const locked_state& locked, const revert_record& own,
                               const rules& planned_by) {
    if (auto may = check_may_go_on(locked, own, planned_by); !may) return may;
    // The revert of one change has read the log up to its own beginning.
    if (!has_counting_revert_beyond(locked.objects(),
                                    own.undone.counter != 0 ? own.begun : own.begun_at()))
        return {};
    return fail(
        errc::outdated,
        "nothing was written: another revert has run meanwhile, and what both bring back would "
        "count twice. Look at the data, and run this one again if it is still needed");
}

result<void> check_no_other_revert(const locked_state& locked, const std::string& removed_member) {
    const auto other = read_revert_record(locked.objects());
    if (!other || other->member == locked.member_name() || other->member == removed_member)
        return {};
    return fail(errc::locked,
                "a revert by '" + other->member +
                    "' is under way. It ends by itself, also when that member starts again; "
                    "if it is lost, 'weft revert --forget' lets others begin");
}

} // namespace weft
