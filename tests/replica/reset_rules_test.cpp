#include "replica/resets/heal_check.hpp"
#include "replica/resets/reset_kind.hpp"
#include "tests/replica/engine.hpp"

// What each kind of reset may lose, and when a device may heal unasked.
namespace weft::tests::reset_rules_tests {
namespace {

constexpr replica_id writer{10};

// One increment that the giver lacks.
struct lost_change {
    set_aside all;
    keyspace given;
    heal_findings found{.all = all, .knows_all_holders = true, .now_ms = wall_ms + 60'000};

    lost_change(const std::string& member, bool is_own) {
        engine origin;
        origin.writes();
        origin.happens(woken{});
        const log_tail& tail = origin.decisions.data.history.tail();
        all.void_runs = {tail.at(previous(tail.end())).bytes};
        all.branches = {
            {.origin = writer, .member = member, .own = is_own, .first = 1, .is_lacked = true}};
    }
    [[nodiscard]] std::optional<heal_obstacle> obstacle() const {
        const auto refusal = check_healing(found);
        return refusal ? std::optional(refusal->why) : std::nullopt;
    }
};

std::string device_named(const char* name) { return std::string(device_name_prefix) + name; }

} // namespace

BOOST_AUTO_TEST_SUITE(rules_of_resets)

BOOST_AUTO_TEST_CASE(a_reset_loses_only_what_its_user_has_accepted) {
    reset_summary of_others;
    of_others.lost_operations = 3;
    reset_summary own = of_others;
    own.lost_own_operations = 3;
    const reset_options accepts_others{.accept_loss = true};
    const reset_options accepts_own{.accept_own_loss = true};
    for (const reset_kind kind :
         {reset_kind::own_fork, reset_kind::ordered, reset_kind::given_up}) {
        BOOST_TEST_INFO_SCOPE(static_cast<int>(kind));
        auto allows = [&](const reset_options& asked, const reset_summary& found) {
            return check_loss(kind, asked, found, "a").has_value();
        };
        const bool has_user = kind != reset_kind::own_fork;
        BOOST_TEST(allows({}, {}));
        BOOST_TEST((!allows({}, of_others) && !allows({}, own)));
        BOOST_TEST((!allows(accepts_own, of_others) && !allows(accepts_others, own)));
        BOOST_TEST(allows(accepts_others, of_others) == has_user);
        BOOST_TEST(allows(accepts_own, own) == has_user);
    }
}

BOOST_AUTO_TEST_CASE(a_reset_that_nobody_has_asked_for_gives_no_own_change_up) {
    for (const reset_kind kind : {reset_kind::own_fork, reset_kind::healing}) {
        BOOST_TEST((rules_of(kind).own == reset_rules::own_changes::written_again));
        BOOST_TEST((rules_of(kind).loses != reset_rules::losing::if_accepted));
    }
}

BOOST_AUTO_TEST_CASE(a_device_drops_work_of_members_only_after_an_operators_decision) {
    lost_change s("hub", false);
    BOOST_TEST((s.obstacle() == heal_obstacle::has_work_of_members));
    s.found.accepted_loss_ms = wall_ms - 1'000; // the change was lost in a later disaster
    BOOST_TEST((s.obstacle() == heal_obstacle::has_work_of_members));
    s.found.accepted_loss_ms = wall_ms + 1'000;
    BOOST_TEST(!s.obstacle());
    s.found.has_own_state = true;
    BOOST_TEST((s.obstacle() == heal_obstacle::own_work_left_log));
    s.found.knows_all_holders = false;
    BOOST_TEST((s.obstacle() == heal_obstacle::may_be_elsewhere));
}

BOOST_AUTO_TEST_CASE(a_device_drops_work_of_another_only_if_that_writes_it_again) {
    lost_change s(device_named("other"), false);
    s.found.given = &s.given;
    BOOST_TEST((s.obstacle() == heal_obstacle::has_work_of_devices));
    s.found.at_writers.advance(writer, 1);
    BOOST_TEST(!s.obstacle());
    s.found.has_other_state = true;
    BOOST_TEST((s.obstacle() == heal_obstacle::has_work_of_members));
}

BOOST_AUTO_TEST_CASE(a_device_does_not_write_again_what_a_member_could_still_admit) {
    lost_change s(device_named("tab"), true);
    s.found.accepted_loss_ms = wall_ms + 1'000;
    BOOST_TEST((s.obstacle() == heal_obstacle::may_be_elsewhere));
    s.all.branches.front().is_lacked = false;
    BOOST_TEST((s.obstacle() == heal_obstacle::own_fork));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests::reset_rules_tests
