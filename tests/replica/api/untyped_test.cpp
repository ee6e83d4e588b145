#include "replica/api/untyped.hpp"
#include "tests/replica/place.hpp"

using namespace weft;
using namespace weft::tests;

namespace {

std::string types_of(const untyped_handle& there) {
    std::string out;
    auto all = there.types();
    for (type_id type : *all) out += (out.empty() ? "" : " ") + to_string(type);
    return out;
}

} // namespace

BOOST_AUTO_TEST_CASE(an_untyped_write_takes_the_type_that_is_there) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->flag("open").enable());
    BOOST_REQUIRE(r->untyped("open").set(false));
    BOOST_TEST(!*r->flag("open").enabled());
    BOOST_REQUIRE(r->mv_register("who").set("ada"));
    BOOST_REQUIRE(r->untyped("who").set("bob"));
    BOOST_REQUIRE(r->grow_counter("born").increment(2));
    BOOST_TEST(*r->untyped("born").increment(3) == 5);
    BOOST_REQUIRE(r->remove_wins_set<std::string>("tags").add("red"));
    BOOST_REQUIRE(r->untyped("tags").add(std::vector<value>{"blue"}));
    BOOST_REQUIRE(r->untyped("tags").remove_members(std::vector<value>{"red"}));
    BOOST_TEST(*r->remove_wins_set<std::string>("tags").elements() ==
                   std::vector<std::string>{"blue"},
               boost::test_tools::per_element());
    // What is not there is made by the write.
    BOOST_REQUIRE(r->map("user").untyped("name").set("Ada"));
    BOOST_TEST(types_of(r->untyped("user").field("name")) == "register");
    BOOST_REQUIRE(r->untyped("words").add(std::vector<value>{"a", "b"}));
    BOOST_TEST(types_of(r->untyped("words")) == "set<string>");
    BOOST_TEST(*r->untyped("stock").increment(-3, counter_bound{10, true}) == -3);
    BOOST_TEST(types_of(r->untyped("stock")) == "bounded_counter");
    BOOST_TEST(*r->untyped("visits").increment() == 1);
    for (const char* other : {"visits", "who", "words"}) {
        auto bounded = r->untyped(other).increment(1, counter_bound{0, false});
        BOOST_TEST(code_of(bounded) == errc::wrong_type, other);
    }
    BOOST_REQUIRE(r->untyped("visits").remove());
    BOOST_TEST(types_of(r->untyped("visits")) == "");
    BOOST_TEST(r->status()->conflicts == 0U);
}

BOOST_AUTO_TEST_CASE(an_untyped_write_sees_what_its_transaction_wrote) {
    place here;
    auto r = here.open("a");
    auto set_and_removed = r->transact([](transaction& t) {
        (void)t.untyped("draft").set(1);
        (void)t.untyped("draft").remove();
        (void)t.untyped("draft").increment(4); // there is no register any more
    });
    BOOST_REQUIRE(set_and_removed);
    BOOST_TEST(types_of(r->untyped("draft")) == "counter");
    BOOST_TEST(*r->counter("draft").read() == 4);

    // One name, one type: what would make a second is refused, and with it all of its transaction.
    auto clash = r->transact([](transaction& t) {
        (void)t.counter("other").increment();
        (void)t.untyped("page").set("text");
        (void)t.untyped("page").increment();
    });
    BOOST_TEST(code_of(clash) == errc::wrong_type);
    auto below = r->transact([](transaction& t) {
        (void)t.untyped("user").field("manager").set(value());
        (void)t.untyped("user").field("manager").field("name").set("Ada");
    });
    BOOST_TEST(code_of(below) == errc::wrong_type);
    BOOST_TEST(below.error().detail.find("'user' field 'manager' holds a register") == 0U,
               below.error().detail);
    auto above = r->transact([](transaction& t) {
        (void)t.untyped("user").field("manager").field("name").set("Ada");
        (void)t.untyped("user").field("manager").set(value());
    });
    BOOST_TEST(code_of(above) == errc::wrong_type);
    BOOST_TEST(r->keys()->size() == 1U);
    BOOST_TEST(r->status()->conflicts == 0U);
}

BOOST_AUTO_TEST_CASE(fields_put_together_take_the_types_that_are_there) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("user").flag("open").enable());
    BOOST_REQUIRE(r->map("user").set<std::string>("tags").add("red"));
    using below = std::vector<untyped_field>;
    auto put = [](std::string_view name) {
        std::vector<untyped_field> all;
        all.push_back({"name", value(name)});
        all.push_back({"open", value(false)});
        all.push_back({"tags", std::vector<value>{"blue"}});
        all.push_back({"at", below{{"city", value("Oslo")}}});
        return all;
    };
    auto twice = r->transact([&](transaction& t) { // the second sees what the first wrote
        (void)t.untyped("user").put(put("Ada"));
        (void)t.untyped("user").put(put("Bob"));
    });
    BOOST_REQUIRE(twice);
    BOOST_TEST(**r->map("user").lww_register<std::string>("name").get() == "Bob");
    BOOST_TEST(!*r->map("user").flag("open").enabled());
    BOOST_TEST(*r->map("user").set<std::string>("tags").size() == 2U);
    BOOST_TEST(**r->map("user").map("at").lww_register<std::string>("city").get() == "Oslo");
    BOOST_TEST(r->map("user").names()->size() == 4U);
    BOOST_TEST(r->status()->conflicts == 0U);

    auto clash = r->untyped("user").put({{"name", value("Cy")}, {"at", value("home")}});
    BOOST_TEST(code_of(clash) == errc::wrong_type);
    BOOST_TEST(clash.error().detail.find("'user' field 'at' holds a map") == 0U,
               clash.error().detail);
    BOOST_TEST(**r->map("user").lww_register<std::string>("name").get() == "Bob");
}

BOOST_AUTO_TEST_CASE(a_field_below_an_empty_name_is_refused_and_not_made_a_key) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(code_of(r->map("").put("name", 1)) == errc::invalid_argument);
    BOOST_TEST(code_of(r->untyped("").field("name").set(1)) == errc::invalid_argument);
    BOOST_TEST(r->keys()->empty());
}

BOOST_AUTO_TEST_CASE(an_edit_by_position_is_refused_for_a_type_without_positions) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->counter("visits").increment(2));
    untyped_handle counter = r->untyped("visits").as(type_id{type_kind::counter});
    BOOST_TEST(code_of(counter.insert(std::nullopt, std::vector<value>{"a"})) == errc::wrong_type);
    BOOST_TEST(code_of(counter.erase(0, 1)) == errc::wrong_type);
    BOOST_TEST(code_of(counter.replace(0, "a")) == errc::wrong_type);
    BOOST_TEST(*r->untyped("visits").increment() == 3);
}
