#pragma once
#include "replica/types/replica_identity.hpp"

#include <functional>

namespace weft {

// Stores the replica's identity on its disk. recovery/open_replica implements it. Loop thread only.
class identity_store {
public:
    virtual ~identity_store() = default;

    // Replaces the stored identity, durably. `done` is called once, on the loop. One call at a time. After an
    // error the old or the new identity is there. After disk_full the call may be repeated.
    virtual void store_later(const replica_identity& who,
                             std::function<void(result<void>)> done) = 0;
    // The same, but blocks. A store_later that is in progress is given up, and its `done` is not called.
    [[nodiscard]] virtual result<void> store(const replica_identity& who) = 0;
    // The same at a clean stop, with own_ids::is_unsent_only_here. No other identity states that, so a backup
    // need not wait for one that takes it back.
    [[nodiscard]] virtual result<void> store_last(const replica_identity& who,
                                                  bool /*is_unsent_only_here*/) {
        return store(who);
    }
};

} // namespace weft
