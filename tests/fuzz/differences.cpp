#include "base/check.hpp"
#include "base/compress.hpp"
#include "base/frame.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/replica/operations.hpp"
#include "tests/sim/difference_check.hpp"

namespace weft::fuzz {
namespace {

state_image state_after(int operations) {
    tests::operation_source source(1);
    tests::author writer(1);
    for (; operations > 0; --operations) {
        operation op = source.next(writer.id);
        if (tests::allowed(writer, op)) (void)writer.write(op, writer.next, nullptr);
    }
    state_image out{{}, writer.state};
    out.header.origins.push_back({writer.id, writer.next - 1, {}, {}});
    out.header.digest = writer.state.digest();
    out.header.objects = writer.state.objects();
    return out;
}

// Each block of the answer takes some edits of its unpacked bytes.
bytes edited_answer(byte_view answer, byte_reader& edits) {
    byte_writer out;
    for (byte_reader in(answer); !in.at_end();) {
        out.u8(in.u8());
        std::uint64_t size = in.varint();
        bytes content = decompress(codec::zstd, in.raw(in.varint()), size).value();
        for (int left = edits.u8() % 8; left > 0 && !content.empty(); --left) {
            std::size_t at = edits.varint() % content.size();
            content[at] ^= std::byte{edits.u8()};
        }
        bytes packed = compress(codec::zstd, content);
        out.varint(size);
        out.varint(packed.size());
        out.raw(packed);
        out.u32(crc32c(content));
        (void)in.u32();
    }
    return out.take();
}

} // namespace

// The bytes are a question, an answer, and edits of a giver's real answers. The taker's state never changes.
void difference(byte_view data) {
    static const state_image mine = state_after(60);
    static const state_image theirs = state_after(90);
    static const bytes before = sim::difference_trial::stored(mine.objects);
    difference_taker raw(mine, 1);
    raw.take(bytes(data.begin(), data.end()));
    sim::finish(raw);

    difference_giver giver(theirs, mine.header.vector(), 1, 1U << 20U);
    difference_taker taker(mine, 1);
    byte_reader edits(data);
    do {
        sim::finish(giver);
        if (giver.is_too_large()) return;
        taker.take(edited_answer(giver.answer().view, edits));
        sim::finish(taker);
    } while (!taker.question().empty() && giver.ask(taker.question()));
    if (!taker.failure()) {
        difference_join join(taker.found());
        sim::finish(join);
        join.take().check_invariants();
    }
    if (giver.ask(data)) sim::finish(giver);
    WEFT_CHECK(sim::difference_trial::stored(mine.objects) == before);
}

} // namespace weft::fuzz
