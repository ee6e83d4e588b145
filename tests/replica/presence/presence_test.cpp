#include "tests/replica/engine.hpp"
#include "tests/replica/place.hpp"

#include <atomic>
#include <future>
#include <mutex>

// Presence and messages: the engine alone, and then the calls of an application.
namespace weft::tests {
namespace {

// The engine `a`, with peers that the test plays. Peer n has session n, the name "pn" and the nonce n.
struct with_present_peers : engine {
    std::map<std::uint32_t, std::uint64_t> sent_by;
    std::vector<presence_event> events;
    std::vector<std::string> texts;

    with_present_peers() {
        BOOST_REQUIRE(
            decisions.basics.presence.subscribe([this](auto& e) { events.push_back(e); }, now));
        BOOST_REQUIRE(decisions.basics.messages.subscribe([this](const auto& all) {
            for (const auto& one : all) texts.push_back(one.what->text);
        }));
    }
    void links(std::uint32_t peer, std::uint64_t features = feature_presence) {
        hello_message hello = hello_of("p" + std::to_string(peer), replica_id{100 + peer});
        hello.process_nonce = peer;
        hello.features |= features;
        happens(link_up{session_id{peer}, {}, "test:" + hello.name});
        happens(received{session_id{peer}, hello, 100});
    }
    // Time passes, and the peers are not silent.
    void waits(std::int64_t ms) {
        for (const auto& [id, s] : decisions.links.sessions)
            decisions.links.sessions.count_heard(id, now.after_ms(ms));
        passes(ms);
        tell();
    }
    void tell() {
        for (const answer& one : effects<answer>()) one.callback({});
    }
    template <class... Record>
    void hears(std::uint32_t peer, std::int64_t age_ms, const link_news& news,
               const Record&... records) {
        byte_writer out;
        write_record(out, news);
        (write_record(out, *records, age_ms), ...);
        now = now.after_ms(5); // the pause between frames is over
        presence_message frame{shared_bytes(out.take()), ++sent_by[peer], 0};
        happens(received{session_id{peer}, frame, 100});
        tell();
    }
    void puts(const value& at) {
        BOOST_REQUIRE(decisions.basics.presence.set({{"at", at}}));
        waits(5);
    }

