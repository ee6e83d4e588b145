// Two people edit one record, and get what they expect.
#include "crdt/sequence/text_difference.hpp"
#include "json/text.hpp"
#include "replica/types/attachment.hpp"
#include "tests/records/members.hpp"

namespace weft::records {
struct verdict {
    std::string by = {};
    bool passed = true;
    std::string comment = {};
    bool operator==(const verdict&) const = default;
};
// With and without the marks.
template <bool Marked>
struct survey {
    std::string notes = {};
    std::vector<std::string> photos = {};
    std::optional<records::verdict> verdict = {};
    std::vector<slot> slots = {};
};
} // namespace weft::records

template <>
struct weft::fields<weft::records::verdict> {
    using of = records::verdict;
    static constexpr auto list = std::tuple(field("by", &of::by), field("passed", &of::passed),
                                            field("comment", &of::comment));
};
template <bool Marked>
struct weft::fields<weft::records::survey<Marked>> {
    using of = records::survey<Marked>;
    static constexpr auto photos = field("photos", &of::photos);
    static constexpr auto verdict = field("verdict", &of::verdict);
    static constexpr auto list =
        std::tuple(field("notes", &of::notes).as_text(), Marked ? photos.as_list() : photos,
                   Marked ? verdict.as_whole() : verdict, field("slots", &of::slots));
};

namespace weft::records {
namespace {

using marked = survey<true>;
using unmarked = survey<false>;
using photo_list = std::vector<std::string>;

struct surveyors : two_members {
    using two_members::two_members;

