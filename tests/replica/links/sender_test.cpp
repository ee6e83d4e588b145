#include "tests/replica/engine.hpp"

#include <algorithm>

// Which runs go to a peer that is behind the log in memory.
using namespace weft;
using namespace weft::tests;

namespace {

// An engine that replayed its log, and the log. What it holds in memory ends where it started: everything
// before is read from the disk.
std::pair<std::unique_ptr<core>, std::vector<shared_bytes>> far_behind() {
    auto decisions = std::make_unique<core>(engine_options({.name = "a"}), 1);
    std::vector<shared_bytes> log;
    run_hash previous{};
    std::size_t size = 0;
    while (size < 2 * limits::log_tail_bytes_max) {
        static constexpr std::string_view key = "k";
        run_encoder encoder;
        operation op;
        op.path = {&key, 1};
        op.what = action::write;
        op.argument = value(std::string(limits::value_bytes_max, 'x'));
        encoder.begin_change(hlc::at_ms(wall_ms), {});
        encoder.add(op);
        encoder.end_change();
        log.emplace_back(
            encoder.seal(replica_id{30}, log.size() + 1, previous, {"m", "", {}}, codec::none));
        previous = hash_of(log.back().view);
        size += log.back().view.size();
        BOOST_REQUIRE(decisions->data.history.replay(log.back(), wall_ms));
    }
    return {std::move(decisions), std::move(log)};
}

} // namespace

BOOST_AUTO_TEST_SUITE(sender_test)

// After a start from a snapshot nothing of the log is in memory. While the log is read from disk, the peer
// gets all of it from others.
BOOST_AUTO_TEST_CASE(a_peer_that_got_the_rest_from_others_is_done_with_an_empty_tail) {
    engine before;
    std::vector<shared_bytes> log;
    run_hash previous{};
    for (std::uint64_t counter = 1; counter <= 3; ++counter) {
        log.push_back(run_of(replica_id{30}, counter, previous));
        previous = hash_of(log.back().view);
        BOOST_REQUIRE(before.decisions.data.history.replay(log.back(), wall_ms));
    }
    core loaded{engine_options({.name = "a"}), 1};
    BOOST_REQUIRE(loaded.data.history.load(before.decisions.data.history.image(), wall_ms));
    loaded.start({replica_id{10}, {}, {}}, {}, before.now);
    BOOST_REQUIRE((loaded.data.history.tail().begin() == log_index{3} &&
                   loaded.data.history.tail().end() == log_index{3}));
    engine a(loaded);
    a.meets("b", replica_id{20});
    a.happens(received{wire, interest_message{}, 100});
    BOOST_REQUIRE(a.count<read_log>() == 1U);
    ack_message has_all;
    has_all.applied.push_back({replica_id{30}, 3});
    a.happens(received{wire, has_all, 100});
    a.happens(log_read{wire, log_index{0}, {log[0]}});
    a.happens(woken{});
    BOOST_TEST(a.count<read_log>() == 0U);
    a.decisions.data.history.check_invariants();
}

BOOST_AUTO_TEST_CASE(a_log_read_that_was_overtaken_is_dropped) {
    auto [replayed, log] = far_behind();
    core& decisions = *replayed;
    instant now{1'000'000'000};
    decisions.start({replica_id{10}, {}, {}}, {}, now);
    auto step = [&](decltype(event::what) what) {
        now = now.after_ms(1);
        return decisions.step({now, wall_ms, std::move(what)});
    };
    (void)step(link_up{wire, std::nullopt, "test:b"});
    (void)step(received{wire, hello_of("b", replica_id{20}), 100});
    auto count_runs = [](const std::vector<effect>& asked) {
        std::size_t runs = 0;
        for (const effect& e : asked) {
            const auto* sent = std::get_if<send_message>(&e);
            const auto* batch = sent == nullptr ? nullptr : std::get_if<runs_message>(&sent->what);
            runs += batch == nullptr ? 0 : batch->runs.size();
        }
        return runs;
    };
    auto reads = [](const std::vector<effect>& asked) {
        return std::any_of(asked.begin(), asked.end(),
                           [](const effect& e) { return std::holds_alternative<read_log>(e); });
    };
    interest_message all;
    auto first = step(received{wire, all, 100});
    BOOST_REQUIRE(reads(first));
    auto answer = [&](std::uint64_t from) {
        return log_read{wire, log_index{from}, {log.at(static_cast<std::size_t>(from))}};
    };
    auto second = step(answer(0));
    BOOST_TEST(count_runs(second) == 1U);
    decisions.links.sessions.count_drained(wire, now);
    BOOST_REQUIRE(reads(step(woken{}))); // the next one
    // The peer dropped what it got, and asks again before the answer is there.
    interest_message again;
    again.resend = true;
    (void)step(received{wire, again, 100});
    auto late = step(answer(1));
    BOOST_TEST(count_runs(late) == 0U, "it would lead past what was asked for again");
    BOOST_REQUIRE(reads(late));
    BOOST_TEST(count_runs(step(answer(0))) == 1U);
    decisions.data.history.check_invariants();
}

// Whatever the log read gives is sent at once, so no more is asked for than the peer gave credit for.
BOOST_AUTO_TEST_CASE(what_is_read_from_the_log_keeps_to_the_credit) {
    auto [replayed, log] = far_behind();
    core& decisions = *replayed;
    instant now{1'000'000'000};
    decisions.start({replica_id{10}, {}, {}}, {}, now);
    auto step = [&](decltype(event::what) what) {
        now = now.after_ms(1);
        return decisions.step({now, wall_ms, std::move(what)});
    };
    (void)step(link_up{wire, std::nullopt, "test:b"});
    (void)step(received{wire, hello_of("b", replica_id{20}), 100});
    auto asked = step(received{wire, interest_message{}, 100});
    std::size_t sent = 0;
    for (int round = 0; round < 100; ++round) {
        const read_log* read = nullptr;
        for (const effect& e : asked) {
            if (const auto* r = std::get_if<read_log>(&e)) read = r;
        }
        if (read == nullptr) break;
        log_read answer{wire, read->first, {}};
        std::size_t bytes_read = 0;
        for (auto at = static_cast<std::size_t>(read->first);
             answer.runs.empty() || bytes_read < read->bytes_max; ++at) {
            answer.runs.push_back(log.at(at));
            bytes_read += log.at(at).view.size();
        }
        for (const effect& e : step(std::move(answer))) {
            const auto* message = std::get_if<send_message>(&e);
            const auto* batch =
                message == nullptr ? nullptr : std::get_if<runs_message>(&message->what);
            if (batch == nullptr) continue;
            for (const shared_bytes& run : batch->runs) sent += run.view.size();
        }
        decisions.links.sessions.count_drained(wire, now);
        asked = step(woken{});
    }
    BOOST_TEST(sent > limits::credit_bytes / 2);
    BOOST_TEST(sent < limits::credit_bytes + log.front().view.size() + 1);
}

BOOST_AUTO_TEST_SUITE_END()
