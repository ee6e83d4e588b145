#include "tests/replica/place.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>
#include <weft/weft.hpp>

using namespace weft;
using namespace weft::tests;

// What somebody writes who does not know weft yet: loops over temporaries, braces, types of their own.

namespace {

enum class progress : std::uint8_t { open = 0, done = 1 };
enum unscoped : std::uint8_t { low = 3 };

struct address {
    std::string city;
    std::vector<std::string> lines = {};
    bool operator==(const address&) const = default;
};

struct customer {
    std::string name;
    address home;
    std::optional<address> work = {};
    bool operator==(const customer&) const = default;
};

const char* const long_text = "a text that is too long to lie inside a value or a string";

// Calls a function that takes no lock of the replica once for each change.
auto counting(std::atomic<int>& calls) {
    return [&calls](const change_event&) { ++calls; };
}

} // namespace

template <>
struct weft::fields<address> {
    static constexpr auto list =
        std::tuple(field("city", &address::city), field("lines", &address::lines));
};
template <>
struct weft::fields<customer> {
    static constexpr auto list =
        std::tuple(field("name", &customer::name), field("home", &customer::home),
                   field("work", &customer::work));
};

BOOST_AUTO_TEST_SUITE(first_programs)

BOOST_AUTO_TEST_CASE(what_a_frozen_state_gives_keeps_that_state) {
    place here;
    auto r = here.open("a");
    for (int i = 0; i < 500; ++i)
        BOOST_REQUIRE(r->map("k" + std::to_string(i)).put("text", long_text));
    BOOST_REQUIRE(r->counter("visits").increment(3));
    auto write_over_all = [&] {
        for (int i = 0; i < 500; ++i) BOOST_REQUIRE(r->map("k" + std::to_string(i)).remove());
        BOOST_REQUIRE(r->counter("visits").increment());
    };

    auto range = r->freeze()->objects("k");
    auto at = r->freeze()->objects("k").begin();
    frozen_object first = *r->freeze()->objects("k").begin();
    counter_handle visits = r->freeze()->counter("visits");
    map_handle field = r->freeze()->map("k7");
    frozen_state copy = *r->freeze();
    frozen_state second = copy;
    copy = second;
    write_over_all();

    int seen = 0;
    for (frozen_object one : range) seen += one.field<std::string>("text") == long_text ? 1 : 0;
    BOOST_TEST(seen == 500);
    for (; at != std::default_sentinel; ++at) --seen;
    BOOST_TEST(seen == 0);
    BOOST_TEST(first.key() == "k0");
    BOOST_TEST(*first.field<std::string>("text") == long_text);
    BOOST_TEST(*visits.read() == 3);
    BOOST_TEST(**field.get<std::string>("text") == long_text);
    BOOST_TEST(*copy.counter("visits").read() == 3);
    for (auto one : r->freeze()->objects()) BOOST_TEST(*one.get<int>() == 4);
}

BOOST_AUTO_TEST_CASE(a_handle_that_outlives_what_it_is_of_is_told_so) {
    place here;
    auto r = std::make_optional(here.open("a"));
    std::optional<counter_handle> inside;
    std::optional<map_handle> scope;
    BOOST_REQUIRE((*r)->transact([&](transaction& t) {
        inside = t.counter("n");
        scope = t.map("m");
        return inside->increment();
    }));
    BOOST_TEST(code_of(inside->increment()) == errc::closed);
    BOOST_REQUIRE((*r)->transact([&](transaction& t) { // not in another transaction either
        BOOST_TEST(code_of(scope->put("x", 1)) == errc::closed);
        return t.counter("n").increment();
    }));
    counter_handle outside = (*r)->counter("n");
    BOOST_TEST(*outside.read() == 2);
    r.reset();
    auto again = here.open("a");
    BOOST_TEST(code_of(outside.increment()) == errc::closed);
    BOOST_TEST(code_of(outside.read()) == errc::closed);
    BOOST_TEST(*again->counter("n").read() == 2);
}

BOOST_AUTO_TEST_CASE(a_loop_over_what_a_call_gives) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->set<std::string>("tags").add({long_text, "blue"}));
    std::string all;
    for (const auto& key : *r->keys()) all += key + " ";
    for (const auto& key : r->keys("t").value()) all += key + " ";
    for (const auto& tag : *r->set<std::string>("tags").elements()) all += tag + " ";
    for (char letter : r->set<std::string>("tags").key()) all += letter;
    BOOST_TEST(all == "tags tags " + std::string(long_text) + " blue tags");
    const replica_status& status = *r->status();
    BOOST_TEST(status.peers.empty());
    BOOST_REQUIRE(r->map("user").put("name", long_text));
    auto name = (**r->map("user").get("name")).as_text();
    BOOST_TEST(*name == long_text);
}

