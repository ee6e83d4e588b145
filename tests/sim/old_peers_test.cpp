#include "tests/sim/device_story.hpp"
#include "tests/sim/editing_proxy.hpp"

// Members and devices of a format level that is too old are refused, and lose nothing.
namespace weft::sim {
namespace {

struct old_peer_story : device_story {
    // Makes the Hellos of `name` state `level` for their sender.
    std::function<void(bytes&)> stating_level_of(const std::string& name) {
        return [this, name](bytes& body) {
            auto what = decode_message(shared_bytes(body));
            auto* hello = what ? std::get_if<hello_message>(&*what) : nullptr;
            if (hello == nullptr || hello->name != name) return;
            std::ranges::find(hello->formats, name, &member_format::member)->level = level;
            body = encode_message(*hello);
        };
    }
    // `old` writes while it is refused, and is then upgraded.
    void refuse_and_upgrade(host& old) {
        BOOST_REQUIRE(old.stop());
        level = peer_level_min - 1;
        start(old);
        add_in(old, "a", 5);
        run_ms(20'000);
        BOOST_TEST(count_in(hub, "a") == 1);
        BOOST_TEST(count_in(old, "a") == 6);
        const replica_status status = old->status().value();
        const std::string& why = status.peers.at(0).error;
        BOOST_TEST(why.starts_with("incompatible"), why);
        BOOST_TEST(why.find(old.name() + "' runs a release") != std::string::npos, why);
        if (status.device) {
            for (const device_wait& one : status.device->waits)
                BOOST_TEST((one.why.code != errc::forbidden));
        }

        BOOST_REQUIRE(old.stop());
        level = peer_level_min;
        start(old);
        expect_count(hub, "a", 6);
    }

    std::uint32_t level = format_level;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(old_peers, old_peer_story)

BOOST_AUTO_TEST_CASE(an_old_member_is_refused_until_it_is_upgraded) {
    const editing_proxy proxy(*this, "sim:hub", stating_level_of("shop"));
    add_in(hub, "a");
    host& shop = open("shop", {"proxy"});
    expect_count(shop, "a", 1);
    refuse_and_upgrade(shop);
    BOOST_TEST(hub.count("session.refused") > 0U);
}

BOOST_AUTO_TEST_CASE(an_old_device_is_refused_until_it_is_upgraded) {
    const editing_proxy proxy(*this, "sim:hub-door", stating_level_of("device/tab"));
    add_in(hub, "a");
    host& tab = open_device("tab", {.write = {"a"}}, {"sim:proxy"});
    expect_count(tab, "a", 1);
    refuse_and_upgrade(tab);
    BOOST_TEST(hub.count("device.refused") > 0U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
