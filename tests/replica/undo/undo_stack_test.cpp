#include "include/weft/weft.hpp"
#include "tests/sim/device_story.hpp"

#include <boost/test/unit_test.hpp>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace weft::undo_stack_tests {
namespace {

using why = kept_part::reason;
using kept_list = std::vector<kept_part>;

// `edits` and `theirs` are the stacks of `a` and `b`. Changes travel only in `sync`.
struct two_editors : sim::story {
    explicit two_editors(
        const std::vector<rule>& all = {{.key = "*", .how = *parse_resolver("last_writer_wins")}})
        : a(started("a", "b", all)), b(started("b", "a", all)), edits(a->area("")),
          theirs(b->area("")) {
        run_ms(2'000);
        a->map("part").put("x", 0).value();
        a->map("part").put("name", "Arm").value();
        sync();
    }
    sim::host& started(const std::string& name, const std::string& peer,
                       const std::vector<rule>& all) {
        sim::host& one = add(name, {peer});
        one.options().conflict_rules = rules::make(all).value();
        start(one);
        return one;
    }
    void sync() {
        network().heal_all();
        run_ms(100);
        expect_equal();
    }
    void later_apart() {
        cut("a", "b");
        run_ms(10);
    }
    static void write_x(undo_stack& by, int number) {
        by.transact("x", [&](transaction& t) { return t.map("part").put("x", number); }).value();
    }
    [[nodiscard]] int x() const { return a->map("part").get<int>("x").value().value_or(-1); }
    [[nodiscard]] bool has(std::string_view key) const { return a->map(key).exists().value(); }
    void step(const std::function<void(transaction&)>& change) {
        edits.transact("step", change).value();
    }
    [[nodiscard]] errc refusal(const std::function<void(transaction&)>& change) {
        return edits.transact("refused", change).error().code;
    }

    sim::host& a;
    sim::host& b;
    undo_stack edits;
    undo_stack theirs;
};

std::string bracketed(const text_handle& text) {
    std::string out;
    const std::vector<text_part> parts = text.parts().value();
    for (const text_part& one : parts)
        out += one.attributes.contains("bold") ? "[" + one.text + "]" : one.text;
    return out;
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(undo_stacks, two_editors)

BOOST_AUTO_TEST_CASE(a_later_write_stays_and_the_undo_stops_there) {
    step([](transaction& t) { (void)t.map("part").put("name", "Leg"); });
    write_x(edits, 1);
    sync();
    write_x(theirs, 2);
    sync();
    const undo_report done = edits.undo().value();
    BOOST_TEST((done.label == "x" && done.kept == kept_list{{{"part", "x"}, why::changed}}));
    BOOST_TEST(to_string(done.kept.at(0)) == "'part' field 'x' was changed by somebody else");
    BOOST_TEST((x() == 2 && a->map("part").get("name").value() == value("Leg")));
    BOOST_TEST((edits.undo_label() == "step" && !edits.redo_label()));
}

BOOST_AUTO_TEST_CASE(a_beaten_concurrent_write_takes_the_place) {
    write_x(theirs, 2);
    later_apart();
    write_x(edits, 1);
    sync();
    BOOST_TEST(x() == 1);
    BOOST_TEST((edits.undo()->kept.empty() && x() == 2));
}

BOOST_AUTO_TEST_CASE(a_concurrent_write_that_the_earlier_value_beats_does_not_take_the_place) {
    for (const std::string how : {"last_writer_wins", "max", "priority(a)"}) {
        two_editors both({{.key = "*", .how = *parse_resolver(how)}});
        both.later_apart();
        write_x(both.theirs, 5);
        both.run_ms(10);
        write_x(both.edits, 100);
        write_x(both.edits, 110);
        both.sync();
        BOOST_TEST((both.edits.undo()->kept.empty() && both.x() == 100), how);
    }
}

BOOST_AUTO_TEST_CASE(a_field_stays_if_the_result_depends_on_what_a_concurrent_write_has_seen) {
    for (const int theirs_is : {5, 105}) {
        two_editors both({{.key = "*", .how = *parse_resolver("max")}});
        both.later_apart();
        write_x(both.edits, 100);
        both.run_ms(10);
        write_x(both.theirs, theirs_is); // by its time, it may have replaced the 100
        write_x(both.edits, 110);
        both.sync();
        const kept_list kept = both.edits.undo()->kept;
        BOOST_TEST(
            (theirs_is == 5 ? kept == kept_list{{{"part", "x"}, why::changed}} : kept.empty()));
        BOOST_TEST(both.x() == (theirs_is == 5 ? 110 : 105));
    }
}

BOOST_AUTO_TEST_CASE(a_document_that_two_have_created_stays) {
    later_apart();
    auto create = [](transaction& t) {
        (void)t.remove_wins_map("doc").put({});
        (void)t.remove_wins_map("doc").set<int>("tags").add(7);
    };
    step(create);
    b->transact(create).value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"doc"}, why::changed}} && has("doc")));
}