BOOST_AUTO_TEST_CASE(the_text_of_a_temporary_value_is_used_like_a_view) {
    auto text = [] { return value(long_text); };
    auto number = [] { return value(3); };
    const value named = long_text;
    const value other = 4;
    std::string_view unknown = "unknown";
    BOOST_TEST(number().as_text().value_or(unknown) == "unknown");
    BOOST_TEST(number().as_json().value_or("none") == "none");
    BOOST_TEST(text().as_text().value_or(unknown) == long_text);
    BOOST_TEST(number().as_binary().value_or(as_bytes(unknown)).size() == unknown.size());
    auto length = [](std::optional<std::string_view> of) { return of ? of->size() : 0; };
    BOOST_TEST(length(text().as_text()) == std::string_view(long_text).size());
    BOOST_TEST(length(true ? number().as_text() : std::nullopt) == 0U);
    BOOST_TEST(length(false ? named.as_text() : text().as_text()) == length(named.as_text()));

    BOOST_TEST((text().as_text() == long_text && unknown != text().as_text()));
    BOOST_TEST((text().as_text() == named.as_text() && named.as_text() == text().as_text()));
    BOOST_TEST((number().as_text() == number().as_text() && number().as_text() == std::nullopt));
    BOOST_TEST((number().as_text() == other.as_text() && other.as_text() == number().as_text()));
    BOOST_TEST(!(number().as_text() != other.as_text() || other.as_text() != number().as_text()));
    BOOST_TEST((number().as_text() >= other.as_text() && other.as_text() >= number().as_text()));
    BOOST_TEST((number().as_text() < text().as_text() && text().as_text() < "b"));
    std::optional<std::string> kept = text().as_text();
    BOOST_TEST((kept == text().as_text()));
}

