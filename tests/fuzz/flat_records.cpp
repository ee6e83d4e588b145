#include "base/check.hpp"
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/state_image.hpp"
#include "tests/fuzz/targets.hpp"

#include <algorithm>

namespace weft::fuzz {
namespace {

// Any bytes that the decoder takes must give a tree that survives the codec.
void decode_flat_record(byte_view record, flat_tables tables) {
    (void)decode_flat(record, tables, [](std::string_view name) { return name.size() % 2 == 0; });
    const std::optional<decoded_record> tree = decode_flat(record, tables);
    if (!tree) return;
    flat_tables::numbering numbers(tables);
    const std::optional<bytes> again =
        encode_flat(tree->map.as<map_store>(), tree->moments, numbers);
    if (!again || !numbers.commit()) return;
    const std::optional<decoded_record> second = decode_flat(*again, tables);
    WEFT_CHECK(second && second->map == tree->map && second->moments == tree->moments);
}

// The first byte of `damage` says where the others overwrite the record.
bytes overwritten(byte_view record, byte_view damage) {
    bytes out(record.begin(), record.end());
    const std::size_t at = std::to_integer<std::size_t>(damage.front()) % out.size();
    out.resize(std::max(out.size(), at + damage.size() - 1));
    std::ranges::copy(damage.subspan(1), out.begin() + static_cast<std::ptrdiff_t>(at));
    return out;
}

} // namespace

// The size of the damage, the damage, and a chunk of a state image, from which the tables are made.
void flat(byte_view data) {
    byte_reader in(data);
    const byte_view damage = in.raw(in.u8());
    keyspace plain;
    if (!read_image_chunk(in.raw(in.left()), part_loader(plain, {})) || plain.has_holes() ||
        plain.resident().children().empty())
        return;
    keyspace flattened = plain;
    flattened.flatten();
    flattened.check_invariants();
    auto image_of = [](const keyspace& state) { return image_chunks(state, 1U << 16U).next(); };
    WEFT_CHECK(flattened.objects() == plain.objects() && image_of(flattened) == image_of(plain));
    if (damage.empty()) return;
    const flat_keys& all = flattened.cold()->flat();
    decode_flat_record(damage, all.tables());
    for (const auto& one : all.records())
        decode_flat_record(overwritten(one.value.content(), damage), all.tables());
}

} // namespace weft::fuzz
