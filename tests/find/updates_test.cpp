// An update describes only the members that have changed. It must write what describing all of them writes.
#include "simulator/simulation.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

#include <cmath>
#include <memory>
#include <set>
#include <unordered_map>

namespace weft::update_tests {

// It has neither a default constructor nor ==.
struct cents {
    explicit cents(std::int64_t of) : amount(of) {}
    std::int64_t amount;
};
enum class colour : std::uint8_t { red, green, blue };

// A trait takes it for copyable, though it is not. Its == ignores the weight.
struct part {
    std::string name;
    double weight = 0;
    std::vector<std::unique_ptr<int>> unlisted = {};

    bool operator==(const part& other) const { return name == other.name; }
};
struct offer {
    cents price{0};
};
struct delivery {
    struct address {
        int zip = 0;
        static constexpr auto weft_fields = std::tuple(field("zip", &address::zip));
    };
    std::optional<address> to;
    static constexpr auto weft_fields = std::tuple(field("to", &delivery::to));
};
struct machine {
    std::string title;
    std::int64_t millis = 0;
    float load = 0;
    colour paint = colour::red;
    std::optional<std::chrono::sys_seconds> checked;
    std::vector<double> samples;
    std::vector<bool> lamps;
    std::set<std::string> tags;
    std::vector<part> parts;
    std::unordered_map<std::string, part> spares;
    std::optional<part> fitted;
    std::variant<int, std::string> state;
    cents price{0};
    std::vector<offer> offers;
    int starts = 0;
    std::string notes;
};

} // namespace weft::update_tests

namespace weft {
template <>
struct value_traits<update_tests::cents> {
    static value wrap(update_tests::cents of) { return of.amount; }
    static std::optional<update_tests::cents> unwrap(const value& stored) {
        return stored.as_int() ? std::optional(update_tests::cents(stored.as_int().value_or(0)))
                               : std::nullopt;
    }
};
template <>
struct fields<update_tests::part> {
    using of = update_tests::part;
    static constexpr auto list = std::tuple(field("name", &of::name), field("weight", &of::weight));
};
template <>
struct fields<update_tests::offer> {
    static constexpr auto list = std::tuple(field("price", &update_tests::offer::price));
};
template <>
struct fields<update_tests::machine> {
    using of = update_tests::machine;
    static constexpr auto list = std::tuple(
        field("title", &of::title).formerly("name"),
        field("millis", &of::millis)
            .formerly<double>(
                "seconds", [](double seconds) { return std::int64_t{std::llround(seconds * 1e3)}; },
                [](std::int64_t millis) { return static_cast<double>(millis) / 1e3; }),
        field("load", &of::load), field("paint", &of::paint), field("checked", &of::checked),
        field("samples", &of::samples).as_list(), field("lamps", &of::lamps),
        field("tags", &of::tags), field("parts", &of::parts), field("spares", &of::spares),
        field("fitted", &of::fitted), field("state", &of::state), field("price", &of::price),
        field("offers", &of::offers), field("starts", &of::starts).as_counter(),
        field("notes", &of::notes).as_text());
};
} // namespace weft

namespace weft::update_tests {
namespace {

void edit(machine& one, random_generator dice) {
    auto number = [&] { return static_cast<int>(dice.below(3)); };
    auto word = [&] { return std::to_string(number()); };
    auto real = [&] { return std::array{0.0, -0.0, 1.5, std::nan("")}.at(dice.below(4)); };
    for (int left = number(); left > 0; --left) {
        switch (dice.below(19)) {
            case 0: one.title = word(); break;
            case 1: one.millis = number(); break;
            case 2: one.load = static_cast<float>(real()); break;
            case 3: one.paint = static_cast<colour>(number()); break;
            case 4: one.checked.emplace(std::chrono::seconds(number())); break;
            case 5: one.samples = {1.5, dice.chance(0.5) ? 0.0 : -0.0}; break;
            case 6: one.lamps = {true, number() == 0}; break;
            case 7: one.tags = {word(), word()}; break;
            case 8: one.parts.resize(dice.below(3)); break;
            case 9:
                if (!one.parts.empty()) one.parts.back().weight = real();
                break;
            case 10: one.spares[word()].weight = real(); break;
            case 11: one.spares.erase(word()); break;
            case 12: one.fitted.emplace().weight = real(); break;
            case 13: one.state = number() == 0 ? decltype(one.state)(word()) : number(); break;
            case 14: one.price = cents(number()); break;
            case 15: one.offers.assign(dice.below(3), {cents(number())}); break;
            case 16: one.starts += number(); break;
            case 17: one.notes = word() + " " + word(); break;
            default: one.fitted.reset(), one.checked.reset();
        }
    }
}

struct whole_trees : map_handle {
    explicit whole_trees(const map_handle& of) : map_handle(of) {}

    result<void> update(const random_generator& dice) {
        return struct_codec::with_struct<machine>(
            *access_, path_, [&](store_access& all, machine& content) {
                const member_tree before = struct_codec::tree_of(content);
                edit(content, dice);
                return write_members(all, path_, &before, struct_codec::tree_of(content), true);
            });
    }
};

// Two of these have the same replica id and the same clock.
struct lone_member {
    sim::simulation world{{}};
    sim::host& a = world.add({.name = "a"});

    lone_member() {
        a.start().value();
        a->map("m").put("name", "as an older program has written it").value();
    }
};

} // namespace

BOOST_AUTO_TEST_SUITE(updates)

// The digest covers the dot of each write, and so the order of the operations.
BOOST_AUTO_TEST_CASE(an_update_writes_what_whole_trees_write) {
    lone_member quick;
    lone_member general;
    random_generator chance(seeds::unit);
    for (int round = 0; round < 3'000; ++round) {
        const random_generator dice(chance.next());
        quick.a->map("m").update<machine>([&](machine& one) { edit(one, dice); }).value();
        whole_trees(general.a->map("m")).update(dice).value();
        const frozen_state got = quick.a->freeze().value();
        const frozen_state wanted = general.a->freeze().value();
        BOOST_REQUIRE_MESSAGE(got.applied() == wanted.applied() &&
                                  got.view().objects.digest() == wanted.view().objects.digest(),
                              "round " << round);
        for (lone_member* one : {&quick, &general}) one->world.run_ms(1);
    }
}

BOOST_FIXTURE_TEST_CASE(only_changed_members_are_described_unless_they_cannot_be_copied,
                        lone_member) {
    machine one;
    one.parts.resize(2);
    struct_codec::changed_members<machine> members(one);
    one.millis = 1;
    std::string names;
    member_tree after;
    a->read([&](const state_view& now) {
         after = std::move(members).compare(view_access(now), {}, one).second;
     }).value();
    for (const member_tree& described : after.parts) names += described.name + ' ';
    BOOST_TEST(names == "millis state price ");
}

BOOST_FIXTURE_TEST_CASE(an_optional_may_hold_a_nested_struct, lone_member) {
    auto parcel = a->map("d");
    parcel.put(delivery{delivery::address{1}}).value();
    parcel.update<delivery>([](delivery& one) { ++one.to.value().zip; }).value();
    BOOST_TEST(parcel.map("to").get<int>("zip").value().value() == 2);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::update_tests