BOOST_AUTO_TEST_CASE(elements_in_braces_are_elements) {
    place here;
    auto r = here.open("a");
    auto tags = r->set<std::string>("tags");
    BOOST_REQUIRE(tags.add({"red", "blue"}));
    BOOST_REQUIRE(tags.add({"green"}));
    BOOST_TEST(*tags.elements() == (std::vector<std::string>{"blue", "green", "red"}),
               boost::test_tools::per_element());
    BOOST_REQUIRE(tags.remove_element({"red", "green"}));
    BOOST_TEST(*tags.size() == 1U);
    BOOST_REQUIRE(r->set<int>("numbers").add({3, 1}));
    BOOST_TEST(*r->set<int>("numbers").size() == 2U);
    BOOST_REQUIRE(r->remove_wins_set<std::string>("blocked").add({"eve", "mallory"}));
    BOOST_TEST(*r->remove_wins_set<std::string>("blocked").contains("eve"));
    BOOST_REQUIRE(r->set("any").add({1, "two"}));
    BOOST_TEST(*r->set("any").size() == 2U);

    auto todo = r->list<std::string>("todo");
    BOOST_REQUIRE(todo.push_back({"bread", "milk"}));
    BOOST_REQUIRE(todo.insert(1, {"eggs", "tea"}));
    BOOST_REQUIRE(todo.push_back("jam"));
    BOOST_TEST(*todo.elements() ==
                   (std::vector<std::string>{"bread", "eggs", "tea", "milk", "jam"}),
               boost::test_tools::per_element());

    // One of them is refused: none is there.
    BOOST_TEST(!tags.add({"yellow", std::string(limits::value_bytes_max + 1, 'x')}));
    BOOST_TEST(*tags.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_field_takes_and_gives_what_a_member_does) {
    place here;
    auto r = here.open("a");
    auto task = r->map("task");
    auto due = std::chrono::time_point_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::time_point(std::chrono::hours(500'000)));
    address office{"Oslo", {"Storgata 1", "2nd floor"}};
    BOOST_REQUIRE(task.put("state", progress::done));
    BOOST_REQUIRE(task.put("level", low));
    BOOST_REQUIRE(task.put("due", due));
    BOOST_REQUIRE(task.put("steps", std::vector<int>{1, 2}));
    BOOST_REQUIRE(task.put("who", std::optional<std::string>("Ada")));
    BOOST_REQUIRE(task.put("place", office));
    BOOST_REQUIRE(task.put("title", u8"Zoë"));
    char buffer[] = "in a buffer";
    char* written = buffer;
    BOOST_REQUIRE(task.put("buffer", buffer));
    BOOST_REQUIRE(task.put("pointer", written));
    BOOST_REQUIRE(task.put("nothing", nullptr));
    BOOST_TEST(**task.get<std::string>("buffer") == **task.get<std::string>("pointer"));
    BOOST_TEST((**task.get("nothing") == value()));
    BOOST_TEST((**task.get<progress>("state") == progress::done));
    BOOST_TEST((**task.lww_register<progress>("state").get() == progress::done));
    BOOST_TEST(**task.get<int>("level") == 3);
    BOOST_TEST((**task.get<decltype(due)>("due") == due));
    BOOST_TEST(**task.get<std::vector<int>>("steps") == (std::vector<int>{1, 2}),
               boost::test_tools::per_element());
    BOOST_TEST(**task.get<std::string>("who") == "Ada");
    BOOST_TEST((**task.get<address>("place") == office));
    BOOST_TEST(**task.get<std::string>("title") == "Zoë");
    for (frozen_object one : r->freeze()->objects("task")) {
        BOOST_TEST((one.field<progress>("state") == progress::done));
        BOOST_TEST((one.field<address>("place") == office));
    }
    BOOST_REQUIRE(task.put("who", std::optional<std::string>()));
    BOOST_REQUIRE(task.put("who", std::optional<std::string>()));
    BOOST_TEST(!*task.get("who"));
    BOOST_TEST(!*task.get<address>("nowhere"));
    BOOST_TEST(code_of(task.get<int>("title")) == errc::wrong_type);
}

BOOST_AUTO_TEST_CASE(a_struct_in_a_struct_is_a_map_below) {
    place here;
    auto r = here.open("a");
    customer ada{"Ada", {"London", {"12 Hill St"}}, address{"Oslo"}};
    BOOST_REQUIRE(r->map("ada").put(ada));
    BOOST_TEST((**r->map("ada").get<customer>() == ada));
    BOOST_TEST((*r->freeze()->objects("ada").begin()).get<customer>().value().work->city == "Oslo");
    BOOST_TEST(**r->map("ada").map("home").get<std::string>("city") == "London");
    ada.work.reset();
    BOOST_REQUIRE(r->map("ada").put(ada));
    BOOST_TEST((**r->map("ada").get<customer>() == ada));
}

BOOST_AUTO_TEST_CASE(a_member_that_joins_later_writes_texts_and_lists_at_once) {
    place here;
    replica_options joins;
    joins.join = {here.socket("office")};
    for (const char* word : {"on the", " train"}) { // also after a restart
        auto laptop = here.open("laptop", {}, {}, joins);
        BOOST_REQUIRE(laptop->text("notes").append(word));
        BOOST_REQUIRE(laptop->list<std::string>("todo").push_back(word));
        BOOST_REQUIRE(laptop->lww_register<std::vector<int>>("numbers").set({1, 2}));
    }
    auto office = here.open("office", {here.socket("office")});
    BOOST_REQUIRE(office->text("notes").append("Here. "));
    auto laptop = here.open("laptop", {}, {}, joins);
    wait_until([&] {
        return *laptop->text("notes").size() == 18U && *office->text("notes").size() == 18U &&
               *office->list<std::string>("todo").size() == 2U;
    });
    BOOST_TEST(*laptop->text("notes").str() == *office->text("notes").str());

    auto alone = here.open("alone", {}, {here.socket("nobody")});
    BOOST_TEST(alone->text("notes").append("x").has_value());
}

BOOST_AUTO_TEST_CASE(a_subscription_ends_with_its_object) {
    place here;
    auto r = here.open("a");
    std::atomic<int> calls = 0;
    std::atomic<int> others = 0;
    scoped_subscription lasting(*r, r->subscribe_key("n", counting(others)));
    {
        scoped_subscription first(*r, r->subscribe_key("n", counting(calls)));
        scoped_subscription moved = std::move(first);
        BOOST_REQUIRE(r->counter("n").increment());
        wait_until([&] { return calls == 1 && others == 1; });
        moved = scoped_subscription(*r, r->subscribe_key("other", counting(calls)));
        BOOST_REQUIRE(r->counter("n").increment());
        BOOST_REQUIRE(r->counter("other").increment());
        wait_until([&] { return calls == 2 && others == 2; });
    }
    BOOST_REQUIRE(r->transact([&](transaction& t) {
        scoped_subscription none;
        return t.counter("other").increment();
    }));
    BOOST_REQUIRE(r->counter("n").increment());
    wait_until([&] { return others == 3; });
    BOOST_TEST(calls == 2);

    auto primary = std::make_optional<scoped_subscription>(
        *r, r->on_primary_change([](const primary_status&) {}));
    primary.reset();
    BOOST_REQUIRE(r->close());
    auto subscribe = [&] { scoped_subscription none(*r, r->subscribe_key("n", counting(calls))); };
    BOOST_CHECK_EXCEPTION(subscribe(), std::exception, [](const std::exception& e) {
        return std::string(e.what()).starts_with("closed: ");
    });
    {
        durable_replica gone = std::move(r);
    }
    lasting.end(); // long after the replica
}

// Only `end` orders the two threads here, so TSan sees it if it does not.
BOOST_AUTO_TEST_CASE(the_end_comes_after_a_callback_that_unsubscribed_itself) {
    place here;
    auto r = here.open("a");
    int calls = 0;
    auto held = std::make_shared<subscription_id>();
    std::weak_ptr<subscription_id> id = held;
    auto once = [&, own = std::move(held)](const change_event&) {
        r->unsubscribe(*own);
        ++calls;
    };
    *id.lock() = r->subscribe_key("n", std::move(once)).value();
    scoped_subscription scoped(*r, *id.lock());
    BOOST_REQUIRE(r->counter("n").increment());
    wait_until([&] { return id.expired(); });
    scoped.end();
    BOOST_TEST(calls == 1);
}

BOOST_AUTO_TEST_SUITE_END()
