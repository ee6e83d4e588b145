#include "server/runbooks/runbook_runner.hpp"

#include "base/limits.hpp"
#include "base/system/process.hpp"
#include "base/system/threads.hpp"
#include "base/thrown_text.hpp"
#include "json/fields.hpp"
#include "json/text.hpp"
#include "server/config/outside.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <future>
#include <mutex>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace {

// The `weft` program, with `argv` as its arguments, for the node.
process_command own_program(const std::vector<std::string>& argv,
                            const runbook_surroundings& around) {
    process_command out{{around.means.weft_program}, {{"WEFT_DIR", around.dir}}};
    out.argv.insert(out.argv.end(), argv.begin(), argv.end());
    return out;
}

using clock = std::chrono::steady_clock;
constexpr std::size_t message_bytes_max = 250;
constexpr std::size_t step_bytes_max = 2 * message_bytes_max;

constexpr std::array state_names{
    std::pair{step_state::waiting, "waiting"},   std::pair{step_state::begun, "begun"},
    std::pair{step_state::done, "done"},         std::pair{step_state::held, "held already"},
    std::pair{step_state::left_out, "left out"}, std::pair{step_state::failed, "failed"},
    std::pair{step_state::undone, "undone"}};

// The last line of a program's output.
std::string last_line(std::string_view message) {
    while (message.ends_with('\n')) message.remove_suffix(1);
    std::size_t line = message.rfind('\n');
    if (line != std::string_view::npos) message.remove_prefix(line + 1);
    return presentable(std::string(message), message_bytes_max);
}

void wait_for_a_moment(const std::stop_token& stop, std::chrono::milliseconds most) {
    std::mutex lock;
    std::condition_variable_any wake;
    std::unique_lock hold(lock);
    wake.wait_for(hold, stop, most, [] { return false; });
}

bool reaches_outside(const runbook_action& action) {
    return action.what != runbook_action::kind::none && action.what != runbook_action::kind::weft;
}

class book_worker {
public:
    book_worker(const runbook& what, runbook_progress& progress, const runbook_surroundings& around,
                const std::stop_token& stop)
        : what_(what), progress_(progress), around_(around), stop_(stop) {}

    result<void> run() {
        for (std::size_t at = 0; at < what_.steps.size(); ++at) {
            runbook_progress::step& now = progress_.steps.at(at);
            if (now.state != step_state::waiting && now.state != step_state::begun) continue;
            auto began = clock::now();
            auto done = take(what_.steps[at], now);
            if (stop_.stop_requested()) return interrupted();
            if (!done) return done; // it could not be kept
            now.took_ms =
                std::chrono::duration_cast<std::chrono::milliseconds>(clock::now() - began).count();
            if (now.state == step_state::failed && what_.undo_on_failure) undo(at);
            if (auto kept = around_.keep(progress_); !kept) return kept;
            if (now.state == step_state::failed) return {};
        }
        return {};
    }

private:
    static tl::unexpected<error> interrupted() {
        return fail(errc::aborted, "it was interrupted: the next primary goes on");
    }

    result<void> take(const runbook_step& step, runbook_progress::step& now) {
        auto ends = [&](step_state how, std::string message) -> result<void> {
            now.state = how;
            now.message = presentable(std::move(message), step_bytes_max);
            return {};
        };
        auto exists = [](const runbook_action& one) {
            return one.what != runbook_action::kind::none;
        };
        bool was_begun = now.state == step_state::begun;
        begun_ = was_begun;
        if (exists(step.after)) {
            auto holds = perform(step.after, step);
            if (holds) return ends(was_begun ? step_state::done : step_state::held, *holds);
        }
        if (was_begun && reaches_outside(step.action) && !step.repeat) {
            return ends(step_state::failed,
                        "nobody knows whether it was done, and it may not be repeated");
        }
        if (exists(step.before)) {
            auto holds = perform(step.before, step);
            if (!holds && !is_left_out(holds))
                return ends(step_state::failed, "before it: " + holds.error().detail);
            if (!exists(step.action) && !exists(step.after))
                return holds ? ends(step_state::done, *holds)
                             : ends(step_state::left_out, holds.error().detail);
        }
        std::string message;
        if (exists(step.action)) {
            now.state = step_state::begun;
            begun_ = true;
            if (auto kept = around_.keep(progress_); !kept) return kept;
            auto done = act(step.action, step);
            if (is_left_out(done)) return ends(step_state::left_out, done.error().detail);
            if (!done) return ends(step_state::failed, done.error().detail);
            message = *done;
        }
        return exists(step.after) ? wait_for(step, now) : ends(step_state::done, message);
    }