BOOST_AUTO_TEST_CASE(a_value_that_has_come_back_goes_back) {
    for (const bool is_by_undo : {true, false}) {
        write_x(edits, 1);
        sync();
        write_x(theirs, 2);
        is_by_undo ? (void)theirs.undo().value() : write_x(theirs, 1);
        sync();
        BOOST_TEST((edits.undo()->kept.empty() && x() == 0));
        sync();
    }
}

BOOST_AUTO_TEST_CASE(against_a_write_that_has_not_arrived_the_last_writer_wins) {
    write_x(edits, 1);
    sync();
    edits.undo().value();
    later_apart();
    write_x(theirs, 2);
    sync();
    BOOST_TEST(x() == 2);
}

BOOST_AUTO_TEST_CASE(a_record_that_somebody_has_removed_stays_removed) {
    step([](transaction& t) {
        (void)t.map("part").put("x", 1);
        (void)t.map("part").remove_field("name");
        (void)t.map("part").counter("uses").increment();
    });
    sync();
    b->remove("part").value();
    sync();
    const kept_list kept = edits.undo()->kept;
    BOOST_TEST((kept.size() == 3U && std::ranges::count(kept, why::removed, &kept_part::why) == 3 &&
                !has("part")));
}

BOOST_AUTO_TEST_CASE(a_created_record_stays_if_somebody_has_edited_it) {
    step([](transaction& t) {
        for (const char* key : {"edited", "plain"})
            (void)t.remove_wins_map(key).put({{"name", "Hand"}});
    });
    sync();
    b->map("edited").put("colour", "red").value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"edited"}, why::changed}}));
    BOOST_TEST((a->map("edited").names()->size() == 2U && !has("plain")));
}

BOOST_AUTO_TEST_CASE(a_created_record_stays_with_its_expiry) {
    step([](transaction& t) {
        for (const char* key : {"edited", "persisted"}) {
            (void)t.map(key).put("x", 1);
            (void)t.map(key).expire_after(std::chrono::hours(1));
        }
    });
    sync();
    b->map("edited").put("y", 1).value();
    b->map("persisted").persist().value();
    sync();
    BOOST_TEST((edits.undo()->kept.size() == 2U && has("persisted") &&
                a->map("edited").expires_at().value()));
}

BOOST_AUTO_TEST_CASE(a_replaced_record_does_not_return_once_its_replacement_is_removed) {
    step([](transaction& t) {
        (void)t.remove("part");
        (void)t.map("part").put("x", 1);
    });
    sync();
    b->remove("part").value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"part"}, why::removed}} && !has("part")));
}

BOOST_AUTO_TEST_CASE(nothing_of_an_earlier_record_enters_a_new_one_under_its_key) {
    a->remove_wins_map("document").put({{"name", "Ada"}, {"role", "admin"}}).value();
    for (const char* field : {"name", "role"}) a->map("login").put(field, 1).value();
    a->map("login").expire_after(std::chrono::seconds(1)).value();
    step([](transaction& t) {
        for (const char* key : {"document", "login"}) (void)t.map(key).remove_field("role");
    });
    run_ms(2'000);
    b->remove("document").value();
    b->remove_wins_map("document").put({{"name", "Bo"}}).value();
    b->map("login").put("name", 2).value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"document", "role"}, why::removed},
                                                {{"login", "role"}, why::expired}}));
    BOOST_TEST((a->map("document").names()->size() == 1U && a->map("login").names()->size() == 1U));
}

