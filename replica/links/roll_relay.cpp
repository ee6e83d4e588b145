#include "replica/links/roll_relay.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t roll_call_pause_ms = 300;

} // namespace

// A quiet link may be dead, and its last news old. So only an answer counts.
void roll_relay::ask_members(instant since, const std::vector<std::string>& absent) {
    for (auto& [id, s] : of_members_) ask(s, since, absent);
}

void roll_relay::ask(session& s, instant since, const std::vector<std::string>& absent) {
    session_roll& roll = s.fork.roll;
    if (!s.open || roll.question != 0 || (absent.empty() && roll.answered_as_of >= since) ||
        (roll.asked && step_.now.ms_since(*roll.asked) < roll_call_pause_ms))
        return;
    roll.asked = step_.now;
    roll.question = ++s.fork.questions;
    fork_message question{
        .what = fork_message::step::ask, .number = roll.question, .writers = absent};
    question.writers.resize(std::min(absent.size(), fork_writers_max));
    of_members_.send(s, std::move(question));
}

bool roll_relay::take_answer(session& s, const fork_message& answer) {
    session_roll& roll = s.fork.roll;
    if (roll.question == 0 || answer.number != roll.question) return false;
    roll.question = 0;
    if (answer.archive_unknown) return true;
    roll.answered_as_of = roll.asked;
    roll.applied = vector_of(answer.points);
    roll.archived = answer.archived;
    for (const std::string& name : answer.writers) roll.answered_for[name] = *roll.asked;
    return true;
}

void roll_relay::on_question(session& asker, const fork_message& question) {
    if (question.writers.empty()) return;
    asker.fork.roll.asks_for = question.writers;
    relays_until_ = step_.now.after_ms(answer_holds_ms);
    ask_members(step_.now.after_ms(-answer_holds_ms));
}

void roll_relay::answer_for_others(session& asker, fork_message& answer) const {
    std::vector<std::string> names = std::exchange(asker.fork.roll.asks_for, {});
    // A session that is not open has no name yet.
    if (std::ranges::any_of(of_members_, [](const auto& e) { return !e.second.open; })) return;
    for (std::string& name : names) {
        auto found =
            std::ranges::find_if(of_members_, [&](const auto& e) { return e.second.name == name; });
        if (found == of_members_.end()) {
            if (holders_.contains(name) || !offered_ || !offered_->contains(name)) continue;
        } else if (const session& s = found->second;
                   s.stands_still() ||
                   s.fork.roll.answered_as_of < step_.now.after_ms(-2 * answer_holds_ms) ||
                   !history_.applied().covers(s.fork.roll.applied) ||
                   !history_.applied().covers(s.fork.roll.archived)) {
            continue;
        }
        answer.writers.push_back(std::move(name));
    }
}

} // namespace weft
