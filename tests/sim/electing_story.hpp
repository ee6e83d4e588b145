#pragma once
#include "replica/member/elector.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/member_story.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft::sim {

// Members that elect a primary; a program that runs only on the primary, as `weft primary run` supervises
// it; and a register outside of the cluster that remembers the highest token it took.
struct electing : member_story {
    explicit electing(std::uint64_t seed = seeds::unit) : random(seed) {}
    electing(std::uint64_t seed, sim_network_options lines, bool blocking_calls)
        : member_story(lines, blocking_calls), random(seed) {}

    void enable(host& at, const primary_settings& how = {}) {
        std::optional<result<void>> answer;
        at->enable_primary(how, false, [&](result<void> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); }, 10'000);
        BOOST_REQUIRE_MESSAGE(*answer, to_string(*answer ? error{} : answer->error()));
    }
    // Enables it at the first, and waits until so many elect.
    void elect(const std::vector<std::string>& names, std::size_t voters,
               const primary_settings& how = {}) {
        join_all(names);
        enable(at(names.front()), how);
        wait_until([&] { return at(names.front())->primary().voters.size() == voters; }, 30'000);
    }
    result<void> transfer(host& asked, const std::string& to, std::int64_t drain_ms = 5'000) {
        std::optional<result<void>> answer;
        asked->transfer_primary(to, drain_ms, [&](result<void> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); }, drain_ms + 20'000);
        return *answer;
    }

    // Who is it, as it says itself.
    [[nodiscard]] host* primary() const {
        host* out = nullptr;
        for (const auto& one : all()) {
            if (one->active() && (*one)->primary().here &&
                (out == nullptr || (*one)->primary().token > (*out)->primary().token))
                out = one.get();
        }
        return out;
    }
    // How long it takes until another than `gone` is the primary.
    std::int64_t wait_for_next(const host& gone, std::int64_t ms_max = 30'000) {
        std::int64_t from = now_ms();
        wait_until([&] { return primary() != nullptr && primary() != &gone; }, ms_max);
        return now_ms() - from;
    }

    // ---- the program

    struct program {
        std::int64_t until_ms = 0; // it goes on so long without hearing more
        std::int64_t ends_ms = 0;  // once it was asked to stop
        bool runs = false;
        std::int64_t stop_ms = 0; // how long it may take then, by the settings that it saw last
    };
    // The program sees that its node is gone, and ends.
    void kill(host& one, bool power_lost) {
        program& its = programs[one.name()];
        if (its.runs) its = {0, now_ms() + its.stop_ms, false, 0};
        one.kill(power_lost);
    }
    // Again after each start of a host.
    void run_program(host& on) {
        auto id = std::make_shared<primary_jobs::job_id>(0);
        primary_job job;
        job.start = [this, &on](std::uint64_t token) {
            for (const auto& [name, other] : programs) {
                if (name != on.name() && now_ms() < end_of(other))
                    problems.push_back("the program starts at " + on.name() + " while that of " +
                                       name + " may run for " +
                                       std::to_string(end_of(other) - now_ms()) + " ms");
            }
            program& fresh = programs[on.name()];
            if (now_ms() < fresh.ends_ms) problems.push_back(on.name() + " starts it twice");
            fresh = {now_ms() + 200, 0, true, on->primary().settings.stop_ms};
            ++started;
            if (token <= program_token) problems.push_back("a program got an old token");
            program_token = token;
        };
        job.renew = [this, &on](std::int64_t ms) {
            programs[on.name()].until_ms = now_ms() + ms;
            programs[on.name()].stop_ms = on->primary().settings.stop_ms;
        };
        job.stop = [this, &on, id, life = on->id()](std::int64_t within_ms) {
            std::int64_t takes_ms = random.between(0, within_ms);
            // If the node was frozen, the program ended long ago.
            std::int64_t ends_ms = std::min(now_ms() + takes_ms, end_of(programs[on.name()]));
            programs[on.name()] = {0, ends_ms, false, 0};
            timeline().at(timeline().now().after_ms(takes_ms), [&on, id, life] {
                if (!on.up() || driver_of(*on).closed() || on->id() != life) return;
                local_member_of(driver_of(*on)).election().jobs().ended(*id);
                local_member_of(driver_of(*on)).election().jobs_changed();
            });
        };
        *id = local_member_of(driver_of(*on)).election().jobs().add(std::move(job));
    }
    [[nodiscard]] std::int64_t end_of(const program& one) const {
        return one.runs ? one.until_ms + one.stop_ms : one.ends_ms;
    }

    // ---- the register

    // What a primary does to a resource outside: refused if a later one was there. No two ever write with one
    // token.
    bool write_register(std::uint64_t token, const std::string& who) {
        if (token < highest_token) return false;
        if (token == highest_token && who != writer)
            problems.push_back("'" + writer + "' and '" + who + "' write with one token");
        highest_token = token;
        writer = who;
        return true;
    }

    void expect_sound_election() const {
        for (const std::string& one : problems) BOOST_ERROR(one);
    }

    random_generator random;
    std::map<std::string, program> programs;
    std::uint64_t program_token = 0;
    std::uint64_t highest_token = 0;
    std::string writer;
    std::size_t started = 0;
    std::vector<std::string> problems;
};

} // namespace weft::sim
