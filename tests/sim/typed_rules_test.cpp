// Typed resolvers, rules for members of structs, and upsert.
#include "find/collection.hpp"
#include "find/typed_rules.hpp"
#include "tests/sim/archiving_office.hpp"

#include <map>
#include <stdexcept>

namespace weft::sim::typed_rules_tests {
namespace {

struct bid {
    int metres = 0;
    static constexpr auto weft_fields = std::tuple(field("metres", &bid::metres));
};
struct errand {
    std::optional<bid> claim = {};
    int limit = 80;
    std::string note = "none";
    int visits = 5;
    bid nested = {};
    double price = 0;
    static constexpr auto weft_fields =
        std::tuple(field("claim", &errand::claim).as_whole(),
                   field("limit", &errand::limit).formerly("speed"), field("note", &errand::note),
                   field("visits", &errand::visits).as_counter(), field("nested", &errand::nested),
                   field("price", &errand::price).formerly<int>("cents", [](int cents) {
                       return cents / 100.0;
                   }));
};

std::optional<bid> nearest(std::span<const written<bid>> all) {
    return std::ranges::min(all, {}, [](const auto& one) { return one.content.metres; }).content;
}
value json(std::string_view text) { return must_be(value::of_json(text)); }

decision decide(strategy first, const std::vector<std::optional<value>>& contents) {
    conflict what{conflict_kind::write_write, {"k"}, {type_kind::lww_register}, {}};
    for (const auto& one : contents)
        what.siblings.push_back({{replica_id{what.siblings.size() + 1}, 1}, {}, one, "ada"});
    return resolver({std::move(first), last_writer_wins()}).resolve(what);
}

struct two_members : story {
    explicit two_members(const std::vector<rule>& all) : a(add("a", {})), b(add("b", {"a"})) {
        for (host* one : {&a, &b}) {
            one->options().conflict_rules = must_be(rules::make(all));
            start(*one);
        }
        must_be(errands(a).put("e:1", {.claim = bid{99}}));
        expect_equal();
        run_ms(1'000);
    }
    static collection_handle<errand> errands(host& at) { return at->collection<errand>("e:"); }
    static errand first_at(host& at) { return must_be(errands(at).get("e:1")).value_or(errand()); }
    template <class AtA, class AtB>
    void apart(AtA at_a, AtB at_b) {
        must_be(at_a());
        must_be(at_b()); // no time passes, so it has not seen the first
        expect_equal();
    }

    host& a;
    host& b;
};

} // namespace

BOOST_AUTO_TEST_SUITE(typed_rules)

BOOST_AUTO_TEST_CASE(a_result_that_equals_a_sibling_keeps_its_unknown_fields) {
    const value near = json(R"({"battery":7,"metres":3})");
    const decision made = decide(custom<bid>("nearest", nearest),
                                 {json(R"({"metres":9})"), std::nullopt, near, value()});
    BOOST_TEST((made.read == reading{{near}, dot{replica_id{3}, 1}}));

    using cells = std::map<std::string, int>;
    const auto merged = custom<cells>("merged", [](auto all) {
        cells out;
        for (const auto& one : all) out.insert(one.content.begin(), one.content.end());
        return out;
    });
    BOOST_TEST((decide(merged, {json(R"({"b":2})"), json(R"({"a":1})")}).read ==
                reading{{json(R"({"a":1,"b":2})")}, std::nullopt}));
}

BOOST_AUTO_TEST_CASE(only_an_optional_type_sees_removes) {
    const auto cleared = custom<std::optional<int>>("cleared", [](auto all) {
        return std::ranges::min(all, {}, &written<std::optional<int>>::content).content;
    });
    BOOST_TEST(
        (decide(cleared, {value(4), std::nullopt}).read == reading{{}, dot{replica_id{2}, 1}}));
    const auto counted =
        custom<int>("counted", [](auto all) { return static_cast<int>(all.size()); });
    BOOST_TEST(
        (decide(counted, {value(4), std::nullopt}).read == reading{{value(1)}, std::nullopt}));
}

BOOST_AUTO_TEST_CASE(a_failure_stops_the_chain_and_deferring_does_not) {
    auto throws = [](auto) -> std::optional<int> { throw std::runtime_error("no map"); };
    const decision thrown = decide(custom<int>("own", throws), {value(1), value(2)});
    BOOST_TEST((!thrown.read && !thrown.lacks_function));
    BOOST_TEST(thrown.failed.at(0).detail == "own: it threw: no map");
    for (const value& odd : {value(5), json(R"({"metres":"far"})"), json("[1]")}) {
        const decision unread = decide(custom<bid>("nearest", nearest), {json("{}"), odd});
        BOOST_TEST((!unread.read && unread.lacks_function), to_string(odd));
    }
    const auto defers = custom<int>("own", [](auto) { return std::nullopt; });
    BOOST_TEST(decide(defers, {value(1), value(2)}).strategy == "last_writer_wins");
}

BOOST_AUTO_TEST_CASE(what_cannot_work_is_refused) {
    for (const char* name : {"", "max", "manual", "a > b", "f(x)", " a"})
        BOOST_CHECK_THROW((void)custom<bid>(name, nearest), std::invalid_argument);
    BOOST_CHECK_THROW((void)rule_for("e:", &errand::visits, fold_max()), std::invalid_argument);
    BOOST_CHECK_THROW((void)rule_for("e:", &errand::nested), std::invalid_argument);
    const auto any = custom<double>("any", [](auto all) { return all[0].content; });
    BOOST_CHECK_THROW((void)rule_for("e:", &errand::price, any), std::invalid_argument);
}

BOOST_AUTO_TEST_CASE(the_check_finds_ties_and_state) {
    const auto by_first = custom<int>("first", [](auto all) { return all[0].content; });
    BOOST_TEST(
        check_resolver(by_first, {{1}, {2}})
            .error()
            .detail.starts_with("'first' gives 1 for siblings 1, 2, but 2 for siblings 2, 1"));
    int calls = 0;
    const auto counting = custom<int>("counting", [&calls](auto) { return ++calls; });
    BOOST_TEST(check_resolver(counting, {{1}, {2}}).error().detail.find("asked again") !=
               std::string::npos);
    calls = 0;
    const auto steady = custom<int>("steady", [&calls](auto) { return std::min(++calls, 0); });
    must_be(check_resolver(steady, {{1}, {2}, {3}, {4}}));
    BOOST_TEST(calls == 1 + 24);
    BOOST_TEST(
        (check_resolver(steady, std::vector<written<int>>(8)).error().code == errc::over_limit));
}

BOOST_AUTO_TEST_CASE(a_rule_covers_former_names_and_empty_optionals) {
    two_members s({rule_for("e:", &errand::limit, fold_min()),
                   rule_for("e:*", &errand::claim, priority({"a"}))});
    s.apart([&] { return s.errands(s.a).put("e:1", {.limit = 5}); },
            [&] { return s.errands(s.b).put("e:1", {.claim = bid{1}, .limit = 30}); });
    for (host* one : {&s.a, &s.b}) {
        BOOST_TEST((s.first_at(*one).limit == 5 && !s.first_at(*one).claim));
        BOOST_TEST((must_be((*one)->map("e:1").get<int>("speed")) == 5));
    }
}

BOOST_AUTO_TEST_CASE(a_conflict_with_an_unreadable_sibling_is_not_overwritten) {
    two_members s({rule_for("e:", &errand::claim, custom<bid>("nearest", nearest))});
    s.apart([&] { return s.a->map("e:1").put("claim", json(R"({"metres":"far"})")); },
            [&] { return s.b->map("e:1").put("claim", json(R"({"metres":3})")); });
    BOOST_TEST(reported(s.b, "conflict.strategy_failed", "what 'a' wrote: field 'metres'"));
    const auto refused = s.b->map("e:1").put("claim", json(R"({"metres":4})"));
    BOOST_TEST((!refused && refused.error().code == errc::incompatible));
    const conflict open = must_be(s.b->conflicts()).at(0).what;
    must_be(s.b->resolve(open, {.content = json(R"({"metres":4})")}));
    must_be(s.errands(s.b).update("e:1", [](errand& one) { one.claim = bid{2}; }));
}

BOOST_AUTO_TEST_CASE(two_upserts_that_create_one_record_keep_both_changes) {
    two_members s({});
    for (const bool is_document : {false, true}) {
        const std::string key = is_document ? "e:document" : "e:map";
        auto in = [&](host& at) {
            return is_document ? at->documents<errand>("e:") : s.errands(at);
        };
        s.apart(
            [&] { return in(s.a).upsert(key, [](errand& one) { one.limit = 5, ++one.visits; }); },
            [&] {
                return in(s.b).upsert(key, [](errand& one) { one.note = "oil", ++one.visits; });
            });
        must_be(in(s.a).upsert(key, [](errand& one) { one.nested.metres = one.limit; }));
        const errand both = must_be(in(s.a).get(key)).value_or(errand());
        BOOST_TEST((both.note == "oil" && both.visits == 2 && both.nested.metres == 5));
        BOOST_TEST(must_be(s.a->remove_wins_map(key).exists()) == is_document);

        BOOST_TEST(!in(s.a).upsert(
            key + "2", [](errand&) -> result<void> { return fail(errc::aborted, "no"); }));
        BOOST_TEST(!must_be(in(s.a).get(key + "2")));
        must_be(in(s.a).upsert(key + "2", [](errand&) {}));
        BOOST_TEST(must_be(in(s.a).get(key + "2")).has_value() == is_document);

        s.apart([&] { return in(s.a).upsert(key + "3", [](errand& one) { one.note = "oil"; }); },
                [&] { return in(s.b).upsert(key + "3", [](errand& one) { one.note = ""; }); });
        BOOST_TEST(must_be(in(s.b).get(key + "3")).value_or(errand()).note == "oil");
    }
}

// The model: each writer's newest bid that no other write has seen stands, and the nearest of them is read.
BOOST_AUTO_TEST_CASE(random_bids_read_as_the_model_also_after_kills) {
    two_members s({rule_for("e:", &errand::claim, custom<bid>("nearest", nearest))});
    random_generator dice(seeds::unit);
    for (int round = 0; round < 60; ++round) {
        int wanted = 1'000;
        for (host* one : {&s.a, &s.b}) {
            if (one == &s.b && dice.chance(0.3)) continue;
            const int metres = 100 + 2 * static_cast<int>(dice.below(400)) + round % 2;
            must_be(s.errands(*one).update("e:1", [&](errand& e) { e.claim = bid{metres}; }));
            wanted = std::min(wanted, metres);
        }
        s.expect_equal();
        if (dice.chance(0.2)) {
            s.run_ms(1'000);
            s.a.kill(true);
            story::start(s.a);
        }
        for (host* one : {&s.a, &s.b})
            BOOST_TEST(s.first_at(*one).claim.value_or(bid()).metres == wanted);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim::typed_rules_tests
