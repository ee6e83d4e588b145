#pragma once
#include "crdt/score_order.hpp"
#include "server/redis/call.hpp"

#include <vector>

// What the commands for sorted sets share.
namespace weft {

using scored_members = std::vector<score_order::entry>;

// Empty if the key is not there.
[[nodiscard]] score_order order_at(redis_database& in, std::string_view key);
// Answers the members, with or without their scores.
void answer_members(redis_reply_writer& out, const scored_members& all, bool with_scores);
void remove_scored(redis_database& in, std::string_view key, const scored_members& all);
// Replaces whatever the key holds with these members, and answers their number.
void store_scored(redis_call& c, std::string_view key, const scored_members& all);

} // namespace weft
