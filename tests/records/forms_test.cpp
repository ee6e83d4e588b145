// Forms that are saved after others have written, and JSON that is kept as one value.
#include "tests/records/members.hpp"

namespace weft::records {

struct twins {
    double lat = 0;
    double lon = 0;
};
struct gauge {
    float level = 0;
};

} // namespace weft::records

template <>
struct weft::fields<weft::records::twins> { // no constant, so the compiler cannot refuse it
    static inline const auto list =
        std::tuple(field("lat", &records::twins::lat),
                   field(std::getenv("") == nullptr ? "lat" : "", &records::twins::lon));
};
template <>
struct weft::fields<weft::records::gauge> {
    static constexpr auto list = std::tuple(field("level", &records::gauge::level));
};

namespace weft::records {
namespace {

using form_order = order<2>;
using order_change = std::function<void(form_order&)>;

// Opens a form at `a`, lets `b` make `meanwhile`, and saves `edit`. False if that is refused as outdated.
bool saves(const std::vector<rule>& all, const order_change& meanwhile, const order_change& edit) {
    two_members both(all);
    const form_order as_read{.name = "open",
                             .due = "May",
                             .seal = seal{"Olga", "lead"},
                             .labels = {{"x", "1"}},
                             .lines = {{"tea", "hot"}}};
    must(both.a->map("o").put(as_read));
    both.sync();
    must(both.b->map("o").update<form_order>(meanwhile));
    both.sync();
    const std::string before = both.shown_at(both.a, "o");
    form_order edited = as_read;
    edit(edited);
    auto saved = both.a->map("o").update(as_read, edited);
    BOOST_TEST(
        (saved || (saved.error().code == errc::outdated && both.shown_at(both.a, "o") == before)));
    return saved.has_value();
}

BOOST_AUTO_TEST_SUITE(forms)

BOOST_AUTO_TEST_CASE(a_form_never_replaces_a_governed_value_that_it_did_not_show) {
    const std::vector<std::pair<order_change, order_change>> clashes{
        {[](form_order& o) { o.name = "fail"; }, [](form_order& o) { o.name = "pass"; }},
        {[](form_order& o) { o.due = "June"; }, [](form_order& o) { o.due.reset(); }},
        {[](form_order& o) { o.due.reset(); }, [](form_order& o) { o.due = "June"; }},
        {[](form_order& o) { o.extra = "theirs"; }, [](form_order& o) { o.extra = "ours"; }},
        {[](form_order& o) { o.seal->role = "chief"; }, [](form_order& o) { o.seal.reset(); }},
        {[](form_order& o) { o.seal.reset(); }, [](form_order& o) { o.seal->role = "chief"; }},
        {[](form_order& o) { o.labels["x"] = "2"; }, [](form_order& o) { o.labels.clear(); }},
        {[](form_order& o) { o.labels["y"] = "2"; }, [](form_order& o) { o.labels["y"] = "3"; }},
        {[](form_order& o) { o.lines[0].note = "cold"; },
         [](form_order& o) { o.lines[0].note = "iced"; }},
    };
    for (std::size_t at = 0; at < clashes.size(); ++at) {
        BOOST_TEST_CONTEXT("clash " << at) {
            const auto& [meanwhile, edit] = clashes[at];
            BOOST_TEST(!saves({{.key = "o"}}, meanwhile, edit));
            BOOST_TEST(saves({{.key = "o"}}, edit, edit));
            BOOST_TEST(saves({{.key = "o"}}, meanwhile, [](form_order& o) { o.price = 5; }));
            BOOST_TEST(saves({{.how = must(parse_resolver("last_writer_wins"))}}, meanwhile, edit));
            BOOST_TEST(saves({}, meanwhile, edit));
        }
    }
    BOOST_TEST(!saves({{.field = "name"}}, clashes[0].first, clashes[0].second)); // the former name
}

BOOST_AUTO_TEST_CASE(a_value_that_the_member_rounds_is_not_taken_for_another) {
    two_members both({{.key = "g"}});
    must(both.a->map("g").put("level", 0.1));
    must(both.a->map("g").update(*must(both.a->map("g").get<gauge>()), gauge{2}));
    BOOST_TEST(both.shown_at(both.a, "g") == R"({"level":2.0})");
}

BOOST_FIXTURE_TEST_CASE(two_members_under_one_name_are_refused, two_members) {
    BOOST_CHECK_THROW((void)a->map("p").put(twins{1, 2}), std::invalid_argument);
}

BOOST_FIXTURE_TEST_CASE(json_reads_as_a_record_and_is_changed_only_after_a_conversion,
                        two_members) {
    must(a->map("o").put("seal", must(value::of_json(R"({"by":"Olga","role":"lead"})"))));
    must(a->map("o").put("tags", must(value::of_json(R"(["red"])"))));
    must(a->map("o").put("remarks", must(value::of_json(R"([{"id":"1","text":"a \"b\""}])"))));
    must(a->map("o").list("lines").push_back(must(value::of_json(R"({"id":"tea","count":2})"))));
    order<1> wanted{.seal = seal{"Olga", "lead"},
                    .tags = {"red"},
                    .lines = {{"tea", "", 2}},
                    .remarks = {{"1", "a \"b\""}}};
    BOOST_TEST((must(a->map("o").get<order<1>>()) == wanted));
    wanted.lines.push_back({"cake"});
    must(a->map("o").put(wanted));
    const std::vector<std::function<void(order<1>&)>> changes{
        [](order<1>& o) { o.seal->role = "chief"; }, [](order<1>& o) { o.remarks[0].text = "c"; },
        [](order<1>& o) { o.lines[0].count = 3; }};
    for (const auto& change : changes) {
        auto refused = a->map("o").update<order<1>>(change);
        BOOST_TEST((!refused && refused.error().detail.find("weft convert KEY --type map") !=
                                    std::string::npos));
    }
    BOOST_TEST(must(a->untyped("o").convert(type_kind::map)) == 3U);
    for (const auto& change : changes) {
        change(wanted);
        must(a->map("o").update<order<1>>(change));
    }
    BOOST_TEST((must(a->map("o").get<order<1>>()) == wanted));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
