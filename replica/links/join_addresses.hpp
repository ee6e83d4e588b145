#pragma once
#include "replica/links/membership.hpp"
#include "replica/links/peer_table.hpp"
#include "replica/types/engine_options.hpp"

#include <string>
#include <vector>

// An address to join by has an entry of its own in the peer table, which never stands for a member: behind a
// proxy it is not the address that the list has, and it may lead to another member each time. A link that it
// brings goes to that member's entry.
namespace weft {

// Decides which of these addresses are dialed. `alone`: no link is open.
void choose_join_addresses(peer_table& all, const catalogue& listed, line_kind line, bool alone,
                           instant now);

// As in replica_status.
[[nodiscard]] std::vector<std::string> join_warnings(const peer_table& all,
                                                     const membership& members,
                                                     const engine_options& options,
                                                     bool awaits_state);

} // namespace weft
