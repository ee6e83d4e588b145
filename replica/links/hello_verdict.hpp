#pragma once
#include "replica/links/session.hpp"

#include <optional>
#include <string>
#include <string_view>

// Whether a peer's Hello is in order, and which of two links with one member stays. Pure functions;
// `handshake` acts on what they say.
namespace weft {

inline constexpr std::uint16_t protocol_version = 1;

// The replica to which a Hello is said.
struct greeted_replica {
    std::string_view cluster;
    std::uint64_t cluster_id = 0; // 0 while there is no list of members
    std::string_view name;
    replica_id id{};
    std::uint64_t nonce = 0; // of its process
    const version_vector& applied;
    bool named_the_peer = false; // an operator gave the link's URL as a peer, or it is a cofounder
};

struct hello_verdict {
    std::optional<error> refused = {};
    bool is_own = false; // the link leads back to this process
};

// `s` is the session on which the Hello came.
[[nodiscard]] hello_verdict judge_hello(const hello_message& hello, const session& s,
                                        const greeted_replica& here);

// The format level that the sender of a Hello states for itself. incompatible, with the remedy, if it states
// none, or one below peer_level_min. The Hello of a detour has no levels.
[[nodiscard]] result<std::uint32_t> level_of_peer(const hello_message& hello);

// How a link on which a Hello came stands to an older link that is open.
enum class two_links : std::uint8_t {
    // They lead to two live replicas with one name, which would replace each other for ever.
    // Each side dialed one link. The link that the lower id dialed stays, so both sides decide alike.
    unrelated, // they lead to different members
    name_taken,
    second_url, // this side dialed one process by two URLs
    older_stays,
    newer_stays, // also where one side dialed both, or the member was restarted
};

// `older_lives`: the older link was heard a moment ago.
[[nodiscard]] two_links judge_links(const hello_message& hello, const session& newer,
                                    const session& older, bool older_lives, replica_id own_id);

// The refusal of two live replicas with one id. `names` says who they are.
[[nodiscard]] error two_with_one_id(replica_id id, const std::string& names);

} // namespace weft
