#include "replica/areas/area_frame.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/undo/undo_stack.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/device_story.hpp"
#include "tests/sim/editing_proxy.hpp"

// Areas rise to format level 8 when they need it, and all who read them can.
namespace weft::sim::rising_level_tests {
namespace {

using names = std::vector<std::string>;

struct fleet : device_story {
    // While `is_old`, all others take `name` for a replica of level 7. It hears itself called level 8.
    std::function<void(bytes&)> posing_as_old(const std::string& name) {
        return [this, name](bytes& body) {
            if (is_old) swap_levels(body, name);
        };
    }
    static void swap_levels(bytes& body, const std::string& name) {
        auto what = decode_message(shared_bytes(body));
        if (!what) return;
        std::vector<member_format>* stated = nullptr;
        if (auto* hello = std::get_if<hello_message>(&*what)) stated = &hello->formats;
        if (auto* beat = std::get_if<heartbeat_message>(&*what)) stated = &beat->formats;
        if (stated != nullptr) {
            for (member_format& one : *stated) {
                if (one.member == name) one.level = format_level + peer_level_min - one.level;
            }
        } else if (auto* carried = std::get_if<area_message>(&*what)) {
            auto frame = decode_area_frame(carried->content.view).value();
            auto* data = std::get_if<channel_data>(&frame);
            if (data == nullptr) return;
            swap_levels(data->body, name);
            carried->content = shared_bytes(encode_area_frame(frame));
        } else {
            return;
        }
        body = encode_message(*what);
    }
    void upgrade(host& old) {
        BOOST_REQUIRE(old.stop());
        is_old = false;
        start(old);
        run_ms(20'000);
    }

    static std::uint32_t level_in(host& at, std::string_view area) {
        return status_in(at, area).format_level;
    }
    void write_note(host& at, std::string_view area) {
        BOOST_REQUIRE(at->area(area).text("note").assign("one two three four"));
        run_ms(5'000);
    }
    static void make_bold(host& at, std::string_view area, std::size_t first, std::size_t count) {
        BOOST_REQUIRE(at->area(area).text("note").format(first, count, "bold", true));
    }
    static std::string bold_in(host& at, std::string_view area) {
        std::string out;
        for (const text_part& one : at->area(area).text("note").parts().value()) {
            if (!one.attributes.empty()) out += one.text;
        }
        return out;
    }

    bool is_old = true;
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(rising_level, fleet)

BOOST_AUTO_TEST_CASE(an_area_rises_with_its_first_format_and_no_other_does) {
    for (const char* area : {"", "a", "b"}) write_note(hub, area);
    cut("hub", "other");
    for (const char* area : {"", "a"}) {
        BOOST_TEST(level_in(hub, area) == 7U);
        make_bold(hub, area, 0, 13);
        make_bold(other, area, 4, 3);
    }
    heal();
    run_ms(30'000);
    for (const char* area : {"", "a"}) {
        BOOST_TEST(bold_in(other, area) == "one two three");
        BOOST_TEST(level_in(other, area) == 8U);
    }
    BOOST_TEST(level_in(hub, "b") == 7U);
}

BOOST_AUTO_TEST_CASE(a_lone_replica_rises_at_once_but_not_one_whose_peer_never_answered) {
    host& lone = open("lone", {});
    host& waiting = open("waiting", {"nobody"});
    for (const char* area : {"", "a"}) {
        for (host* at : {&lone, &waiting}) {
            BOOST_REQUIRE((*at)->area(area).text("note").append("one two"));
            make_bold(*at, area, 0, 3);
            BOOST_TEST(bold_in(*at, area) == "one");
        }
        BOOST_TEST(level_in(lone, area) == 8U);
        BOOST_TEST(level_in(waiting, area) == 7U);
    }
    BOOST_TEST(waiting->status()->level_held_by == names{"sim:nobody"});
    const auto made =
        outcome_in<bundle_content>(*this, [&](const auto& done) { lone->make_bundle({}, done); });
    BOOST_TEST(read_bundles(shared_bytes(encode_bundle(made.value())))->front().is_raised);
}

BOOST_AUTO_TEST_CASE(an_old_member_holds_all_areas_back_also_while_it_is_away) {
    const editing_proxy proxy(*this, "sim:hub", posing_as_old("shop"));
    host& shop = open("shop", {"proxy"});
    write_note(hub, "a");
    BOOST_REQUIRE(shop.stop());
    make_bold(other, "a", 0, 3);
    BOOST_TEST(level_in(other, "a") == 7U);
    BOOST_TEST(other->status()->level_held_by == names{"shop"});
    start(shop);
    run_ms(20'000);
    BOOST_TEST(bold_in(shop, "a") == "one");

    upgrade(shop);
    BOOST_TEST(other->status()->level_held_by.empty());
    make_bold(other, "a", 3, 4);
    run_ms(5'000);
    BOOST_TEST(level_in(shop, "a") == 8U);
    BOOST_TEST(bold_in(shop, "a") == "one two");
}

BOOST_AUTO_TEST_CASE(a_raised_cluster_refuses_an_old_member_until_it_is_upgraded) {
    write_note(hub, "");
    make_bold(hub, "", 0, 3);
    run_ms(100);
    BOOST_TEST(driver_of(*hub).with_core([](core& c) { return c.identity().is_raised; }));
    const editing_proxy proxy(*this, "sim:hub", posing_as_old("shop"));
    host& shop = open("shop", {"proxy"});
    add_in(shop, "", 5);
    run_ms(20'000);
    BOOST_TEST(shop->status()->peers.at(0).error.contains("format level 8"));
    BOOST_TEST(hub->status()->level_held_by.empty());
    upgrade(shop);
    expect_count(hub, "", 5);
    BOOST_TEST(bold_in(shop, "") == "one");
}

BOOST_AUTO_TEST_CASE(a_device_writes_no_note_of_a_copy_while_an_old_member_might_refuse_it) {
    const editing_proxy proxy(*this, "sim:hub", posing_as_old("shop"));
    host& shop = open("shop", {"proxy"});
    host& tablet = open_device("tablet", {.write = {"a"}}, {"sim:hub-door"});
    write_note(hub, "a");
    auto undo_leaves_note = [&] {
        undo_stack edits(tablet->area("a"));
        BOOST_REQUIRE(edits.transact("Delete", [](transaction& t) { return t.remove("note"); }));
        BOOST_REQUIRE(edits.undo());
        bool out = false;
        BOOST_REQUIRE(tablet->area("a").read(
            [&](const keyspace& state) { out = copy_notes_in(state) != nullptr; }));
        return out;
    };
    BOOST_TEST(!undo_leaves_note());
    upgrade(shop);
    BOOST_TEST(undo_leaves_note());
}

BOOST_AUTO_TEST_CASE(an_old_device_holds_back_its_areas_and_those_without_a_grant) {
    const editing_proxy proxy(*this, "sim:hub-door", posing_as_old("device/old"));
    add_in(hub, "shared");
    host& old = open_device("old", {.write = {"shared"}}, {"sim:proxy"});
    host& fresh = open_device("fresh", {.write = {"shared", "own"}});
    expect_count(old, "shared", 1);
    cut("old", "proxy");
    add_in(old, "shared", 5);
    for (const char* area : {"shared", "own", "later"}) write_note(hub, area);
    BOOST_TEST(bold_in(fresh, "own").empty());
    run_ms(5'000);
    BOOST_TEST(level_in(fresh, "own") == 8U, "without a format at a member");
    for (const char* area : {"shared", "later"}) {
        make_bold(other, area, 0, 3);
        BOOST_TEST(level_in(other, area) == 7U);
    }
    BOOST_TEST(other->status()->level_held_by == names{"device/old"});

    BOOST_TEST(count_in(hub, "shared") == 1);
    grant("old", {.write = {"shared", "later", "own"}});
    heal();
    expect_count(hub, "shared", 6, 120'000);
    run_ms(1'000);
    add_in(old, "later");
    add_in(old, "own");
    run_ms(30'000);
    BOOST_TEST(bold_in(old, "later") == "one");
    BOOST_TEST(count_in(hub, "own") == 0);
    const std::vector<device_wait> waits = old->status()->device->waits;
    BOOST_TEST_REQUIRE(waits.size() == 1U);
    BOOST_TEST((waits[0].area == "own" && waits[0].why.code == errc::incompatible));

    upgrade(old);
    expect_count(hub, "own", 1);
    BOOST_TEST(old->status()->device->waits.empty());
    BOOST_TEST(other->status()->level_held_by.empty());
    BOOST_TEST(level_in(hub, "shared") == 8U);
}

BOOST_AUTO_TEST_CASE(an_idle_area_rises_when_its_last_device_is_upgraded) {
    const editing_proxy proxy(*this, "sim:hub-door", posing_as_old("device/old"));
    host& old = open_device("old", {.write = {"a"}}, {"sim:proxy"});
    run_ms(5'000);
    write_note(old, "a");
    run_ms(600'000);
    upgrade(old);
    isolate(old);
    BOOST_TEST(level_in(old, "a") == 8U);
}

BOOST_AUTO_TEST_CASE(an_old_member_is_blocked_in_a_raised_named_area) {
    write_note(hub, "a");
    make_bold(hub, "a", 0, 3);
    BOOST_TEST(driver_of(*hub).with_core([](core& c) { return !c.identity().is_raised; }));
    const editing_proxy proxy(*this, "sim:hub", posing_as_old("shop"));
    host& shop = open("shop", {"proxy"});
    run_ms(20'000);
    add_in(shop, "a", 5);
    run_ms(20'000);
    BOOST_TEST(count_in(hub, "a") == 0);
    BOOST_TEST(std::ranges::any_of(status_in(hub, "a").peers, [](const peer_status& one) {
        return one.name == "shop" && one.error.contains("format level 8");
    }));
    upgrade(shop);
    expect_count(hub, "a", 5);
    BOOST_TEST(bold_in(shop, "a") == "one");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::rising_level_tests
