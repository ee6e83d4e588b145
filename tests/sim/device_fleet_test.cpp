#include "replica/links/device_sessions.hpp"
#include "replica/state/limits.hpp"
#include "tests/sim/device_story.hpp"

namespace weft::sim {
namespace {

// As on every link, the last frames of areas count as heard only at the next heartbeat.
constexpr std::int64_t noticed_ms = limits::silence_ms_max + limits::heartbeat_ms;

struct fleet_story : device_story {
    fleet_story() : tab(open_device("tab", {.write = {"a"}})) {
        add_in(hub, "a");
        expect_count(tab, "a", 1);
    }

    std::size_t bytes_of_tab(const std::function<void()>& during) {
        std::size_t out = 0;
        network().on_frame = [&](const std::string& from, const std::string& to, byte_view body) {
            if (from == "tab" || to == "tab") out += body.size();
        };
        during();
        network().on_frame = {};
        return out;
    }
    void add_past_writers(int count) {
        while (count-- > 0) {
            const std::int64_t before = count_in(hub, "a");
            host& one = open_device("d" + std::to_string(before), {.write = {"a"}});
            expect_count(one, "a", before);
            add_in(one, "a");
            expect_count(hub, "a", before + 1);
            BOOST_REQUIRE(one.stop());
        }
    }
    bool is_linked() { return tab->status()->peers.at(0).state == peer_state::active; }

    host& tab;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(fleets_of_devices, fleet_story)

BOOST_AUTO_TEST_CASE(an_idle_device_says_little_and_is_revoked_at_once) {
    run_ms(60'000);
    BOOST_TEST(bytes_of_tab([&] { run_ms(500'000); }) < 6'000U);
    BOOST_TEST(hub.count("device.linked") == 1U);
    BOOST_REQUIRE(other->revoke_device("tab"));
    wait_until([&] { return hub->status()->devices.linked == 0; }, 300);
}

BOOST_AUTO_TEST_CASE(a_device_that_writes_notices_a_dead_link_as_a_member_does) {
    for (std::int64_t idle_ms : {100, 1'500, 10'000, 70'000}) {
        add_in(hub, "a");
        run_ms(idle_ms);
        BOOST_TEST(is_linked());
        network().partition("hub", "tab", sim_partition::stall);
        add_in(tab, "a");
        wait_until([&] { return !is_linked(); }, noticed_ms);
        network().heal_all();
        wait_until([&] { return is_linked(); });
    }
}

BOOST_AUTO_TEST_CASE(a_link_that_dies_among_writes_is_noticed_as_quickly) {
    for (int writes = 1; writes < 30; writes += 3) {
        for (int left = writes; left > 0; --left) {
            run_ms(70);
            add_in(tab, "a");
        }
        network().partition("hub", "tab", sim_partition::stall);
        wait_until([&] { return !is_linked(); }, noticed_ms);
        network().heal_all();
        wait_until([&] { return is_linked(); });
    }
}

BOOST_AUTO_TEST_CASE(restarts_of_the_member_are_neither_idle_cuts_nor_lag) {
    for (int restart = 0; restart < 3; ++restart) {
        run_ms(22'000);
        BOOST_REQUIRE(hub.stop());
        run_ms(1'500);
        BOOST_REQUIRE(hub.start());
        wait_until([&] { return is_linked(); });
    }
    BOOST_TEST(tab.count("link.idle_cut") + tab.count("lag.warning") == 0U);
}

BOOST_AUTO_TEST_CASE(past_writers_add_no_bytes_to_a_write_and_digests_are_compared) {
    auto bytes_of_a_write = [&] {
        run_ms(100'000);
        return bytes_of_tab([&] {
            add_in(hub, "a");
            run_ms(3'000);
        });
    };
    const std::size_t alone = bytes_of_a_write();
    add_past_writers(limits::device_writers_many + 1);
    (void)bytes_of_a_write(); // this one names them all as its causes
    BOOST_TEST(bytes_of_a_write() < alone);
    driver_of(tab->area("a")).with_core([](core& c) {
        const peer_entry& member = c.links.peers[*c.links.peers.named("hub")];
        BOOST_TEST((member.digest.compared > c.basics.step.now.after_ms(-3'000) &&
                    !member.digest.mismatch));
    });
    driver_of(hub->area("a")).with_core([](core& c) {
        BOOST_TEST(c.links.devices->table().vector_bytes() ==
                   2 * c.applied().size() * sizeof(version_vector::entry));
    });
}

BOOST_AUTO_TEST_CASE(a_device_waits_without_blame_while_the_member_lacks_memory) {
    replica area = hub->area("a");
    auto set_budget = [&](std::uint64_t bytes) {
        driver_of(area).with_core([&](core& c) { c.basics.options.buffer_bytes_max = bytes; });
    };
    set_budget(limits::log_tail_bytes_max + 5);
    add_in(tab, "a");
    wait_until([&] { return !listed("tab").waits.empty(); });
    BOOST_TEST(listed("tab").waits.at(0).why.detail.find("--buffer-bytes-max") !=
               std::string::npos);
    add_in(tab, "a");
    set_budget(limits::buffer_bytes_max);
    expect_count(hub, "a", 3);
    BOOST_TEST((listed("tab").waits.empty() && hub->status()->devices.offences == 0));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
