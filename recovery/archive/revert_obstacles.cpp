#include "recovery/archive/revert_obstacles.hpp"

#include "base/limits.hpp"
#include "replica/state/object_path.hpp"

#include <algorithm>

namespace weft {

result<void>
revert_obstacles::check(const revert_request& request,
                        const std::function<bool(const std::string&)>& is_removed) const {
    if (!has_wanted_key_) {
        if (!request.change.empty()) return fail(errc::not_found, "that change wrote no such key");
        std::string hint = request.all ? "" : "--prefix takes all keys with that prefix, and ";
        return fail(errc::not_found, "there is no such key, neither now nor at that moment; " +
                                         hint + "--area names another area");
    }
    if (!impossible_.empty() && !request.skip) return refuse_impossible();
    if (!expired_key_.empty() && is_removed(expired_key_)) {
        return fail(errc::not_found,
                    "nothing was written: '" + expired_key_ +
                        "' has expired since. --before CHANGE brings it back as it was");
    }
    if (!doubted_key_.empty()) {
        return fail(errc::not_found,
                    "nothing was written: neither the log nor an archive has all changes "
                    "since then, so an earlier revert of '" +
                        doubted_key_ +
                        "' might count twice. Revert at a member whose log reaches back, or "
                        "go back to a moment, without --change and --deleted");
    }
    return {};
}

result<void> revert_obstacles::refuse_impossible() const {
    constexpr std::size_t shown = 10;
    std::string names;
    for (std::size_t i = 0; i < impossible_.size() && i < shown; ++i)
        names += (i == 0 ? "" : ", ") + impossible_[i];
    if (impossible_.size() > shown)
        names += " and " + std::to_string(impossible_.size() - shown) + " more";
    return fail(errc::wrong_type, "nothing was written: bounded counters, sets and counters that "
                                  "only grow, and undecided conflicts "
                                  "cannot go back: " +
                                      names +
                                      "; --skip leaves them out, or revert other keys or prefixes");
}

bool revert_obstacles::is_of_one_object(const error& why) {
    return why.code == errc::over_limit || why.code == errc::wrong_type ||
           why.code == errc::invalid_argument || why.code == errc::not_found;
}

void revert_obstacles::leave_out(const back_step& step, const error& why) {
    if (!left_out_.emplace(step.path, step.type).second) return;
    impossible_.push_back(to_string(step.type) + " " + shown(path_views(step.path)) + " (" +
                          why.detail + ")");
}

void revert_obstacles::drop_left_out(undo_plan& from) const {
    if (left_out_.empty()) return;
    std::erase_if(from.steps, [this](const back_step& one) {
        return left_out_.contains({one.path, one.type});
    });
}

void revert_obstacles::name_skipped(revert_report& in) const {
    in.skipped = impossible_.size();
    in.skipped_objects = impossible_;
    in.skipped_objects.resize(std::min(impossible_.size(), limits::reverted_keys_listed_max));
}

} // namespace weft
