#pragma once
#include "replica/history/reverts.hpp"
#include "replica/history/undo_plan.hpp"
#include "replica/state/state_image.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace weft {

// Finds in the log and the archive the undos that have made some of a revert's increments and insertions
// already. An undo has no mark, so it is known by its writer and by what it writes: the opposite increment,
// or deleted content.
class rival_undos {
public:
    using key_set = std::set<std::string, std::less<>>;

    rival_undos() = default;
    rival_undos(key_filter wanted, const revert_record& of)
        : wanted_(std::move(wanted)), begun_at_(of.begun_at()), only_deleted_(of.deleted) {}

    // Takes the changes behind the revert's moment, in the order of a log. It skips those that it has had.
    void note(replica_id origin, const change_view& change);
    // Who has written one of those keys.
    [[nodiscard]] std::set<replica_id> writers_of(const key_set& keys) const;
    // `outdated` if a step of one of those keys was made already. `plan` adds the steps of one key.
    [[nodiscard]] result<void>
    check(const key_set& keys,
          const std::function<void(const std::string& key, undo_plan&)>& plan) const;

private:
    // An increment or insertion that stays.
    struct suspect {
        dot change;
        back_step what;
        bool is_opposite = false; // of an increment that is taken back
    };
    void note_staying(dot change, const operation& op);

    key_filter wanted_;
    version_vector begun_at_;
    bool only_deleted_ = false;
    version_vector noted_;
    // What the revert takes back, by writer: increments, and the keys of which something was deleted.
    std::set<std::tuple<replica_id, std::vector<std::string>, double>> increments_;
    std::set<std::pair<replica_id, std::string>> deletions_;
    std::map<std::string, std::vector<suspect>, std::less<>> suspects_; // by key
    std::set<std::pair<replica_id, std::string>> written_;
};

} // namespace weft
