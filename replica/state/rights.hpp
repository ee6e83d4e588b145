#pragma once
#include "base/env.hpp"
#include "base/result.hpp"
#include "replica/types/replica_identity.hpp"

#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The replica ids whose rights on bounded counters a replica spends: its current id, and its earlier ids.
// Their rights are added up at each spending, and no right is moved. So rights that are on their way to an
// earlier id count once they arrive, and many restarts in a row are the same as one.
//
// Two replicas that spend the rights of one id would sell a thing twice. So an earlier id is *unclaimed* if
// another copy of the directory may be in use, or if the end of the log, with what it spent, was lost.
class own_rights {
public:
    // `wrote` are the earlier ids that the log names. If an older release wrote the identity, `before` may
    // lack some of them; those are unclaimed.
    void start(replica_id self, earlier_ids before, std::span<const replica_id> wrote);
    // The running replica takes a new id, because its history turned out to differ from what it assumed.
    void renew(replica_id self);
    // All ids before become unclaimed. False if there was nothing to lose.
    bool lose();
    // From here on `ids`, which are sorted, are the ids before, and none is unclaimed.
    void claim(std::vector<replica_id> ids);

    // The earlier ids, as the identity stores them.
    [[nodiscard]] const earlier_ids& earlier() const { return earlier_; }
    // Both are sorted. `spendable` includes the current id.
    [[nodiscard]] std::span<const replica_id> spendable() const;
    // The earlier ids whose rights must be claimed before they are spent. Sorted.
    [[nodiscard]] std::span<const replica_id> unclaimed() const;
    // Whether that id is among `spendable`.
    [[nodiscard]] bool spends(replica_id which) const;

private:
    void sort();

    replica_id self_{};
    earlier_ids earlier_;
    std::vector<replica_id> spendable_;
    std::vector<replica_id> unclaimed_;
};

} // namespace weft
