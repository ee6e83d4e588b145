#pragma once
#if __cplusplus < 202002L
#error "weft needs C++20 or later: compile with -std=c++20"
#else

// All of weft that an application uses: replicas with everything around them, and the replicated types as
// plain values.
// IWYU pragma: begin_exports
#include "base/bytes.hpp"
#include "base/duration.hpp"
#include "base/env.hpp"
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"
#include "clock/causal_context.hpp"
#include "clock/dot.hpp"
#include "clock/hlc.hpp"
#include "clock/version_vector.hpp"
#include "crdt/grow.hpp"
#include "crdt/map.hpp"
#include "crdt/object.hpp"
#include "crdt/text.hpp"
#include "crdt/value.hpp"
#include "find/collection.hpp"
#include "find/sql.hpp"
#include "find/tree.hpp"
#include "find/typed_rules.hpp"
#include "find/yjs.hpp"
#include "health/health.hpp"
#include "include/weft/version.hpp"
#include "recovery/attach.hpp"
#include "recovery/fail_over.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/rekey.hpp"
#include "replica/api/area_move.hpp"
#include "replica/api/compact.hpp"
#include "replica/api/named_job.hpp"
#include "replica/api/replica.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/api/rules_in_force.hpp"
#include "replica/api/scoped_subscription.hpp"
#include "replica/api/verification.hpp"
#include "replica/undo/undo_stack.hpp"
// IWYU pragma: end_exports
#endif
