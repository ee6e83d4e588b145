#include "base/random.hpp"
#include "tests/replica/place.hpp"

using namespace weft;
using namespace weft::tests;

// Texts and lists as objects of a replica.

namespace {

// Until both have everything of each other.
void meet(replica& one, const std::string& url) {
    BOOST_REQUIRE(one.wait_for_peer(url, peer_wait::until_it_has_all).has_value());
    BOOST_REQUIRE(one.wait_for_peer(url, peer_wait::until_it_gave_all).has_value());
}

struct two_replicas {
    place here;
    std::string url = here.socket("a");
    durable_replica a = here.open("a", {url});
    durable_replica b = here.open("b", {}, {url});

    two_replicas() { meet(*b, url); }
};

} // namespace

BOOST_AUTO_TEST_SUITE(sequences_of_replicas)

BOOST_AUTO_TEST_CASE(two_edit_one_text_at_once_and_both_edits_stay) {
    two_replicas two;
    BOOST_TEST(two.a->text("note").insert(0, "one two").has_value());
    meet(*two.b, two.url);
    BOOST_TEST(two.b->pause_peer(two.url).has_value());
    BOOST_TEST(two.a->text("note").insert(3, " and a half").has_value());
    BOOST_TEST(two.b->text("note").erase(0, 4).has_value());
    BOOST_TEST(two.b->text("note").insert(utf16(0), "\xF0\x9F\x98\x80 ").has_value());
    BOOST_TEST(two.b->resume_peer(two.url).has_value());
    meet(*two.b, two.url);
    BOOST_TEST(*two.a->text("note").str() == " and a half\xF0\x9F\x98\x80 two");
    BOOST_TEST(*two.a->text("note").str() == *two.b->text("note").str());
    BOOST_TEST((two.a->status()->digest == two.b->status()->digest));
}

BOOST_AUTO_TEST_CASE(a_removal_takes_what_it_has_seen_of_a_text_in_a_map) {
    two_replicas two;
    BOOST_TEST(two.a->map("page").text("body").insert(0, "old").has_value());
    meet(*two.b, two.url);
    BOOST_TEST(two.b->pause_peer(two.url).has_value());
    BOOST_TEST(two.a->remove("page").has_value());
    BOOST_TEST(!*two.a->map("page").text("body").exists());
    BOOST_TEST(two.b->map("page").text("body").append(" and new").has_value());
    BOOST_TEST(two.b->resume_peer(two.url).has_value());
    meet(*two.b, two.url);
    BOOST_TEST(*two.a->map("page").text("body").str() == " and new");
    BOOST_TEST(*two.b->map("page").text("body").str() == " and new");
}

BOOST_AUTO_TEST_CASE(a_transaction_that_fails_leaves_a_text_as_it_was) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(r->text("note").insert(0, "kept").has_value());
    auto before = r->status()->digest;
    auto failed = r->transact([](transaction& t) {
        (void)t.text("note").insert(4, " not");
        (void)t.text("note").erase(0, 2);
        (void)t.text("other").insert(0, "neither");
        (void)t.list<int>("numbers").push_back(1);
        t.abort("a change of mind");
    });
    BOOST_TEST(!failed);
    BOOST_TEST(*r->text("note").str() == "kept");
    BOOST_TEST(!*r->text("other").exists());
    BOOST_TEST((r->status()->digest == before));
    BOOST_TEST(r->text("note").append("!").has_value());
    BOOST_TEST(*r->text("note").str() == "kept!");
    BOOST_TEST(code_of(r->text("note").insert(9, "x")) == errc::invalid_argument);
}