    // What the last step sends to that peer.
    [[nodiscard]] std::optional<presence_message> frame_to(std::uint32_t peer) const {
        for (const send_message& one : effects<send_message>()) {
            const auto* frame = std::get_if<presence_message>(&one.what);
            if (frame != nullptr && one.session == session_id{peer}) return *frame;
        }
        return std::nullopt;
    }
    [[nodiscard]] presence_records records_to(std::uint32_t peer) const {
        auto frame = frame_to(peer);
        return frame ? decode_presence_records(frame->records.view).value() : presence_records{};
    }
    // "member=value", for all who are present.
    [[nodiscard]] std::string shown() const {
        std::string out;
        for (const member_presence& one : decisions.basics.presence.everybody(now))
            out += (out.empty() ? "" : " ") + one.member + "=" + to_string(one.entries.at("at"));
        return out;
    }
};

auto step_of(const std::string& member, std::uint64_t number, const value& at,
             std::uint64_t life = 1) {
    return encode_step({member, life, life + hash_of(member), number, {{"at", at}}});
}

auto numbered_message(std::uint64_t number) {
    return encode_published({"m", 7, number, "topic", std::to_string(number)});
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(presence_test, with_present_peers)

BOOST_AUTO_TEST_CASE(nothing_is_sent_while_nobody_uses_it) {
    for (std::uint32_t peer : {1U, 2U}) {
        links(peer);
        BOOST_TEST(sent<presence_message>().empty());
    }
    BOOST_TEST((decisions.links.presence_channel.due() == instant::never()));
}

BOOST_AUTO_TEST_CASE(a_link_without_presence_is_sent_nothing) {
    links(1);
    links(2, feature_checks);
    puts(5);
    BOOST_TEST(records_to(1).steps.size() == 1U);
    BOOST_TEST(records_to(1).news.linked.empty(), "others must not count on us to reach it");
    BOOST_TEST(!frame_to(2));
    BOOST_TEST(count<append_log>() == 0U);
}

BOOST_AUTO_TEST_CASE(a_step_is_passed_on_only_to_peers_that_its_sender_has_no_link_with) {
    for (std::uint32_t peer : {1U, 2U, 3U}) links(peer);
    hears(1, 0, {{2}, {}}, step_of("p1", 1, 10));
    BOOST_TEST((!frame_to(1) && !frame_to(2)));
    BOOST_TEST((*records_to(3).steps.at(0).what == *step_of("p1", 1, 10)));
    BOOST_TEST(records_to(3).news.linked == (std::vector<std::uint64_t>{1, 2}));
    hears(1, 0, {{3}, {2}}, step_of("p1", 2, 11));
    BOOST_TEST((frame_to(2) && !frame_to(3)));
}

BOOST_AUTO_TEST_CASE(only_a_newer_step_prolongs_the_entries) {
    links(1);
    hears(1, 3'000, {}, step_of("m", 5, 50));
    hears(1, 0, {}, step_of("m", 5, 50), step_of("m", 4, 40));
    waits(6'900);
    BOOST_TEST(shown() == "m=50");
    BOOST_TEST(decisions.deadline().ms_since(now) <= 100);
    waits(100);
    BOOST_TEST(shown() == "");
    BOOST_REQUIRE(events.size() == 2U);
    BOOST_TEST(events[1].gone());

    hears(1, 0, {}, step_of("m", 5, 50));
    BOOST_TEST(shown() == "", "a late copy brings nothing back");
    hears(1, 0, {}, step_of("m", 6, 50));
    waits(9'000);
    hears(1, 0, {}, step_of("m", 7, 50));
    waits(9'000);
    BOOST_TEST(shown() == "m=50");
    BOOST_TEST(events.size() == 3U, "a step that changes nothing makes no event");
}

BOOST_AUTO_TEST_CASE(a_later_link_gets_every_step_with_its_age_and_no_old_message) {
    links(1);
    hears(1, 1'000, {{2}, {}}, step_of("m", 5, 50), numbered_message(1));
    waits(2'000);
    links(2);
    BOOST_TEST(records_to(2).steps.at(0).age_ms == 3'002);
    BOOST_TEST(records_to(2).published.empty());
}

BOOST_AUTO_TEST_CASE(a_restarted_member_replaces_its_earlier_life_at_once) {
    links(1);
    hears(1, 0, {}, step_of("m", 900, "old", 1));
    hears(1, 0, {}, step_of("m", 1, "new", 2));
    hears(1, 0, {}, step_of("m", 901, "late", 1), step_of("a", 1, "our earlier life"));
    BOOST_TEST(shown() == "m=\"new\"");
}

BOOST_AUTO_TEST_CASE(an_idle_member_repeats_its_step_until_it_has_no_entries) {
    links(1);
    puts(5);
    waits(limits::presence_repeat_ms);
    BOOST_TEST(records_to(1).steps.at(0).what->number == 2U);
    BOOST_REQUIRE(decisions.basics.presence.set({}));
    waits(5);
    BOOST_TEST(records_to(1).steps.at(0).what->entries.empty());
    waits(limits::presence_ms);
    BOOST_TEST(!frame_to(1));
    BOOST_TEST((decisions.links.presence_channel.due() == instant::never()));
}

BOOST_AUTO_TEST_CASE(a_link_without_credit_gets_the_newest_step_and_no_queue) {
    links(1);
    std::size_t frames = 0;
    std::uint64_t last = 0;
    for (int at = 1; at <= 100; ++at) {
        puts(at);
        if (!frame_to(1)) continue;
        ++frames;
        last = frame_to(1)->sent;
    }
    BOOST_TEST(frames == limits::presence_credit_bytes / limits::presence_frame_cost_bytes);
    happens(received{session_id{1}, presence_message{{}, 0, last}, 100});
    BOOST_REQUIRE(records_to(1).steps.size() == 1U);
    BOOST_TEST((records_to(1).steps[0].what->entries.at("at") == value(100)));
}

BOOST_AUTO_TEST_CASE(a_hub_gathers_the_steps_of_many_members_in_one_frame) {
    for (std::uint32_t peer = 1; peer <= 100; ++peer) links(peer);
    hears(1, 0, {}, step_of("p1", 1, 0));
    BOOST_TEST(sent<presence_message>().size() == 99U);
    hears(2, 0, {}, step_of("p2", 1, 0));
    hears(3, 0, {}, step_of("p3", 1, 0));
    BOOST_TEST(sent<presence_message>().empty());
    waits(decisions.links.presence_channel.due().ms_since(now) + 1);
    BOOST_TEST(records_to(9).steps.size() == 2U);
    BOOST_TEST(records_to(2).steps.size() == 1U);
}

BOOST_AUTO_TEST_CASE(members_with_large_entries_take_turns_on_a_link) {
    links(1);
    links(2);
    std::set<std::string> reached;
    std::string large(limits::presence_bytes_max - 2, 'x');
    for (std::uint64_t round = 1; round <= 6; ++round) {
        for (int member = 0; member < 30; ++member) {
            hears(1, 0, {}, step_of("m" + std::to_string(member), round, large));
            for (const auto& one : records_to(2).steps) reached.insert(one.what->member);
        }
        happens(received{session_id{2}, presence_message{{}, 0, UINT64_MAX}, 100});
        for (const auto& one : records_to(2).steps) reached.insert(one.what->member);
    }
    BOOST_TEST(reached.size() == 30U);
}

BOOST_AUTO_TEST_CASE(a_message_is_told_once_in_whatever_order_its_copies_come) {
    links(1);
    links(2);
    for (std::uint64_t number : {3U, 5U, 3U, 1U, 4U, 5U, 2U, 1U, 4U, 2U, 6U})
        hears(1 + number % 2, 0, {}, numbered_message(number));
    BOOST_TEST(texts == (std::vector<std::string>{"3", "5", "1", "4", "2", "6"}));
}

BOOST_AUTO_TEST_CASE(a_slow_link_loses_messages_and_only_the_fastest_one_refuses_them) {
    links(1);
    links(2);
    std::string text(limits::published_bytes_max, 'x');
    auto publishes = [&] {
        auto done = decisions.basics.messages.publish("topic", text, now);
        waits(5);
        return done;
    };
    for (int i = 0; i < 200; ++i) {
        BOOST_REQUIRE(publishes());
        BOOST_REQUIRE(records_to(1).published.size() == 1U);
        happens(received{session_id{1}, presence_message{{}, 0, frame_to(1)->sent}, 100});
    }
    BOOST_TEST(decisions.status(now).presence.messages_dropped > 100U);
    result<void> last;
    for (int i = 0; i < 200 && last; ++i) last = publishes();
    BOOST_TEST(code_of(last) == errc::over_budget);
    waits(limits::message_age_ms_max);
    BOOST_TEST(publishes().has_value());
}

BOOST_AUTO_TEST_CASE(a_peer_is_named_as_linked_only_behind_the_messages_that_it_missed) {
    links(1);
    std::string text(limits::published_bytes_max, 'x');
    for (int i = 0; i < 3; ++i) BOOST_REQUIRE(decisions.basics.messages.publish("t", text, now));
    waits(5);
    links(2);
    auto returns_credit = [&] {
        waits(5);
        happens(received{session_id{1}, presence_message{{}, 0, UINT64_MAX}, 100});
        BOOST_REQUIRE(records_to(1).published.size() == 1U);
        return records_to(1).news.linked.size();
    };
    BOOST_TEST(returns_credit() == 0U);
    BOOST_TEST(returns_credit() == 0U);
    BOOST_REQUIRE(decisions.basics.messages.publish("t", "for both", now));
    BOOST_TEST(returns_credit() == 1U);
}

BOOST_AUTO_TEST_CASE(a_bad_record_ends_its_session_and_nothing_of_its_frame_counts) {
    links(1);
    auto too_large = step_of("n", 1, std::string(limits::presence_bytes_max, 'x'));
    hears(1, 0, {}, step_of("m", 1, 10), too_large);
    BOOST_TEST(count<close_link>() == 1U);
    BOOST_TEST((sent<notice_message>().at(0).code == errc::bad_message));
    BOOST_TEST(shown() == "");
}

BOOST_AUTO_TEST_CASE(fields_and_records_of_a_later_release_are_passed_over) {
    presence_step later = *step_of("m", 1, 10);
    later.encoded.push_back(std::byte{0}); // no earlier writes
    later.encoded.push_back(std::byte{9});
    byte_writer out;
    out.raw(bytes{std::byte{77}, std::byte{0}, std::byte{1}, std::byte{5}});
    write_record(out, later, 0);
    BOOST_TEST((*decode_presence_records(out.view()).value().steps.at(0).what == later));
    for (std::size_t size = 5; size < out.size(); ++size)
        BOOST_TEST(code_of(decode_presence_records(out.view().first(size))) == errc::bad_message);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(presence_calls, place)

BOOST_AUTO_TEST_CASE(entries_show_at_a_peer_and_go_with_a_clean_close) {
    auto a = open("a", {socket("a")});
    std::optional b = open("b", {}, {socket("a")});
    BOOST_REQUIRE((*b)->presence().put("at", std::vector{4, 2}));
    wait_until([&] { return a->presence().everybody()->size() == 1; });
    std::promise<presence_event> first;
    std::promise<void> gone;
    auto seen = a->on_presence(
        [&](const presence_event& e) { e.gone() ? gone.set_value() : first.set_value(e); });
    presence_event told = first.get_future().get();
    BOOST_TEST((told.member == "b" && !told.local));
    BOOST_TEST((told.get<std::vector<int>>("at") == std::vector{4, 2}));
    presence_handle kept = (*b)->presence();
    b.reset();
    gone.get_future().get();
    BOOST_TEST(code_of(kept.put("at", 1)) == errc::closed);
}

BOOST_AUTO_TEST_CASE(what_is_refused_changes_nothing) {
    auto a = open("a");
    presence_handle own = a->presence();
    BOOST_REQUIRE(own.put({{"x", 1}, {"y", 2}}));
    BOOST_TEST(code_of(own.put("", 1)) == errc::invalid_argument);
    BOOST_TEST(code_of(own.put("x", "\xff")) == errc::invalid_argument);
    BOOST_TEST(code_of(own.put("x", std::string(limits::presence_bytes_max, 'x'))) ==
               errc::over_limit);
    presence_entries many;
    for (std::size_t i = 0; i < limits::presence_entries_max; ++i) many[std::to_string(i)] = i;
    BOOST_TEST(code_of(own.put(many)) == errc::over_limit);
    BOOST_TEST(code_of(a->transact([&](transaction&) { (void)own.put("x", 9); })) ==
               errc::nested_transaction);
    BOOST_TEST(code_of(a->publish("door*", "open")) == errc::invalid_argument);
    BOOST_TEST(code_of(a->publish("door", "\xff")) == errc::invalid_argument);
    BOOST_REQUIRE(own.remove("y"));
    BOOST_TEST((own.everybody()->at(0).entries == presence_entries{{"x", 1}}));
    BOOST_TEST(a->status()->vector.empty());
}

BOOST_AUTO_TEST_CASE(subscribers_get_their_topics_until_they_end) {
    auto a = open("a");
    std::string told; // callbacks run one after the other
    auto notes = [&](const char* who) {
        return [&told, who](const message_event& one) { told += who + one.topic + " "; };
    };
    auto exact = a->on_message("door", notes("1"));
    auto many = a->on_message("door*", notes("2"));
    std::atomic<int> ends = 0;
    auto last = a->on_message("end", [&](const message_event&) { ++ends; });
    for (const char* topic : {"door", "doors", "do", "end"}) BOOST_REQUIRE(a->publish(topic, ""));
    wait_until([&] { return ends == 1; });
    many->end();
    for (const char* topic : {"door", "end"}) BOOST_REQUIRE(a->publish(topic, ""));
    wait_until([&] { return ends == 2; });
    BOOST_TEST(told == "1door 2door 2doors 1door ");
}

BOOST_AUTO_TEST_CASE(a_slow_callback_gets_the_newest_entries_and_is_told_of_missed_messages) {
    auto a = open("a");
    std::promise<void> entered;
    std::promise<void> go_on;
    std::atomic<std::uint64_t> told = 0;
    std::atomic<std::uint64_t> missed = 0;
    std::atomic<int> steps = 0;
    std::atomic<int> newest = 0;
    auto heard = a->on_message("*", [&](const message_event& one) {
        missed += one.missed;
        if (told++ > 0) return;
        entered.set_value();
        go_on.get_future().get();
    });
    auto seen = a->on_presence([&](const presence_event& e) {
        ++steps;
        newest = e.get<int>("n").value_or(0);
    });
    BOOST_REQUIRE(a->publish("first", ""));
    entered.get_future().get();
    constexpr int count = 200;
    std::string text(limits::published_bytes_max, 'x');
    for (int n = 1; n <= count; ++n) {
        BOOST_REQUIRE(a->presence().put("n", n));
        bool sent = false;
        wait_until([&] { return sent = sent || a->publish("more", text); });
    }
    go_on.set_value();
    wait_until([&] { return told + missed == 1 + count; });
    wait_until([&] { return newest == count; });
    BOOST_TEST(missed > 0U);
    BOOST_TEST(steps <= 3);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
