#pragma once
#include "base/env.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/storage/identity_store.hpp"
#include "replica/storage/log.hpp"
#include "replica/storage/mark_store.hpp"
#include "replica/storage/snapshot_store.hpp"
#include "replica/storage/transfer_store.hpp"

#include <functional>
#include <memory>

namespace weft {

class callbacks;

// Everything outside the core that a running replica uses. The references are borrowed for the driver's
// lifetime.
struct driver_parts {
    env environment;
    std::shared_ptr<void> environment_owner = {}; // of what `environment` borrows, in a named area
    std::shared_ptr<callbacks> calls = {};        // all areas of a member share them
    std::unique_ptr<directory_lock> lock = {};
    std::unique_ptr<run_log> log = {};
    std::unique_ptr<snapshot_store> snapshots = {};
    std::unique_ptr<transfer_store> transfers = {};
    std::unique_ptr<audit_trail> audits = {};
    std::unique_ptr<identity_store> identities = {};
    std::unique_ptr<mark_store> marks = {};
    const lazy_check* other_files = nullptr; // of the member, which a start has not read either
    bool disk_full = false; // the identity is not stored yet for lack of space: nothing is written
    // Called once, on the loop, when the log can no longer be trusted. Nothing more is acknowledged.
    std::function<void(const error&)> on_fatal = {};
};

} // namespace weft
