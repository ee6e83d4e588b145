#include "recovery/disk/volume_format.hpp"

#include "base/frame.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/log_format.hpp"
#include "recovery/disk/numbered_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view volume_magic = "weft-vol";
constexpr std::uint64_t volume_number_end = 1ULL << 62U; // so that no sum overflows

// `checked` is all of the record behind its checksum.
std::uint32_t volume_crc(volume_place at, byte_view checked) {
    return crc32c(checked, crc_of_place(at.segment, at.offset));
}

} // namespace

std::uint64_t volume_number(byte_reader& in) {
    std::uint64_t number = in.varint();
    if (number >= volume_number_end) in.reject("a number is too large");
    return number;
}

bytes encode(const volume_header& header) {
    byte_writer out;
    out.text(header.cluster);
    out.varint(header.number);
    out.varint(header.start);
    out.varint(header.next_file);
    out.varint(header.doubted.copies);
    out.varint(header.doubted.cuts);
    return wrap(volume_magic, header.version, out.view());
}

result<volume_header> parse_volume_header(byte_view content) {
    auto opened = unwrap(volume_magic, content);
    if (!opened) return fail(opened.error());
    volume_header out;
    out.version = opened->version;
    out.size = opened->size;
    if (out.version != volume_version) return out;
    byte_reader in(opened->body);
    out.cluster = in.text(cluster_bytes_max);
    out.number = volume_number(in);
    out.start = volume_number(in);
    out.next_file = volume_number(in);
    out.doubted.copies = volume_number(in);
    out.doubted.cuts = volume_number(in);
    if (!in.at_end()) in.reject("bytes left over");
    if (!in.good()) return fail(errc::log_damaged, "its header does not decode: " + in.problem());
    return out;
}

void seal_volume_record(bytes& whole, volume_place at, volume_record_kind kind,
                        std::uint64_t durable) {
    byte_writer fields;
    fields.reserve(volume_record_header_bytes);
    fields.u8(static_cast<std::uint8_t>(kind));
    fields.u64(whole.size() - volume_record_header_bytes);
    fields.u64(durable);
    std::copy(fields.view().begin(), fields.view().end(), whole.begin() + 4);
    store_u32(whole.data(), volume_crc(at, byte_view(whole).subspan(4)));
}

std::optional<volume_record> parse_volume_record(volume_place at, byte_view from) {
    byte_reader in(from);
    std::uint32_t crc = in.u32();
    volume_record out;
    out.kind = volume_record_kind{in.u8()};
    std::uint64_t length = in.u64();
    bool sensible = out.kind == volume_record_kind::entries ||
                    (out.kind == volume_record_kind::roll_mark && length == 0);
    if (!sensible) return std::nullopt;
    out.durable = in.u64();
    out.payload = in.raw(length);
    if (!in.good() || volume_crc(at, from.subspan(4, out.size() - 4)) != crc) return std::nullopt;
    return out;
}

// Damage may hide where a record starts, so every offset is tried. Only a mark that is above the known one,
// by less than 1 TiB, is worth a checksum.
std::uint64_t highest_volume_mark(std::uint64_t known, volume_place from, byte_view rest) {
    while (rest.size() >= volume_record_header_bytes) {
        bool higher = byte_reader(rest.subspan(13)).u64() - known - 1 < 1ULL << 40U;
        auto found = higher ? parse_volume_record(from, rest) : std::nullopt;
        if (found) known = found->durable;
        const std::size_t step = found ? found->size() : 1;
        from.offset += step;
        rest = rest.subspan(step);
    }
    return known;
}

void append_volume_entry(byte_writer& out, const volume_entry& entry) {
    using enum volume_entry::kind;
    out.u8(static_cast<std::uint8_t>(entry.what));
    if (entry.what <= remove) out.varint(entry.file);
    switch (entry.what) {
        case name: out.text(entry.directory); return out.text(entry.name);
        case write: out.varint(entry.offset); return out.varint(entry.size);
        case truncate: return out.varint(entry.size);
        case remove: return;
        case depend:
            out.u64(static_cast<std::uint64_t>(entry.operation.replica));
            return out.varint(entry.operation.counter);
        case cleaned: return out.varint(entry.oldest);
        case doubts: out.varint(entry.doubted.copies); return out.varint(entry.doubted.cuts);
    }
}

result<void> parse_volume_entries(byte_view payload, std::vector<volume_entry>& out) {
    using enum volume_entry::kind;
    out.clear();
    byte_reader in(payload);
    while (in.good() && !in.at_end()) {
        volume_entry& entry = out.emplace_back();
        entry.what = volume_entry::kind{in.u8()};
        if (entry.what <= remove) entry.file = volume_number(in);
        switch (entry.what) {
            case name:
                entry.directory = as_text(in.raw(in.varint()));
                entry.name = as_text(in.raw(in.varint()));
                break;
            case write: entry.offset = volume_number(in); [[fallthrough]];
            case truncate: entry.size = volume_number(in); break;
            case remove: break;
            case depend:
                entry.operation.replica = replica_id{in.u64()};
                entry.operation.counter = in.varint();
                break;
            case cleaned: entry.oldest = volume_number(in); break;
            case doubts:
                entry.doubted.copies = volume_number(in);
                entry.doubted.cuts = volume_number(in);
                break;
            default: in.reject("unknown kind of entry");
        }
        entry.end = in.position();
        if (entry.what == write) (void)in.raw(entry.size);
    }
    if (!in.good())
        return fail(errc::log_damaged, "an intact record does not decode: " + in.problem());
    return {};
}

std::string volume_segment_name(std::uint64_t number) { return numbered_name("areas", number); }

std::optional<std::uint64_t> parse_volume_segment_name(std::string_view name) {
    return number_in_name("areas", name);
}

} // namespace weft
