#pragma once
#include "replica/state/keyspace.hpp"

#include <string>
#include <string_view>

// A restored state may lack the revocations of access tokens. So a restore leaves a pause for its tokens, as
// it does for devices (device_pause.hpp). docs/internals/formats.md, "Devices".
namespace weft {

// A restore writes the pause into this file. The member's first start moves it into the common area.
inline constexpr std::string_view token_pause_file = "token-pause.weft";
// The map of these pauses, below `access_key`.
inline constexpr std::string_view paused_tokens_field = "paused_tokens";

[[nodiscard]] std::size_t count_access_tokens(const keyspace& state);
// The lines that a pause needs beside text_of_pause, so that it covers all access tokens of that state.
[[nodiscard]] std::string lines_covering_tokens(const keyspace& state, bool replaces);
// The pause is for the access tokens that these operations have written.
[[nodiscard]] version_vector tokens_of_pause(std::string_view pause);
// In the pause of a restore that replaces a member. Such a pause can end by itself.
inline constexpr std::string_view line_of_replacement = "replaces 1\n";

} // namespace weft
