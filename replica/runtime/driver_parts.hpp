#pragma once
#include "base/env.hpp"
#include "replica/areas/area_ties.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/storage/identity_store.hpp"
#include "replica/storage/log.hpp"
#include "replica/storage/mark_store.hpp"
#include "replica/storage/snapshot_store.hpp"
#include "replica/storage/transfer_store.hpp"
#include "replica/storage/vote_store.hpp"
#include "transport/registry.hpp"

#include <functional>
#include <memory>

namespace weft {

struct archive_environment; // recovery/archive/archiver.hpp
class mender;               // replica/resets/mender.hpp

// Everything outside the core that a running replica uses. The references are borrowed for the driver's
// lifetime.
struct driver_parts {
    env environment;
    transport_registry& transports;
    std::unique_ptr<area_ties> ties;
    std::unique_ptr<directory_lock> lock = {};
    std::unique_ptr<run_log> log = {};
    std::unique_ptr<snapshot_store> snapshots = {};
    std::unique_ptr<transfer_store> transfers = {};
    std::unique_ptr<audit_trail> audits = {};
    std::unique_ptr<identity_store> identities = {};
    std::unique_ptr<mark_store> marks = {};
    std::unique_ptr<vote_store> votes = {};
    hard_state voted = {};  // the content of the vote file
    bool disk_full = false; // the identity is not stored yet for lack of space: nothing is written
    // Called once, on the loop, when the log can no longer be trusted: nothing more is acknowledged, and
    // the process should stop.
    std::function<void(const error&)> on_fatal = {};
    std::shared_ptr<const archive_environment> archive = {};
    std::shared_ptr<mender> mends = {}; // set by mender::begin
};

} // namespace weft