    // What a step brings about may take a moment.
    result<void> wait_for(const runbook_step& step, runbook_progress::step& now) {
        auto until = clock::now() + step.timeout;
        for (;;) {
            auto holds = perform(step.after, step);
            if (is_left_out(holds)) {
                now.state = begun_ ? step_state::done : step_state::left_out;
                now.message = "its result was not checked";
                return {};
            }
            bool late = clock::now() >= until;
            if (!holds && !late && !stop_.stop_requested()) {
                wait_for_a_moment(stop_, std::chrono::milliseconds(200));
                continue;
            }
            now.state = holds ? step_state::done : step_state::failed;
            now.message =
                presentable(holds ? *holds : "after it: " + holds.error().detail, step_bytes_max);
            return {};
        }
    }

    void undo(std::size_t from) {
        for (std::size_t at = from + 1; at-- > 0;) {
            runbook_progress::step& now = progress_.steps.at(at);
            const runbook_step& step = what_.steps[at];
            bool was = now.state == step_state::done || (at == from && begun_);
            if (!was || step.undo.what == runbook_action::kind::none) continue;
            auto done = act(step.undo, step);
            if (is_left_out(done)) continue;
            if (at == from && done) continue; // it stays the one that failed
            now.state = done ? step_state::undone : step_state::failed;
            if (!done)
                now.message = presentable("to undo it: " + done.error().detail, step_bytes_max);
        }
    }

    // Sends the request in a thread of its own, which is left behind if the primary's role ends meanwhile.
    result<http_reply> ask(const std::string& method, const std::string& url,
                           const std::string& body, std::chrono::seconds patience) {
        auto answer = std::make_shared<std::promise<result<http_reply>>>();
        auto arrives = answer->get_future();
        start_thread([=] { answer->set_value(ask_http(method, url, body, patience)); }).detach();
        while (arrives.wait_for(std::chrono::milliseconds(20)) != std::future_status::ready) {
            if (stop_.stop_requested()) return interrupted();
        }
        return arrives.get();
    }

    // The function is asked to stop when the role ends, or the step's time is over.
    result<std::string> call(const runbook_action& what, const runbook_step& step) {
        std::stop_source ends;
        const std::stop_callback with_role(stop_, [&] { ends.request_stop(); });
        const auto limit = start_thread<std::jthread>([&](const std::stop_token& returned) {
            wait_for_a_moment(returned, step.timeout);
            ends.request_stop();
        });
        result<std::string> out;
        const auto thrown = thrown_by([&] {
            out = around_.means.actions.at(what.argv.front())(
                {what.argv.begin() + 1, what.argv.end()}, ends.get_token());
        });
        if (out && !thrown) return last_line(*out);
        return fail(errc::aborted,
                    to_string(what) + ": " + (thrown ? *thrown : out.error().detail));
    }

    tl::unexpected<error> leave_out(const runbook_action& what, const std::string& why) {
        around_.drill->left_out.insert(to_string(what) + ": " + why);
        return fail(errc::not_held, why);
    }
    // No request and no program fails with this code.
    static bool is_left_out(const result<std::string>& outcome) {
        return !outcome && outcome.error().code == errc::not_held;
    }

    // Performs what is no check.
    result<std::string> act(const runbook_action& what, const runbook_step& step) {
        if (around_.drill != nullptr && reaches_outside(what))
            return leave_out(what, "it acts outside the cluster");
        return perform(what, step);
    }

