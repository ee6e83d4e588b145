#pragma once
#include "base/env.hpp"
#include "topology/link_map.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Owns what the map of links says about each member, and decides from when a member counts as away.
// `map_exchange` feeds it. In a named area and on a device it knows nothing.
class member_reach {
public:
    // What the map shows at one moment.
    struct findings {
        map_reach working;
        std::map<std::string, std::string>
            alive;                    // also behind blocked links; with the first on the way
        std::set<std::string> listed; // the other members
        bool is_complete = true;      // nobody else can be linked with those that are reached
        // All is known from the views of neighbours. They have waited for a member to come back already,
        // unless they call it `lost`.
        bool is_second_hand = false;
        std::set<std::string> lost;
        std::vector<std::string> behind_partial;
    };
    // True if `distant` has changed.
    bool follow(findings found, instant now);
    // The members that are relayed (true) or away (false).
    [[nodiscard]] const std::map<std::string, bool>& distant() const { return distant_; }

    struct known_member {
        member_way way; // the last one
        bool is_reached = false;
        bool stopped = false; // cleanly, and it was not reached since
        instant away_from = instant::never();
    };
    [[nodiscard]] const std::map<std::string, known_member, std::less<>>& members() const {
        return members_;
    }
    // Null if the member is not listed, and was not reached lately.
    [[nodiscard]] const known_member* find(std::string_view name) const;
    // The way to a member that is reached through others; else null.
    [[nodiscard]] const member_way* relayed(std::string_view name) const;
    // Whether no way has led to the member for limits::away_ms, and none can be hidden.
    [[nodiscard]] bool is_away(std::string_view name, instant now) const;
    // Whether the member is not reached, and its last process has stopped cleanly.
    [[nodiscard]] bool has_stopped(std::string_view name) const {
        const known_member* one = find(name);
        return one != nullptr && !one->is_reached && one->stopped;
    }
    // When the next member begins to count as away.
    [[nodiscard]] instant next_away(instant now) const;
    // The members that some reached member has a link with, and the first on the way to each.
    [[nodiscard]] const std::map<std::string, std::string>& alive() const { return alive_; }
    // On a full member: the full members that only ways through partial ones lead to, in order.
    [[nodiscard]] const std::vector<std::string>& behind_partial() const { return behind_partial_; }
    [[nodiscard]] bool is_complete() const { return is_complete_; }

    // The members that no way through full members leads to, and since when; link_survey::missing.
    // `neighbours` sets them.
    using missing_members = std::map<std::string, instant, std::less<>>;
    [[nodiscard]] const missing_members& missing() const { return missing_; }
    // False if they are the same as before.
    bool note_missing(const std::set<std::string>& names, instant now);

    // Has all neighbours send what they know now. Gives the number of that question. A step has to follow.
    std::uint64_t ask() { return ++asked_; }
    [[nodiscard]] std::uint64_t asked() const { return asked_; }
    [[nodiscard]] bool is_answered(std::uint64_t question) const { return answered_ >= question; }
    void note_answers() { answered_ = asked_; }

private:
    std::map<std::string, known_member, std::less<>> members_;
    std::map<std::string, std::string> alive_;
    std::map<std::string, bool> distant_;
    std::vector<std::string> behind_partial_;
    missing_members missing_;
    bool is_complete_ = false;
    std::uint64_t asked_ = 0;
    std::uint64_t answered_ = 0;
};

} // namespace weft
