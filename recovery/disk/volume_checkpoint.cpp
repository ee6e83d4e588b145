#include "recovery/disk/volume_checkpoint.hpp"

#include "recovery/disk/envelope.hpp"
#include "recovery/disk/log_format.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint32_t volume_checkpoint_version = 1;

void decode_segments(byte_reader& in, std::deque<volume_segment>& out) {
    std::uint64_t number = volume_number(in);
    std::uint64_t start = volume_number(in);
    for (std::size_t count = in.count(1); count > 0 && in.good(); --count) {
        volume_segment& one = out.emplace_back(volume_segment{number++, start});
        one.written.size = volume_number(in);
        if (one.written.size == 0) in.reject("a segment is empty");
        for (std::uint64_t at = 0; at < one.written.size && in.good();
             at += block_checksums::block_bytes)
            one.written.sums.push_back(in.u32());
        start = one.end();
    }
}

void decode_volume_file(byte_reader& in, std::string_view directory, const volume_checkpoint& of,
                        volume_index& into) {
    const std::uint64_t end = of.segments.back().end();
    const std::uint64_t number = volume_number(in);
    const std::string_view name = as_text(in.raw(in.varint()));
    if (number >= of.next_file) in.reject("a file number is too large");
    into.apply(
        {.what = volume_entry::kind::name, .file = number, .directory = directory, .name = name},
        volume_number(in));
    std::uint64_t offset = 0;
    for (std::size_t count = in.count(2); count > 0 && in.good(); --count) {
        const std::uint64_t size = volume_number(in);
        const std::uint64_t position = volume_number(in);
        if (position + size > end || offset + size > end)
            return in.reject("a file ends behind the volume");
        into.apply(
            {.what = volume_entry::kind::write, .file = number, .offset = offset, .size = size},
            position);
        offset += size;
    }
}

bool has_block(file& from, const block_checksums& written, std::uint64_t offset) {
    const std::uint64_t first = block_checksums::begin_of(offset);
    const auto data = from.read(first, block_checksums::block_bytes);
    return data && !written.find_damage(first, written.end_of(offset), *data);
}

} // namespace

bytes encode(const volume_checkpoint& what, const volume_index& files) {
    byte_writer out;
    out.text(what.cluster);
    encode_vector(out, what.common);
    for (std::uint64_t number :
         {what.oldest_needed, what.next_file, what.doubted.copies, what.doubted.cuts,
          what.segments.front().number, what.segments.front().start})
        out.varint(number);
    out.varint(what.segments.size());
    for (const volume_segment& one : what.segments) {
        out.varint(one.written.size);
        for (std::uint32_t sum : one.written.sums) out.u32(sum);
    }
    for (const std::string& directory : files.directories()) {
        const std::vector<volume_file*> all = files.files_of(directory);
        out.text(directory);
        out.varint(all.size());
        for (const volume_file* one : all) {
            out.varint(one->number);
            out.text(one->name);
            out.varint(one->named_at);
            out.varint(one->extents.size());
            for (std::size_t at = 0; at < one->extents.size(); ++at) {
                out.varint(one->extents[at].end - one->start_of(at));
                out.varint(one->extents[at].position);
            }
        }
    }
    return wrap(volume_checkpoint_magic, volume_checkpoint_version, out.view());
}

std::optional<volume_checkpoint> decode_volume_checkpoint(byte_view content, volume_index& files) {
    const auto opened = unwrap(volume_checkpoint_magic, content);
    if (!opened || opened->version != volume_checkpoint_version) return std::nullopt;
    byte_reader in(opened->body);
    volume_checkpoint out;
    out.cluster = in.text(cluster_bytes_max);
    out.common = decode_vector(in);
    for (std::uint64_t* number :
         {&out.oldest_needed, &out.next_file, &out.doubted.copies, &out.doubted.cuts})
        *number = volume_number(in);
    decode_segments(in, out.segments);
    if (out.segments.empty() || out.oldest_needed > out.segments.back().number) return std::nullopt;
    while (in.good() && !in.at_end()) {
        const std::string_view directory = as_text(in.raw(in.varint()));
        for (std::size_t count = in.count(4); count > 0 && in.good(); --count)
            decode_volume_file(in, directory, out, files);
    }
    return in.good() ? std::optional(std::move(out)) : std::nullopt;
}

// The first block has the header. The last two show another history, or a file that was cut.
bool fits_segments(volume_checkpoint& saved, disk& files) {
    const auto names = files.list().value_or(std::vector<std::string>());
    const auto oldest = std::ranges::find_if(
        names, [](const std::string& name) { return parse_volume_segment_name(name).has_value(); });
    if (oldest == names.end()) return false;
    while (!saved.segments.empty() && volume_segment_name(saved.segments.front().number) != *oldest)
        saved.segments.pop_front();
    return !saved.segments.empty() &&
           std::ranges::all_of(saved.segments, [&](const volume_segment& one) {
               auto opened = files.open(volume_segment_name(one.number));
               const std::uint64_t last = one.written.size - 1;
               return opened && has_block(**opened, one.written, 0) &&
                      has_block(**opened, one.written, last) &&
                      has_block(**opened, one.written,
                                last - std::min<std::uint64_t>(last, block_checksums::block_bytes));
           });
}

} // namespace weft
