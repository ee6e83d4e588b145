#include "replica/links/state_exchange.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

// After a link has come up, its peer's log gets this long to bring what we lack. Only then is a state
// fetched.
constexpr std::int64_t others_first_ms = 3'000;

} // namespace

state_exchange::state_exchange(step_context& step, const durability& durability,
                               const history& history, state_transfer& transfer, sessions& sessions,
                               interests& interests, digests& digests, acks& acks,
                               const forks& forks, receiver& receiver, session_teardown& teardown,
                               differences_in& differences_in, state_giver& giver)
    : step_(step), durability_(durability), history_(history), transfer_(transfer),
      sessions_(sessions), interests_(interests), digests_(digests), acks_(acks), forks_(forks),
      receiver_(receiver), teardown_(teardown), differences_in_(differences_in), giver_(giver) {}

void state_exchange::want_state() {
    if (forks_.mends()) return;
    transfer_.drop_needless([this](replica_id from) { return state_is_needless(from); });
    if (!transfer_.may_fetch() || differences_in_.is_under_way()) return;
    const auto& incoming = transfer_.incoming();
    bool moves = incoming && step_.now.ms_since(incoming->moved) < limits::transfer_stall_ms;
    if (moves && incoming->from && sessions_.find(*incoming->from) != nullptr) return;
    bool wanted = std::any_of(sessions_.begin(), sessions_.end(),
                              [](const auto& e) { return e.second.state.below_floor; });
    session* s = wanted ? state_source() : nullptr;
    if (s == nullptr) return;
    // The peer whose link was just cut may be back soon. That is worth a wait, for some of its state is here.
    if (moves && incoming->staged > 0 && incoming->what.from != s->their_id) return;
    if (!differences_in_.fetch(*s)) transfer_.fetch(s->id, s->their_id, s->name);
}

// The session to fetch a state from: the peer whose bytes are here already, else one that has not just
// stalled. Null: nobody, for now.
session* state_exchange::state_source() {
    const auto& incoming = transfer_.incoming();
    session* best = nullptr;
    for (auto& [id, s] : sessions_) {
        if (!s.open || step_.now < s.state.bad_state_until) continue;
        if (s.stands_still()) continue;
        if (!s.state.below_floor) {
            // This peer's log still reaches us, and may bring all that we lack.
            bool brings = !s.blocked && !history_.applied().covers(s.their_applied);
            if (brings && step_.now.ms_since(s.opened) < others_first_ms) return nullptr;
            continue;
        }
        bool stalled = incoming && incoming->from == id && step_.now >= s.flow.backlog_until;
        bool begun = incoming && incoming->what.from == s.their_id && !stalled;
        if (begun) return &s;
        if (best == nullptr || (incoming && incoming->from == best->id)) best = &s;
    }
    return best;
}

// Whether the peer whose state is being fetched can send its log after all.
bool state_exchange::state_is_needless(replica_id from) const {
    return std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& e) {
        const session& s = e.second;
        return s.open && !s.state.below_floor && s.their_id == from;
    });
}

void state_exchange::on_refused(session& s, std::int64_t for_ms) {
    s.state.bad_state_until = std::max(s.state.bad_state_until, step_.now.after_ms(for_ms));
    transfer_.on_refused(s.id);
}

void state_exchange::blame(const std::optional<state_transfer::blame>& fault) {
    session* s = fault ? sessions_.find(fault->callback) : nullptr;
    if (s == nullptr) return;
    s->state.bad_state_until = step_.now.after_ms(limits::bad_state_ms);
    sessions_.block(*s, fault->why);
}

void state_exchange::tick() {
    join_what_came();
    differences_in_.tick(!forks_.mends() && !durability_.disk_full());
    giver_.drop_old_differences();
    for (auto& [id, s] : sessions_) giver_.serve_difference(s);
}

void state_exchange::on_difference(session& s, const difference_message& said) {
    if (said.what >= difference_message::step::offer) return differences_in_.on_message(s, said);
    if (auto taken = giver_.on_difference(s, said); !taken)
        teardown_.drop(s.id, taken.error(), true);
}

void state_exchange::join_what_came() {
    if (!transfer_.incoming()) return;
    // Its state may hold another history.
    const incoming_state& comes = *transfer_.incoming();
    const session* from = comes.from ? sessions_.find(*comes.from) : nullptr;
    if (from != nullptr && !comes.replaces && comes.at <= transfer_phase::waiting &&
        from->stands_still()) {
        if (from->fork.compares == 0) transfer_.discard();
        return;
    }
    transfer_.join_when_ready();
    blame(transfer_.catch_up());
    if (!transfer_.stand_on_joined()) return;
    digests_.end_all({errc::outdated, "a state transfer replaced the state that was being "
                                      "compared, and its changes are in no log"});
    receiver_.retry_held_back();
    for (auto& [id, s] : sessions_) {
        s.state.below_floor = s.open && interests_.below_floor(s);
        if (s.open) acks_.send(s);
    }
    interests_.refresh();
}

} // namespace weft
