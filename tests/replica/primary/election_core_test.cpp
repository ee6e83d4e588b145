#include "replica/primary/election_core.hpp"

#include <boost/test/unit_test.hpp>

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

// The election's decisions, stepped with events and without a driver.
using namespace weft;

namespace {

using any_event = decltype(election_event::what);

constexpr std::uint64_t start_wall_ms = 1'700'000'000'000;
constexpr std::uint64_t drawn = 42;
constexpr voter_id own_id{1};
constexpr session_id session_of_b{7};

// The member "a". It records the effects of its election, and gives the immediate replies. Its vote file is
// written only on request.
struct elected_member {
    explicit elected_member(const std::vector<std::string>& members = {"a"}) {
        view.electorate = members;
        for (const std::string& name : members) view.members[name] = {name, "", 100, false};
        feed(election_started{});
        feed(cluster_changed{view});
    }

    void feed(any_event what) {
        for (election_effect& one : election.step({readings, std::move(what)})) {
            effects.push_back(one);
            if (auto reply = perform(one)) feed(std::move(*reply));
        }
    }
    std::optional<any_event> perform(election_effect& one) {
        if (auto* store = std::get_if<store_votes>(&one)) unwritten = *store;
        if (auto* due = std::get_if<set_election_timer>(&one)) timer_at = due->when;
        if (auto* caller = std::get_if<answer_caller>(&one)) caller->callback(caller->outcome);
        if (auto* allow = std::get_if<allow_jobs>(&one)) readings.jobs = allow->which;
        if (std::holds_alternative<forbid_jobs>(one)) readings.jobs = jobs_allowed::none;
        if (std::holds_alternative<resume_election>(one)) return election_resumed{};
        if (std::holds_alternative<draw_number>(one)) return number_drawn{drawn};
        if (std::holds_alternative<poll_links>(one)) return links_polled{view.links, view.applied};
        if (std::holds_alternative<poll_operation>(one))
            return operation_polled{view.last_operation};
        if (auto* poll = std::get_if<poll_registration>(&one))
            return registration_polled{poll->wanted, writes_from};
        if (auto* write = std::get_if<write_consent>(&one))
            return consent_written{write->what, data_outcome};
        if (auto* copy = std::get_if<copy_record>(&one))
            return record_copied{copy->what, data_outcome};
        if (auto* submit = std::get_if<submit_request>(&one))
            return request_submitted{submit->request, data_outcome};
        return std::nullopt;
    }
    // Ends the write of the vote file, and all that follow from it.
    void write_votes(const result<void>& outcome = {}) {
        while (auto next = std::exchange(unwritten, std::nullopt))
            feed(votes_stored{next->version, next->what, outcome});
    }
    // Lets the time pass, and fires the timer whenever it is due.
    void wait_ms(std::int64_t ms) {
        instant end = readings.now.after_ms(ms);
        while (timer_at <= end) {
            readings.now = timer_at;
            feed(election_due{});
        }
        readings.now = end;
    }
    election_callback callback() {
        return [this](result<void> outcome) { answers.push_back(std::move(outcome)); };
    }
    void enable() { feed(enable_called{{}, false, {}, callback()}); }
    void become_primary() {
        enable();
        write_votes();
        answers.clear();
        effects.clear();
    }

    template <class Effect>
    [[nodiscard]] std::vector<Effect> all() const {
        std::vector<Effect> out;
        for (const election_effect& one : effects) {
            if (const auto* match = std::get_if<Effect>(&one)) out.push_back(*match);
        }
        return out;
    }
    [[nodiscard]] bool failed_once_with(errc code) const {
        return answers.size() == 1 && !answers[0] && answers[0].error().code == code;
    }

