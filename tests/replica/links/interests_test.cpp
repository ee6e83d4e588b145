#include "tests/replica/engine.hpp"

// What a peer is asked for.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(interests_test)

BOOST_AUTO_TEST_CASE(what_cannot_be_held_back_is_asked_for_again_once_in_a_while) {
    engine a;
    a.meets("b", replica_id{20});
    std::string large(limits::value_bytes_max, 'x');
    auto large_run = [&](std::uint64_t first) {
        static constexpr std::string_view key = "k";
        run_encoder encoder;
        operation op;
        op.path = {&key, 1};
        op.what = action::write;
        op.argument = value(large);
        encoder.begin_change(hlc::at_ms(wall_ms), {});
        encoder.add(op);
        encoder.end_change();
        return shared_bytes(
            encoder.seal(replica_id{30}, first, run_hash{7}, {"m", "", {}}, codec::none));
    };
    std::size_t asked = 0;
    instant start = a.now;
    for (std::uint64_t n = 2; n < 2 * limits::buffer_share(limits::buffer_bytes_max) / large.size();
         ++n) {
        a.receives(large_run(n)); // the first is missing
        for (const effect& e : a.asked) {
            const auto* sent = std::get_if<send_message>(&e);
            const auto* m = sent == nullptr ? nullptr : std::get_if<interest_message>(&sent->what);
            asked += m != nullptr && m->resend ? 1 : 0;
        }
    }
    auto looks = static_cast<std::size_t>(a.now.ms_since(start)) / limits::repair_ms;
    BOOST_TEST(asked <= looks + 1);
    BOOST_TEST(a.decisions.status(a.now).held_back_bytes <=
               limits::buffer_share(limits::buffer_bytes_max));
}

BOOST_AUTO_TEST_SUITE_END()
