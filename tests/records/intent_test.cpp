// Rows without a key, vectors of attachments and optional structs merge as their writers meant.
#include "json/text.hpp"
#include "replica/types/attachment.hpp"
#include "replica/undo/undo_stack.hpp"
#include "tests/records/members.hpp"
#include "tests/records/seeds.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft::records {
namespace {

struct task_row {
    std::string what;
    int ticked = 0;
    int minutes = 5;
    bool operator==(const task_row&) const = default;
    static constexpr auto weft_fields =
        std::tuple(field("what", &task_row::what), field("ticked", &task_row::ticked),
                   field("minutes", &task_row::minutes));
};
struct desk {
    int floor = 0;
    int room = 0;
    bool operator==(const desk&) const = default;
    static constexpr auto weft_fields =
        std::tuple(field("floor", &desk::floor), field("room", &desk::room));
};
struct permit {
    std::string by = {};
    std::string comment = {};
    std::string notes = {};
    desk at = {};
    std::vector<task_row> duties = {};
    bool operator==(const permit&) const = default;
    static constexpr auto weft_fields =
        std::tuple(field("by", &permit::by), field("comment", &permit::comment),
                   field("notes", &permit::notes).as_text(), field("at", &permit::at),
                   field("duties", &permit::duties));
};
struct checklist {
    std::vector<task_row> rows = {};
    std::vector<attachment> photos = {};
    std::optional<permit> approval = {};
    bool operator==(const checklist&) const = default;
    static constexpr auto weft_fields =
        std::tuple(field("rows", &checklist::rows), field("photos", &checklist::photos),
                   field("approval", &checklist::approval));
};

attachment photo(int number) { return {fmt::format("{:064}", number), 1, "image/png"}; }
permit full_permit() { return {"Ada", "fien", "one two", {2, 7}, {{"lock up"}}}; }

struct checkers : two_members {
    void merge(const checklist& first, const checklist& at_a, const checklist& at_b) {
        must(a->remove_wins_map("c").put(first));
        merge_edits(first, at_a, at_b);
    }
    void merge_edits(const checklist& first, const checklist& at_a, const checklist& at_b) {
        sync();
        later();
        must(a->map("c").update(first, at_a));
        later();
        must(b->map("c").update(first, at_b));
        sync();
        sync();
    }
    checklist stored() { return must(a->map("c").get<checklist>()).value(); }
};

BOOST_FIXTURE_TEST_SUITE(intent, checkers)

BOOST_AUTO_TEST_CASE(a_tick_follows_a_corrected_row_and_no_replaced_one) {
    const checklist first{{{"stop"}, {"close vlave A"}}};
    const checklist ticked{{{"stop"}, {"close vlave A", 1}}};
    merge(first, {{{"stop"}, {"close vlave B"}}}, ticked);
    BOOST_TEST((stored().rows == std::vector<task_row>{{"stop"}, {"close vlave B"}}));
    BOOST_TEST(sim::reported(b, "element.edit_dropped"));
    merge(first, {{{"stop"}, {"close valve A", 0, 9}}}, ticked);
    BOOST_TEST((stored().rows == std::vector<task_row>{{"stop"}, {"close valve A", 1, 9}}));
}

BOOST_AUTO_TEST_CASE(rows_that_only_numbers_tell_apart_keep_edits_of_their_shared_string) {
    merge({{{"free", 0, 1}, {"free", 0, 2}}}, {{{"free", 0, 1}, {"taken", 0, 2}}},
          {{{"free", 0, 1}, {"free", 1, 2}}});
    BOOST_TEST((stored().rows == std::vector<task_row>{{"free", 0, 1}, {"taken", 1, 2}}));
}

BOOST_AUTO_TEST_CASE(a_form_does_not_tick_a_row_that_was_renamed_meanwhile) {
    const checklist first{{{"valve A"}}};
    must(a->map("c").put(checklist{{{"valve B"}}}));
    BOOST_TEST(
        (a->map("c").update(first, checklist{{{"valve A", 1}}}).error().code == errc::outdated));
}

BOOST_AUTO_TEST_CASE(a_form_does_not_rename_a_row_that_was_ticked_meanwhile) {
    must(a->map("c").put(checklist{{{"valve A", 1}}}));
    BOOST_TEST(
        (a->map("c").update(checklist{{{"valve A"}}}, checklist{{{"valve B"}}}).error().code ==
         errc::outdated));
}

BOOST_AUTO_TEST_CASE(a_state_that_another_row_has_is_no_name) {
    const checklist done{{{"done", 0, 1}, {"done", 0, 2}}};
    merge({{{"done", 0, 1}, {"open", 0, 2}}}, done, done);
    BOOST_TEST((stored() == done));
}

BOOST_AUTO_TEST_CASE(a_rule_that_keeps_removes_decides_about_an_emptied_optional) {
    two_members ruled(
        {{.field = "comment", .how = must(parse_resolver("manual")), .keeps_removes = true}});
    must(ruled.a->map("c").put(checklist{.approval = full_permit()}));
    ruled.sync();
    ruled.later();
    must(ruled.a->map("c").put(checklist{}));
    must(ruled.b->map("c").map("approval").put("comment", "fine"));
    ruled.sync();
    BOOST_TEST(must(ruled.a->conflicts()).size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_value_that_a_rule_chooses_keeps_its_expiry) {
    two_members ruled({{.how = must(parse_resolver("priority(a)"))}});
    ruled.later();
    must(ruled.a->transact([](transaction& t) {
        (void)t.lww_register("plan").set("trial");
        return t.lww_register("plan").expire_after(std::chrono::seconds(5));
    }));
    ruled.later();
    must(ruled.b->lww_register("plan").set("paid"));
    ruled.sync();
    ruled.run_ms(6'000);
    BOOST_TEST(!must(ruled.b->lww_register("plan").exists()));
}

BOOST_AUTO_TEST_CASE(a_row_with_an_unknown_field_is_not_replaced) {
    const checklist first{{{"valve A"}}};
    must(a->map("c").put(first));
    apply_json(*a, {{"op", "set"}, {"key", "c"}, {"field", {"rows", 0, "due"}}, {"value", 3}});
    BOOST_TEST(
        a->map("c").update(first, checklist{{{"valve B"}}}).error().detail.contains("'due'"));
    must(a->map("c").update(first, checklist{}));
    BOOST_TEST(stored().rows.empty());
}

BOOST_AUTO_TEST_CASE(a_new_vector_of_attachments_keeps_the_photos_of_both) {
    merge({}, {.photos = {photo(1)}}, {.photos = {photo(2)}});
    BOOST_TEST(std::ranges::is_permutation(stored().photos, std::vector{photo(1), photo(2)}));
    BOOST_TEST(must(a->conflicts()).empty());
}

BOOST_AUTO_TEST_CASE(a_stored_array_that_loses_a_photo_waits_and_an_edit_keeps_it) {
    must(a->map("c").put("photos", must(value::of_json("[]"))));
    merge_edits({}, {.photos = {photo(1)}}, {.photos = {photo(2)}});
    BOOST_TEST(must(b->conflicts()).at(0).waits());
    must(a->map("c").update<checklist>([](checklist& one) { one.photos.push_back(photo(3)); }));
    must(a->map("c").update(checklist{}, checklist{.photos = {photo(4)}})); // an old form
    BOOST_TEST(std::ranges::is_permutation(stored().photos,
                                           std::vector{photo(1), photo(2), photo(3), photo(4)}));
    BOOST_TEST(must(a->conflicts()).empty());
    BOOST_TEST((must(a->untyped("c").field("photos").types()) == std::vector{type_id{}}));
}

BOOST_AUTO_TEST_CASE(an_emptied_optional_takes_a_concurrent_edit_along) {
    checklist edited{.approval = full_permit()};
    edited.approval.value().comment = "fine";
    std::vector<std::string> told;
    const subscription_id watch = must(a->subscribe_key("c", [&](const change_event& event) {
        for (const object_change& one : event.objects)
            told.insert(told.end(), one.fields.begin(), one.fields.end());
    }));
    merge({.approval = full_permit()}, {}, edited);
    BOOST_TEST(!stored().approval.has_value());
    for (sim::host* one : {&a, &b}) {
        BOOST_TEST(shown_at(*one, "c") == R"({"photos":[],"rows":[]})");
        BOOST_TEST(sim::reported(*one, "field.edit_dropped", "while 'b' edited it"));
        BOOST_TEST((audited_at(*this, **one, {}).at(0).siblings.at(0).content.value().content ==
                    value("fine")));
    }
    a->unsubscribe(watch);
    BOOST_TEST(std::ranges::count(told, "approval") > 0);
    BOOST_TEST(std::ranges::none_of(told, [](const auto& one) { return one.starts_with('_'); }));
}

// Or else a writer that leaves the marks in place, as 0.6.0 does, would write a withdrawn map.
BOOST_AUTO_TEST_CASE(a_concurrent_whole_value_stays_even_if_its_members_are_empty) {
    must(a->map("c").put(checklist{.approval = full_permit()}));
    sync();
    later();
    for (sim::host* one : {&a, &b}) must((*one)->map("c").put(checklist{}));
    must(b->map("c").put(checklist{.approval = permit{}}));
    sync();
    BOOST_TEST((stored().approval == permit{}));
}

BOOST_AUTO_TEST_CASE(a_later_write_of_a_tool_is_no_fragment) {
    must(a->map("c").put(checklist{.approval = full_permit()}));
    must(a->map("c").put(checklist{}));
    sync();
    apply_json(*b, {{"op", "set"}, {"key", "c"}, {"field", {"approval", "by"}}, {"value", "Bob"}});
    sync();
    BOOST_TEST((stored().approval == permit{.by = "Bob"}));
}

BOOST_AUTO_TEST_CASE(an_undo_brings_an_emptied_optional_back) {
    const checklist first{.approval = full_permit()};
    must(a->map("c").put(first));
    undo_stack edits(*a);
    must(edits.transact("withdraw",
                        [&](transaction& t) { return t.map("c").update(first, checklist{}); }));
    must(edits.undo());
    BOOST_TEST((stored() == first));
    must(edits.redo());
    BOOST_TEST((stored() == checklist{}));
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_CASE(an_edit_of_an_emptied_optional_also_goes_if_it_comes_in_a_state) {
    for (const bool remover_is_behind : {false, true}) {
        sim::story world;
        sim::host& behind = sim::open_forgetful(world, "a", {"b"});
        sim::host& ahead = sim::open_forgetful(world, "b", {"a"});
        world.run_ms(2'000);
        must(ahead->map("c").put(checklist{.approval = full_permit()}));
        world.expect_equal();
        world.cut("a", "b");
        must((remover_is_behind ? behind : ahead)->map("c").put(checklist{}));
        must((remover_is_behind ? ahead : behind)->map("c").map("approval").put("comment", "fine"));
        for (int each = 0; each < 200; ++each) {
            must(ahead->map("filler").put("x",
                                          std::string(500, static_cast<char>('a' + each % 26))));
            world.run_ms(200);
        }
        world.network().heal_all();
        world.expect_equal(120'000);
        world.run_ms(100);
        BOOST_REQUIRE(sim::reported(behind, "transfer.done"));
        BOOST_TEST(sim::reported(behind, "field.edit_dropped"));
        BOOST_TEST(two_members::shown_at(ahead, "c") == R"({"photos":[],"rows":[]})");
    }
}

// Three members edit one checklist while they are apart. A row is called "valve N", and a tick writes that N.
class checklist_world : sim::story {
public:
    explicit checklist_world(std::uint64_t seed) : random_(seed) {
        start(add("a", {"b", "c"}));
        start(add("b", {"a", "c"}));
        start(add("c", {"a", "b"}));
        run_ms(2'000);
        must(member(0).remove_wins_map("c").put(checklist{{fresh_row(), fresh_row()}}));
    }

    void play_round() {
        network().heal_all();
        run_ms(100);
        expect_equal();
        check();
        for (const char* other : {"b", "c"}) cut("a", other);
        cut("b", "c");
        for (auto left = random_.between(2, 8); left > 0; --left) {
            write(member(random_.below(3)));
            run_ms(random_.between(0, 2));
        }
    }

private:
    replica& member(std::size_t at) { return **all()[at]; }
    static checklist read(replica& in) { return must(in.map("c").get<checklist>()).value(); }
    task_row fresh_row() { return {"valve " + std::to_string(++written_)}; }
    static int number_of(const task_row& row) { return std::stoi(row.what.substr(6)); }
    template <class List>
    auto any_of(List& list) {
        return list.begin() + static_cast<std::ptrdiff_t>(random_.below(list.size()));
    }

    void edit_rows(std::vector<task_row>& rows) {
        switch (rows.empty() ? 0 : random_.below(8)) {
            case 0: rows.push_back(fresh_row()); break;
            case 1: rows.erase(any_of(rows)); break;
            case 2:
            case 3: *any_of(rows) = fresh_row(); break;
            case 4: any_of(rows)->minutes = ++written_; break;
            default: {
                task_row& row = *any_of(rows);
                row.ticked = number_of(row);
            }
        }
    }
    void edit_photos(std::vector<attachment>& photos) {
        if (photos.empty() || random_.chance(0.7)) {
            photos_.insert(photos.emplace_back(photo(++written_)).sha256);
            return;
        }
        const auto gone = any_of(photos);
        photos_.erase(gone->sha256);
        photos.erase(gone);
    }
    void edit_approval(std::optional<permit>& approval) {
        const int number = ++written_;
        if (!approval) {
            approval = permit{"by", "comment", "first ", {number, number}, {fresh_row()}};
            return;
        }
        switch (random_.below(6)) {
            case 0: approval->comment = std::to_string(number); break;
            case 1: approval->notes += "more "; break;
            case 2: approval->at.room = number; break;
            case 3: approval->duties.push_back(fresh_row()); break;
            default: approval.reset();
        }
    }

    void write(replica& in) {
        const checklist was = read(in);
        checklist wanted = was;
        const auto part = random_.below(4);
        if (part < 2) edit_rows(wanted.rows);
        if (part == 2) edit_photos(wanted.photos);
        if (part == 3) edit_approval(wanted.approval);
        if (part == 0) {
            json::array rows;
            for (const task_row& one : wanted.rows)
                rows.push_back(
                    {{"what", one.what}, {"ticked", one.ticked}, {"minutes", one.minutes}});
            apply_json(
                in,
                {{"op", "set"}, {"key", "c"}, {"field", "rows"}, {"value", rows}, {"as", "map"}});
        } else if (random_.chance(0.3)) {
            must(in.map("c").put(wanted));
        } else {
            must(in.map("c").update(was, wanted));
        }
        BOOST_REQUIRE((read(in) == wanted));
    }

    void check() {
        const checklist merged = read(member(0));
        BOOST_REQUIRE((read(member(1)) == merged && read(member(2)) == merged));
        std::set<std::string> names;
        for (const task_row& row : merged.rows) {
            BOOST_REQUIRE_MESSAGE(names.insert(row.what).second, row.what << " stands twice");
            BOOST_REQUIRE_MESSAGE(row.ticked == 0 || row.ticked == number_of(row),
                                  row.what << " has the tick of valve " << row.ticked);
        }
        std::multiset<std::string> photos;
        for (const attachment& one : merged.photos) photos.insert(one.sha256);
        BOOST_REQUIRE(std::ranges::equal(photos, photos_));
        BOOST_REQUIRE_EQUAL(must(member(0).map("c").map("approval").exists()),
                            merged.approval.has_value());
        if (const auto& one = merged.approval) {
            BOOST_REQUIRE((one->by == "by" && !one->comment.empty() &&
                           one->notes.contains("first") && one->at.floor > 0 && one->at.room > 0 &&
                           !one->duties.empty()));
        }
    }

    random_generator random_;
    int written_ = 0;
    std::set<std::string> photos_; // that somebody has added, and nobody removed
};

BOOST_AUTO_TEST_SUITE(record_model)

BOOST_DATA_TEST_CASE(no_merge_shows_what_nobody_wrote, record_seeds(), seed) {
    checklist_world world(seed);
    for (int round = 0; round < 15; ++round) world.play_round();
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
