#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace weft {

class keyspace;

// What an access token allows over HTTP. `read`: reading. `write`: also writing objects and settling
// conflicts. `operate`: everything.
enum class access_role : std::uint8_t { read, write, operate };
[[nodiscard]] std::string_view to_string(access_role role);
// Reads what to_string writes. Nothing for any other text.
[[nodiscard]] std::optional<access_role> parse_access_role(std::string_view name);

// A token that gives other machines access to the nodes of a cluster. All members accept it. They keep only
// its hash, so none of them can show the token.
struct access_token {
    std::string name; // revoke_access_token takes this name
    access_role role{};
    std::string prefix; // if not empty, access is limited to keys with this prefix
    std::uint64_t made_ms = 0;
    std::string made_at; // the member at which the token was made
    bool paused = false; // after a restore: it gives no access before replica::resume_access_tokens

    bool operator==(const access_token&) const = default;
};

// The access token with that hash. Nothing if it is unknown here, or was revoked. This knows no pause:
// servers ask replica::check_access_token.
[[nodiscard]] std::optional<access_token> find_access_token(const keyspace& state,
                                                            std::string_view hash);

} // namespace weft
