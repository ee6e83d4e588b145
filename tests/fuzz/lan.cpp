#include "base/check.hpp"
#include "tests/fuzz/targets.hpp"
#include "transport/lan/packets.hpp"

namespace weft::fuzz {

// Each answer that is read can be written, and then reads the same.
void mdns(byte_view data) {
    auto packet = parse_lan_packet(data);
    if (!packet) return;
    for (const lan_instance& one : packet->answers) {
        auto again = parse_lan_packet(lan_answer(one, 1));
        WEFT_CHECK(again && again->answers == std::vector{one});
    }
}

} // namespace weft::fuzz
