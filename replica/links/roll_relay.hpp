#pragma once
#include "replica/history/history.hpp"
#include "replica/links/sessions.hpp"

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Asks the holders of an area what they have, for a holder_roll_call here or at another member. No detour
// of a roll call reaches a metered member. So a neighbour answers for that member.
// Owns `session_fork::roll`.
class roll_relay {
public:
    static constexpr std::int64_t answer_holds_ms = 1'000; // so one answer serves many questions

    roll_relay(const step_context& step, const history& history, sessions& of_members)
        : step_(step), history_(history), of_members_(of_members) {}

    // `offered` is as in member_circle.
    void follow(std::set<std::string> holders,
                std::shared_ptr<const std::set<std::string>> offered) {
        holders_ = std::move(holders);
        offered_ = std::move(offered);
    }
    // Asks those who have not answered since then. With `absent`, all are asked to answer for these members.
    void ask_members(instant since, const std::vector<std::string>& absent = {});
    // The same for one session, which may be a detour.
    void ask(session& s, instant since, const std::vector<std::string>& absent);
    // False if that answers no question of this class.
    [[nodiscard]] static bool take_answer(session& s, const fork_message& answer);

    void on_question(session& asker, const fork_message& question);
    // Names the members of that question that have nothing beyond this one, also in their archives.
    void answer_for_others(session& asker, fork_message& answer) const;
    [[nodiscard]] bool wants_links() const { return step_.now < relays_until_; }

private:
    const step_context& step_;
    const history& history_;
    sessions& of_members_;

    std::set<std::string> holders_;
    std::shared_ptr<const std::set<std::string>> offered_;
    instant relays_until_{INT64_MIN};
};

} // namespace weft
