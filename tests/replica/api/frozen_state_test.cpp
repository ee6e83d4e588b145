#include "replica/api/frozen_state.hpp"
#include "tests/replica/place.hpp"

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <vector>

using namespace weft;
using namespace weft::tests;

namespace {

enum class color : std::uint8_t { red = 1, blue = 2 };
using moment = std::chrono::system_clock::time_point;

struct machine {
    color paint = color::red;
    float speed = 0;
    std::optional<std::string> owner = "nobody";
    std::uint64_t serial = 0;
    std::vector<std::int64_t> stops = {};
    std::vector<std::vector<std::string>> notes = {};
    moment built = {};

    bool operator==(const machine&) const = default;
};

} // namespace

template <>
struct weft::fields<machine> {
    static constexpr auto list =
        std::tuple(field("paint", &machine::paint), field("speed", &machine::speed),
                   field("owner", &machine::owner), field("serial", &machine::serial),
                   field("stops", &machine::stops), field("notes", &machine::notes),
                   field("built", &machine::built));
};

BOOST_AUTO_TEST_SUITE(frozen_states)

BOOST_AUTO_TEST_CASE(members_of_every_kind_come_back_as_they_were) {
    place here;
    auto r = here.open("a");
    machine one{color::blue,
                1.5F,
                std::nullopt,
                std::numeric_limits<std::uint64_t>::max(),
                {3, -1, INT64_MIN},
                {{"a \"quoted\"\n", "ø😀"}, {}},
                moment(std::chrono::milliseconds(1'766'000'000'123))};
    BOOST_REQUIRE(r->map("machine:1").put(one));
    BOOST_TEST((**r->map("machine:1").get<machine>() == one));
    BOOST_TEST(!*r->map("machine:1").lww_register("owner").exists(),
               "an empty member has no field");
    one.owner = "ada";
    BOOST_REQUIRE(r->map("machine:1").put(one));
    one.owner.reset();
    BOOST_REQUIRE(r->map("machine:1").put(one));
    BOOST_TEST((**r->map("machine:1").get<machine>() == one));
    BOOST_TEST(
        (*r->freeze()).objects("machine:").begin().operator*().get<machine>().value().serial ==
        one.serial);
}

BOOST_AUTO_TEST_CASE(a_vector_reads_what_others_write_as_json) {
    place here;
    auto r = here.open("a");
    auto numbers = r->lww_register<std::vector<double>>("numbers");
    BOOST_REQUIRE(r->lww_register("numbers").set(*value::of_json("[1, 2.5,\n -3e2]")));
    BOOST_TEST(**numbers.get() == (std::vector<double>{1, 2.5, -300}),
               boost::test_tools::per_element());
    BOOST_REQUIRE(r->lww_register("numbers").set(*value::of_json(R"({"a":[1]})")));
    BOOST_TEST(!numbers.get(), "an object is no vector");
    auto texts = r->lww_register<std::vector<std::string>>("texts");
    BOOST_REQUIRE(
        r->lww_register("texts").set(*value::of_json(R"(["\u00e6\ud83d\ude00,]\\"," [\" "])")));
    BOOST_TEST(**texts.get() == (std::vector<std::string>{"æ😀,]\\", " [\" "}),
               boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(it_stays_as_it_was_while_others_write) {
    place here;
    auto r = here.open("a");
    for (int i = 0; i < 2'000; ++i) {
        auto user = r->map("user:" + std::to_string(1'000'000 + i));
        BOOST_REQUIRE(user.put("age", i));
    }
    BOOST_REQUIRE(r->counter("visits").increment(3));
    auto then = r->freeze();
    BOOST_REQUIRE(then.has_value());
    BOOST_REQUIRE(r->map("user:1000005").put("age", -1));
    BOOST_REQUIRE(r->map("user:1000007").remove());
    BOOST_REQUIRE(r->counter("visits").increment());

    std::int64_t sum = 0;
    std::size_t seen = 0;
    for (frozen_object one : then->objects("user:")) {
        sum += one.field<std::int64_t>("age").value_or(0);
        ++seen;
    }
    BOOST_TEST(seen == 2'000U);
    BOOST_TEST(sum == 1'999 * 1'000);
    BOOST_TEST(then->size() == 2'001U);
    BOOST_TEST(*then->counter("visits").read() == 3, "handles read the same moment");
    BOOST_TEST(code_of(then->counter("visits").increment()) == errc::read_only);
    BOOST_TEST(*r->counter("visits").read() == 4);
    BOOST_TEST(then->applied().covers(then->applied()));
    std::span<const version_vector::entry> changes =
        then->applied().entries(); // of the state, not of a copy
    BOOST_TEST(changes.data() == then->applied().entries().data());
    std::uint64_t count = 0;
    for (const auto& e : (*r->freeze()).applied().entries()) count += e.counter;
    BOOST_TEST(count == changes.front().counter + 3);
    {
        durable_replica gone = std::move(r);
    }
    BOOST_TEST(*then->counter("visits").read() == 3, "it outlives the replica");
}

BOOST_AUTO_TEST_CASE(pages_and_ranges_are_parts_of_the_whole) {
    place here;
    auto r = here.open("a");
    for (const char* key : {"a", "b1", "b2", "b3", "c"}) BOOST_REQUIRE(r->counter(key).increment());
    BOOST_REQUIRE(r->lww_register("b2").set("both"));
    auto now = r->freeze();
    auto keys = [](const frozen_range& some) {
        std::string out;
        for (frozen_object one : some) out += std::string(one.key()) + " ";
        return out;
    };
    BOOST_TEST(keys(now->objects()) == "a b1 b2 b2 b3 c ");
    BOOST_TEST(keys(now->objects("b")) == "b1 b2 b2 b3 ");
    BOOST_TEST(keys(now->objects("b", "b1")) == "b2 b2 b3 ");
    BOOST_TEST(keys(now->objects("b", "b3")) == "");
    BOOST_TEST(keys(now->objects("x")) == "");
    BOOST_TEST(keys(now->between("b2", "c")) == "b2 b2 b3 ");
    BOOST_TEST(keys(now->between("b3", "")) == "b3 c ");
    for (frozen_object one : now->objects("a")) {
        BOOST_TEST(*one.get<int>() == 1);
        BOOST_TEST(!one.get<std::string>());
        BOOST_TEST(!one.field<int>("x"));
    }
}

BOOST_AUTO_TEST_SUITE_END()
