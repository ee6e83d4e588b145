#pragma once
#include "base/result.hpp"
#include "recovery/archive/revert.hpp"
#include "replica/history/undo_plan.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// Collects the reasons for which a revert must be refused while its keys are compared, and chooses the error.
// For a revert that skips, it knows which objects are left out.
class revert_obstacles {
public:
    // A key that the request names exists, now or at the moment.
    void note_wanted_key() { has_wanted_key_ = true; }
    // Objects whose types cannot go back.
    void note_impossible(const std::vector<std::string>& names) {
        impossible_.insert(impossible_.end(), names.begin(), names.end());
    }
    // A key that the undone change let expire.
    void note_expired(const std::string& key) { expired_key_ = key; }
    // A key whose steps an earlier revert may have made already.
    void note_doubted(const std::string& key) { doubted_key_ = key; }

    // `is_removed` says whether an expired key is gone, and not only hidden.
    [[nodiscard]] result<void>
    check(const revert_request& request,
          const std::function<bool(const std::string&)>& is_removed) const;

    // Whether a step that fails in this way would fail again, while other steps may succeed.
    [[nodiscard]] static bool is_of_one_object(const error& why);
    // The object of that step stays as it is.
    void leave_out(const back_step& step, const error& why);
    void drop_left_out(undo_plan& from) const;
    void name_skipped(revert_report& in) const;

private:
    [[nodiscard]] result<void> refuse_impossible() const;

    bool has_wanted_key_ = false;
    std::vector<std::string> impossible_;
    std::string expired_key_;
    std::string doubted_key_;
    std::set<std::pair<std::vector<std::string>, type_id>> left_out_;
};

} // namespace weft
