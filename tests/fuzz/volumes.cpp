#include "base/check.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/volume_format.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/recovery/volume_world.hpp"

#include <algorithm>
#include <optional>

namespace weft::fuzz {
namespace {

// Segments of intact records whose kinds, marks and entries the input chooses.
void write_sealed_volume(volume_world& world, byte_view data) {
    volume_header header;
    header.cluster = world.options.cluster;
    bytes content = encode(header);
    for (byte_reader in(data); in.good() && !in.at_end();) {
        volume_record_kind kind{in.u8()};
        std::uint64_t position = header.start + content.size();
        std::uint64_t durable = position - std::min(position, in.varint());
        byte_view payload = in.raw(std::min<std::uint64_t>(in.u8(), in.left()));
        bytes whole(volume_record_header_bytes);
        whole.insert(whole.end(), payload.begin(), payload.end());
        seal_volume_record(whole, {header.number, content.size()}, kind, durable);
        content.insert(content.end(), whole.begin(), whole.end());
        if (kind != volume_record_kind::roll_mark) continue;
        header.start += content.size();
        world.directory.overwrite(volume_segment_name(header.number++), content);
        content = encode(header);
    }
    world.directory.overwrite(volume_segment_name(header.number), content);
}

// Nothing if a file has a name that no directory would have made.
std::optional<volume_contents> volume_contents_of(const volume_world& world) {
    for (const std::string& area : world.store->names()) {
        auto files = world.store->directory(area);
        for (const std::string& name : files->list().value()) {
            if (!files->open(name)) return std::nullopt;
        }
    }
    return world.contents();
}

} // namespace

// What was opened is the same after a scrub and a second start.
void volume(byte_view data) {
    if (data.empty()) return;
    volume_index files;
    (void)decode_volume_checkpoint(wrap(volume_checkpoint_magic, 1, data), files);
    volume_world world;
    world.options.skipped_bytes_min = 1;
    world.options.common = {{replica_id{1}, 5}};
    if (data[0] == std::byte{0}) {
        world.directory.overwrite(volume_segment_name(0), bytes(data.begin() + 1, data.end()));
    } else {
        write_sealed_volume(world, data.subspan(1));
    }
    if (!world.open()) return;
    auto contents = volume_contents_of(world);
    area_store::doubts doubted = world.store->doubted();
    bool scrubbed = false;
    world.store->scrub_later([&](const result<void>& done) { scrubbed = done.has_value(); });
    world.loop.run();
    WEFT_CHECK(scrubbed && world.store->close().has_value());
    if (!world.open()) { // only if the input left a counter at its limit
        auto header =
            parse_volume_header(world.directory.contents(world.directory.names().front()));
        WEFT_CHECK(!header && header.error().detail.find("too large") != std::string::npos);
        return;
    }
    WEFT_CHECK(volume_contents_of(world) == contents && world.store->doubted() == doubted);
}

} // namespace weft::fuzz