    template <class Survey>
    Survey concurrently(const Survey& first, const Survey& at_a, const Survey& at_b) {
        must(a->remove_wins_map("s").put(first));
        sync();
        later();
        must(a->map("s").update(first, at_a));
        later();
        must(b->map("s").update(first, at_b));
        sync();
        return stored<Survey>();
    }
    template <class Survey>
    result<void> save_form(const Survey& first, const Survey& meanwhile, const Survey& edited) {
        must(a->remove_wins_map("s").put(meanwhile));
        return a->map("s").update(first, edited);
    }
    template <class Survey = marked>
    Survey stored() {
        return must(a->map("s").get<Survey>()).value();
    }
    void expect_reported(const char* event, const std::string& text) {
        for (sim::host* one : {&a, &b})
            BOOST_TEST(sim::reported(*one, event, text), event << " at " << one->name());
    }
    void put_json(const std::string& content, const char* as = nullptr) {
        json::object operation{{"op", "put"},
                               {"key", "s"},
                               {"type", "remove_wins_map"},
                               {"value", must(parse_json(content))}};
        if (as != nullptr) operation["as"] = as;
        apply_json(*a, operation);
    }
    std::string type_at(const char* name) {
        return to_string(must(a->untyped("s").field(name).types()).at(0));
    }
};

BOOST_FIXTURE_TEST_SUITE(merges, surveyors)

BOOST_AUTO_TEST_CASE(assigned_texts_merge_by_words_and_sentences) {
    // The base, both edits, and the result in both orders.
    const std::vector<std::vector<std::string>> all{
        {"Pressure 12 bar", "Pressure 15 bar", "Pressure 22 bar", "Pressure 15 22 bar",
         "Pressure 22 15 bar"},
        {"12 bar", "15 bar", "22 bar", "15 22 bar", "22 15 bar"},
        {"It is 1.5.", "It is 1.7.", "It is -2.5.", "It is 1.7 -2.5.", "It is -2.5 1.7."},
        {"Pay $12.", "Pay $15.", "Pay $22.", "Pay $15 $22.", "Pay $22 $15."},
        {"10 20 30", "11 20 30", "10 15 20 30", "11  15 20 30"},
        {"10 20 30", "20 30", "10 15 20 30", " 15 20 30"},
        {"milk\neggs", "oil\neggs", "milk 2l\neggs", "oil 2l\neggs"},
        {"Pump is not safe", "Pump is safe", "Valve was not safe", "Valve was  safe"},
        {"die Tür", "die Türen", "die Hoftür", "die Türen Hoftür", "die Hoftür Türen"},
        {"Not yet seen.", "Roof wet, bad.", "Cellar dry.", "Roof wet, bad.Cellar dry.",
         "Cellar dry.Roof wet, bad."},
        {"Hi. The site is fine.", "Hi. The roof is wet.", "Hi. The hall is dry.",
         "Hi. The roof is wet. The hall is dry.", "Hi. The hall is dry. The roof is wet."},
        {"a red car here", "a blue car here", "a red bus here", "a blue bus here"},
        {"a red car", "a red old car", "a blue car", "a blue old car"},
        {"a red car", "a red old car", "a red bus", "a red old  bus"},
        {"a red car here", "a car here", "a red bus here", "a bus here"},
        {"今日は晴れです。", "明日は晴れです。", "今日は雨です。", "明日は雨です。"},
    };
    for (const auto& one : all) {
        const std::string merged = concurrently<marked>({one[0]}, {one[1]}, {one[2]}).notes;
        BOOST_TEST((merged == one[3] || merged == one.back()), one[0] << " merges to " << merged);
    }
}

BOOST_AUTO_TEST_CASE(a_small_change_of_a_long_text_is_a_small_edit) {
    for (const char* unit : {"some words ", "A line.\n", "日本語", "abc"}) {
        std::string half;
        while (half.size() < 50'000) half += unit;
        const auto edits = text_edits(half + "1" + half, half + "2" + half);
        BOOST_REQUIRE(edits.size() == 1U);
        BOOST_TEST(edits[0].end - edits[0].first < 8U);
    }
}

BOOST_AUTO_TEST_CASE(the_edits_of_any_two_texts_lead_from_one_to_the_other) {
    random_generator random(1);
    const std::array parts{"a",  "b",    "1", " ",  " ",  ".",      "-",
                           "\n", "\r\n", "é", "語", "。", "\u200D", "👍"};
    for (int round = 0; round < 20'000; ++round) {
        std::string before;
        std::string after;
        for (auto left = random.below(16); left > 0; --left) {
            const char* part = parts.at(random.below(parts.size()));
            if (random.chance(0.8)) before += part;
            if (random.chance(0.8)) after += part;
        }
        std::string made;
        std::size_t at = 0;
        const std::vector<std::size_t> part_starts{0, random.below(before.size() + 1)};
        for (const replacement& one :
             text_edits(before, after, std::span(part_starts).first(round % 2 == 0 ? 0 : 2))) {
            BOOST_REQUIRE(
                (at <= one.first && is_utf8(before.substr(one.first, one.end - one.first))));
            made += before.substr(at, one.first - at) +
                    after.substr(one.new_first, one.new_end - one.new_first);
            at = one.end;
        }
        BOOST_REQUIRE_EQUAL(made + before.substr(at), after);
    }
}

BOOST_AUTO_TEST_CASE(a_form_is_outdated_only_if_the_same_words_differ) {
    const marked first{"Pressure 12 bar"};
    BOOST_TEST((save_form(first, {"Pressure 15 bar"}, {"Pressure 22 bar"}).error().code ==
                errc::outdated));
    BOOST_TEST(
        (save_form(first, {"Pressure bar"}, {"Pressure 22 bar"}).error().code == errc::outdated));
    must(save_form(first, {"Pressure 15 bar"}, {"Pressure 15 bar today"}));
    BOOST_TEST(stored().notes == "Pressure 15 bar today");
    BOOST_TEST(!save_form<marked>({"Count: "}, {"Count: 5"}, {"Count: 7"}).has_value());
    must(save_form(first, {"Load 12 bar"}, {"Pressure 15 bar"}));
    BOOST_TEST(stored().notes == "Load 15 bar");
}

BOOST_AUTO_TEST_CASE(a_list_keeps_the_changes_of_both) {
    const marked first{.photos = {"a", "b", "c"}};
    const marked one{.photos = {"x", "a", "c"}};
    const marked other{.photos = {"b", "c", "y"}};
    BOOST_TEST((concurrently(first, one, other).photos == photo_list{"x", "c", "y"}));
    must(save_form(first, one, other));
    BOOST_TEST((stored().photos == photo_list{"x", "c", "y"}));
    must(save_form(first, {.photos = {"b", "c", "a"}}, {.photos = {"b", "c"}}));
    BOOST_TEST((stored<unmarked>().photos == photo_list{"b", "c"}));
}

BOOST_AUTO_TEST_CASE(a_list_reads_an_old_array_and_changes_it_after_a_conversion) {
    must(a->map("s").put(unmarked{.photos = {"a"}}));
    must(a->map("s").put(marked{"seen", {"a"}}));
    auto add = [this] {
        return a->map("s").update<marked>([](marked& one) { one.photos.emplace_back("b"); });
    };
    BOOST_TEST(add().error().detail.ends_with("weft convert s --field photos --type list"));
    must(a->untyped("s").field("photos").convert(type_kind::list));
    must(add());
    BOOST_TEST((stored().photos == photo_list{"a", "b"}));
}

BOOST_AUTO_TEST_CASE(a_plain_vector_reports_the_file_that_it_loses) {
    auto file = [](char digit) {
        return attachment{std::string(64, digit), 1, "image/png"}.text();
    };
    (void)concurrently<unmarked>({}, {.photos = {file('1')}}, {.photos = {file('2')}});
    expect_reported("attachment.overwritten", file('1'));
    must(save_form<unmarked>({}, {.photos = {file('3')}}, {.photos = {file('4')}}));
    run_ms(100);
    BOOST_TEST(sim::reported(a, "attachment.overwritten", file('3')));
}

BOOST_AUTO_TEST_CASE(a_whole_member_is_one_that_somebody_wrote) {
    const marked first{.verdict = verdict{"Ada", false, "leaks"}};
    const marked edited{.verdict = verdict{"Ada", false, "leaks badly"}};
    must(a->remove_wins_map("s").put(unmarked{.verdict = first.verdict})); // as a map
    must(a->map("s").map("verdict").put("unknown", 1));
    BOOST_TEST((concurrently(first, {}, edited).verdict == edited.verdict));
    BOOST_TEST((concurrently(first, {.verdict = verdict{"Bob", true, "leaks"}}, edited).verdict ==
                edited.verdict));
    BOOST_TEST((stored<unmarked>().verdict == edited.verdict));
    BOOST_TEST(shown_at(a, "s").find(R"("unknown":1)") != std::string::npos);
    BOOST_TEST(must(a->conflicts()).empty());
}

BOOST_AUTO_TEST_CASE(under_a_rule_a_form_replaces_no_whole_member_unseen) {
    surveyors ruled({{.how = must(parse_resolver("manual"))}});
    const marked first{.verdict = verdict{"Ada"}};
    const marked edited{.verdict = verdict{"Ada", false}};
    must(ruled.save_form(first, first, edited));
    for (const marked& meanwhile : {marked{}, marked{.verdict = verdict{"Bob"}}})
        BOOST_TEST((ruled.save_form(first, meanwhile, edited).error().code == errc::outdated));
}

BOOST_AUTO_TEST_CASE(a_fragment_of_a_map_that_a_tool_has_removed_is_reported) {
    (void)concurrently<unmarked>({.verdict = verdict{"Ada", false}}, {},
                                 {"other", {}, verdict{"Ada", false}});
    BOOST_TEST(a.count("field.partly_removed") + b.count("field.partly_removed") == 0U);
    must(a->map("s").put(unmarked{.verdict = verdict{"Ada", false}}));
    sync();
    later();
    must(a->map("s").remove_field("verdict"));
    must(b->map("s").map("verdict").put("comment", "leaks"));
    sync();
    run_ms(5'000);
    expect_reported("field.partly_removed", "'s' field 'verdict' was removed while 'b' edited it");
}

BOOST_AUTO_TEST_CASE(the_edit_of_a_removed_element_is_reported_and_audited) {
    for (const slot& first : {slot{"gas laek"}, slot{}}) {
        surveyors both;
        (void)both.concurrently<marked>({.slots = {first}}, {}, {.slots = {{"gas leak"}}});
        both.expect_reported("element.edit_dropped",
                             "'s' field 'slots' was removed while 'b' edited it");
        for (sim::host* one : {&both.a, &both.b}) {
            const auto entries = audited_at(both, **one, {.strategy = "remove_wins"});
            BOOST_REQUIRE(entries.size() == 1U);
            BOOST_TEST((entries[0].siblings.at(0).content.value().content == value("gas leak")));
        }
    }
}

BOOST_AUTO_TEST_CASE(what_http_gives_can_be_put_back) {
    put_json(R"({"due":{"time":5},"in":{"seal":{"bytes":"00ff"}},"x":{"real":"inf"}})");
    map_handle map = a->map("s");
    BOOST_TEST((must(map.get("due")) == value::of_time_ms(5)));
    BOOST_TEST(must(map.map("in").get("seal")).value().as_binary().has_value());
    must(map.map("lap").put("time", 7));
    must(map.put("whole", must(value::of_json(R"({"b":1,"a":{}})"))));
    must(map.mv_register("choice").set("one"));
    must(a->untyped("s").field("days").add(std::array{value::of_time_ms(9)}));
    must(map.counter("n").increment(3));
    sync();
    later();
    for (sim::host* one : {&a, &b}) must((*one)->map("s").put("by", one->name()));
    sync();
    const version_vector written = must(a->freeze()).applied();
    put_json(shown_at(a, "s"));
    BOOST_TEST((must(a->freeze()).applied() == written));
    put_json(R"({"lap":{"time":8},"whole":{"b":2}})");
    BOOST_TEST((type_at("lap") == "map" && type_at("whole") == type_at("due")));
}

BOOST_AUTO_TEST_CASE(a_value_that_looks_like_a_map_becomes_one_when_a_field_is_written) {
    put_json(R"({"best":{"time":95},"seal":{"bytes":"00ff"}})");
    apply_json(*a, {{"op", "put"}, {"key", "s"}, {"field", {"best", "lap"}}, {"value", 3}});
    apply_json(*a, {{"op", "put"}, {"key", "s"}, {"field", {"seal", "bytes"}}, {"value", "many"}});
    sync();
    BOOST_TEST(shown_at(b, "s") == R"({"best":{"lap":3,"time":95},"seal":{"bytes":"many"}})");
}

BOOST_AUTO_TEST_CASE(the_put_of_a_document_obeys_as) {
    put_json(R"({"slots":[],"photos":["a"]})");
    put_json(R"({"slots":[{"mark":"x"}],"photos":["a"]})", "map");
    must(a->map("s").update<unmarked>([](unmarked& one) { one.slots.at(0).mark = "y"; }));
    BOOST_TEST(shown_at(a, "s") == R"({"photos":["a"],"slots":[{"mark":"y"}]})");
    BOOST_CHECK_THROW(put_json("{}", "text"), std::exception);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
