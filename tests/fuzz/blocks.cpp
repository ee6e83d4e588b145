#include "base/check.hpp"
#include "base/unreadable_block.hpp"
#include "replica/state/paging/checkpoint_codec.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/replica/state/packed_objects.hpp"

namespace weft::fuzz {
namespace {

// It has no checksums, so that any bytes reach the decoders.
struct unchecked_file final : block_source,
                              block_sink,
                              std::enable_shared_from_this<unchecked_file> {
    [[nodiscard]] bytes read(const block_place& at) const override { return blocks.at(at.offset); }
    [[nodiscard]] error note_fault(const std::string& problem) const override {
        return {errc::io_failed, problem};
    }
    [[nodiscard]] std::uint64_t number() const override { return 1; }

    block_place add(byte_view block) {
        blocks.emplace_back(block.begin(), block.end());
        return {shared_from_this(), blocks.size() - 1, static_cast<std::uint32_t>(block.size())};
    }
    std::optional<block_place> put(byte_view block) override { return add(block); }
    std::optional<block_place> put_moved(byte_view block) override { return add(block); }
    [[nodiscard]] bool takes_blocks() const override { return true; }
    void throw_if_failed() const override {}
    std::shared_ptr<block_sink> branch(std::uint64_t /*file_number*/) override {
        return shared_from_this();
    }

    std::vector<bytes> blocks;
};

checkpoint_codec::decoder decoder_on(const std::shared_ptr<unchecked_file>& file) {
    return {cold_keys(std::make_shared<key_cache>(0), nullptr), {file}, {}};
}

keyspace through_checkpoint(const keyspace& state, const std::shared_ptr<unchecked_file>& file) {
    auto in = decoder_on(file);
    for (checkpoint_codec::encoder records(state); !records.done();)
        WEFT_CHECK(in.add(records.next()).has_value());
    keyspace again = in.take();
    WEFT_CHECK(again.digest() == state.digest() &&
               again.cold()->table().blocks().size() == state.cold()->table().blocks().size());
    return again;
}

// The first byte says by how much LZ4 has shortened the block.
void decode_block(byte_reader& in) {
    const std::uint8_t saved_bytes = in.u8();
    const block_place place = std::make_shared<unchecked_file>()->add(in.raw(in.left()));
    block_table table(64, nullptr);
    table.add("last", {place, place.size + saved_bytes});
    run_replica_task([&] {
        const flat_tables none; // the target `flat_records` has some
        table.for_each({}, [&none](packed_key one) {
            one.tables = &none;
            if (one.is_record())
                (void)one.decode_fields([](std::string_view name) { return name.size() != 2; });
            map_store root;
            (void)one.decode(root);
            return true;
        });
    });
}

void decode_checkpoint(byte_reader& in) {
    const auto file = std::make_shared<unchecked_file>();
    auto records = decoder_on(file);
    while (!records.done()) {
        if (in.at_end() || !records.add(in.raw(in.u8()))) return;
    }
    const keyspace state = records.take();
    if (!state.has_holes()) (void)through_checkpoint(state, file);
}

// Any state that an image gives must come back from its blocks and its checkpoint.
void pack_and_decode(byte_view chunk) {
    keyspace plain;
    if (!read_image_chunk(chunk, paging_tests::tree_loader(plain))) return;
    keyspace kept; // has the bytes of most keys as they came
    WEFT_CHECK(read_image_chunk(chunk, part_loader(kept, {std::make_shared<key_cache>(0)})));
    WEFT_CHECK(kept.digest() == plain.digest() && kept.has_holes() == plain.has_holes());
    if (plain.has_holes() || plain.resident().children().empty()) return;
    kept.check_invariants();
    const auto file = std::make_shared<unchecked_file>();
    keyspace paged = plain;
    paged.evict(std::make_shared<key_cache>(0), 0, 1U << 20U, 0, file);
    const keyspace again = through_checkpoint(paged, file);
    again.check_invariants();
    auto image_of = [](const keyspace& state) { return image_chunks(state, 1U << 16U).next(); };
    WEFT_CHECK(again.objects() == plain.objects() && image_of(again.whole()) == image_of(plain));
    keyspace flat;
    WEFT_CHECK(read_image_chunk(chunk, part_loader(flat, {})) && flat.digest() == plain.digest());
    flat.flatten();
    flat.evict(std::make_shared<key_cache>(0), flat.cold()->flat().memory_bytes() / 2, 1U << 20U, 0,
               file);
    const keyspace thawed = through_checkpoint(flat, file);
    thawed.check_invariants();
    WEFT_CHECK(image_of(thawed.whole()) == image_of(plain));
    WEFT_CHECK(kept.objects() == plain.objects() && image_of(kept.whole()) == image_of(plain));
}

} // namespace

void blocks(byte_view data) {
    byte_reader in(data);
    switch (in.u8() % 3) {
        case 0: return decode_block(in);
        case 1: return decode_checkpoint(in);
        default: return pack_and_decode(in.raw(in.left()));
    }
}

} // namespace weft::fuzz
