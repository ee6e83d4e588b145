#include "replica/primary/token_proofs.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace weft {

void token_proofs::begin(confirm_called& call, bool serves) {
    caller fresh{call.fencing_token, context_.now().after_ms(call.timeout_ms),
                 std::move(call.callback)};
    if (callers_.size() >= limits::waiters_max)
        return context_.reply(
            std::move(fresh.callback),
            fail(errc::over_limit, "too many callers wait for a confirmation already"));
    if (auto over = outcome_of(fresh, serves))
        return context_.reply(std::move(fresh.callback), *over);
    fresh.wait = context_.await_most_of(raft_.state().newest.voters, fresh.until);
    callers_.push_back(std::move(fresh));
}

void token_proofs::on_answer(const member_awaited& answer) {
    const auto found = std::ranges::find(callers_, answer.number, &caller::wait);
    if (found == callers_.end()) return;
    found->stored_at = answer.outcome.map([this] { return context_.now(); });
    raft_.beat_soon(context_.now());
}

std::optional<result<void>> token_proofs::outcome_of(const caller& one, bool serves) const {
    if (!serves || one.fencing_token != raft_.state().term) {
        return fail(errc::stale_token,
                    "this member is not the primary with fencing token " +
                        std::to_string(one.fencing_token) +
                        ". What it has written stays, but the next primary may act without it");
    }
    if (one.stored_at && !*one.stored_at) return fail(one.stored_at->error());
    if (one.stored_at && raft_.majority_heard() >= **one.stored_at) return result<void>();
    if (context_.now() < one.until) return std::nullopt;
    return fail(errc::timed_out,
                "a majority of the voters has not confirmed this primary and its changes in time: "
                "'weft primary' shows who is reachable");
}

void token_proofs::answer_due(bool serves) {
    std::erase_if(callers_, [&](caller& one) {
        auto outcome = outcome_of(one, serves);
        if (outcome) context_.reply(std::move(one.callback), std::move(*outcome));
        return outcome.has_value();
    });
}

void token_proofs::close() {
    for (caller& one : std::exchange(callers_, {})) context_.reply_closed(std::move(one.callback));
}

instant token_proofs::deadline() const {
    instant out = instant::never();
    for (const caller& one : callers_) out = std::min(out, one.until);
    return out;
}

} // namespace weft
