#include "base/check.hpp"
#include "tests/fuzz/targets.hpp"
#include "transport/lan/packets.hpp"

#include <algorithm>

namespace weft::fuzz {

// Each answer that is read can be written, and then reads the same.
void mdns(byte_view data) {
    auto packet = parse_lan_packet(data);
    if (!packet) return;
    if (packet->asks_for_all)
        WEFT_CHECK(std::ranges::equal(data.first(2),
                                      byte_view(lan_one_shot_answer({"a", 1}, 1, data)).first(2)));
    for (const lan_instance& one : packet->answers) {
        auto again = parse_lan_packet(lan_answer(one, 1));
        WEFT_CHECK(again && again->answers == std::vector{one});
    }
}

} // namespace weft::fuzz