    // Performs an action. Gives the last line that it printed, or why it failed.
    result<std::string> perform(const runbook_action& what, const runbook_step& step) {
        runbook_drill* drill = around_.drill;
        if (drill != nullptr && what.what == runbook_action::kind::call)
            return leave_out(what, "it is a function of the application");
        if (auto good = around_.means.check(what); !good) return fail(good.error());
        if (what.what == runbook_action::kind::call) return call(what, step);

        if (drill != nullptr && reaches_outside(what))
            drill->outside_checks.insert(to_string(what));
        if (what.what == runbook_action::kind::http) {
            std::string body = what.argv.size() > 2 ? what.argv[2] : "";
            auto answer = ask(what.argv[0], what.argv[1], body, step.timeout);
            if (!answer) return fail(answer.error());
            std::string status =
                to_string(what) + ": HTTP status " + std::to_string(answer->status);
            if (answer->status / 100 != 2) return fail(errc::io_failed, status);
            return status;
        }
        process_command argv{what.argv, {{"WEFT_DIR", around_.dir}}};
        if (what.what == runbook_action::kind::weft) {
            argv = own_program(what.argv, around_);
        } else if (around_.supervised) {
            std::vector<std::string> all{"primary", "run", "--once", "--"};
            all.insert(all.end(), what.argv.begin(), what.argv.end());
            argv = own_program(all, around_);
        }
        if (drill != nullptr) argv.environment[runbook_drill::variable] = drill->fence;
        auto ended = run_to_end(argv, step.timeout, stop_);
        if (!ended) return fail(ended.error());
        std::string message = last_line(ended->output);
        if (ended->interrupted)
            return fail(errc::timed_out, to_string(what) + ": it took longer than " +
                                             std::to_string(step.timeout.count()) + " s");
        if (ended->status == 0) return message;
        if (drill != nullptr && !reaches_outside(what) &&
            ended->status == runbook_drill::left_out_status)
            return leave_out(what, message);
        return fail(errc::io_failed, to_string(what) + ": status " + std::to_string(ended->status) +
                                         (message.empty() ? "" : ": " + message));
    }

    const runbook& what_;
    runbook_progress& progress_;
    const runbook_surroundings& around_;
    const std::stop_token& stop_;
    bool begun_ = false; // the newest step's action was begun, and may be partly done
};

} // namespace

std::string_view to_string(step_state state) {
    return state_names.at(static_cast<std::size_t>(state)).second;
}

result<void> runbook_means::check(const runbook_action& action) const {
    using kind = runbook_action::kind;
    if (action.what == kind::call && !actions.contains(action.argv.front()))
        return fail(errc::not_found,
                    to_string(action) +
                        ": this program has no such function. Only an application's primary can "
                        "call those in its serve_options::actions");
    if ((action.what == kind::weft || action.what == kind::run) && weft_program.empty())
        return fail(errc::not_found,
                    to_string(action) +
                        ": this replica's application starts no programs: use 'weft dr run "
                        "--here', or let it set serve_options::weft_program");
    return {};
}

result<void> runbook_means::check(const runbook& book) const {
    for (const runbook_step& step : book.steps) {
        for (const runbook_action* one : {&step.before, &step.action, &step.after, &step.undo}) {
            if (auto good = check(*one); !good) return good;
        }
    }
    return {};
}

bool runbook_progress::is_done() const {
    return std::all_of(steps.begin(), steps.end(), [](const step& one) {
        return one.state == step_state::done || one.state == step_state::held ||
               one.state == step_state::left_out;
    });
}

std::string encode_runbook(const runbook_progress& what) {
    json::object variables;
    for (const auto& [name, content] : what.variables) variables[name] = content;
    json::object asked{{"file", what.file},
                       {"asked", what.asked},
                       {"variables", std::move(variables)},
                       {"text", what.text}};
    json::array steps;
    for (const auto& one : what.steps)
        steps.push_back(json::array{static_cast<int>(one.state), one.took_ms, one.message});
    return to_text(asked) + '\n' + to_text(json::array{what.by, std::move(steps)});
}

result<runbook_progress> decode_runbook(std::string_view from) {
    std::size_t line = std::min(from.find('\n'), from.size());
    runbook_progress out;
    auto variables = [&](const json::value& input) -> result<void> {
        const json::object* all = input.if_object();
        if (all == nullptr) return fail(wrong_field("variables", "an object of strings"));
        for (const auto& [name, content] : *all) {
            if (auto done = text(name, out.variables[std::string(name)])(content); !done)
                return done;
        }
        return {};
    };
    auto read = read_fields(from.substr(0, line), {{"file", text("file", out.file)},
                                                   {"asked", text("asked", out.asked)},
                                                   {"variables", variables},
                                                   {"text", text("text", out.text)}});
    if (!read) return fail(read.error());
    if (line == from.size()) return out;
    // Another member wrote it.
    auto bad = [] { return fail(errc::bad_message, "the runbook's progress is not readable"); };
    auto progress = parse_json(from.substr(line + 1));
    if (!progress) return fail(progress.error());
    const json::array* parts = progress->if_array();
    bool whole = parts != nullptr && parts->size() == 2 && parts->front().is_string() &&
                 parts->back().is_array();
    if (!whole) return bad();
    out.by = json::value_to<std::string>(parts->front());
    for (const json::value& one : parts->back().get_array()) {
        const json::array* step = one.if_array();
        if (step == nullptr || step->size() != 3 || !(*step)[0].is_int64() ||
            !(*step)[1].is_int64() || !(*step)[2].is_string())
            return bad();
        auto state = static_cast<std::size_t>((*step)[0].get_int64());
        if (state >= state_names.size()) return bad();
        out.steps.push_back({state_names.at(state).first, json::value_to<std::string>((*step)[2]),
                             (*step)[1].get_int64()});
    }
    return out;
}