    engine_options options{{.name = "a"}};
    election_readings readings{.now = instant{}.after_ms(1'000), .wall_ms = start_wall_ms};
    election_core election{options, 1, hard_state{0, own_id, 0, {}, {}}, readings.now};
    cluster_view view;
    instant writes_from;
    result<void> data_outcome; // of each write into the replicated data
    std::optional<store_votes> unwritten;
    instant timer_at = instant::never();
    std::vector<election_effect> effects;
    std::vector<result<void>> answers;
};

linked_member link_to_b() { return {session_of_b, "b", true, true, 0, {}}; }

} // namespace

BOOST_AUTO_TEST_SUITE(election_steps)

BOOST_AUTO_TEST_CASE(nothing_is_written_and_no_timer_is_set_until_a_primary_is_enabled) {
    elected_member a;
    BOOST_TEST(a.all<store_votes>().empty());
    BOOST_TEST(a.all<write_consent>().empty());
    BOOST_TEST((a.timer_at == instant::never()));
    BOOST_TEST(!a.all<publish_primary>().at(0).status.enabled);
}

BOOST_AUTO_TEST_CASE(a_step_returns_the_callback_and_does_not_call_it) {
    elected_member a;
    auto effects = a.election.step({a.readings, leave_called{a.callback()}});
    BOOST_TEST(a.answers.empty());
    BOOST_TEST_REQUIRE(effects.size() == 1U);
    BOOST_TEST(std::holds_alternative<answer_caller>(effects[0]));
}

BOOST_AUTO_TEST_CASE(a_lone_member_is_the_primary_only_once_its_vote_is_on_disk) {
    elected_member a;
    a.enable();
    BOOST_TEST(a.answers.empty());
    BOOST_TEST(a.all<copy_record>().empty());
    BOOST_TEST(a.all<allow_jobs>().empty());
    a.write_votes();
    BOOST_TEST_REQUIRE(a.answers.size() == 1U);
    BOOST_TEST(a.answers[0].has_value());
    BOOST_TEST(a.all<allow_jobs>().at(0).fencing_token == start_wall_ms + drawn);
    BOOST_TEST(a.all<copy_record>().back().what.holder == "a");
    BOOST_TEST(a.all<publish_primary>().back().status.here);
}

BOOST_AUTO_TEST_CASE(a_consent_that_cannot_be_written_ends_the_attempt) {
    elected_member a;
    a.data_outcome = fail(errc::over_budget, "full");
    a.enable();
    BOOST_TEST(a.failed_once_with(errc::over_budget));
    BOOST_TEST(a.all<store_votes>().empty());
}

BOOST_AUTO_TEST_CASE(an_attempt_without_a_majority_times_out_and_takes_its_consent_back) {
    elected_member a({"a", "b", "c"});
    a.enable();
    a.wait_ms(4'999);
    BOOST_TEST(a.answers.empty());
    a.wait_ms(1);
    BOOST_TEST(a.failed_once_with(errc::timed_out));
    BOOST_TEST(!a.all<write_consent>().back().what);
    BOOST_TEST(a.all<store_votes>().empty());
}

BOOST_AUTO_TEST_CASE(a_member_consents_to_another_once_it_may_write) {
    elected_member a({"a", "b", "c"});
    const consent of_b{"b", 5, false};
    a.writes_from = a.readings.now.after_ms(250);
    a.view.links = {link_to_b()};
    a.view.consents["b"] = of_b;
    a.feed(cluster_changed{a.view});
    a.wait_ms(200);
    BOOST_TEST(a.all<write_consent>().empty());
    a.wait_ms(1'000);
    BOOST_TEST_REQUIRE(a.all<write_consent>().size() == 1U);
    BOOST_TEST((a.all<write_consent>()[0].what == of_b));
}

BOOST_AUTO_TEST_CASE(a_vote_file_that_fails_is_logged_once_and_written_again) {
    elected_member a;
    a.enable();
    a.write_votes(fail(errc::io_failed, "no space"));
    a.wait_ms(500);
    a.write_votes(fail(errc::io_failed, "no space"));
    BOOST_TEST(a.all<store_votes>().size() == 2U);
    BOOST_TEST_REQUIRE(a.all<log_event>().size() == 1U);
    BOOST_TEST(a.all<log_event>()[0].what == "votes.not_written");
    a.wait_ms(500);
    a.write_votes();
    BOOST_TEST(a.all<publish_primary>().back().status.here);
}

BOOST_AUTO_TEST_CASE(a_wanted_voter_announces_itself_once_on_each_link) {
    elected_member a({"a", "b", "c"});
    a.view.links = {link_to_b()};
    a.view.copy.group = 9;
    a.view.copy.wanted = {"b", "a"};
    a.feed(cluster_changed{a.view});
    a.feed(cluster_changed{a.view});
    std::vector<send_raft> sent = a.all<send_raft>();
    BOOST_TEST_REQUIRE(sent.size() == 1U);
    BOOST_TEST((sent[0].session == session_of_b));
    BOOST_TEST((sent[0].what.what == raft_step::announce && sent[0].what.from == own_id));
}

BOOST_AUTO_TEST_CASE(a_request_that_the_primary_does_not_take_times_out) {
    elected_member a({"a", "b"});
    a.view.copy.group = a.view.copy.token = 9;
    a.view.copy.holder = "b";
    a.feed(cluster_changed{a.view});
    primary_request disable;
    disable.off = true;
    a.feed(request_called{disable, 3'000, a.callback()});
    BOOST_TEST(a.all<submit_request>().at(0).request.what.token == 9U);
    a.wait_ms(2'999);
    BOOST_TEST(a.answers.empty());
    a.wait_ms(1);
    BOOST_TEST(a.failed_once_with(errc::timed_out));
}

BOOST_AUTO_TEST_CASE(an_event_during_a_round_begins_no_second_round) {
    elected_member a;
    auto first = a.election.step({a.readings, cluster_changed{a.view}});
    BOOST_TEST_REQUIRE(std::holds_alternative<resume_election>(first.back()));
    BOOST_TEST(a.election.step({a.readings, election_due{}}).empty());
    auto rest = a.election.step({a.readings, election_resumed{}});
    BOOST_TEST(std::holds_alternative<set_election_timer>(rest.back()));
}

BOOST_AUTO_TEST_CASE(a_clean_stop_ends_the_jobs_and_answers_the_callers) {
    elected_member a;
    a.become_primary();
    a.feed(note_called{"step 1", true, a.callback()});
    BOOST_TEST(a.answers.empty()); // the note is not on disk
    a.feed(election_stopped{true});
    BOOST_TEST(a.all<forbid_jobs>().at(0).within_ms == primary_settings{}.stop_ms);
    BOOST_TEST(a.failed_once_with(errc::closed));
    BOOST_TEST(a.election.step({a.readings, election_due{}}).empty());
}

BOOST_AUTO_TEST_SUITE_END()
