#include "replica/links/holder_roll_call.hpp"

#include "base/check.hpp"
#include "base/one_line.hpp"
#include "base/shell_word.hpp"
#include "replica/links/device_account.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t holders_link_ms = 2'000;
constexpr std::int64_t holders_answer_ms = 15'000;
constexpr std::int64_t holders_relay_ms = 4'000;
constexpr std::int64_t roll_holds_ms = roll_relay::answer_holds_ms;

} // namespace

bool holder_roll_call::delays(const session& asker, const fork_message& question) {
    const holder_poll poll(detours_, detour_purpose::background, step_.now);
    call& asked =
        calls_.try_emplace(asker.id, call{step_.now, question.writers, poll}).first->second;
    const instant since = asked.began.after_ms(-roll_holds_ms);
    const std::vector<std::string> absent = unheard(asker, asked);
    forks_.roll().ask_members(since, absent);
    for (auto& [id, s] : of_members_.detours()) {
        if (s.open && asked.poll.session_with(s.name) == &s) forks_.roll().ask(s, since, absent);
    }
    const std::optional<doubt> found = find_doubt(asker, asked);
    return found && step_.now.ms_since(asked.began) < found->patience_ms;
}

std::optional<std::string> holder_roll_call::end(const session& asker) {
    auto asked = calls_.extract(asker.id);
    WEFT_CHECK(!asked.empty());
    const std::optional<doubt> found = find_doubt(asker, asked.mapped());
    return found ? std::optional(found->why) : std::nullopt;
}

// The sessions whose word counts: all over links, and the detours that have answered.
std::vector<const session*> holder_roll_call::witnesses(const call& asked) const {
    std::vector<const session*> out = of_members_.with_detours();
    std::erase_if(out, [&](const session* s) {
        return s->detour && (!s->shares_history() ||
                             s->fork.roll.answered_as_of < asked.began.after_ms(-roll_holds_ms));
    });
    return out;
}

// The members that may hold the area, are no witnesses, and for which no witness has answered.
std::vector<std::string> holder_roll_call::unheard(const session& asker, call& asked) {
    const std::vector<std::string>& holders = expiry_.holders();
    std::set<std::string> all = asker.device->commons->unoffered;
    all.insert(holders.begin(), holders.end());
    all.erase(options_.name);
    const std::vector<const session*> heard = witnesses(asked);
    std::vector<std::string> out =
        asked.poll.unanswered({all.begin(), all.end()},
                              [&](const session& s) { return std::ranges::count(heard, &s) > 0; });
    for (const session* s : heard) {
        for (const auto& [name, as_of] : s->fork.roll.answered_for) {
            if (as_of >= asked.began.after_ms(-roll_holds_ms)) std::erase(out, name);
        }
    }
    return out;
}

// An id that is not known here may be the device's.
bool holder_roll_call::has_changes_of(const session& asker, const version_vector& there) const {
    return std::ranges::any_of(there.above(history_.applied()), [&](const auto& e) {
        const std::string writer = history_.member_of(e.replica);
        return writer.empty() || writer == asker.name;
    });
}

std::optional<holder_roll_call::doubt> holder_roll_call::find_absent(const session& asker,
                                                                     call& asked) {
    const device_commons& all = *asker.device->commons;
    std::set<std::string> heard{options_.name};
    for (const session* each : witnesses(asked)) {
        const session& s = *each;
        if (!s.open || s.stands_still())
            return doubt{"no changes pass between this member and '" + s.name + "'",
                         holders_link_ms};
        heard.insert(s.name);
    }
    if (const auto names = unheard(asker, asked); !names.empty())
        return doubt{"'" + names.front() +
                         "' may hold the area, and is not linked with this member or reached "
                         "through others. Start it, or run 'weft member remove " +
                         word_for_shell(names.front()) + "' if it is gone",
                     asked.poll.session_with(names.front()) != nullptr ? holders_answer_ms
                     : heard.size() > 1                                ? holders_relay_ms
                                                                       : holders_link_ms};
    for (const std::string& name : asked.writers) {
        if (heard.contains(name) || all.known_members.contains(name)) continue;
        const std::string shown = presentable(one_line(name), limits::name_bytes_max);
        return doubt{"the device knows a member '" + shown +
                     "', which joined after the backup. Start it, or run 'weft devices resume "
                     "--accept-loss --gone " +
                     word_for_shell(shown) + "'"};
    }
    return std::nullopt;
}

std::optional<holder_roll_call::doubt> holder_roll_call::find_doubt(const session& asker,
                                                                    call& asked) {
    if (auto absent = find_absent(asker, asked)) return absent;
    std::optional<version_vector> archived = forks_.archived();
    if (!archived) return doubt{"the archive could not be read", holders_answer_ms};
    for (const session* each : witnesses(asked)) {
        const session& s = *each;
        const session_roll& roll = s.fork.roll;
        if (roll.answered_as_of < asked.began.after_ms(-roll_holds_ms))
            return doubt{"'" + s.name + "' has not said what it and its archive have",
                         holders_answer_ms};
        // A member that has their causes may yet admit changes of the device.
        version_vector shared = roll.applied;
        shared.meet(asker.their_applied);
        if (!history_.applied().covers(shared) || has_changes_of(asker, roll.applied) ||
            has_changes_of(asker, s.their_applied))
            return doubt{"'" + s.name + "' has changes that have not come here yet",
                         holders_link_ms};
        archived->join(roll.archived);
    }
    if (!has_changes_of(asker, *archived)) return std::nullopt;
    return doubt{"the archive has changes that this member lacks. Members fetch them; 'weft "
                 "status' says if they cannot. If the archive belongs to an earlier cluster, "
                 "restore from it, or give the members another one"};
}

void holder_roll_call::check_invariants(const sessions& of_devices) const {
    for (const auto& [id, asked] : calls_)
        WEFT_CHECK(std::ranges::any_of(of_devices,
                                       [asker = id](const auto& e) { return e.first == asker; }));
}

} // namespace weft
