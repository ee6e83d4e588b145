#include "replica/links/differences_in.hpp"

#include "base/limits.hpp"
#include "replica/difference/limits.hpp"
#include "replica/difference/taker.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t silent_giver_ms = 120'000; // it may search large states for many takers

} // namespace

differences_in::differences_in(const engine_options& options, step_context& step,
                               const history& history, state_transfer& transfer, const peers& peers,
                               sessions& sessions, session_teardown& teardown)
    : options_(options), step_(step), history_(history), transfer_(transfer), peers_(peers),
      sessions_(sessions), teardown_(teardown) {}

session* differences_in::giver() const {
    for (auto& [id, s] : sessions_) {
        if (one_ && s.open && s.their_id == one_->from) return &s;
    }
    return nullptr;
}

bool differences_in::is_under_way() const {
    return one_ &&
           (giver() != nullptr || step_.now.ms_since(one_->moved) < limits::transfer_stall_ms);
}

std::optional<transfer_status> differences_in::status() const {
    if (!one_) return std::nullopt;
    std::uint64_t missing =
        one_->at == taken::phase::receiving ? one_->answer_size - one_->answer.size() : 0;
    return transfer_status{one_->peer, transfer_phase::receiving, one_->all_bytes,
                           one_->all_bytes + missing};
}

// ---- beginning and ending

bool differences_in::is_distrusted(const session& s) const {
    auto found = distrusted_until_.find(s.their_id);
    return found != distrusted_until_.end() && step_.now < found->second;
}

bool differences_in::fetch(session& s) {
    end();
    bool takes_area = s.greeting.gives_whole && !history_.base();
    if (!s.has(feature_differences) || s.state.difference.is_too_large || is_distrusted(s) ||
        history_.applied().empty() || takes_area || transfer_.has_bytes_of(s.their_id))
        return false;
    if (transfer_.incoming()) transfer_.discard();
    byte_writer has;
    encode_vector(has, history_.applied());
    last_number_ = std::max(last_number_ + 2, step_.wall_ms << 16U); // givers choose odd ones
    one_ = taken{s.their_id, s.name, last_number_, step_.now, has.take()};
    step_.report(
        severity::info, "transfer.begin",
        "the log of '" + s.name +
            "' no longer reaches back to this replica's position: what differs is fetched");
    return true;
}

// A gap in this log would be a gap in the archive, and a transfer for all who get that peer's changes here.
bool differences_in::needs_log(const session& s) const {
    if (options_.catch_up == catch_up_policy::log || !options_.archive.url.empty()) return true;
    if (options_.line != line_kind::metered && options_.catch_up != catch_up_policy::difference) {
        return std::ranges::any_of(
            peers_, [&](const peer_entry& p) { return peers_.is_member(p) && p.name != s.name; });
    }
    return std::ranges::any_of(sessions_, [&](const auto& e) {
        const session& other = e.second;
        return other.id != s.id && other.sending.wanted &&
               other.wants(s.their_id, history_.last_operation().replica);
    });
}

// An offer waits while another difference is taken. Afterwards it is out of date.
void differences_in::answer_offer(session& s, bool may_take) {
    if (!s.state.difference.offer) return;
    bool is_ours = one_ && one_->from == s.their_id && one_->number == *s.state.difference.offer;
    if (!is_ours && giver() != nullptr) {
        s.state.difference.is_offer_old = true;
        return;
    }
    std::uint64_t number = *std::exchange(s.state.difference.offer, std::nullopt);
    bool is_old = std::exchange(s.state.difference.is_offer_old, false) || s.state.below_floor;
    if (is_ours) return;
    if (is_old) {
        sessions_.send(s, difference_message{difference_message::step::done, number});
    } else if (!may_take || transfer_.incoming() || !transfer_.may_fetch() || is_distrusted(s) ||
               needs_log(s)) {
        sessions_.send(s, difference_message{difference_message::step::declined, number});
    } else {
        one_ = taken{s.their_id, s.name, number, step_.now, {}};
        go_on(s);
    }
}

void differences_in::end() {
    if (session* s = giver())
        sessions_.send(*s, difference_message{difference_message::step::done, one_->number});
    one_.reset();
}

