#pragma once
#include "replica/history/reverts.hpp"
#include "replica/history/undo_plan.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// Finds in the log the undos that have made some of a revert's increments and insertions already. An undo has
// no mark, so it is known by its writer and by what it writes: the opposite increment, or deleted content.
class rival_undos {
public:
    // Both must outlive this. `keys` are those whose steps add up.
    rival_undos(const std::set<std::string, std::less<>>& keys, const revert_record& of)
        : keys_(keys), revert_(of) {}

    // Takes each change behind the revert's moment, in the order of the log.
    void note(const std::string& member, replica_id origin, const change_view& change);
    // The devices that have written the keys.
    [[nodiscard]] std::vector<std::string> devices() const {
        return {devices_.begin(), devices_.end()};
    }
    // `outdated` if a step was made already. `plan` adds the steps of one key.
    [[nodiscard]] result<void>
    check(const std::function<void(const std::string& key, undo_plan&)>& plan) const;

private:
    // An increment or insertion that stays.
    struct suspect {
        std::string member;
        dot change;
        back_step what;
        bool is_opposite = false; // of an increment that is taken back
    };
    void note_staying(const std::string& member, dot change, const operation& op);

    const std::set<std::string, std::less<>>& keys_;
    const revert_record& revert_;
    // What the revert takes back, by writer: increments, and the keys of which something was deleted.
    std::set<std::tuple<replica_id, std::vector<std::string>, double>> increments_;
    std::set<std::pair<replica_id, std::string>> deletions_;
    std::map<std::string, std::vector<suspect>, std::less<>> suspects_; // by key
    std::set<std::string> devices_;
};

} // namespace weft