BOOST_AUTO_TEST_CASE(texts_and_lists_survive_a_restart_from_log_and_from_snapshot) {
    place here;
    edit_history history;
    for (int life = 0; life < 3; ++life) {
        auto r = here.open("a");
        text_handle note = r->text("note");
        list_handle<std::string> todo = r->list<std::string>("todo");
        if (life == 0) {
            BOOST_TEST(note.insert(0, std::string(300'000, 'x') + "\xC3\xA9").has_value());
            BOOST_TEST(note.format(1, 2, "bold", true).has_value());
            BOOST_TEST(note.erase(100, 299'000).has_value());
            BOOST_TEST(todo.assign({"a", "b", "c"}).has_value());
            BOOST_TEST(todo.assign({"b", "c", "d"}).has_value());
        }
        BOOST_TEST(*note.size() == 1'001U);
        BOOST_TEST(note.parts()->size() == 3U);
        BOOST_TEST((*todo.elements() == std::vector<std::string>{"b", "c", "d"}));
        BOOST_TEST(r->read([](const keyspace& all) { all.check_invariants(); }).has_value());
        if (life == 1) BOOST_TEST(r->snapshot().has_value());
    }
}

BOOST_AUTO_TEST_CASE(subscribers_are_told_what_changes_where) {
    two_replicas two;
    std::mutex lock;
    std::string mirror; // kept by what is told alone
    std::atomic<int> told{0};
    auto id = two.b->subscribe_key("note", [&](const change_event& change) {
        std::lock_guard hold(lock);
        for (const object_change& one : change.objects) {
            for (const shown_change& each : *one.shown) {
                mirror.erase(each.at, each.erased);
                if (each.inserted > 0) mirror.insert(each.at, *one.argument.as_text());
            }
        }
        ++told;
    });
    BOOST_REQUIRE(id.has_value());
    text_handle theirs = two.a->text("note");
    BOOST_TEST(theirs.insert(0, "abcdefghij").has_value());
    BOOST_TEST(theirs.insert(5, "--").has_value());
    BOOST_TEST(theirs.erase(1, 8).has_value());
    meet(*two.b, two.url);
    BOOST_TEST(two.b->text("note").insert(1, "B").has_value());
    BOOST_TEST(two.b->text("note").assign("aBc").has_value());
    wait_until([&] { return told >= 5; });
    std::lock_guard hold(lock);
    BOOST_TEST(mirror == "aBc");
}

namespace {

// A copy of a formatted text that is kept by what subscribers are told alone.
struct formatted_copy {
    std::vector<std::pair<char, text_attributes>> letters;

    static void change(text_attributes& now, const text_attributes& by) {
        for (const auto& [name, content] : by) {
            now.erase(name);
            if (content != value()) now[name] = content;
        }
    }
    void take(const object_change& one) {
        for (const shown_change& each : *one.shown) {
            auto at = letters.begin() + each.at;
            at = letters.erase(at, at + each.erased);
            text_attributes here = at == letters.begin() ? text_attributes() : (at - 1)->second;
            change(here, each.attributes);
            for (std::uint32_t i = 0; i < each.inserted; ++i)
                at = letters.insert(at, {(*one.argument.as_text())[each.inserted - 1 - i], here});
            for (std::uint32_t i = 0; i < each.formatted; ++i, ++at)
                change(at->second, each.attributes);
        }
    }
    [[nodiscard]] std::vector<text_part> parts() const {
        std::vector<text_part> out;
        for (const auto& [letter, attributes] : letters) {
            if (out.empty() || out.back().attributes != attributes)
                out.push_back({"", value::absent(), attributes});
            out.back().text += letter;
        }
        return out;
    }
};

std::string shown(const std::vector<text_part>& all) {
    std::string out;
    for (const text_part& part : all) {
        out += "[" + part.text;
        for (const auto& [key, content] : part.attributes)
            out += " " + key + "=" + to_string(content);
        out += "]";
    }
    return out;
}

} // namespace

BOOST_AUTO_TEST_CASE(subscribers_can_follow_formatting) {
    place here;
    auto r = here.open("a");
    formatted_copy copy;
    std::atomic<std::uint64_t> told{0};
    auto id = r->subscribe_key("note", [&](const change_event& change) {
        for (const object_change& one : change.objects) copy.take(one);
        told = change.end - 1;
    });
    BOOST_REQUIRE(id.has_value());
    random_generator random(4);
    edit_history history;
    auto change_some = [&](transaction& t) {
        text_handle note = t.text("note");
        note.remember(history);
        std::size_t size = *note.size();
        std::size_t at = random.below(size + 1);
        std::size_t count = random.below(std::min<std::size_t>(size - at, 5) + 1);
        const char* name = random.chance(0.5) ? "bold" : "colour";
        if (random.chance(0.4)) {
            BOOST_TEST(note.insert(at, random.chance(0.5) ? "ab" : "c").has_value());
        } else if (random.chance(0.5)) {
            value content = random.chance(0.6) ? value(static_cast<int>(random.below(3))) : value();
            BOOST_TEST(note.format(at, count, name, content).has_value());
        } else if (random.chance(0.6)) {
            BOOST_TEST(note.erase(at, count).has_value());
        } else {
            BOOST_TEST(note.undo().has_value());
        }
    };
    for (int i = 0; i < 400; ++i) {
        auto done = r->transact(change_some);
        BOOST_REQUIRE(done.has_value());
        if (done->end() > done->id().counter) wait_until([&] { return told + 1 == done->end(); });
        BOOST_REQUIRE_EQUAL(shown(copy.parts()), shown(*r->text("note").parts()));
    }
}

BOOST_AUTO_TEST_CASE(a_history_is_of_one_object) {
    place here;
    auto r = here.open("a");
    edit_history history;
    text_handle ann = r->text("ann");
    text_handle bob = r->text("bob");
    ann.remember(history);
    bob.remember(history);
    BOOST_REQUIRE(ann.insert(0, "Anna").has_value());
    BOOST_CHECK(bob.undo().error().code == errc::invalid_argument);
    BOOST_REQUIRE(!bob.insert(7, "beyond its end").has_value());
    BOOST_TEST(ann.undo().value());
    BOOST_TEST(ann.redo().value());
    history.begin_group();
    BOOST_REQUIRE(bob.insert(0, "B").has_value());
    BOOST_REQUIRE(bob.insert(1, "ob").has_value());
    history.end_group();
    BOOST_CHECK(ann.undo().error().code == errc::invalid_argument);
    BOOST_TEST(bob.undo().value());
    BOOST_TEST(ann.str().value() == "Anna");
    BOOST_TEST(bob.str().value().empty());
}

BOOST_AUTO_TEST_CASE(undo_takes_back_the_edits_of_one_handle) {
    place here;
    auto r = here.open("a");
    edit_history history;
    text_handle mine = r->text("note");
    BOOST_TEST(code_of(mine.undo()) == errc::invalid_argument);
    mine.remember(history);
    BOOST_TEST(mine.insert(0, "mine").has_value());
    BOOST_TEST(r->text("note").insert(0, "theirs ").has_value());
    BOOST_TEST(*mine.undo());
    BOOST_TEST(*mine.str() == "theirs ");
    BOOST_TEST(*mine.redo());
    BOOST_TEST(*mine.str() == "theirs mine");
    BOOST_TEST(!*mine.redo());
}

BOOST_AUTO_TEST_CASE(a_value_becomes_a_list_and_a_list_takes_arrays) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(r->untyped("tags").set(value::of_json("[1,\"two\",[3]]").value()).has_value());
    BOOST_TEST(r->map("m").put("inner", value::of_json("[4]").value()).has_value());
    BOOST_TEST(*r->untyped("tags").convert(type_kind::list) == 1U);
    BOOST_TEST(*r->untyped("m").convert(type_kind::list) == 1U);
    BOOST_TEST(*r->list("tags").size() == 3U);
    BOOST_TEST(*r->map("m").list("inner").size() == 1U);
    BOOST_TEST(r->untyped("tags").set(value::of_json("[1,5]").value()).has_value());
    BOOST_TEST((*r->list<int>("tags").elements() == std::vector<int>{1, 5}));
    BOOST_TEST(code_of(r->untyped("tags").set("text")) == errc::wrong_type);
    BOOST_TEST(r->untyped("none").set(value::of_json("[]").value()).has_value());
    BOOST_TEST(*r->untyped("none").convert(type_kind::list) == 1U);
    BOOST_TEST(*r->list("none").exists());
    BOOST_TEST(r->lww_register("tags").set(value::of_json("[7]").value()).has_value());
    BOOST_TEST(code_of(r->untyped("tags").convert(type_kind::list)) == errc::wrong_type);
    BOOST_TEST(r->lww_register("tags").remove().has_value());
    BOOST_TEST(r->untyped("tags").erase(0, 1).has_value());
    BOOST_TEST(*r->list("tags").size() == 1U);
}

BOOST_AUTO_TEST_CASE(two_change_parts_of_one_object_in_a_list) {
    two_replicas two;
    auto todos = two.a->list("todos");
    BOOST_TEST(todos.push_back("a value").has_value());
    auto milk = todos.insert_object(0, type_kind::map);
    BOOST_REQUIRE(milk.has_value());
    BOOST_TEST(milk->map().put("title", "Milk").has_value());
    meet(*two.b, two.url);
    BOOST_TEST(two.b->pause_peer(two.url).has_value());
    auto theirs = two.b->list("todos").object_at(0);
    BOOST_REQUIRE(theirs.has_value());
    BOOST_TEST(theirs->map().put("done", true).has_value());
    BOOST_TEST(theirs->map().text("notes").insert(0, "oat").has_value());
    BOOST_TEST(todos.insert(0, "in front").has_value());
    BOOST_TEST(milk->map().put("title", "Oat milk").has_value());
    BOOST_TEST(two.b->resume_peer(two.url).has_value());
    meet(*two.b, two.url);
    BOOST_TEST((*theirs->map().get("title") == value("Oat milk")));
    BOOST_TEST((*milk->map().get("done") == value(true)));
    BOOST_TEST(*milk->map().text("notes").str() == "oat");
    BOOST_TEST(two.a->list("todos").object_at(1)->name() == milk->name());
    BOOST_TEST(code_of(todos.object_at(0)) == errc::wrong_type);
    BOOST_TEST(code_of(todos.object_at(3)) == errc::invalid_argument);
    BOOST_TEST(todos.elements()->size() == 2U); // values alone
    BOOST_TEST((two.a->status()->digest == two.b->status()->digest));
    BOOST_TEST(two.a->status()->objects == 1U);
}

BOOST_AUTO_TEST_CASE(what_stands_in_a_list_goes_with_it_and_comes_back_by_undo) {
    place here;
    auto r = here.open("a");
    edit_history history;
    auto todos = r->list("todos");
    todos.remember(history);
    auto milk = todos.insert_object(0, type_kind::map);
    BOOST_REQUIRE(milk.has_value());
    BOOST_TEST(milk->map().put("title", "Milk").has_value());
    BOOST_TEST(milk->map().counter("litres").increment(2).has_value());
    BOOST_TEST(milk->map().text("notes").insert(0, "oat").has_value());
    auto inner = milk->map().list("shops").insert_object(0, type_kind::text);
    BOOST_TEST(inner->text().insert(0, "corner").has_value());
    BOOST_TEST(todos.erase(0).has_value());
    BOOST_TEST(!*milk->map().exists());
    BOOST_TEST(!*inner->text().exists());
    BOOST_TEST(*todos.undo());
    BOOST_TEST(todos.object_at(0)->name() == milk->name());
    BOOST_TEST((*milk->map().get("title") == value("Milk")));
    BOOST_TEST(*milk->map().counter("litres").read() == 2);
    BOOST_TEST(*milk->map().text("notes").str() == "oat");
    BOOST_TEST(*milk->map().list("shops").object_at(0)->text().str() == "corner");
    BOOST_TEST(*todos.redo());
    BOOST_TEST(*todos.size() == 0U);
    BOOST_TEST(*todos.undo());

    BOOST_TEST(r->remove("todos").has_value());
    BOOST_TEST(!*milk->map().exists());
    BOOST_TEST(r->status()->objects == 0U);
    BOOST_TEST(todos.push_back(1).has_value());
    BOOST_TEST(code_of(todos.object_at(0)) == errc::wrong_type);
    BOOST_TEST(r->read([](const keyspace& all) { all.check_invariants(); }).has_value());
}

BOOST_AUTO_TEST_CASE(what_others_add_to_a_deleted_object_counts_when_it_comes_back) {
    two_replicas two;
    edit_history history;
    auto polls = two.a->list("polls");
    polls.remember(history);
    auto poll = polls.insert_object(0, type_kind::map);
    BOOST_TEST(poll->map().counter("yes").increment(2).has_value());
    BOOST_TEST(poll->map().put("title", "Now?").has_value());
    meet(*two.b, two.url);
    auto theirs = two.b->list("polls").object_at(0);
    BOOST_REQUIRE(theirs.has_value());
    BOOST_TEST(two.b->pause_peer(two.url).has_value());
    BOOST_TEST(theirs->map().counter("yes").increment(1).has_value());
    BOOST_TEST(polls.erase(0).has_value());
    BOOST_TEST(two.b->resume_peer(two.url).has_value());
    meet(*two.b, two.url);
    BOOST_TEST(*two.b->list("polls").size() == 0U);
    BOOST_TEST(*polls.undo());
    meet(*two.b, two.url);
    BOOST_TEST(*two.b->list("polls").object_at(0)->map().counter("yes").read() == 3);
    BOOST_TEST((*theirs->map().get("title") == value("Now?")));
    BOOST_TEST((two.a->status()->digest == two.b->status()->digest));
}

BOOST_AUTO_TEST_CASE(objects_in_lists_survive_a_restart_and_a_transaction_that_fails) {
    place here;
    state_digest before;
    for (int life = 0; life < 3; ++life) {
        auto r = here.open("a");
        auto todos = r->map("plans").list("todos");
        if (life == 0) {
            for (int i = 0; i < 100; ++i) {
                auto one = todos.insert_object(0, type_kind::map);
                BOOST_TEST(one->map().put("number", i).has_value());
            }
            before = r->status()->digest;
        }
        BOOST_TEST((*todos.object_at(99)->map().get("number") == value(0)));
        auto failed = r->transact([](transaction& t) {
            auto again = t.map("plans").list("todos");
            (void)again.object_at(3)->map().put("number", "lost");
            (void)again.erase(0, 50);
            (void)again.insert_object(0, type_kind::add_wins_set).value().set<int>().add(1);
            t.abort("a change of mind");
        });
        BOOST_TEST(!failed);
        BOOST_TEST((r->status()->digest == before));
        BOOST_TEST(r->read([](const keyspace& all) { all.check_invariants(); }).has_value());
        if (life == 1) BOOST_TEST(r->snapshot().has_value());
    }
}

BOOST_AUTO_TEST_CASE(an_edit_of_an_older_text_merges_with_what_others_wrote) {
    place here;
    auto r = here.open("a");
    text_handle note = r->text("note");
    BOOST_TEST(note.insert(0, "one two three").has_value());
    std::vector<item_range> seen;
    BOOST_TEST(r->read([&](const keyspace& now) {
                    std::string_view path[] = {"note"};
                    const sequence& items =
                        now.find(path, {type_kind::text})->as<sequence_store>().items();
                    seen = items.items_at(0, items.size().points, &extent::points);
                }).has_value());
    BOOST_TEST(note.insert(0, "zero ").has_value());
    BOOST_TEST(note.erase(8, 4).has_value()); // " two"
    BOOST_TEST(r->untyped("note").merge(seen, {{0, 1, "O"}, {8, 5, "3"}}).has_value());
    BOOST_TEST(*note.str() == "zero One 3");
    BOOST_TEST(code_of(r->untyped("note").merge(seen, {{14, 0, "x"}})) == errc::invalid_argument);
    BOOST_TEST(r->untyped("note").merge(seen, {{0, 1, "Q"}, {1, 0, "R"}}).has_value());
    BOOST_TEST(note.str()->starts_with("zero "));
    BOOST_TEST(note.str()->find("QR") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()
