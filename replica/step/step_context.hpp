#pragma once
#include "base/env.hpp"
#include "replica/step/effect.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// Owns the current step of a core: what time it is, and what the replica asks for. All parts share it, so
// that none of them keeps a time or a list of effects of its own.
//
//   time      moves when a step begins, and only then: two readings in one step are equal
//   effects   are performed in the order in which they were asked for. What a call asks for between two steps
//             goes out with the next one
class step_context {
public:
    instant started; // when the replica did
    instant now;
    std::uint64_t wall_ms = 0;
    std::size_t unnotified_bytes = 0; // of the events for subscribers among the effects

    void ask(effect what) { effects_.push_back(std::move(what)); }
    // Asks for the log's next run. Runs that follow each other are one append. `is_joint`: the run is a
    // part of a change in several areas.
    void append(shared_bytes run, bool is_joint);
    // The runs that wait for the next step, if a caller may append them instead. Nothing if the loop has to
    // order them with another effect.
    [[nodiscard]] std::optional<std::vector<shared_bytes>> runs_for_caller() const;
    // Those runs are never handed to the log: a caller has appended them, or the log begins anew.
    void drop_appends();
    // A call from outside of a step left work that shows nowhere else: another step is wanted.
    void again() { again_ = true; }
    [[nodiscard]] bool asks() const { return again_ || !effects_.empty(); }
    // A fact of the replica's identity changed. The effect keeps its place among the others, and gets the
    // whole identity when the step ends.
    void store_identity() { ask_for_identity(false); }
    // The same; runs that are appended or sent later wait until the identity is stored.
    void store_identity_before_runs() { ask_for_identity(true); }
    [[nodiscard]] bool wants_identity() const { return wants_identity_; }
    void give_identity(const replica_identity& who);
    // What effects hold that is not in the log, or that no subscriber was told yet.
    [[nodiscard]] std::size_t waiting_bytes() const { return unlogged_bytes_ + unnotified_bytes; }

    void report(severity level, std::string what, std::string text);
    // The same text is not reported again for ten minutes, wherever it comes from.
    void report_rate_limited(severity level, std::string what, const std::string& where,
                             const std::string& text);

    // Ends the step, and gives what it asks for. `spare` is empty; its space goes to the next step.
    [[nodiscard]] std::vector<effect> end(std::vector<effect> spare = {});

private:
    void ask_for_identity(bool before_runs);

    std::vector<effect> effects_;
    bool again_ = false;
    bool wants_identity_ = false;
    bool has_joint_run_ = false;
    std::size_t unlogged_bytes_ = 0;             // of runs in effects_
    std::map<std::string, instant> reported_at_; // by report_rate_limited
};

} // namespace weft
