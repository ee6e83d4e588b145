#pragma once
#include "base/env.hpp"
#include "base/ids.hpp"
#include "clock/hlc.hpp"
#include "recovery/disk/wal.hpp"
#include "replica/types/options.hpp"
#include "replica/types/replica_identity.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

inline constexpr std::string_view identity_file = "identity.weft";
inline constexpr std::string_view fresh_identity_file = "identity.weft.new"; // until it is durable
inline constexpr std::string_view identity_magic = "weft-id\n";
// An identity file of this version is the guard of an encrypted directory: recovery/disk/key_guard.hpp.
inline constexpr std::uint32_t guard_version = 1000;

// The identity of the replica that writes in a directory. Kept in `identity.weft`, docs/internals/formats.md.
struct identity {
    replica_id id{};
    replica_id predecessor{}; // the last incarnation before that wrote, if it is known; else 0
    std::string cluster;      // id
    std::string member;       // name
    std::string region;
    directory_facts where;
    hlc ceiling;                              // no stamp was above it
    sync_policy policy = sync_policy::commit; // in force when the directory was last opened
    std::uint64_t durable = 0; // log position up to which the log was durable when this was written
    std::optional<log_index> base = {};      // as in replica_identity, and so are:
    std::optional<log_index> log_first = {}; // nothing: there is no segment yet
    std::vector<log_index> snapshots = {};
    // The version of the conflict rules at the last start, and the log index since which they apply.
    std::uint64_t rules_version = 0;
    log_index rules_since{};
    replica_id forked{}; // as in replica_identity
    earlier_ids earlier = {};
    // Under `id`, changes that spend rights left the replica only once they were durable. Not so before
    // version 6 of the format.
    bool spent_durably = true;
    std::vector<member_format> formats = {}; // as in replica_identity
    std::vector<std::string> met = {};       // the same
    bool awaits_state = false;
    bool clock_behind = false;
    version_vector unsent = {};
    std::vector<stamped_dot> newest = {};
    bool removed = false;
    bool is_unsent_only_here = false; // as in identity_store::store_last
    bool is_raised = false;           // as in replica_identity

    bool operator==(const identity&) const = default;
};

struct identity_decision {
    bool keep = false;  // else a fresh random id
    std::string reason; // for people
    // The fresh id may spend the stored id's rights on bounded counters. That is safe if nobody else spends
    // them, and all that was spent is known here.
    bool inherits = false;

    bool operator==(const identity_decision&) const = default;
};

// Whether both describe the same directory. Device numbers are compared only where they say something:
// within one boot they tell a disk from its copy.
[[nodiscard]] bool same_directory(const directory_facts& stored, const directory_facts& here);

// Decides whether the replica may keep its id. It may only if every dot of that id that left the replica is
// in its log, and nobody else can have the id. `stored` is what load_identity found; pass nothing if it was
// damaged. Any doubt gives a new id, which is always safe and costs 16 bytes. A log without an identity gives
// a new id too, because a refusal would only make an operator delete more.
[[nodiscard]] identity_decision decide_identity(const std::optional<identity>& stored,
                                                const directory_facts& here, const log_report& log);
// The same for a replica that is opened as `now`, whose name or region may be new.
[[nodiscard]] identity_decision decide_identity(const std::optional<identity>& stored,
                                                const identity& now, const log_report& log);

// The identity that `decision` gives: `stored`'s id with its predecessor, or `fresh`, a number never drawn
// before, with the other fields as they are now. The earlier ids and the ceiling are kept either way.
[[nodiscard]] identity settle_identity(const std::optional<identity>& stored,
                                       const identity_decision& decision, identity now,
                                       replica_id fresh);

// Nothing if there is no identity file. log_damaged, with the remedy, if it is unreadable. If the file is a
// copy of the one that was written (a backup was put back), `where` is empty. wrong_key if it is a guard.
[[nodiscard]] result<std::optional<identity>> load_identity(disk& files);

// The names of the files that the identity lists, but the directory lacks.
[[nodiscard]] result<std::vector<std::string>> missing_files(disk& files, const identity& writer);

// Replaces the identity file at once and durably: written beside it, synced, renamed, directory
// synced. Do this before wal::start.
[[nodiscard]] result<void> store_identity(disk& files, const identity& writer);

// The same without waiting. `done` is called once, on the loop. One call at a time. After an error the file
// holds either the old identity or this one. Keep the returned handle until `done` is called: dropping it
// stops the work, and `done` is then not called.
[[nodiscard]] std::shared_ptr<void> store_identity_later(disk& files, loop& event_loop,
                                                         const identity& writer,
                                                         std::function<void(result<void>)> done);

// As store_identity, with any content. `content` is given the facts of the new file.
[[nodiscard]] result<void>
replace_identity_file(disk& files, const std::function<bytes(const file_stat&)>& content);

// As store_identity, with the readable identity of `from`, in the format that it has there. The new file
// counts as a copy only if the old one did.
[[nodiscard]] result<void> carry_identity(disk& from, disk& to);

} // namespace weft