json::object json_of(const runbook_progress& now, const runbook& what) {
    json::array steps;
    for (std::size_t at = 0; at < what.steps.size(); ++at) {
        runbook_progress::step one =
            at < now.steps.size() ? now.steps[at] : runbook_progress::step{};
        steps.push_back(json::object{{"name", what.steps[at].name},
                                     {"state", to_string(one.state)},
                                     {"took_ms", one.took_ms},
                                     {"said", one.message}});
    }
    return {{"name", what.name},
            {"by", now.by},
            {"done", now.is_done() && !now.steps.empty()},
            {"steps", std::move(steps)}};
}

result<void> work_through(const runbook& what, runbook_progress& progress,
                          const runbook_surroundings& around, const std::stop_token& stop) {
    progress.steps.resize(what.steps.size());
    return book_worker(what, progress, around, stop).run();
}

namespace {

constexpr std::chrono::milliseconds poll_interval(300);

// Has the voters keep the progress. If it is too large, the steps' output is dropped, from the first step on.
result<void> keep_at_voters(replica& node, runbook_progress now) {
    bool runs = std::any_of(now.steps.begin(), now.steps.end(), [](const auto& one) {
        return one.state == step_state::waiting || one.state == step_state::begun;
    });
    bool failed = std::any_of(now.steps.begin(), now.steps.end(),
                              [](const auto& one) { return one.state == step_state::failed; });
    std::string text = encode_runbook(now);
    for (auto& one : now.steps) {
        if (text.size() <= limits::runbook_bytes_max) break;
        one.message.clear();
        text = encode_runbook(now);
    }
    auto kept = std::make_shared<std::promise<result<void>>>();
    node.note_runbook(std::move(text), runs && !failed,
                      [kept](result<void> how) { kept->set_value(std::move(how)); });
    return kept->get_future().get();
}

// On the primary, until no runbook is in progress.
void work_as_primary(replica& node, const runbook_surroundings& around,
                     const std::stop_token& stop) {
    while (!stop.stop_requested()) {
        primary_status now = node.primary();
        if (!now.runbook_runs) return;
        auto asked = decode_runbook(now.runbook);
        auto what = asked ? parse_runbook(asked->text, asked->file, asked->variables)
                          : fail(errc::not_found, "");
        if (what) {
            asked->by = node.name();
            (void)work_through(*what, *asked, around, stop); // else the next primary does
        }
        wait_for_a_moment(stop, poll_interval);
    }
}

} // namespace

runbook_worker::runbook_worker(replica& node, std::string dir, runbook_means means)
    : node_(node),
      around_{std::move(dir), std::move(means),
              [&node](const runbook_progress& now) { return keep_at_voters(node, now); }, nullptr,
              true},
      poller_([this](const std::stop_token& stop) { poll(stop); }) {}

void runbook_worker::poll(const std::stop_token& stop) {
    std::atomic<bool> over = false; // the work ended, and not because the role did
    std::optional<primary_task> work;
    while (!stop.stop_requested()) {
        primary_status now = node_.primary();
        if (over.exchange(false)) work.reset();
        if (!work && now.runbook_runs) {
            auto begun = node_.while_primary(
                [&](std::uint64_t, const std::stop_token& ends) {
                    work_as_primary(node_, around_, ends);
                    over = !ends.stop_requested();
                },
                {.name = "runbook"});
            if (begun) work = std::move(*begun);
        }
        // Without a primary there is no runbook.
        wait_for_a_moment(stop, now.enabled ? poll_interval : 4 * poll_interval);
    }
}

} // namespace weft
