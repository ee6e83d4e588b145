#pragma once
#include "replica/history/durability.hpp"
#include "replica/history/history.hpp"
#include "replica/history/own_ids.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <memory>

namespace weft {

class difference_giver;

// Owns the differences that peers get, and `session_state::difference`. Decides when a peer is offered one
// in place of the log. A difference outlives a break of the link.
class differences_out {
public:
    differences_out(const engine_options& options, step_context& step, own_ids& ids,
                    durability& durability, const history& history, sessions& sessions);

    // bad_message for what no taker asks.
    [[nodiscard]] result<void> on_ask(session& s, const difference_message& asked);
    // The peer needs that difference no more, or declines it.
    void on_end(session& s, const difference_message& said);
    // The peer gets no difference now. If it waits for one, it is told so.
    void cancel(session& s);
    // Whether `serve` may have work.
    [[nodiscard]] bool concerns(const session& s) const {
        return all_.contains(s.their_id) || may_replace_log(s);
    }
    // Call it before the session sends runs.
    void serve(session& s);
    void drop_old();
    [[nodiscard]] instant due() const;
    // Whether one has a link, or had one a moment ago.
    [[nodiscard]] bool is_under_way() const;

private:
    struct given {
        std::uint64_t number = 0;
        version_vector taker_has;
        std::uint64_t log_bytes = 0; // that it replaces; 0 in place of a whole state
        instant used;                // when it last moved
        std::shared_ptr<difference_giver> giver = {}; // null while it waits for its turn
        bool is_judged = false;                       // the first answer was found small enough
        std::uint32_t round = 0;
        std::optional<session_id> offered_on = {};
        std::optional<session_id> asked_on = {};
        std::uint64_t next = 0; // byte of the answer
    };
    [[nodiscard]] bool is_thrifty(const session& s) const;
    [[nodiscard]] bool may_replace_log(const session& s) const;
    void consider(session& s);
    void begin(given& one);
    [[nodiscard]] bool judge(session& s, given& one);
    void send_parts(session& s, given& one);
    void end(session& s, std::optional<difference_message::step> told);

    const engine_options& options_;
    step_context& step_;
    own_ids& ids_;
    durability& durability_;
    const history& history_;
    sessions& sessions_;
    std::map<replica_id, given> all_; // by taker
    std::uint64_t last_number_ = 0;
};

} // namespace weft
