#pragma once
#include "base/result.hpp"
#include "replica/types/reset.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

// Why a replica replaces its history by that of another member, the giver, and what each reason allows.
namespace weft {

enum class reset_kind : std::uint8_t {
    own_fork, // a link has shown a fork of the replica's own id. Nobody has asked
    ordered,  // an operator of a member, or a verdict, says that the giver's history stays
    given_up, // a device's user has asked
    healing,  // a device has changes that the cluster has lost. Nobody has asked
};

struct reset_rules {
    // Which changes become void.
    enum class voiding : std::uint8_t {
        unsent_fork, // those behind a fork, and only if all are this replica's and none has left it
        any_fork,    // those behind a fork, of any writer
        all_lacked,  // also all others that the giver lacks
    };
    // What becomes of this replica's own void changes. Those that may count twice are always listed.
    enum class own_changes : std::uint8_t {
        written_again,
        listed, // unless reset_options::write_again is set
    };
    // When operations may be lost, because they are here only as state or a device does not keep them.
    enum class losing : std::uint8_t {
        never,
        if_accepted,   // by reset_options
        by_heal_check, // heal_check.hpp decides, and the attempt is rehearsed on a copy
    };

    voiding voids;
    own_changes own;
    losing loses;
};

[[nodiscard]] constexpr reset_rules rules_of(reset_kind kind) {
    using enum reset_rules::voiding;
    using enum reset_rules::own_changes;
    using enum reset_rules::losing;
    constexpr std::array<reset_rules, 4> table{{
        {unsent_fork, written_again, never},        // own_fork
        {any_fork, written_again, if_accepted},     // ordered
        {all_lacked, listed, if_accepted},          // given_up
        {all_lacked, written_again, by_heal_check}, // healing
    }};
    return table.at(static_cast<std::size_t>(kind));
}

// outdated, with the remedy, if the reset would lose operations that it may not. For kinds that heal_check
// does not judge.
[[nodiscard]] result<void> check_loss(reset_kind kind, const reset_options& asked,
                                      const reset_summary& found, std::string_view area);

} // namespace weft
