#include "replica/state/rights.hpp"

#include <algorithm>
#include <set>

namespace weft {

void own_rights::start(replica_id self, earlier_ids before, std::span<const replica_id> wrote) {
    self_ = self;
    std::set<replica_id> known(before.ids.begin(), before.ids.end());
    earlier_ = {};
    for (replica_id id : wrote) {
        if (id != self && !known.contains(id)) earlier_.ids.push_back(id);
    }
    earlier_.unclaimed = earlier_.ids.size() + before.unclaimed;
    earlier_.ids.insert(earlier_.ids.end(), before.ids.begin(), before.ids.end());
    sort();
}

void own_rights::renew(replica_id self) {
    earlier_.add(self_, false);
    self_ = self;
    sort();
}

bool own_rights::lose() {
    if (earlier_.unclaimed == earlier_.ids.size()) return false;
    earlier_.unclaimed = earlier_.ids.size();
    sort();
    return true;
}

void own_rights::claim(std::vector<replica_id> ids) {
    earlier_ = {std::move(ids), 0};
    sort();
}

bool own_rights::spends(replica_id which) const {
    return std::binary_search(spendable_.begin(), spendable_.end(), which);
}

void own_rights::sort() {
    auto claimed = earlier_.ids.begin() + static_cast<std::ptrdiff_t>(earlier_.unclaimed);
    unclaimed_.assign(earlier_.ids.begin(), claimed);
    spendable_.assign(claimed, earlier_.ids.end());
    spendable_.push_back(self_);
    std::sort(unclaimed_.begin(), unclaimed_.end());
    std::sort(spendable_.begin(), spendable_.end());
}

std::span<const replica_id> own_rights::spendable() const { return spendable_; }
std::span<const replica_id> own_rights::unclaimed() const { return unclaimed_; }

void earlier_ids::add(replica_id before, bool inherits) {
    ids.push_back(before);
    if (!inherits) unclaimed = ids.size();
}

} // namespace weft
