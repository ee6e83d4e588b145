#include "tests/sim/archiving_office.hpp"

// A virtual machine is resumed from a snapshot of its memory. One seed gives one course of events, so two
// stories that do the same up to the snapshot have the same process there. The first writes the branch that
// is lost. The second gets what outlived that branch, and goes on otherwise.
namespace weft::sim::resumed_tests {
namespace {

struct before_snapshot : archiving_office {
    before_snapshot() : machine(add("machine", {})), peer(add("peer", {"machine"})) {
        must_be(hub.stop());
        store.objects.clear();
        machine.options().packed = codec::none;
        machine.options().snapshot_log_bytes = 4'000;
        machine.options().log_segment_bytes = 1'000;
        machine.options().log_bytes_max = 10'000;
        machine.set_archive(store.environment());
        start(machine);
        start(peer);
        write("before", 1);
    }
    void write(const std::string& set, int elements) {
        for (int n = 0; n < elements; ++n) {
            must_be(machine->set<std::string>(set).add(std::to_string(n) + std::string(200, 'x')));
            run_ms(50);
        }
        run_ms(3'000);
    }
    static std::size_t size_of(host& at, const std::string& set) {
        return must_be(at->set<std::string>(set).size());
    }

    host& machine;
    host& peer;
};

} // namespace

BOOST_AUTO_TEST_SUITE(resumed_machines)

BOOST_AUTO_TEST_CASE(a_peer_with_what_was_never_sent_shows_the_fork_though_no_log_reaches_back) {
    before_snapshot lost;
    before_snapshot s;
    lost.write("lost", 5);
    must_be(lost.peer.stop());
    must_be(s.peer.stop());
    s.peer.replace_directory(lost.peer.directory().copy(lost.peer.directory().facts()));
    s.run_ms(60'000);
    s.write("new", 300);
    must_be(s.machine.stop());
    s.start(s.machine);
    s.start(s.peer);
    s.run_ms(120'000);
    BOOST_TEST(s.size_of(s.peer, "lost") == 5U);
    BOOST_TEST(s.size_of(s.machine, "new") == 300U);
    BOOST_TEST(reported(s.machine, "session.blocked"));
}

// The new branch is shorter than the old one, as long, or longer.
BOOST_AUTO_TEST_CASE(the_latest_backup_is_the_new_branch) {
    for (int elements : {2, 5, 8}) {
        for (backup_kind kind : {backup_kind::full, backup_kind::incremental}) {
            before_snapshot lost;
            before_snapshot s;
            must_be(s.peer.stop());
            lost.write("lost", 5);
            must_be(lost.backup(lost.machine, {}));
            s.store.objects = lost.store.objects;
            s.run_ms(60'000);
            s.write("new", elements);
            must_be(s.backup(s.machine, {.kind = kind}));
            host& copy = s.restored({});
            BOOST_TEST(s.size_of(copy, "new") == static_cast<std::size_t>(elements));
            BOOST_TEST(s.size_of(copy, "lost") == 0U);
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::resumed_tests
