#include "server/redis/scores.hpp"

namespace weft {

score_order order_at(redis_database& in, std::string_view key) {
    return in.find_as(key, redis_type::zset) == nullptr ? score_order()
                                                        : in.state().objects.order_of(key);
}

void answer_members(redis_reply_writer& out, const scored_members& all, bool with_scores) {
    std::size_t width = with_scores ? 2 : 1;
    out.elements(all.size(), width);
    for (const score_order::entry& one : all) {
        out.element(width);
        out.name(one.member());
        if (with_scores) out.real(one.score);
    }
}

void remove_scored(redis_database& in, std::string_view key, const scored_members& all) {
    for (const score_order::entry& one : all)
        in.apply({key, one.name.name()}, {type_kind::lww_register}, action::remove);
    in.tidy(key);
}

void store_scored(redis_call& c, std::string_view key, const scored_members& all) {
    (void)c.db().remove(key);
    for (const score_order::entry& one : all)
        c.db().apply({key, one.name.name()}, {type_kind::lww_register}, action::write,
                     one.score + 0.0); // Redis keeps no -0
    c.out.count(all.size());
}

} // namespace weft