BOOST_AUTO_TEST_CASE(typing_that_somebody_else_has_written_again_is_reported) {
    step([](transaction& t) { (void)t.map("part").text("note").append("typo"); });
    sync();
    theirs.transact("Delete", [](transaction& t) { (void)t.remove("part"); }).value();
    theirs.undo().value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"part", "note"}, why::removed}}));
}

BOOST_AUTO_TEST_CASE(two_undos_of_one_removal_bring_it_back_once) {
    a->map("part").counter("uses").increment(3).value();
    a->map("part").text("note").append("ab").value();
    sync();
    later_apart();
    for (undo_stack* one : {&edits, &theirs}) {
        one->transact("Delete", [](transaction& t) { (void)t.remove("part"); }).value();
        one->undo().value();
    }
    sync();
    BOOST_TEST((x() == 0 && a->map("part").counter("uses").read() == 3 &&
                a->map("part").text("note").str() == "ab"));
}

BOOST_AUTO_TEST_CASE(an_increment_is_subtracted_unless_somebody_has_replaced_it) {
    step([](transaction& t) {
        for (const char* key : {"added", "reset"}) (void)t.counter(key).increment(5);
        (void)t.map("part").lww_register<int>("x").increment(5);
    });
    sync();
    b->counter("reset").reset().value();
    for (const char* key : {"added", "reset"}) b->counter(key).increment(2).value();
    write_x(theirs, 100);
    sync();
    BOOST_TEST(edits.undo()->kept.size() == 2U);
    BOOST_TEST((a->counter("added").read() == 2 && a->counter("reset").read() == 2 && x() == 100));
}

BOOST_AUTO_TEST_CASE(an_element_stays_where_somebody_has_edited_or_moved_it) {
    auto ids = [&] {
        std::string out;
        for (std::size_t at = 0; at < a->list("l").size().value(); ++at)
            out += a->list("l").object_at(at)->map().get<std::string>("id")->value_or("?");
        return out;
    };
    step([](transaction& t) {
        for (const char* id : {"d", "c", "b", "a"})
            (void)t.list("l").insert_object(0, type_kind::map)->map().put("id", id);
    });
    step([](transaction& t) { (void)t.list("l").move(0, 1); });
    sync();
    b->list("l").move(1, 3).value();
    b->list("l").object_at(1)->map().put("done", true).value();
    sync();
    BOOST_TEST((!edits.undo()->kept.empty() && ids() == "bcda"));
    BOOST_TEST((edits.undo()->kept.size() == 1U && ids() == "c"));
}

BOOST_AUTO_TEST_CASE(an_object_that_was_inserted_empty_is_filled_again) {
    step([](transaction& t) { (void)t.list("l").insert_object(0, type_kind::map); });
    step([](transaction& t) { (void)t.list("l").object_at(0)->map().put("id", 1); });
    for (const bool is_redo : {false, false, true, true})
        BOOST_TEST((is_redo ? edits.redo() : edits.undo())->kept.empty());
    BOOST_TEST((a->list("l").size() == 1U && a->list("l").object_at(0)->map().get<int>("id") == 1));
}

BOOST_AUTO_TEST_CASE(typing_and_cursors_outlive_the_removal_of_their_record) {
    text_handle note = a->map("part").text("note");
    note.append("one three").value();
    step([](transaction& t) { (void)t.map("part").text("note").insert(4, "two "); });
    const text_anchor cursor = note.anchor(10).value();
    step([](transaction& t) { (void)t.remove("part"); });
    edits.undo().value();
    BOOST_TEST((note.str() == "one two three" && edits.index(note, cursor) == 10U));
    edits.undo().value();
    BOOST_TEST((note.str() == "one three" && edits.index(note, cursor) == 6U));
}

