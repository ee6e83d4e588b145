#include "base/check.hpp"
#include "base/codec.hpp"
#include "tests/fuzz/targets.hpp"
#include "tests/transport/line_rig.hpp"

#include <algorithm>

namespace weft::fuzz {

// Frames, each behind its size. The size 0 breaks the link, and one above 127 makes this side send. Every
// byte of the budget comes back.
void pieces(byte_view data) {
    constexpr std::size_t budget_bytes = 100'000;
    sim_timeline all;
    tests::line_end end(all, budget_bytes);
    auto send = [&](std::size_t number) {
        std::string area(number % 3, 'a');
        if (number % 16 == 0) return end.line->drop_data(area);
        end.line->send({{shared_bytes(bytes(1 + number * number))},
                        static_cast<queued_frame::kind>(number / 3 % 3),
                        area});
    };
    send(121);
    for (byte_reader in(data); !in.at_end(); all.run_until(all.now().after_ms(30))) {
        std::size_t size = in.u8();
        if (size > 127) {
            send(size - 128);
            continue;
        }
        byte_view body = in.raw(std::min(size, in.left()));
        if (auto frame = decode_piece_frame(body)) {
            bytes written = encode_piece_frame(*frame);
            WEFT_CHECK(encode_piece_frame(decode_piece_frame(written).value()) == written);
        }
        if (size == 0 || !end.line->take(body)) end.link_again();
        WEFT_CHECK(end.context.store.reserved_bytes() <= budget_bytes);
    }
    end.line.reset();
    end.context.store.drop_expired(end.time.now().after_ms(limits::kept_pieces_ms_max));
    WEFT_CHECK(end.context.store.reserved_bytes() == 0);
}

} // namespace weft::fuzz
