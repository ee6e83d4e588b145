#include "base/result.hpp"

#include <boost/test/unit_test.hpp>

#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

namespace weft {
namespace {

constexpr int codes = static_cast<int>(errc::locked) + 1;

result<void> late() { return fail(errc::timed_out, "no disk for 5 s"); }
result<std::vector<std::string>> long_texts() { return std::vector(3, std::string(100, 'x')); }
result<std::unique_ptr<int>> number() { return std::make_unique<int>(5); }

// What the exception says that `take` ends with.
template <class Take>
std::string thrown_by(Take take) {
    try {
        take();
    } catch (const tl::bad_expected_access<error>& e) {
        BOOST_TEST(to_string(e.error()) == e.what());
        return e.what();
    }
    return "nothing";
}

BOOST_AUTO_TEST_SUITE(result_test)

BOOST_AUTO_TEST_CASE(a_failure_carries_its_code_and_where_it_happened) {
    result<int> failed = fail(errc::over_limit, "key of 1,025 bytes, limit 1,024");
    BOOST_TEST(!failed);
    BOOST_TEST((failed.error().code == errc::over_limit));
    BOOST_TEST(to_string(failed.error()) == "over_limit: key of 1,025 bytes, limit 1,024");
}

BOOST_AUTO_TEST_CASE(a_failure_passes_on_unchanged) {
    result<int> inner = fail(errc::disk_full, "/srv/weft: no space left");
    result<std::string> outer = fail(inner.error());
    BOOST_TEST((outer.error() == inner.error()));
}

BOOST_AUTO_TEST_CASE(every_code_has_a_name_of_its_own) {
    std::set<std::string_view> names;
    for (int code = 0; code < codes; ++code) names.insert(to_string(static_cast<errc>(code)));
    BOOST_TEST(names.size() == static_cast<std::size_t>(codes));
    BOOST_TEST(!names.contains("unknown"));
}

BOOST_AUTO_TEST_CASE(bad_input_ends_at_most_its_session) {
    for (errc code : {errc::bad_frame, errc::bad_message, errc::bad_run, errc::incompatible}) {
        BOOST_TEST((reaction_to(code) == reaction::drop_session), to_string(code));
    }
}

BOOST_AUTO_TEST_CASE(what_the_disk_did_stops_the_replica) {
    for (errc code : {errc::io_failed, errc::log_damaged, errc::locked}) {
        BOOST_TEST((reaction_to(code) == reaction::stop_replica), to_string(code));
    }
    BOOST_TEST((reaction_to(errc::link_lost) == reaction::reconnect));
    BOOST_TEST((reaction_to(errc::wrong_type) == reaction::correct_call));
}

BOOST_AUTO_TEST_CASE(who_takes_a_value_that_is_not_there_gets_the_errors_text) {
    std::string text = "timed_out: no disk for 5 s";
    result<void> nothing = late();
    const result<void> fixed = late();
    result<std::vector<int>> numbers = fail(nothing.error());
    result<std::unique_ptr<int>> owned = fail(nothing.error());
    BOOST_TEST(thrown_by([] { late().value(); }) == text);
    BOOST_TEST(thrown_by([&] { nothing.value(); }) == text);
    BOOST_TEST(thrown_by([&] { fixed.value(); }) == text);
    BOOST_TEST(thrown_by([&] { (void)numbers.value(); }) == text);
    BOOST_TEST(thrown_by([&] { (void)std::as_const(numbers).value(); }) == text);
    BOOST_TEST(thrown_by([&] { (void)*numbers; }) == text);
    BOOST_TEST(thrown_by([&] { (void)numbers->size(); }) == text);
    BOOST_TEST(thrown_by([&] { (void)std::move(owned).value(); }) == text);
    BOOST_TEST(thrown_by([&] { (void)std::move(numbers).value(); }) == text);
    BOOST_CHECK_THROW((void)long_texts().error(), std::logic_error);
    result<void>().value();
}

BOOST_AUTO_TEST_CASE(what_is_taken_out_of_a_temporary_lives_on) {
    std::size_t letters = 0;
    for (const std::string& text : *long_texts()) letters += text.size();
    for (const std::string& text : long_texts().value()) letters += text.size();
    const auto& kept = *long_texts();
    const error& why = late().error();
    BOOST_TEST(letters + kept[2].size() == 700U);
    BOOST_TEST(why.detail == "no disk for 5 s");
    std::unique_ptr<int> five = *number();
    BOOST_TEST(*five + *number().value() == 10);
}

BOOST_AUTO_TEST_CASE(a_result_is_a_regular_type) {
    result<bool> no = false;
    result<bool> copy = no; // and not whether `no` holds something
    BOOST_TEST((!*copy && copy == no && copy == false));
    result<long> wide = result<int>(5);
    BOOST_TEST(*wide == 5);
    wide = fail(errc::closed, "x");
    BOOST_TEST(wide.value_or(3) == 3);
    wide = 7;
    std::swap(wide, *std::make_unique<result<long>>(fail(errc::closed, "y")));
    BOOST_TEST(wide.error().detail == "y");
    result<std::optional<bool>> maybe = std::nullopt;
    BOOST_TEST((maybe && !*maybe));
    BOOST_TEST((late() == late()));
    static_assert(!std::is_copy_constructible_v<result<std::unique_ptr<int>>>);
    static_assert(std::is_nothrow_move_constructible_v<result<std::string>>);
    static_assert(!std::is_convertible_v<int, result<std::vector<int>>>);
}

BOOST_AUTO_TEST_CASE(results_can_be_chained) {
    auto half = [](int n) -> result<int> {
        if (n % 2 != 0) return fail(errc::invalid_argument, std::to_string(n));
        return n / 2;
    };
    auto one_more = [](int n) { return n + 1; };
    BOOST_TEST(*result<int>(12).and_then(half).map(one_more) == 7);
    BOOST_TEST(result<int>(12).transform(one_more).and_then(half).error().detail == "13");
    BOOST_TEST(late().or_else([](const error&) { return result<void>(); }).has_value());
    BOOST_TEST(late().map_error([](const error& e) { return e.detail.size(); }).error() == 15U);
}

BOOST_AUTO_TEST_CASE(a_named_result_lends_what_it_holds_to_the_next_function) {
    result<int> number = 1;
    (void)number.transform([](int& n) { ++n; });
    (void)number.map([](int& n) { ++n; });
    BOOST_TEST(*number == 3);
    result<int> failed = fail(errc::closed, "a");
    (void)failed.map_error([](error& e) { return e.detail += "b"; });
    (void)failed.transform_error([](error& e) { return e.detail += "c"; });
    (void)failed.or_else([](error& e) { e.detail += "d"; });
    BOOST_TEST(failed.error().detail == "abcd");
}

BOOST_AUTO_TEST_CASE(a_function_in_a_chain_may_take_or_return_nothing) {
    static_assert(std::is_same_v<decltype(number().map([](auto) {})), result<void>>);
    BOOST_TEST(*result<void>().map([] { return 3; }) == 3);
    BOOST_TEST(**result<void>().and_then(number) == 5);
    BOOST_TEST(**number().map_error([](const error&) {}).map([](auto n) { return n; }) == 5);
    BOOST_TEST(!late().map_error([](const error&) {}).has_value());
    std::string taken;
    auto still = late().or_else([&](error&& why) { taken = std::move(why.detail); });
    BOOST_TEST(taken == "no disk for 5 s");
    BOOST_TEST(still.error().detail == taken);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
