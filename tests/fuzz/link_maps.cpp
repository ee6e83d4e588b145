#include "base/check.hpp"
#include "replica/cluster/map_frame.hpp"
#include "tests/fuzz/targets.hpp"
#include "topology/link_map.hpp"

namespace weft::fuzz {

// Each frame that is read can be written, and then reads the same. Its records make a sound map.
void links(byte_view data) {
    auto frame = decode_map_frame(data);
    if (!frame) return;
    auto again = decode_map_frame(encode_map_frame(*frame));
    WEFT_CHECK(again && *again == *frame);
    link_map map("a", 1);
    map.own().state({{.peer = "b", .nonce = 2, .relays = true}});
    if (frame->own) map.apply("b", 2, *frame->own, 2);
    for (const map_frame::passed_record& one : frame->passed)
        map.apply(one.name, one.nonce, one.update, 2);
    map.check_invariants();
    const map_reach alive = map.reach(way_over::any_links);
    for (const auto& [name, way] : map.reach(way_over::working_links).members)
        WEFT_CHECK(way.via == "b" && way.hops > 0);
    for (const std::uint64_t nonce : alive.relays) {
        (void)map.serves(nonce, map.own());
        link_record copy;
        WEFT_CHECK(copy.apply(map.records().at(nonce).record.since(0)) ==
                   link_record::outcome::applied);
    }
    for (const planned_link& link : map.open_links()) WEFT_CHECK(link.dialer < link.acceptor);
}

} // namespace weft::fuzz
