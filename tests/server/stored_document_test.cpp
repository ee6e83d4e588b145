#include "server/editors/stored_document.hpp"
#include "tests/sim/story.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::sim {

BOOST_AUTO_TEST_SUITE(stored_documents)

BOOST_AUTO_TEST_CASE(an_update_that_is_not_new_is_confirmed_only_once_it_is_on_the_disk) {
    // getText("t").insert(0, "Hi") of the client 7.
    const bytes update = parse_hex_bytes("010107000401017402486900").value();
    for (bool comes_from_peer : {false, true}) {
        story s;
        host& a = s.open("a", {"b"}, sync_policy::none);
        host& b = s.open("b", {"a"}, sync_policy::none);
        s.run_ms(3'000);
        BOOST_REQUIRE((comes_from_peer ? b : a)->map("notes").put("yjs.first", update));
        s.wait_until([&] { return read_yjs(*a, "notes").has_value(); });
        b.kill(true);
        bool is_saved = false;
        {
            stored_document again(*a, "notes", false, [](const log_event&) {});
            BOOST_REQUIRE(again.follow());
            BOOST_TEST(!again.take(yjs::store::parse(update).value()).value());
            again.when_durable([&](const result<void>& how) { is_saved = how.has_value(); });
            BOOST_TEST(!is_saved);
            s.wait_until([&] { return is_saved; });
        }
        a.kill(true);
        story::start(a);
        BOOST_TEST(read_yjs(*a, "notes").value_or("") == "Hi");
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
