#pragma once
#include "replica/api/transaction.hpp"
#include "replica/core.hpp"
#include "replica/state/change_codec.hpp"
#include "tests/hello.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>

// The engine alone, stepped by hand.
namespace weft::tests {

inline constexpr std::uint64_t wall_ms = 1'800'000'000'000;
inline constexpr session_id wire{1};

struct engine {
    std::unique_ptr<core> owned; // null if the test has the core
    core& decisions;
    instant now{1'000'000'000};
    std::vector<effect> asked;
    log_index logged{}; // all that the steps so far asked to append

    explicit engine(replica_options options = {.name = "a"})
        : engine(std::make_unique<core>(engine_options(std::move(options)), 1)) {
        decisions.start({replica_id{10}, {}, {}}, {}, now);
    }
    explicit engine(std::unique_ptr<core> started) : owned(std::move(started)), decisions(*owned) {}
    explicit engine(core& started) : decisions(started) {}

    // Before the first step: others reach this replica at test:NAME.
    void has_url() { decisions.links.addresses.is_reached_at({"test:" + decisions.name(), {}}); }
    void happens(decltype(event::what) what) {
        now = now.after_ms(1);
        asked = decisions.step({now, wall_ms, std::move(what), logged});
        logged = decisions.data.history.tail().end();
    }
    void passes(std::int64_t ms) {
        now = now.after_ms(ms - 1);
        happens(woken{});
    }
    void drains(session_id link) {
        decisions.links.sessions.count_drained(link, now);
        happens(woken{});
    }
    void meets(const std::string& name, replica_id id, std::optional<peer_id> dialed = {}) {
        happens(link_up{wire, dialed, "test:" + name});
        happens(received{wire, hello_of(name, id), 100});
    }
    // The peer says Hello and its Interest.
    void opens(session_id link, const hello_message& hello, std::optional<peer_id> dialed = {}) {
        happens(link_up{link, dialed, "test:" + hello.name});
        happens(received{link, hello, 100});
        happens(received{link, interest_message{}, 100});
    }
    // One change, and the step that seals it.
    result<void> transacts(const std::function<result<void>(transaction&)>& change) {
        auto done = decisions.data.changes.make(wall_ms, [&] {
            transaction open(decisions);
            return change(open);
        });
        happens(woken{});
        return done;
    }
    // An operator changes the list of members.
    void lists(const std::vector<catalogue_write>& entries) {
        auto done = transacts([&](transaction&) {
            std::vector<catalogue_write> all =
                decisions.common->member_registration.missing_entries(true);
            all.insert(all.end(), entries.begin(), entries.end());
            return decisions.common->member_registration.write_catalogue(all);
        });
        BOOST_REQUIRE_MESSAGE(done, (done ? "" : to_string(done.error())));
    }
    void lists_member(const std::string& name) { lists(writes_of(name, {"test:" + name}, true)); }
    core::committed writes() {
        static constexpr std::string_view key = "own";
        operation op;
        op.path = {&key, 1};
        op.type = {type_kind::counter};
        op.what = action::increment;
        op.amount = 1;
        BOOST_REQUIRE(decisions.begin_change(wall_ms));
        BOOST_REQUIRE(decisions.apply(std::move(op)));
        return decisions.end_change();
    }
    void receives(const shared_bytes& run) { happens(received{wire, runs_message{{run}}, 100}); }

    template <class Effect>
    [[nodiscard]] std::size_t count() const {
        return static_cast<std::size_t>(std::count_if(
            asked.begin(), asked.end(), [](auto& e) { return std::holds_alternative<Effect>(e); }));
    }
    template <class Effect>
    [[nodiscard]] std::vector<Effect> effects() const {
        std::vector<Effect> out;
        for (const effect& e : asked) {
            if (const auto* one = std::get_if<Effect>(&e)) out.push_back(*one);
        }
        return out;
    }
    // Messages of that kind that are to be sent.
    template <class Message>
    [[nodiscard]] std::vector<Message> sent() const {
        std::vector<Message> out;
        for (const effect& e : asked) {
            const auto* one = std::get_if<send_message>(&e);
            if (one == nullptr) continue;
            if (const auto* m = std::get_if<Message>(&one->what)) out.push_back(*m);
        }
        return out;
    }
    [[nodiscard]] bool reported(std::string_view what) const {
        return std::any_of(asked.begin(), asked.end(), [&](const effect& e) {
            const auto* said = std::get_if<report>(&e);
            return said != nullptr && said->what.what == what;
        });
    }
};

inline shared_bytes run_of(replica_id origin, std::uint64_t first = 1, run_hash previous = {},
                           const version_vector& dependencies = {}, std::int64_t amount = 1) {
    static constexpr std::string_view key = "k";
    run_encoder encoder;
    operation op;
    op.path = {&key, 1};
    op.type = {type_kind::counter};
    op.what = action::increment;
    op.amount = amount;
    encoder.begin_change(hlc::at_ms(wall_ms), dependencies.entries());
    encoder.add(op);
    encoder.end_change();
    return shared_bytes(encoder.seal(origin, first, previous, {"m", "", {}}, codec::none));
}

// The URL of that peer leads back to the engine: it hears its own Hello. Gives how many waits that ends.
inline std::size_t dials_itself(engine& a, peer_id url) {
    constexpr session_id far_end{8};
    constexpr session_id near_end{9};
    a.happens(link_up{far_end, {}, "test:accepted"});
    hello_message own = a.sent<hello_message>().at(0);
    a.happens(link_up{near_end, url, "test:own"});
    a.happens(received{near_end, own, 100});
    std::size_t answered = a.count<answer>();
    a.happens(link_down{far_end, {errc::link_lost, "closed by the peer"}});
    return answered;
}

} // namespace weft::tests
