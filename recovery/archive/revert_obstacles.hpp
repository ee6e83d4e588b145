#pragma once
#include "base/result.hpp"
#include "recovery/archive/revert.hpp"

#include <functional>
#include <string>
#include <vector>

namespace weft {

// Collects the reasons for which a revert must be refused while its keys are compared, and chooses the error.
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

private:
    [[nodiscard]] result<void> refuse_impossible() const;

    bool has_wanted_key_ = false;
    std::vector<std::string> impossible_;
    std::string expired_key_;
    std::string doubted_key_;
};

} // namespace weft
