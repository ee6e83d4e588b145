#include "tests/sim/archiving_office.hpp"

// Clusters with one history, which look like a fork.
namespace weft::sim {

BOOST_AUTO_TEST_SUITE(false_forks)

BOOST_AUTO_TEST_CASE(a_restored_member_has_from_a_backup_what_was_never_sent) {
    for (const std::string area : {"", "site"}) {
        for (const bool is_killed : {false, true}) {
            archiving_office s;
            must_be(s.hub.stop());
            s.store.objects.clear();
            host& main = open_forgetful(s, "main", {});
            host& spare = s.join("spare", "main");
            s.add_in(main, area);
            s.run_ms(5'000);
            spare.kill(true);
            must_be(main.stop());
            main.set_archive(s.store.environment());
            s.start(main);
            s.add_in(main, area);
            must_be(s.backup(main, {}));
            for (int starts = 0; starts < 2; ++starts) {
                for (int writes = 0; writes < 300; ++writes) {
                    s.add_in(main, area);
                    s.run_ms(50);
                }
                is_killed ? main.kill(false) : must_be(main.stop());
                s.start(main);
            }
            spare.replace_directory(std::make_unique<sim_directory>(fresh_facts(77)));
            must_be(s.restore_to(spare.directory(), {.replace = "spare"}));
            s.start(spare);
            s.wait_until([&] { return s.count_in(spare, area) == 602; });
            BOOST_TEST(!reported(main, "identity.forked"));
        }
    }
}

BOOST_AUTO_TEST_CASE(a_backup_has_changes_that_a_fast_clock_has_stamped) {
    for (const bool lacks_runs : {false, true}) {
        archiving_office s;
        host& shop = s.join("shop", "hub");
        s.run_ms(5'000);
        must_be(shop.stop());
        shop.set_archive(s.store.environment());
        shop.options().archive = s.hub.options().archive;
        shop.set_skew_ms(3'600'000);
        s.cut("hub", "shop");
        s.start(shop);
        s.add_in(shop, "");
        s.run_ms(3'000);
        s.unpack_parcels();
        const std::vector<std::string> early = s.objects_at("runs/");
        s.store.unreachable = true; // so the shop's last mark stays that of now
        s.network().heal_all();
        s.add_in(shop, "");
        s.expect_equal();
        shop.kill(false);
        s.store.unreachable = false;
        s.run_ms(60'000);
        must_be(s.backup(s.hub, {}));
        must_be(s.hub.stop());
        s.unpack_parcels();
        for (const std::string& name : s.objects_at("runs/")) {
            if (lacks_runs && std::ranges::count(early, name) == 0) s.store.objects.erase(name);
        }
        BOOST_TEST(s.count_in(s.restored({}), "") == 2);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
