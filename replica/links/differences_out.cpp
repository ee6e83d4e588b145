#include "replica/links/differences_out.hpp"

#include "base/limits.hpp"
#include "replica/difference/giver.hpp"
#include "replica/difference/limits.hpp"
#include "replica/state/vector_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

// Runs that a link was handed cannot be replaced any more, so it gets few at a time.
constexpr std::size_t log_slice_bytes = 4U << 10U;
constexpr std::int64_t declined_ms = 60'000;

} // namespace

differences_out::differences_out(const engine_options& options, step_context& step, own_ids& ids,
                                 durability& durability, const history& history, sessions& sessions)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      sessions_(sessions) {}

// ---- what the taker says

result<void> differences_out::on_ask(session& s, const difference_message& asked) {
    auto found = all_.find(s.their_id);
    if (found == all_.end() || found->second.number != asked.number) {
        if (asked.round > 0 || asked.offset > 0 || asked.data.view.empty()) {
            sessions_.send(s, difference_message{difference_message::step::lost, asked.number});
            return {};
        }
        byte_reader in(asked.data.view);
        version_vector has = decode_vector(in);
        if (!in.good() || !in.at_end())
            return fail(errc::bad_message, "a request for a difference has no version vector");
        found = all_.insert_or_assign(s.their_id, given{asked.number, std::move(has), 0, step_.now})
                    .first;
    }
    given& one = found->second;
    if (asked.round < one.round && one.asked_on != s.id) {
        cancel(s); // the taker has forgotten it, and the earlier answers are gone
        return {};
    }
    if (asked.round < one.round || (asked.round == one.round && one.asked_on == s.id)) return {};
    if (asked.round > one.round) {
        if (!one.is_judged || one.giver->is_busy())
            return fail(errc::bad_message, "a question about a difference comes before its answer");
        if (auto taken = one.giver->ask(asked.data.view); !taken) return taken;
        step_.ask(work_in_slices{one.giver});
    }
    one.round = asked.round;
    one.next = asked.offset;
    one.asked_on = one.offered_on = s.id;
    one.used = step_.now;
    return {};
}

void differences_out::on_end(session& s, const difference_message& said) {
    auto found = all_.find(s.their_id);
    if (found == all_.end() || found->second.number != said.number) return;
    end(s, std::nullopt);
    if (said.what == difference_message::step::declined)
        s.state.difference.declined_until = step_.now.after_ms(declined_ms);
}

void differences_out::cancel(session& s) { end(s, difference_message::step::lost); }

void differences_out::end(session& s, std::optional<difference_message::step> told) {
    auto gone = all_.extract(s.their_id);
    s.state.difference.is_given = false;
    s.state.difference.slice_bytes = SIZE_MAX;
    s.state.difference.unsent_bytes = 0;
    if (gone && told && gone.mapped().offered_on)
        sessions_.send(s, difference_message{*told, gone.mapped().number});
}

// ---- in place of the log

bool differences_out::is_thrifty(const session& s) const {
    if (!s.has(feature_differences) || s.has(feature_wants_log)) return false;
    return s.has(feature_wants_difference) ||
           (sessions_.is_metered(s) && options_.catch_up != catch_up_policy::log);
}

bool differences_out::may_replace_log(const session& s) const {
    return s.sending.wanted && is_thrifty(s) && step_.now >= s.state.difference.declined_until;
}

void differences_out::consider(session& s) {
    session_difference& link = s.state.difference;
    if (s.sending.cursor >= history_.tail().end()) {
        link.behind_since.reset();
        link.tried_log_bytes = 0;
        return;
    }
    if (!link.behind_since) link.behind_since = step_.now;
    if (s.flow.undrained_bytes > 0 || step_.now < link.not_before) return;
    version_vector has = s.known; // or gets from others
    for (const auto& e : history_.applied().entries()) {
        if (!s.wants(e.replica, ids_.id())) has.advance(e.replica, e.counter);
    }
    missing_part lacks = history_.lacked_by(has);
    std::uint64_t log_bytes = lacks.bytes;
    bool waits_long = step_.now.ms_since(*link.behind_since) >= limits::difference_log_ms;
    if (log_bytes <= (waits_long ? log_slice_bytes : limits::difference_log_bytes) ||
        log_bytes < 2 * link.tried_log_bytes)
        return;
    last_number_ =
        std::max(last_number_ + 2, (step_.wall_ms << 16U) | 1U); // takers choose even ones
    all_.emplace(s.their_id, given{last_number_, s.known, log_bytes, step_.now});
}

