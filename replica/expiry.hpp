#pragma once
#include "replica/local_changes.hpp"
#include "replica/sessions.hpp"

#include <optional>

namespace weft {

// Owns the times at which expired objects are looked at. Decides whether this member removes them. Hiding
// them is the history's part, at every member.
//
//   who    of the linked full members whose clocks are right, the first by name. Members that do not see each
//          other wait for different times, by their names, so that usually only one writes the removal
//   when   limits::expired_kept_ms after the expiry. Other clocks must confirm the time. And this member must
//          have had all changes of its peers for a while, because one of them may extend the object's life
class expiry {
public:
    expiry(const replica_options& options, turn& turn, const clocks& clocks, history& history,
           const first_state& first_state, local_changes& changes, const membership& membership,
           const peers& peers, const sessions& sessions);

    // This member removes objects that expired up to this time. 0: it removes none.
    [[nodiscard]] std::int64_t removable_upto_ms(std::uint64_t wall_ms) const;
    // In an area: what the member's core says.
    void follow(std::int64_t removable_upto_ms) { told_upto_ms_ = removable_upto_ms; }

    void tend();
    [[nodiscard]] instant due() const;

private:
    [[nodiscard]] bool has_what_peers_have() const;
    [[nodiscard]] result<void> remove(std::string_view key);

    const replica_options& options_;
    turn& turn_;
    const clocks& clocks_;
    history& history_;
    const first_state& first_state_;
    local_changes& changes_;
    const membership& membership_;
    const peers& peers_;
    const sessions& sessions_;

    std::int64_t told_upto_ms_ = 0;
    instant next_look_;
    bool was_allowed_ = false;                   // at the look before
    std::optional<expiry_index::due_key> after_; // a removal goes on behind this key
};

} // namespace weft
