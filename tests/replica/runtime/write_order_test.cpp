#include "replica/runtime/write_order.hpp"
#include "tests/recovery/test_loop.hpp"
#include "tests/replica/runtime/stub_stores.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;

namespace {

struct disk_of_one {
    test_loop loop;
    tests::log_of_names log;
    tests::slow_identities identities;
    std::shared_ptr<int> owner = std::make_shared<int>();
    std::vector<std::string> told;
    write_order writes{log, identities, loop, loop};

    disk_of_one() {
        writes.start({.owner = owner,
                      .happened =
                          [this](decltype(event::what) what) {
                              if (auto* disk = std::get_if<disk_state>(&what))
                                  told.emplace_back(disk->full ? "full" : "space");
                              if (std::holds_alternative<log_synced>(what))
                                  told.emplace_back("synced");
                          },
                      .perform =
                          [this](effect& what) {
                              bool sends = std::holds_alternative<send_message>(what);
                              told.emplace_back(sends ? "sent" : "performed");
                          },
                      .tried =
                          [this](bool runs) {
                              if (runs) told.emplace_back("logged");
                          },
                      .failed = [this](const error&) { told.emplace_back("failed"); }});
    }
    void append(const shared_bytes& run) {
        append_log what{{run}};
        writes.append(what);
    }
    void store(bool before_runs) {
        persist_identity what{{}, before_runs};
        writes.store(what);
    }
    std::vector<std::string> heard() { return std::exchange(told, {}); }
};

using lines = std::vector<std::string>;

} // namespace

BOOST_AUTO_TEST_SUITE(write_order_test)

BOOST_AUTO_TEST_CASE(a_run_waits_for_the_identity_that_it_needs_and_its_sync_for_the_run) {
    disk_of_one disk;
    shared_bytes run(bytes(10));
    disk.store(true);
    disk.append(run);
    disk.writes.sync();
    BOOST_TEST(disk.log.runs.empty());
    BOOST_TEST(disk.writes.runs_wait());
    BOOST_TEST(disk.writes.waiting_bytes() == 10U);
    disk.identities.finish();
    BOOST_TEST(disk.heard() == (lines{"logged", "synced"}), boost::test_tools::per_element());
    BOOST_TEST(disk.writes.waiting_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(a_run_that_needs_no_identity_does_not_wait_for_one) {
    disk_of_one disk;
    disk.store(false);
    disk.append(shared_bytes(bytes(10)));
    BOOST_TEST(disk.log.runs.size() == 1U);
}

BOOST_AUTO_TEST_CASE(what_removes_files_waits_for_the_identity) {
    disk_of_one disk;
    drop_log first{log_index{1}};
    BOOST_TEST(!disk.writes.defers(first));
    disk.store(false);
    BOOST_TEST(disk.writes.defers(first));
    disk.identities.finish();
    BOOST_TEST(disk.heard() == lines{"performed"}, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(peers_get_no_run_that_found_no_space_before_there_is_some) {
    disk_of_one disk;
    shared_bytes logged(bytes(10));
    shared_bytes waiting(bytes(10));
    disk.append(logged);
    disk.log.full = true;
    disk.append(waiting);
    BOOST_TEST(disk.heard() == (lines{"logged", "full"}), boost::test_tools::per_element());
    send_message both{session_id{1}, runs_message{{logged, waiting}}};
    BOOST_TEST(disk.writes.may_send(both));
    BOOST_TEST(std::get<runs_message>(both.what).runs.size() == 1U);
    send_message later{session_id{1}, runs_message{{logged}}};
    BOOST_TEST(!disk.writes.may_send(later)); // it would overtake the one that waits

    disk.log.full = false;
    disk.loop.run();
    BOOST_TEST(disk.heard() == (lines{"sent", "sent", "logged", "space"}),
               boost::test_tools::per_element());
}

BOOST_AUTO_TEST_SUITE_END()