BOOST_AUTO_TEST_CASE(an_undone_format_leaves_later_formats_and_nothing_else) {
    a->text("t").append("one two three four").value();
    step([](transaction& t) { (void)t.text("t").format(0, 13, "bold", true); });
    sync();
    b->text("t").format(4, 3, "bold", "very").value();
    sync();
    BOOST_TEST((edits.undo()->kept == kept_list{{{"t"}, why::changed}}));
    BOOST_TEST(bracketed(a->text("t")) == "one [two] three four");
    edits.redo().value();
    BOOST_TEST(bracketed(a->text("t")) == "[one ][two][ three] four");
}

BOOST_AUTO_TEST_CASE(a_whole_undo_writes_nothing_if_a_part_would_stay) {
    step([](transaction& t) {
        (void)t.map("part").put("x", 1);
        (void)t.text("t").append("abc");
    });
    step([](transaction& t) {
        (void)t.text("t").erase(1);
        (void)t.map("part").put("x", 2);
    });
    write_x(theirs, 3);
    later_apart();
    write_x(theirs, 4);
    sync();
    BOOST_TEST(
        (edits.undo({.whole = true}).error().code == errc::outdated && a->text("t").str() == "ac"));
    edits.check_invariants();
    a->text("t").append("!").value(); // takes the ids that the refused undo had given to "b"
    edits.undo().value();
    edits.undo().value();
    BOOST_TEST(a->text("t").str().value() == "!");
}

