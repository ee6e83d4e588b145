#pragma once
#include "replica/primary/election_events.hpp"
#include "replica/types/engine_options.hpp"

#include <string>
#include <utility>
#include <vector>

namespace weft {

// What all parts of election_core share during a step: the replica's options, the readings that came with the
// event, and the effects so far. It decides nothing.
struct election_context {
    const engine_options& options;
    election_readings readings = {};
    std::vector<election_effect> effects = {};
    own_fitness fitness = {};
    std::uint64_t waits = 0; // counts await_member and await_voters

    // The name of this member.
    [[nodiscard]] const std::string& self() const { return options.name; }
    [[nodiscard]] instant now() const { return readings.now; }

    template <class Effect>
    void add(Effect what) {
        effects.emplace_back(std::move(what));
    }
    void log(severity level, std::string what, std::string text) {
        add(log_event{level, std::move(what), std::move(text)});
    }
    // These two give the number that member_awaited will have.
    std::uint64_t await(std::string name, peer_wait what, std::int64_t timeout_ms) {
        add(await_member{++waits, std::move(name), what, now().after_ms(timeout_ms)});
        return waits;
    }
    std::uint64_t await_most_of(const std::vector<voter>& voters, instant until) {
        await_voters ask{++waits, {}, until};
        for (const voter& one : voters) ask.names.push_back(one.member);
        add(std::move(ask));
        return waits;
    }
    void reply(election_callback callback, result<void> outcome) {
        add(answer_caller{std::move(callback), std::move(outcome)});
    }
    void reply_closed(election_callback callback) {
        reply(std::move(callback), fail(errc::closed, "the replica is closed"));
    }
};

} // namespace weft
