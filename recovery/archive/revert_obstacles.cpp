#include "recovery/archive/revert_obstacles.hpp"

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
    if (!impossible_.empty()) return refuse_impossible();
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
    return fail(errc::wrong_type,
                "nothing was written: bounded counters, and sets and counters that only grow, "
                "cannot go back: " +
                    names + "; revert other keys or prefixes");
}

} // namespace weft
