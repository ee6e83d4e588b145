#pragma once
#include "replica/api/replica.hpp"
#include "server/runbooks/runbook.hpp"
#include "server/serve_options.hpp"

#include <boost/json.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace weft {

enum class step_state : std::uint8_t {
    waiting,
    begun, // and it is not known yet whether it was done
    done,
    held, // nothing was to be done: its `after` held already
    left_out,
    failed,
    undone,
};
[[nodiscard]] std::string_view to_string(step_state state);

// How far a runbook is. All voters keep it, so that a later primary goes on from there.
struct runbook_progress {
    std::string file; // its name, for people
    std::string text; // of the file
    runbook_variables variables;
    struct step {
        step_state state = step_state::waiting;
        std::string message = {}; // why it failed, or what it printed last
        std::int64_t took_ms = 0;
    };
    std::vector<step> steps;
    std::string by;         // the member that works through it
    std::string asked = {}; // Unix milliseconds: the same runbook may be run again

    [[nodiscard]] bool is_done() const; // none waits or failed
};
// The text that the voters keep: the runbook that was asked for, a newline, and its progress.
[[nodiscard]] std::string encode_runbook(const runbook_progress& what);
[[nodiscard]] result<runbook_progress> decode_runbook(std::string_view from);
[[nodiscard]] boost::json::object json_of(const runbook_progress& now, const runbook& what);

// What the steps of a runbook can use. Both are as in serve_options.
struct runbook_means {
    std::string weft_program;
    std::map<std::string, runbook_function> actions = {};

    // not_found if a step needs something else.
    [[nodiscard]] result<void> check(const runbook_action& action) const;
    [[nodiscard]] result<void> check(const runbook& book) const;
};

// What a drill tells the runbook's commands, and what it learns about them.
struct runbook_drill {
    static constexpr const char* variable = "WEFT_DRILL";
    static constexpr int left_out_status = 77; // of a `weft` command that a drill does not allow

    std::string fence;                         // the content of the variable
    std::set<std::string> left_out = {};       // each action or check, with the reason
    std::set<std::string> outside_checks = {}; // the programs and URLs that checks called
};

// How a runbook is worked through.
struct runbook_surroundings {
    std::string dir; // of the node that weft commands are for
    runbook_means means;
    // Keeps the progress; called before and after every step, so that no step begins unrecorded.
    std::function<result<void>(const runbook_progress&)> keep;
    // Set in a drill: requests and programs would reach the real world, so they are left out as the action or
    // the undo of a step. Checks still run. Functions of the application are always left out.
    runbook_drill* drill = nullptr;
    bool supervised = false; // programs end with the role of the primary, and with its node
};
// Goes on with the first step that waits. Fails if `keep` does, or when `stop` is requested; another primary
// goes on then.
[[nodiscard]] result<void> work_through(const runbook& what, runbook_progress& progress,
                                        const runbook_surroundings& around,
                                        const std::stop_token& stop);

// Works through the cluster's runbook whenever `node` is the primary, until this is destroyed. It is a job of
// replica::while_primary only while there is a runbook, because a primary without jobs leaves its disk alone.
class runbook_worker {
public:
    runbook_worker(replica& node, std::string dir, runbook_means means);

private:
    void poll(const std::stop_token& stop);

    replica& node_;
    runbook_surroundings around_;

    std::jthread poller_;
};

} // namespace weft