void differences_in::close(session& s, const error& why) {
    one_.reset();
    std::erase_if(distrusted_until_, [this](const auto& e) { return e.second <= step_.now; });
    distrusted_until_[s.their_id] = step_.now.after_ms(limits::transfer_return_ms_max);
    step_.report(severity::warning, "transfer.failed",
                 "'" + s.name + "': " + why.detail +
                     "; its log or its whole state is fetched instead");
    teardown_.drop(s.id, why, true);
}

// ---- taking

void differences_in::on_message(session& s, const difference_message& said) {
    using step = difference_message::step;
    bool is_ours = one_ && one_->from == s.their_id && one_->number == said.number;
    if (said.what == step::offer) {
        s.state.difference.offer = said.number;
    } else if (!is_ours) {
        if (said.what == step::part) sessions_.send(s, difference_message{step::done, said.number});
    } else if (said.what == step::part) {
        on_part(s, said);
    } else if (one_->at != taken::phase::joining) {
        s.state.difference.is_too_large = said.what == step::too_large;
        one_.reset();
    }
}

void differences_in::on_part(session& s, const difference_message& part) {
    taken& one = *one_;
    if (one.at != taken::phase::receiving || part.round != one.round ||
        part.offset != one.answer.size())
        return;
    if (part.size - part.offset > limits::difference_bytes_max - one.all_bytes)
        return close(s, {errc::over_limit, "a difference of " + std::to_string(part.size) +
                                               " bytes, limit " +
                                               std::to_string(limits::difference_bytes_max)});
    one.answer.insert(one.answer.end(), part.data.view.begin(), part.data.view.end());
    one.answer_size = part.size;
    one.all_bytes += part.data.view.size();
    one.moved = step_.now;
    if (one.answer.size() == part.size) one.at = taken::phase::received;
}

void differences_in::go_on(session& s) {
    using phase = taken::phase;
    taken& one = *one_;
    if (one.at != phase::receiving || step_.now < s.flow.backlog_until) one.moved = step_.now;
    if (one.at == phase::received) {
        if (!history_.own().is_sealed()) return step_.again();
        if (!one.taker)
            one.taker = std::make_shared<difference_taker>(history_.image(), one.number,
                                                           options_.is_device(), history_.pages());
        one.taker->take(std::exchange(one.answer, {}));
        one.at = phase::reading;
        step_.ask(work_in_slices{one.taker});
    }
    if (one.at == phase::reading) {
        if (one.taker->is_busy()) return;
        if (std::optional<error> why = one.taker->failure()) return close(s, *why);
        one.question = one.taker->question();
        if (one.question.empty()) {
            one.at = phase::joining;
            auto found = std::make_shared<state_difference>(std::move(one.taker->found()));
            one.taker.reset();
            transfer_.take_difference(s.id, {one.from, {{}, one.all_bytes}}, one.peer,
                                      std::move(found), !s.state.below_floor);
            return step_.again();
        }
        one.at = phase::receiving;
        one.answer_size = 0;
        one.asked_on.reset();
        ++one.round;
    }
    if (std::exchange(one.asked_on, s.id) != s.id) {
        one.moved = step_.now;
        sessions_.send(s, difference_message{difference_message::step::ask, one.number, one.round,
                                             one.answer.size(), 0, shared_bytes(one.question)});
    } else if (step_.now.ms_since(one.moved) >= silent_giver_ms) {
        close(s, {errc::timed_out, "a difference does not come"});
    }
}

void differences_in::tick(bool may_take) {
    if (one_ && one_->at == taken::phase::joining) {
        if (!transfer_.incoming() || !may_take) end();
    } else if (one_) {
        session* s = giver();
        bool is_forgotten =
            s == nullptr && step_.now.ms_since(one_->moved) >= limits::transfer_return_ms_max;
        if (!may_take || is_forgotten || (s != nullptr && (s->forked || s->fork.doubted))) {
            end();
        } else if (s != nullptr && !s->stands_still()) {
            go_on(*s);
        }
    }
    for (auto& [id, s] : sessions_) {
        if (s.fork.compares == 0) answer_offer(s, may_take);
    }
}

instant differences_in::due() const {
    return one_ ? step_.now.after_ms(limits::heartbeat_ms) : instant::never();
}

} // namespace weft