BOOST_AUTO_TEST_CASE(a_group_is_one_step_with_the_first_and_the_last_value) {
    {
        const undo_group drag = edits.group("Drag");
        write_x(edits, 1);
        const std::size_t of_one = edits.memory_bytes();
        const undo_group inner = edits.group("Inner");
        for (int number = 2; number < 1'000; ++number) write_x(edits, number);
        BOOST_TEST(edits.memory_bytes() == of_one);
    }
    write_x(edits, 5);
    BOOST_TEST((edits.undo()->label == "x" && edits.undo()->label == "Drag" && x() == 0));
    BOOST_TEST((!edits.undo()->label && edits.redo()->label == "Drag" && x() == 999));

    undo_group drag = edits.group("Drag");
    write_x(edits, 1);
    sync();
    write_x(theirs, 2);
    sync();
    write_x(edits, 3);
    drag.end();
    BOOST_TEST((!edits.redo_label() && edits.undo()->kept.size() == 1U && x() == 2));
}

BOOST_AUTO_TEST_CASE(what_cannot_be_undone_is_refused_before_it_is_written) {
    a->bounded_counter("stock").create_at_least(0, 5).value();
    BOOST_TEST((refusal([](transaction& t) { (void)t.bounded_counter("stock").decrement(); }) ==
                errc::wrong_type));
    BOOST_TEST((refusal([](transaction& t) { (void)t.grow_set<int>("seen").add(1); }) ==
                errc::wrong_type));
    BOOST_TEST((refusal([](transaction& t) {
                    (void)t.map("part").grow_counter("n").increment();
                }) == errc::wrong_type));
    BOOST_TEST((refusal([](transaction& t) { (void)t.resolve({}, {}); }) == errc::wrong_type));
    BOOST_TEST((refusal([](transaction& t) { (void)t.area("other").counter("n").increment(); }) ==
                errc::invalid_argument));
    BOOST_TEST((refusal([&](transaction&) { (void)edits.undo(); }) == errc::nested_transaction));
    BOOST_TEST((!edits.undo_label() && a->keys()->size() == 2U &&
                a->bounded_counter("stock").read() == 5));
}

BOOST_AUTO_TEST_CASE(old_steps_drop_out_and_a_step_beyond_the_memory_is_refused) {
    edits = undo_stack(a->area(""), {.steps_max = 3, .bytes_max = 10'000});
    for (int number = 1; number <= 5; ++number) write_x(edits, number);
    while (edits.undo()->label) edits.check_invariants();
    BOOST_TEST(x() == 2);
    a->text("t").append(std::string(20'000, 'x')).value();
    BOOST_TEST((refusal([](transaction& t) { (void)t.remove("t"); }) == errc::over_limit));
    for (int round = 0; round < 4; ++round)
        step([](transaction& t) { (void)t.text("t").erase(0, 4'000); });
    for (int round = 0; round < 500; ++round) {
        edits.undo().value();
        edits.redo().value();
        BOOST_REQUIRE(edits.memory_bytes() <= 10'000U);
    }
    edits.check_invariants();
    BOOST_TEST((edits.undo()->kept.empty() && a->text("t").size() == 8'000U));
}

BOOST_AUTO_TEST_CASE(a_rollback_or_a_full_disk_leaves_the_stack_as_it_was) {
    step([](transaction& t) { (void)t.text("t").append(std::string(3'000, 'x')); });
    step([](transaction& t) { (void)t.text("t").erase(0, 2'000); });
    write_x(edits, 1);
    edits.undo().value();
    const std::size_t before = edits.memory_bytes();
    auto write_and = [](auto then) {
        return [then](transaction& t) {
            (void)t.text("t").erase(0);
            then(t);
        };
    };
    BOOST_TEST((refusal(write_and([](transaction& t) { t.abort("no"); })) == errc::aborted));
    BOOST_CHECK_THROW(
        (void)refusal(write_and([](transaction&) { throw std::runtime_error("no"); })),
        std::runtime_error);

    a.directory().limit_to(200'000);
    random_generator dice(1);
    for (int number = 0; a->lww_register<bytes>("k" + std::to_string(number)).set([&] {
             bytes noise(1'000);
             for (std::byte& one : noise) one = static_cast<std::byte>(dice.next());
             return noise;
         }());
         ++number)
        run_ms(100);
    BOOST_TEST((refusal([](transaction& t) {
                    (void)t.text("t").append(std::string(3'000, 'y'));
                }) == errc::disk_full));
    BOOST_TEST((edits.undo().error().code == errc::disk_full));
    edits.check_invariants();
    BOOST_TEST((edits.memory_bytes() == before && edits.redo_label() == "x"));

    a.directory().limit_to(100'000'000);
    run_ms(10'000);
    BOOST_TEST((edits.undo()->kept.empty() && a->text("t").size() == 3'000U));
    BOOST_TEST((edits.undo()->kept.empty() && !a->text("t").exists().value()));
}

BOOST_AUTO_TEST_CASE(nothing_returns_that_has_expired) {
    using namespace std::chrono_literals;
    for (const char* key : {"gone", "back", "edited"}) {
        a->map(key).put("x", 0).value();
        a->map(key).expire_after(key == std::string("back") ? 1h : 1s).value();
    }
    const auto moment = a->map("back").expires_at().value();
    step([](transaction& t) {
        (void)t.remove("gone");
        (void)t.remove("back");
        (void)t.map("edited").remove_field("x");
    });
    run_ms(1'500);
    BOOST_TEST((edits.undo()->kept ==
                kept_list{{{"gone"}, why::expired}, {{"edited", "x"}, why::expired}}));
    BOOST_TEST((!has("gone") && !has("edited") && a->map("back").expires_at().value() == moment));
}

BOOST_AUTO_TEST_CASE(a_reference_whose_file_is_gone_is_reported) {
    const attachment photo{std::string(64, 'a'), 12, "image/png"};
    a->map("part").put("photo", photo.text()).value();
    step([](transaction& t) { (void)t.remove("part"); });
    BOOST_TEST(edits.undo()->missing_attachments == std::vector{photo.sha256});
}

BOOST_AUTO_TEST_CASE(a_reset_clears_the_stack) {
    step([](transaction& t) { (void)t.text("t").append("mine"); });
    sync();
    std::optional<result<reset_summary>> done;
    a->reset({.from = "b"}, [&](result<reset_summary> outcome) { done = std::move(outcome); });
    wait_until([&] { return done.has_value(); });
    BOOST_REQUIRE(done.value().has_value());
    sync();
    BOOST_TEST((!edits.undo()->label && a->text("t").str() == "mine"));
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(undo_stacks_elsewhere)

BOOST_AUTO_TEST_CASE(a_conflict_that_waits_is_kept) {
    two_editors world(std::vector<rule>{});
    world.a->mv_register<int>("m").set(0).value();
    world.sync();
    world.b->mv_register<int>("m").set(2).value();
    world.later_apart();
    world.step([](transaction& t) { (void)t.mv_register<int>("m").set(1); });
    world.sync();
    BOOST_TEST((world.edits.undo()->kept == kept_list{{{"m"}, why::conflict}}));
}

BOOST_AUTO_TEST_CASE(a_write_that_has_lost_against_the_removal_of_its_record_returns_with_that) {
    two_editors world(
        {{.key = "*", .how = *parse_resolver("last_writer_wins"), .keeps_removes = true}});
    two_editors::write_x(world.theirs, 2);
    world.later_apart();
    world.step([](transaction& t) { (void)t.remove("part"); });
    world.sync();
    BOOST_TEST(!world.has("part"));
    BOOST_TEST((world.edits.undo()->kept.empty() && world.x() == 2 &&
                world.a->map("part").names()->size() == 2U));
}

BOOST_AUTO_TEST_CASE(the_removal_of_its_area_clears_a_stack) {
    sim::story world({}, true);
    sim::host& a = world.open("a", {});
    a->area("site").map("k").put("x", 1).value();
    undo_stack edits(a->area("site"));
    edits.transact("Delete", [](transaction& t) { (void)t.remove("k"); }).value();
    a->remove_area("site").value();
    BOOST_TEST((!edits.undo()->label && a->areas()->empty()));
}

BOOST_AUTO_TEST_CASE(a_step_stays_if_only_its_acknowledgement_times_out) {
    sim::story world({}, true);
    sim::host& a = world.add("a", {"b"});
    a.options().ack = ack_level::replicated(2);
    a.options().ack_timeout_ms = 100;
    sim::story::start(a);
    world.open("b", {"a"});
    world.run_ms(2'000);
    world.cut("a", "b");
    undo_stack edits(a->area(""));
    BOOST_TEST((edits.transact("Count", [](transaction& t) { (void)t.counter("n").increment(); })
                    .error()
                    .code == errc::timed_out));
    BOOST_TEST((edits.undo().error().code == errc::timed_out && edits.redo_label() == "Count" &&
                a->counter("n").read() == 0));
}

BOOST_AUTO_TEST_CASE(a_device_refuses_what_it_could_not_undo_and_keeps_a_step_without_a_grant) {
    sim::device_story world;
    sim::host& tablet = world.open_device("tablet", {.write = {"site"}});
    for (int first = 0; first < 12'000; first += 4'000) {
        world.hub->area("site")
            .transact([&](transaction& t) {
                for (int at = first; at < first + 4'000; ++at) (void)t.set<int>("many").add(at);
            })
            .value();
    }
    sim::device_story::add_in(world.hub, "site");
    world.expect_count(tablet, "site", 1);
    undo_stack edits(tablet->area("site"));
    BOOST_TEST(
        (edits.transact("Clear", [](transaction& t) { (void)t.remove("many"); }).error().code ==
         errc::over_limit));

    {
        const undo_group import = edits.group("Import"); // its undo is small, but its redo is not
        int records = 0;
        while (edits.transact("", [&](transaction& t) {
            for (int field = 0; field < 100; ++field)
                (void)t.map("r" + std::to_string(records)).put(std::to_string(field), 1);
        }))
            ++records;
        BOOST_TEST((records > 90 && records < 100));
    }
    BOOST_TEST((edits.undo().has_value() && edits.redo().has_value()));

    edits.transact("Count", [](transaction& t) { (void)t.counter("n").increment(); }).value();
    world.expect_count(world.hub, "site", 2);
    world.grant("tablet", {.read = {"site"}});
    world.run_ms(20'000);
    BOOST_TEST((edits.undo().error().code == errc::forbidden && edits.undo_label() == "Count"));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::undo_stack_tests
