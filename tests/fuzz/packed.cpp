#include "base/check.hpp"
#include "base/codec.hpp"
#include "tests/fuzz/targets.hpp"
#include "transport/pieces/packed_link.hpp"

namespace weft::fuzz {
namespace {

// Delivers to itself what it is sent.
struct echoing_link final : link {
    void start(link_handlers given) override { handlers = std::move(given); }
    void send(bytes body) override { handlers.on_frame(std::move(body)); }
    [[nodiscard]] std::size_t queued_bytes() const override { return 0; }
    [[nodiscard]] std::uint64_t taken_bytes() const override { return 0; }
    void close() override {}
    void close_with(bytes /*last*/) override {}
    [[nodiscard]] std::string peer() const override { return "echo:"; }

    link_handlers handlers;
};

} // namespace

// Frames, each behind its length. They are read as they are, and they come back whole through compression.
void packed(byte_view data) {
    for (bool packs : {false, true}) {
        packed_link both_ends(std::make_unique<echoing_link>());
        bytes came;
        bool is_closed = false;
        both_ends.start({[&](bytes body) { came = std::move(body); },
                         {},
                         [&](const error&) { is_closed = true; }});
        both_ends.know({bytes(300, std::byte{'a'}), bytes(data.begin(), data.end())});
        if (packs) both_ends.begin_packing(static_cast<std::uint8_t>(data.size() % 4));
        for (byte_reader in(data); !in.at_end() && !is_closed;) {
            byte_view frame = in.raw(in.varint());
            both_ends.send(bytes(frame.begin(), frame.end()));
            WEFT_CHECK(!packs || (!is_closed && came == bytes(frame.begin(), frame.end())));
        }
    }
}

} // namespace weft::fuzz
