#pragma once
#include "replica/local_changes.hpp"
#include "replica/sessions.hpp"

#include <optional>

namespace weft {

// Owns the times at which expired objects are looked at. Decides whether this member removes them. Hiding
// them is the history's part, at every member.
//
//   who    the first linked full member by name whose clock is right. Members that do not see each other
//          take turns by their names, so that mostly one removal is written
//   when   limits::expired_kept_ms after the moment, if other clocks confirm the time, and if this member has
//          had for a while all that its peers have: an extension may be among that
class expiry {
public:
    expiry(const replica_options& options, turn& turn, const clocks& clocks, history& history,
           const first_state& first_state, local_changes& changes, const membership& membership,
           const peers& peers, const sessions& sessions);

    // The member removes objects whose moments are up to this one. 0: none.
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
