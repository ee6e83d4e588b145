#pragma once
#include "crdt/sequence/edits_again.hpp"
#include "replica/afresh/void_order.hpp"
#include "replica/history/history.hpp"
#include "replica/history/local_changes.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/reset.hpp"

#include <map>
#include <set>
#include <vector>

namespace weft {

// Owns nothing. Writes void changes again, as new changes: each whole or not at all, and each once, because
// the new change notes the old one (afresh/fork_notes.hpp).
//
// Later work of others stays, as in a merge: a register keeps the later of two writes, and a remove takes
// nothing that its writer had not seen. A change is refused if it cannot be written so, or if it breaks a
// limit now, as one does that spends rights on a bounded counter. A change waits for the void changes of
// other members that it has seen in its keys, so that they keep their order.
//
// A change keeps its stamp while the new replica id has written nothing else, so that a later write of a
// member that is away still wins. Otherwise the `arbiter` reports each such write that loses.
class rejoin_replay {
public:
    rejoin_replay(const engine_options& options, const own_ids& ids, history& history,
                  local_changes& changes);

    struct outcome {
        std::uint64_t written = 0;
        std::uint64_t waiting = 0; // for changes of other members; `write_own` tries them again
        bool left_own = false;     // some change of this member was not written
    };
    // Writes the changes of this member that are proved to be void. Notes in `all` which were refused.
    outcome write_own(set_aside& all, std::uint64_t wall_ms);
    // Writes these changes, of any member. Their removes take what is there now.
    outcome retry(set_aside& all, const std::set<dot>& which, std::uint64_t wall_ms);
    // The changes that nobody has written again or dropped, and that have not arrived after all. A device
    // lists only its own.
    [[nodiscard]] std::vector<void_change> listed(const set_aside& all);

private:
    // By key: the expiry that the void changes gave it last.
    using last_moments = std::map<std::string, std::int64_t, std::less<>>;
    struct attempt { // at one change
        const set_aside& all;
        const old_change& old;
        const last_moments& moments;
        const void_order& order;
        const version_vector& arrived;
        const item_clocks& first_clocks; // of the items that are still void
        dot first;                       // of the new change
        bool is_retry = false;
    };
    outcome write_some(set_aside& all, const std::set<dot>* which, std::uint64_t wall_ms);
    [[nodiscard]] version_vector arrived(const set_aside& all) const;
    [[nodiscard]] bool may_keep(hlc stamp) const;
    [[nodiscard]] result<void> write_again(const attempt& at);
    [[nodiscard]] bool was_seen(const attempt& at, std::string_view key, dot operation) const;
    [[nodiscard]] result<bool> may_replace(const attempt& at, const operation& op,
                                           const object* there) const;
    [[nodiscard]] result<void> apply_again(const attempt& at, std::size_t index);
    [[nodiscard]] result<void> expire_again(const attempt& at, const operation& op);
    [[nodiscard]] std::int64_t moment_again(const attempt& at, std::string_view key,
                                            std::int64_t moment_ms) const;
    [[nodiscard]] result<void> apply_reserved(const attempt& at, const operation& op);
    [[nodiscard]] result<void> edit_again(const attempt& at, std::size_t index, operation& again);
    [[nodiscard]] edits_again edits_at(const attempt& at, const std::string& where);

    const engine_options& options_;
    const own_ids& ids_;
    history& history_;
    local_changes& changes_;
    stamped_dot newest_; // the end of the change that was written last
};

} // namespace weft
