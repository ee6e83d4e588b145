#pragma once
#include "replica/history/history.hpp"
#include "replica/history/state_transfer.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/step_context.hpp"

#include <map>
#include <memory>
#include <optional>

namespace weft {

class difference_taker;

// Owns the difference that is on its way here, until state_transfer has joined it. Decides whether an offered
// one is taken in place of the log. What has come outlives a break of the link, but not the process.
class differences_in {
public:
    differences_in(const engine_options& options, step_context& step, const history& history,
                   state_transfer& transfer, const peers& peers, sessions& sessions,
                   session_teardown& teardown);

    // Asks for a difference in place of the peer's state. False if it has to be the whole state.
    [[nodiscard]] bool fetch(session& s);
    // What a giver says. It may close the session.
    void on_message(session& s, const difference_message& said);
    // Without `may_take`, what has come is dropped, and offers are declined.
    void tick(bool may_take);
    [[nodiscard]] instant due() const;

    // Whether no other state is to be fetched now.
    [[nodiscard]] bool is_under_way() const;
    [[nodiscard]] std::optional<transfer_status> status() const;

private:
    struct taken {
        replica_id from{};
        std::string peer;
        std::uint64_t number = 0;
        instant moved;
        bytes question; // empty at first if the difference was offered
        std::uint32_t round = 0;
        std::optional<session_id> asked_on = {};
        bytes answer = {};
        std::uint64_t answer_size = 0;
        std::uint64_t all_bytes = 0; // of all answers
        std::shared_ptr<difference_taker> taker = {};
        enum class phase : std::uint8_t { receiving, received, reading, joining };
        phase at = phase::receiving;
    };
    [[nodiscard]] session* giver() const;
    [[nodiscard]] bool is_distrusted(const session& s) const;
    [[nodiscard]] bool needs_log(const session& s) const;
    void answer_offer(session& s, bool may_take);
    void on_part(session& s, const difference_message& part);
    void go_on(session& s);
    void close(session& s, const error& why);
    void end();

    const engine_options& options_;
    step_context& step_;
    const history& history_;
    state_transfer& transfer_;
    const peers& peers_;
    sessions& sessions_;
    session_teardown& teardown_;
    std::optional<taken> one_;
    std::map<replica_id, instant> distrusted_until_; // givers of a bad difference
    std::uint64_t last_number_ = 0;
};

} // namespace weft
