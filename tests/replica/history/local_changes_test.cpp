#include "tests/replica/engine.hpp"
#include "tests/seeds.hpp"

#include <array>

// What a change of this replica may do.
using namespace weft;
using namespace weft::tests;

BOOST_AUTO_TEST_SUITE(local_changes_test)

// One core is looked at after each operation, and so applies it at once; the other at random, also after the
// change has ended.
BOOST_AUTO_TEST_CASE(when_the_operations_of_a_change_are_applied_is_not_seen) {
    random_generator random(seeds::unit);
    engine often;
    engine seldom;
    const std::array<engine*, 2> both{&often, &seldom};
    for (int round = 0; round < 300; ++round) {
        for (engine* each : both) BOOST_REQUIRE(each->decisions.begin_change(wall_ms));
        for (std::uint64_t left = random.below(40); left > 0; --left) {
            std::string key = "k" + std::to_string(random.below(6));
            std::string field = "f" + std::to_string(random.below(3));
            std::array<std::string_view, 2> path{key, field};
            auto whole = std::span<const std::string_view>(path).first(1 + random.below(2));
            auto number = static_cast<std::int64_t>(random.below(5));
            std::uint64_t kind = random.below(6);
            for (engine* each : both) {
                operation op;
                op.path = whole;
                op.argument = number;
                switch (kind) {
                    case 0: op.what = action::write; break;
                    case 1:
                        op.type = {type_kind::enable_wins_flag};
                        op.what = number == 0 ? action::enable : action::disable;
                        break;
                    case 2:
                        op.type = {type_kind::add_wins_set, element_kind::integer};
                        op.what = action::add;
                        break;
                    case 3:
                        op.type = {type_kind::add_wins_set, element_kind::integer};
                        op.what = action::remove_element;
                        break;
                    case 4:
                        op.type = {type_kind::counter};
                        op.what = action::increment;
                        op.amount = number;
                        break;
                    default:
                        op.type = {type_kind::map};
                        op.what = action::remove;
                        op.path = whole.first(1);
                }
                auto applied = each->decisions.apply(std::move(op));
                BOOST_REQUIRE(applied);
            }
            state_digest now = often.decisions.state().digest();
            if (random.chance(0.05)) BOOST_TEST((seldom.decisions.state().digest() == now));
        }
        bool ends = random.chance(0.7);
        bool steps = random.chance(0.3);
        for (engine* each : both) {
            if (ends) {
                (void)each->decisions.end_change(each == &seldom);
            } else {
                each->decisions.roll_back_change();
            }
            if (steps) each->happens(woken{});
            each->decisions.data.history.check_invariants();
        }
        if (steps)
            BOOST_REQUIRE((often.decisions.state().digest() == seldom.decisions.state().digest()));
    }
}

BOOST_AUTO_TEST_CASE(a_change_that_fails_leaves_nothing) {
    engine a;
    auto done = a.transacts([](transaction& t) {
        BOOST_REQUIRE(t.counter("visits").increment(1));
        return t.lww_register("note").set(std::string(limits::value_bytes_max + 1, 'x'));
    });
    BOOST_REQUIRE(!done);
    BOOST_TEST((done.error().code == errc::over_limit));
    BOOST_TEST(a.decisions.state().objects() == 0U);
    BOOST_TEST(a.count<append_log>() == 0U);
}

BOOST_AUTO_TEST_CASE(no_change_begins_inside_another_or_while_the_disk_is_full) {
    engine a;
    auto refused_with = [&](errc code) {
        auto begun = a.decisions.data.changes.begin(wall_ms);
        return !begun && begun.error().code == code;
    };
    BOOST_REQUIRE(a.decisions.begin_change(wall_ms));
    BOOST_TEST(refused_with(errc::nested_transaction));
    a.decisions.roll_back_change();
    a.happens(disk_state{true});
    BOOST_TEST(refused_with(errc::disk_full));
    a.happens(disk_state{false});
    BOOST_TEST(a.decisions.begin_change(wall_ms).has_value());
}

BOOST_AUTO_TEST_SUITE_END()
