#pragma once
#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "recovery/archive/archive_reader.hpp"
#include "replica/state/operation_checks.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace weft {

// Finds the changes that came after an undone change, and did not know of it. They belong to the state
// without that change, just as if they had come first. Changes are given in the order of a log.
class concurrent_changes {
public:
    // `before` is the moment just before the change.
    explicit concurrent_changes(const moment& before) : undone_(before.change), upto_(before.upto) {
        WEFT_CHECK(undone_ != nullptr);
    }

    void note(replica_id origin, const change_view& change) {
        const bool is_undone = dot{origin, change.end - 1} == undone_->last;
        auto is_there = [this](const auto& e) { return upto_.covers({e.replica, e.counter}); };
        if (!is_undone) {
            if (change.first != upto_.at(origin) + 1) return;
            if (!std::ranges::all_of(change.dependencies, is_there)) {
                ended_.insert(origin);
                return;
            }
            upto_.advance(origin, change.end - 1);
        }
        for (const operation& op : change.operations) {
            if (is_reserved(op.path.front()) || !undone_->keys.contains(op.path.front())) continue;
            if (is_undone && adds_state(op.what)) undoes_write_ = true;
            if (!is_undone) others_delete_[std::string(op.path.front())] = !adds_state(op.what);
        }
    }

    // Nothing if they do not matter. If two members have deleted the same, undoing one deletion is meant to
    // bring it back.
    [[nodiscard]] std::optional<version_vector> upto() const {
        const bool matter = std::ranges::any_of(
            others_delete_, [this](const auto& e) { return undoes_write_ || !e.second; });
        return matter ? std::optional(upto_) : std::nullopt;
    }

    // The origins in `all` whose next change was never given, so that it may be a concurrent one, too.
    [[nodiscard]] std::vector<replica_id> unread(const version_vector& all) const {
        std::vector<replica_id> out;
        for (const auto& e : all.entries()) {
            if (e.counter > upto_.at(e.replica) && e.replica != undone_->last.replica &&
                !ended_.contains(e.replica))
                out.push_back(e.replica);
        }
        return out;
    }

private:
    std::shared_ptr<const named_change> undone_;
    version_vector upto_;
    std::set<replica_id> ended_; // origins whose next change builds on one that is not concurrent
    bool undoes_write_ = false;
    std::map<std::string, bool>
        others_delete_; // by shared key: whether their last operation takes away
};

} // namespace weft