// ---- giving

// One at a time, so that each knows what the others have left of the budget.
void differences_out::begin(given& one) {
    std::size_t room = limits::buffer_share(options_.buffer_bytes_max);
    for (const auto& [id, other] : all_) {
        if (!other.giver) continue;
        if (other.giver->is_busy()) return;
        room -= std::min(room, other.giver->answer().view.size());
    }
    if (!history_.own().is_sealed()) return step_.again();
    if (one.log_bytes > 0) room = std::min(room, one.log_bytes / limits::difference_gain_min);
    one.giver =
        std::make_shared<difference_giver>(history_.image(), one.taker_has, one.number, room);
    one.used = step_.now;
    step_.ask(work_in_slices{one.giver});
}

// False if the log or the whole state is the better way.
bool differences_out::judge(session& s, given& one) {
    constexpr std::int64_t pause_per_search =
        4; // so vain searches take a fifth of the time at most
    if (one.giver->is_too_large() ||
        (one.log_bytes == 0 && one.giver->is_mostly_new() && !is_thrifty(s))) {
        s.state.difference.tried_log_bytes = one.log_bytes;
        s.state.difference.not_before =
            step_.now.after_ms(pause_per_search * step_.now.ms_since(one.used));
        return false;
    }
    if (std::exchange(one.is_judged, true)) return true;
    s.state.difference.tried_log_bytes = 0;
    if (one.log_bytes > 0) one.giver->allow(one.log_bytes);
    return true;
}

void differences_out::serve(session& s) {
    if (!all_.contains(s.their_id)) consider(s);
    auto found = all_.find(s.their_id);
    if (found != all_.end()) {
        given& one = found->second;
        if (!one.giver) begin(one);
        if (one.giver && !one.giver->is_busy()) {
            if (judge(s, one)) {
                send_parts(s, one);
            } else {
                end(s, difference_message::step::too_large);
            }
        }
    }
    s.state.difference.is_given = all_.contains(s.their_id);
    s.state.difference.slice_bytes =
        s.state.difference.is_given || !may_replace_log(s)
            ? SIZE_MAX
            : std::max(log_slice_bytes,
                       s.state.difference.tried_log_bytes / limits::difference_gain_min);
}

void differences_out::send_parts(session& s, given& one) {
    // What a power cut could still take from this replica must not be in a peer's state.
    if (durability_.durable_end() < one.giver->header().at) return durability_.ask_for_sync();
    if (std::exchange(one.offered_on, s.id) != s.id)
        sessions_.send(s, difference_message{difference_message::step::offer, one.number});
    const shared_bytes& answer = one.giver->answer();
    std::uint64_t size = answer.view.size();
    while (one.asked_on == s.id && one.next < size && sessions_.room(s) > 0) {
        for (const image_origin& o : one.giver->header().origins) {
            if (!s.device) ids_.note_sent({o.id, o.counter}, s.name);
        }
        shared_bytes part = answer;
        part.view =
            answer.view.subspan(one.next, std::min(limits::transfer_chunk_bytes, size - one.next));
        sessions_.hand_to_link(s, part.view.size());
        sessions_.send(s, difference_message{difference_message::step::part, one.number, one.round,
                                             one.next, size, part});
        one.next += part.view.size();
    }
    if (s.flow.undrained_bytes > 0) one.used = step_.now;
    s.state.difference.unsent_bytes = size - std::min(size, one.next);
}

void differences_out::drop_old() {
    auto is_old = [this](const auto& e) {
        return step_.now.ms_since(e.second.used) >= limits::transfer_return_ms_max;
    };
    if (std::ranges::none_of(all_, is_old)) return;
    for (auto& [id, s] : sessions_) {
        if (auto found = all_.find(s.their_id); found != all_.end() && is_old(*found)) cancel(s);
    }
    std::erase_if(all_, is_old);
}

bool differences_out::is_under_way() const {
    auto moves = [this](const auto& e) {
        return step_.now.ms_since(e.second.used) < limits::transfer_stall_ms;
    };
    return std::ranges::any_of(all_, moves) || std::ranges::any_of(sessions_, [](const auto& e) {
               return e.second.state.difference.is_given;
           });
}

instant differences_out::due() const {
    return all_.empty() ? instant::never() : step_.now.after_ms(limits::heartbeat_ms);
}

} // namespace weft
