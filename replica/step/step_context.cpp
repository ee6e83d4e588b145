#include "replica/step/step_context.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"

#include <utility>

namespace weft {
namespace {

constexpr std::int64_t reported_again_ms = 600'000;

} // namespace

void step_context::drop_appends() {
    std::erase_if(effects_, [](const effect& e) { return std::holds_alternative<append_log>(e); });
    unlogged_bytes_ = 0;
}

std::optional<std::vector<shared_bytes>> step_context::runs_for_caller() const {
    if (wants_identity_ || has_joint_run_) return std::nullopt;
    std::vector<shared_bytes> out;
    for (const effect& e : effects_) {
        if (std::holds_alternative<end_log_segment>(e)) return std::nullopt;
        if (const auto* one = std::get_if<append_log>(&e))
            out.insert(out.end(), one->runs.begin(), one->runs.end());
    }
    return out;
}

void step_context::append(shared_bytes run, bool is_joint) {
    has_joint_run_ = has_joint_run_ || is_joint;
    unlogged_bytes_ += run.view.size();
    if (effects_.empty() || !std::holds_alternative<append_log>(effects_.back()))
        effects_.push_back(append_log{});
    std::get<append_log>(effects_.back()).runs.push_back(std::move(run));
}

void step_context::ask_for_identity(bool before_runs) {
    wants_identity_ = true;
    effects_.push_back(persist_identity{{}, before_runs});
}

void step_context::give_identity(const replica_identity& who) {
    wants_identity_ = false;
    for (effect& one : effects_) {
        if (auto* stored = std::get_if<persist_identity>(&one)) stored->who = who;
    }
}

void step_context::report(severity level, std::string what, std::string text) {
    effects_.push_back(weft::report{{level, std::move(what), std::move(text)}});
}

void step_context::report_rate_limited(severity level, std::string what, const std::string& where,
                                       const std::string& text) {
    std::erase_if(reported_at_,
                  [this](const auto& e) { return now.ms_since(e.second) >= reported_again_ms; });
    if (reported_at_.contains(what + text)) return;
    if (reported_at_.size() < limits::peers_max) reported_at_.emplace(what + text, now);
    report(level, std::move(what), where + ": " + text);
}

std::vector<effect> step_context::end(std::vector<effect> spare) {
    WEFT_CHECK(!wants_identity_);
    again_ = has_joint_run_ = false;
    unlogged_bytes_ = unnotified_bytes = 0;
    return std::exchange(effects_, std::move(spare));
}

} // namespace weft
