#include "replica/parts.hpp"

#include <boost/test/unit_test.hpp>

// Where conflicts are found, and when decisions go to the audit trail.
using namespace weft;

namespace {

struct arbiter_of_one {
    basic_parts basics{engine_options({.name = "a"}), 1};
    own_ids ids{basics.step, basics.readers};
    arbiter judge{basics.options, basics.step,        basics.readers,
                  basics.clocks,  basics.subscribers, ids};
    keyspace state;

    arbiter_of_one() { ids.start({replica_id{10}}, {}); }
    // The first operation of that replica writes one register.
    void applies(std::uint64_t id, const version_vector& seen = {}) {
        static constexpr std::string_view key = "k";
        operation op;
        op.path = {&key, 1};
        op.type = {type_kind::mv_register};
        op.what = action::write;
        op.argument = value(std::to_string(id));
        dot at{replica_id{id}, 1};
        hlc stamp = hlc::at_ms(id);
        judge.note(state, op, at, stamp, state.apply(op, at, stamp, seen, nullptr));
    }
    void settles(std::uint64_t run) { judge.settle(state, log_index{run}, 1'000); }
    std::vector<audit_entry> recorded() {
        judge.hand_out_audits();
        for (effect& e : basics.step.end()) {
            if (auto* one = std::get_if<record_audit>(&e)) return one->entries;
        }
        return {};
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(arbiter_test)

BOOST_AUTO_TEST_CASE(concurrent_writes_are_a_conflict_until_a_write_has_seen_both) {
    arbiter_of_one a;
    a.applies(20);
    BOOST_TEST(!a.judge.is_touched());
    a.applies(30);
    BOOST_TEST(a.judge.is_touched());
    a.settles(1);
    BOOST_TEST(a.judge.conflicts().all().size() == 1U);
    a.applies(40, {{replica_id{20}, 1}, {replica_id{30}, 1}});
    a.settles(2);
    BOOST_TEST(a.judge.conflicts().all().empty());
}

BOOST_AUTO_TEST_CASE(a_decision_is_handed_out_once_with_its_run_and_who_recorded_it) {
    arbiter_of_one a;
    a.applies(20);
    a.applies(30);
    a.settles(7);
    auto entries = a.recorded();
    BOOST_REQUIRE(entries.size() == 1U);
    BOOST_TEST((entries[0].run == log_index{7}));
    BOOST_TEST((entries[0].replica == replica_id{10}));
    BOOST_TEST(entries[0].member == "a");
    BOOST_TEST(a.recorded().empty());
}

BOOST_AUTO_TEST_CASE(the_conflicts_of_another_state_are_found_without_its_operations) {
    arbiter_of_one other;
    other.applies(20);
    other.applies(30);
    arbiter_of_one a;
    a.judge.rebuild(other.state, log_index{1}, 1'000);
    BOOST_TEST(a.judge.conflicts().all().size() == 1U);
    a.judge.rebuild(a.state, log_index{2}, 1'000);
    BOOST_TEST(a.judge.conflicts().all().empty());
}

BOOST_AUTO_TEST_CASE(under_new_rules_the_audit_trail_gets_what_the_replay_left_open) {
    arbiter_of_one a;
    a.judge.had_rules_since(std::nullopt);
    a.applies(20);
    a.applies(30);
    a.settles(1);
    BOOST_TEST(a.judge.take_audits().empty());
    a.judge.start(log_index{2});
    BOOST_TEST(a.judge.decides_anew());
    std::size_t open = 0;
    a.judge.date_each([&](audit_entry&) { ++open; });
    BOOST_TEST(open == 1U);
    a.judge.begin_step(keyspace());
    BOOST_TEST(!a.judge.decides_anew());
    BOOST_TEST(a.recorded().empty());
}

BOOST_AUTO_TEST_SUITE_END()
