#include "replica/areas/area_summary.hpp"

#include "base/codec.hpp"
#include "base/limits.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::string_view summary_name = "area.weft";
constexpr std::uint8_t summary_version = 1;

template <class Summary>
auto numbers_of(Summary& what) {
    return std::array{&what.hash,        &what.objects,        &what.state_bytes,
                      &what.disk_bytes,  &what.only_here,      &what.conflicts_waiting,
                      &what.archived_at, &what.doubted.copies, &what.doubted.cuts};
}

template <class Summary>
auto warnings_of(Summary& what) {
    return std::array{&what.conflicts_failing, &what.conflicts_out_of_bounds,
                      &what.unclaimed_counters};
}

template <class Totals>
auto attachment_numbers_of(Totals& what) {
    return std::array{&what.count, &what.bytes, &what.missing, &what.only_here};
}

} // namespace

std::optional<area_summary> read_summary(disk& files) {
    auto content = read_file(files, summary_name);
    if (!content) return std::nullopt;
    byte_reader in(*content);
    if (in.u8() != summary_version) return std::nullopt;
    area_summary out;
    out.closed = in.u8() != 0;
    out.awaits_state = in.u8() != 0;
    for (std::uint64_t* number : numbers_of(out)) *number = in.varint();
    for (std::size_t count = in.count(2); count > 0 && in.good(); --count)
        out.partial_holders.emplace_back(in.text(limits::name_bytes_max));
    if (!in.at_end()) {
        out.first_moment_ms = in.varint();
        out.next_moment_ms = in.varint();
    }
    if (!in.at_end()) {
        for (std::uint64_t* number : warnings_of(out)) *number = in.varint();
    }
    if (!in.at_end()) out.removed = in.u8() != 0;
    if (!in.at_end()) {
        for (std::uint64_t* number : attachment_numbers_of(out.attachments.emplace()))
            *number = in.varint();
    }
    if (!in.at_end())
        out.pending = {in.varint(), in.u8() != 0, in.varint(), in.varint(), in.u8() != 0};
    out.conflicts = out.conflicts_waiting;
    if (!in.at_end()) {
        out.rules_version = in.u64();
        out.conflicts = in.varint();
    }
    if (!in.good()) return std::nullopt;
    return out;
}

result<void> write_summary(disk& files, const area_summary& what) {
    byte_writer out;
    out.u8(summary_version);
    out.u8(what.closed ? 1 : 0);
    out.u8(what.awaits_state ? 1 : 0);
    for (const std::uint64_t* number : numbers_of(what)) out.varint(*number);
    out.varint(what.partial_holders.size());
    for (const std::string& name : what.partial_holders) out.text(name);
    bool warns = what.removed || what.attachments ||
                 std::ranges::any_of(warnings_of(what), [](auto* number) { return *number > 0; });
    if (what.first_moment_ms != 0 || warns) {
        out.varint(what.first_moment_ms);
        out.varint(what.next_moment_ms);
    }
    if (warns) {
        for (const std::uint64_t* number : warnings_of(what)) out.varint(*number);
    }
    if (what.removed || what.attachments) out.u8(what.removed ? 1 : 0);
    if (what.attachments) {
        for (const std::uint64_t* number : attachment_numbers_of(*what.attachments))
            out.varint(*number);
    }
    if (what.attachments && what.pending) {
        out.varint(what.pending->weight);
        out.u8(what.pending->is_exact ? 1 : 0);
        out.varint(what.pending->attachments);
        out.varint(what.pending->attachment_bytes);
        out.u8(what.pending->needs_channel ? 1 : 0);
        if (what.rules_version != 0) {
            out.u64(what.rules_version);
            out.varint(what.conflicts);
        }
    }
    return write_whole(files, summary_name, out.view());
}

} // namespace weft
