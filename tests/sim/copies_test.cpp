#include "base/reserved_key.hpp"
#include "replica/api/area_move.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/undo/undo_stack.hpp"
#include "tests/sanitized.hpp"
#include "tests/sim/copy_world.hpp"
#include "tests/sim/device_story.hpp"

// What two replicas write anew at once counts once.
namespace weft::sim::copies_tests {
namespace {

struct offices : device_story {
    static replica work(host& at) { return at->area("work"); }
    void write_job() {
        BOOST_REQUIRE(work(hub).transact([](transaction& t) {
            (void)t.map("job").counter("minutes").increment(30);
            (void)t.map("job").text("notes").append("Leaks.");
        }));
        run_ms(10'000);
    }
    static void delete_and_undo(host& at, std::string_view key = "job") {
        undo_stack edits(work(at));
        BOOST_REQUIRE(edits.transact("Delete", [&](transaction& t) { return t.remove(key); }));
        BOOST_REQUIRE(edits.undo());
    }
    void apart(const std::function<void(host&)>& each) {
        cut("hub", "other");
        for (host* at : {&hub, &other}) each(*at);
        run_ms(1'000);
        heal();
        run_ms(30'000);
        expect_equal();
    }
    static std::int64_t minutes_at(host& at) {
        return work(at).map("job").counter("minutes").read().value();
    }
    static std::string notes_at(host& at) {
        return work(at).map("job").text("notes").str().value();
    }
    static std::vector<conflict> conflicts_at(host& at) {
        std::vector<conflict> out;
        BOOST_REQUIRE(work(at).read([&](const state_view& now) {
            for (const auto& [where, one] : now.conflicts.all()) out.push_back(one.what);
        }));
        return out;
    }
    static bool has_notes(host& at) {
        bool out = false;
        BOOST_REQUIRE(
            work(at).read([&](const keyspace& state) { out = copy_notes_in(state) != nullptr; }));
        return out;
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(concurrent_copies, offices)

BOOST_AUTO_TEST_CASE(worlds_agree_with_the_model) {
    for (std::uint64_t seed = 1; seed <= (tests::in_parts ? 2 : 8); ++seed) {
        const world_options options{.seed = (10 * tests::this_turn()) + seed, .copies = true};
        copy_world world(options);
        world.run();
        for (const std::string& one : world.found())
            BOOST_ERROR(one << "; replay: ./dev sim " << command_line(options));
    }
}

BOOST_AUTO_TEST_CASE(a_note_stays_until_all_holders_have_it) {
    write_job();
    cut("hub", "other");
    delete_and_undo(hub);
    run_ms(120'000);
    BOOST_TEST(has_notes(hub));
    heal();
    wait_until([&] { return minutes_at(other) == 30 && !has_notes(hub) && !has_notes(other); },
               60'000);
}

BOOST_AUTO_TEST_CASE(a_note_waits_for_a_device_that_may_write) {
    host& tablet = open_device("tablet", {.write = {"work"}}, {"sim:hub-door"});
    write_job();
    BOOST_REQUIRE(tablet.stop());
    delete_and_undo(hub);
    run_ms(120'000);
    cut("tablet", "hub");
    start(tablet);
    delete_and_undo(tablet);
    heal();
    run_ms(60'000);
    for (host* at : {&hub, &other, &tablet}) {
        BOOST_TEST(minutes_at(*at) == 30);
        BOOST_TEST(notes_at(*at) == "Leaks.");
        BOOST_TEST(!has_notes(*at));
    }
}

BOOST_AUTO_TEST_CASE(copies_that_differ_wait_for_a_person) {
    write_job();
    apart([&](host& at) {
        if (&at == &hub) BOOST_REQUIRE(work(at).map("job").counter("minutes").increment(5));
        delete_and_undo(at);
    });
    BOOST_TEST(notes_at(other) == "Leaks.");
    BOOST_REQUIRE(other.stop());
    start(other);
    const std::vector<conflict> open = conflicts_at(other);
    BOOST_REQUIRE(open.size() == 1U && open[0].siblings.size() == 2U);
    const auto larger = std::ranges::find(open[0].siblings, "hub", &sibling::member);
    BOOST_TEST((larger->content == value(35)));
    undo_stack edits(work(hub));
    BOOST_TEST(!edits.transact("Delete", [](transaction& t) { return t.remove("job"); }));
    BOOST_TEST(!work(other).resolve(open[0], {}));
    apart([&](host& at) { BOOST_REQUIRE(work(at).resolve(open[0], {.take = larger->at})); });
    BOOST_TEST(minutes_at(hub) == 35);
    BOOST_TEST((conflicts_at(hub).empty() && !has_notes(hub)));
}

BOOST_AUTO_TEST_CASE(equal_amounts_of_other_increments_are_no_equal_copies) {
    write_job();
    BOOST_REQUIRE(hub->map("moved").counter("n").increment(30));
    run_ms(5'000);
    apart([&](host& at) {
        BOOST_REQUIRE(work(at).map("job").counter("minutes").increment());
        delete_and_undo(at);
        BOOST_REQUIRE(at->map("moved").counter("n").increment());
        BOOST_REQUIRE(move_to_area(*at, {.to = "work", .key = "moved"}));
    });
    BOOST_TEST(conflicts_at(hub).size() == 2U);
}

BOOST_AUTO_TEST_CASE(an_emptied_copy_waits_for_a_person) {
    write_job();
    apart([&](host& at) {
        delete_and_undo(at);
        if (&at == &hub) BOOST_REQUIRE(work(at).map("job").text("notes").assign(""));
    });
    const conflict open = conflicts_at(other).at(0);
    const auto empty = std::ranges::find(open.siblings, value(""), &sibling::content);
    BOOST_REQUIRE(empty != open.siblings.end() && work(other).resolve(open, {.take = empty->at}));
    run_ms(5'000);
    BOOST_TEST((notes_at(hub).empty() && conflicts_at(hub).empty()));
}

BOOST_AUTO_TEST_CASE(a_settled_conflict_stays_settled_while_another_of_its_copy_waits) {
    write_job();
    BOOST_REQUIRE(work(hub).map("job").text("plan").append("Dry."));
    run_ms(5'000);
    apart([&](host& at) {
        delete_and_undo(at);
        for (const char* name : {"notes", "plan"})
            BOOST_REQUIRE(work(at).map("job").text(name).append(at.name()));
    });
    const std::vector<conflict> open = conflicts_at(hub);
    BOOST_REQUIRE(work(hub).resolve(open.at(0), {.take = open[0].siblings[0].at}));
    BOOST_REQUIRE(work(hub).map("job").text("notes").insert(0, "> "));
    BOOST_REQUIRE(work(hub).map("job").text("notes").append(" Done."));
    run_ms(5'000);
    apart([&](host& at) {
        BOOST_REQUIRE(work(at).resolve(open.at(1), {.content = value(at.name())}));
    });
    BOOST_TEST((conflicts_at(hub).size() == 1U && conflicts_at(hub)[0].path.back() == "plan"));
}

BOOST_AUTO_TEST_CASE(a_list_that_is_converted_in_two_steps_stands_once) {
    BOOST_REQUIRE(work(hub).lww_register("k").set(value::of_json(R"([{"a":1},5,6])").value()));
    run_ms(10'000);
    apart([](host& at) {
        for (const type_kind to : {type_kind::list, type_kind::map})
            BOOST_REQUIRE(work(at).untyped("k").convert(to));
    });
    BOOST_TEST(work(hub).list<value>("k").size().value() == 3U);
}

BOOST_AUTO_TEST_CASE(notes_go_although_the_first_member_is_read_only) {
    host& first = add("archive", {"hub", "other"});
    first.options().read_only = true;
    start(first);
    write_job();
    delete_and_undo(hub);
    wait_until([&] { return !has_notes(hub); }, 120'000);
}

BOOST_AUTO_TEST_CASE(damaged_notes_of_a_device_stop_no_member) {
    host& tablet = open_device("tablet", {.write = {"work"}}, {"sim:hub-door"});
    write_job();
    cut("tablet", "hub");
    delete_and_undo(hub);
    byte_writer honest;
    honest.varint(0); // it has seen no note
    for (const auto& [name, kind] :
         {std::pair("minutes", type_kind::counter), std::pair("notes", type_kind::text)})
        encode_copied_part(honest, std::array<std::string_view, 2>{"job", name}, {kind},
                           {0, 6, 30, 30});
    random_generator dice(seeds::unit);
    replica area = work(tablet);
    for (int left = 300; left > 0; --left) {
        bytes note(honest.view().begin(), honest.view().end());
        note[dice.below(note.size())] = static_cast<std::byte>(dice.below(256));
        if (dice.chance(0.2)) note.resize(dice.below(note.size()));
        BOOST_REQUIRE(driver_of(area).with_open_core([&](core& c) {
            return c.data.changes.make(tablet->wall_ms(), [&] {
                const std::string name =
                    to_string(dot{c.data.ids.id(), c.data.history.own().next_counter()});
                auto done =
                    c.data.changes.write_reserved(copies_key, {{name}, value::of_bytes(note)});
                const std::string claim = name + "/" + std::to_string(dice.below(60));
                return done ? c.data.changes.write_reserved(copies_key,
                                                            {{claim}, value(dice.between(-1, 5))})
                            : done;
            });
        }));
    }
    heal();
    run_ms(60'000);
    expect_equal();
    BOOST_TEST(minutes_at(other) == 30);
    BOOST_TEST(notes_at(other) == "Leaks.");
}

BOOST_AUTO_TEST_CASE(a_person_may_give_another_text) {
    write_job();
    apart([&](host& at) {
        delete_and_undo(at);
        BOOST_REQUIRE(work(at).map("job").text("notes").append(" " + at.name()));
    });
    const conflict open = conflicts_at(hub).at(0);
    BOOST_REQUIRE(work(hub).resolve(open, {.content = value("Leaks. Both"), .who = "kim"}));
    run_ms(5'000);
    BOOST_TEST(notes_at(other) == "Leaks. Both");
    BOOST_TEST(conflicts_at(other).empty());
}

BOOST_AUTO_TEST_CASE(a_later_copy_is_no_rival) {
    write_job();
    cut("hub", "other"); // so the notes stay
    host& tablet = open_device("tablet", {.write = {"work"}}, {"sim:hub-door"});
    for (host* at : {&hub, &tablet, &hub}) {
        run_ms(10'000);
        delete_and_undo(*at);
        BOOST_REQUIRE(work(*at).map("job").text("notes").insert(0, "x"));
    }
    run_ms(10'000);
    BOOST_TEST(notes_at(tablet) == "xxxLeaks.");
    BOOST_TEST(conflicts_at(hub).empty());
}

BOOST_AUTO_TEST_CASE(converted_objects_stand_once_and_keep_an_edit) {
    BOOST_REQUIRE(
        work(hub).map("job").put("steps", value::of_json(R"([{"n":1},{"n":2}])").value()));
    run_ms(10'000);
    auto steps = [](host& at) { return work(at).map("job").list<value>("steps"); };
    apart([&](host& at) {
        BOOST_REQUIRE(work(at).untyped("job").convert(type_kind::map));
        if (&at == &other) BOOST_REQUIRE(steps(at).object_at(1)->map().put("n", 7));
    });
    BOOST_TEST(steps(hub).size().value() == 2U);
    BOOST_TEST(steps(hub).object_at(1)->map().get<std::int64_t>("n")->value_or(0) == 7);
    BOOST_TEST(conflicts_at(hub).empty());
}

BOOST_AUTO_TEST_CASE(a_restored_list_of_maps_and_a_format_count_once) {
    write_job();
    auto steps = [](host& at) { return work(at).map("job").list<value>("steps"); };
    BOOST_REQUIRE(work(hub).map("job").text("notes").format(0, 5, "bold", true));
    BOOST_REQUIRE(work(hub).transact([](transaction& t) {
        auto step = t.map("job").list<value>("steps").insert_object(0, type_kind::map);
        (void)step->map().counter("tries").increment(2);
    }));
    run_ms(10'000);
    const auto parts = work(hub).map("job").text("notes").parts().value();
    apart([](host& at) { delete_and_undo(at); });
    BOOST_TEST(steps(other).size().value() == 1U);
    BOOST_TEST(steps(other).object_at(0)->map().counter("tries").read().value() == 2);
    BOOST_TEST((work(other).map("job").text("notes").parts().value() == parts));
    BOOST_TEST(conflicts_at(hub).empty());
}

BOOST_AUTO_TEST_CASE(a_counter_that_two_take_from_a_clash_counts_once) {
    apart([&](host& at) {
        BOOST_REQUIRE(&at == &hub ? work(at).counter("n").increment(4)
                                  : work(at).text("n").append("four"));
    });
    const auto clash = work(hub).conflicts().value().at(0).what;
    const auto counter = std::ranges::find(clash.siblings, value("counter"), &sibling::content);
    apart([&](host& at) { BOOST_REQUIRE(work(at).resolve(clash, {.take = counter->at})); });
    BOOST_TEST(count_in(other, "work") == 4);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::copies_tests
