#include "replica/links/acks.hpp"

#include "base/limits.hpp"

#include <algorithm>
#include <iterator>

namespace weft {
namespace {

// A peer sends each confirmation once for as long as it is asked. So they are kept for longer than the peer
// takes to notice that nobody asks.
constexpr std::int64_t keep_confirmations_ms = 3 * std::int64_t{limits::ack_at_once_ms};

} // namespace

acks::acks(const engine_options& options, const step_context& step, const own_ids& ids,
           durability& durability, const history& history, const membership& membership,
           sessions& sessions, const interests& interests, lags& lags)
    : options_(options), step_(step), ids_(ids), durability_(durability), history_(history),
      membership_(membership), sessions_(sessions), interests_(interests), lags_(lags) {}

void acks::send(session& s) {
    bool waiting = durability_.waits_for_others();
    if (waiting) s.acks.next_request = step_.now.after_ms(limits::ack_at_once_ms / 2);
    if (auto ack = s.make_ack(history_.applied(), durability_.confirmed(), waiting))
        sessions_.send(s, std::move(*ack));
}

void acks::ask_for_durable(session& s) {
    if (step_.now < s.acks.next_request) return;
    s.acks.next_request = step_.now.after_ms(limits::ack_at_once_ms / 2);
    if (auto ack = s.make_ack(history_.applied(), durability_.confirmed(), true))
        sessions_.send(s, std::move(*ack));
}

void acks::send_soon() {
    if (next_acks_ == instant::never()) next_acks_ = step_.now.after_ms(limits::ack_delay_ms);
}

void acks::on_synced() {
    send_soon();
    for (auto& [id, s] : sessions_) ack_at_once(s);
}

// Sends an Ack to a peer that waits, if more of the ids that it awaits is durable here.
void acks::ack_at_once(session& s) {
    bool news = std::any_of(s.acks.awaits.begin(), s.acks.awaits.end(), [&](replica_id id) {
        return durability_.confirmed().at(id) > s.acks.reported_durable.at(id);
    });
    if (s.open && step_.now < s.acks.at_once_until && news) send(s);
}

void acks::on_ack(session& s, const ack_message& ack) {
    if (ack.taken_bytes > s.flow.acked_bytes) s.flow.moved = step_.now;
    s.take_ack(ack);
    s.interest.has_more = s.interest.has_more || !history_.applied().covers(s.their_applied);
    sessions_.note_durable(s);
    if (ack.waiting) await(s, {s.their_id});
}

void acks::await(session& s, const std::vector<replica_id>& whose) {
    if (step_.now >= s.acks.at_once_until) {
        s.acks.awaits.clear();
        s.acks.confirmed.clear();
    }
    s.acks.at_once_until = step_.now.after_ms(limits::ack_at_once_ms);
    durability_.ask_for_sync();
    for (replica_id id : whose) {
        if (std::find(s.acks.awaits.begin(), s.acks.awaits.end(), id) == s.acks.awaits.end())
            s.acks.awaits.push_back(id);
    }
    ack_at_once(s);
}

void acks::tick() {
    bool everybody = step_.now >= next_acks_;
    if (everybody) next_acks_ = instant::never();
    if (!everybody && !durability_.waits_for_others()) return;
    for (auto& [id, s] : sessions_) {
        if (s.open && (everybody || step_.now >= s.acks.next_request)) send(s);
    }
    if (step_.now < next_question_ || !asks_beyond_peers()) return;
    next_question_ = step_.now.after_ms(limits::ack_at_once_ms / 2);
    for (auto& [id, s] : sessions_) {
        if (s.open) sessions_.send(s, relay_message{{ids_.id()}, {}});
    }
}

instant acks::due() const {
    instant out = is_relaying() ? std::min(next_acks_, forgets_at_) : next_acks_;
    bool waiting = durability_.waits_for_others();
    bool relaying = relays();
    if (asks_beyond_peers()) out = std::min(out, next_question_);
    for (const auto& [id, s] : sessions_) {
        if (!s.open) continue;
        if (waiting) out = std::min(out, s.acks.next_request);
        if (relaying && !s.acks.relayed.empty()) out = std::min(out, s.acks.next_relay);
    }
    return out;
}

// ---- members without a link

bool acks::asks_beyond_peers() const {
    if (membership_.has_list() || options_.is_device() || !durability_.waits_for_others())
        return false;
    const auto linked = static_cast<std::size_t>(
        std::ranges::count_if(sessions_, [](const auto& e) { return e.second.open; }));
    return linked > 0 && durability_.of_members().members() > linked + 1;
}

// On a complete mesh whose links all work, no acknowledgement has to be relayed.
bool acks::relays() const {
    if (!membership_.has_list()) {
        return std::ranges::any_of(
            sessions_, [this](const auto& e) { return step_.now < e.second.acks.asks_until; });
    }
    return (!membership_.complete_mesh() || !interests_.ways().not_linked_with_all.empty()) &&
           membership_.listed().find(options_.name) != nullptr;
}

// A member that is linked with all others gets their Acks directly.
bool acks::needs_relay(const session& asker, replica_id whose) const {
    if (!membership_.has_list())
        return whose == asker.their_id && step_.now < asker.acks.asks_until;
    return whose != asker.their_id || !membership_.complete_mesh() ||
           interests_.ways().not_linked_with_all.contains(asker.name);
}

// A question goes only along the way that the origin's changes take. Otherwise it could run in a circle.
bool acks::is_on_way(const session& s, replica_id origin) const {
    auto known = history_.origins().find(origin);
    if (origin == ids_.id() || known == history_.origins().end()) return false;
    const std::string& member = known->second.who.member;
    const auto& via = interests_.ways().via;
    if (auto way = via.find(member); way != via.end()) return way->second == s.name;
    return std::ranges::none_of(
        sessions_, [&](const auto& e) { return e.second.open && e.second.their_id == origin; });
}

void acks::on_relay(session& s, const relay_message& incoming) {
    if (!s.open) return;
    for (const auto& one : incoming.confirmed) {
        if (one.origin == ids_.id() && one.counter <= history_.applied().at(ids_.id()))
            lags_.hear_of_unlinked(s.id, one);
    }
    // With a list, an origin that waits says so in its Acks. With this question it only measures lag.
    if (membership_.complete_mesh() && std::ranges::count(incoming.awaited, s.their_id) > 0) {
        s.acks.asks_until = step_.now.after_ms(limits::ack_at_once_ms);
        return answer_origin(s);
    }
    if (membership_.has_list() && membership_.listed().find(options_.name) == nullptr) return;
    std::vector<replica_id> whose;
    std::ranges::copy_if(incoming.awaited, std::back_inserter(whose),
                         [&](replica_id id) { return is_on_way(s, id); });
    if (!whose.empty()) await(s, whose);
    if (s.stands_still()) return; // its counters may be those of another history
    for (const auto& one : incoming.confirmed) {
        if (one.member == options_.name) continue;
        if (one.origin == ids_.id()) {
            if (one.counter > history_.applied().at(one.origin)) continue;
            version_vector there;
            there.advance(one.origin, one.counter);
            durability_.of_members().seen_by(one.member, there);
        } else if (history_.origins().contains(one.origin)) {
            std::uint64_t& newest = confirmed_[one.origin][one.member];
            newest = std::max(newest, one.counter);
            forgets_at_ = step_.now.after_ms(keep_confirmations_ms);
        }
    }
}

// On a complete mesh, a peer asks only about members with which its own links are broken.
void acks::answer_origin(session& s) {
    relay_message out;
    for (const auto& [other_id, other] : sessions_) {
        if (other_id == s.id || !other.open || other.stands_still()) continue;
        out.confirmed.push_back(
            {other.name, s.their_id,
             std::min(other.their_durable.at(s.their_id), history_.applied().at(s.their_id))});
    }
    if (!out.confirmed.empty()) sessions_.send(s, std::move(out));
}

// The ids that peers other than this one await.
std::vector<replica_id> acks::awaited_beyond(const session& s) const {
    std::vector<replica_id> out;
    for (const auto& [id, other] : sessions_) {
        if (id == s.id || !other.open || step_.now >= other.acks.at_once_until) continue;
        std::copy_if(
            other.acks.awaits.begin(), other.acks.awaits.end(), std::back_inserter(out),
            [&](replica_id whose) { return whose != s.their_id && needs_relay(other, whose); });
    }
    std::sort(out.begin(), out.end());
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

void acks::relay() {
    if (!confirmed_.empty() && step_.now >= forgets_at_) confirmed_.clear();
    if (!relays()) return;
    if (durability_.waits_for_others()) forgets_at_ = step_.now.after_ms(keep_confirmations_ms);
    for (auto& [id, s] : sessions_) {
        if (!s.open) continue;
        relay_message out;
        std::vector<replica_id> awaited = awaited_beyond(s);
        bool again =
            !awaited.empty() && (step_.now >= s.acks.next_relay || awaited != s.acks.relayed);
        if (again) s.acks.next_relay = step_.now.after_ms(limits::ack_at_once_ms / 2);
        s.acks.relayed = awaited;
        if (again) out.awaited = std::move(awaited);
        if (step_.now < s.acks.at_once_until) {
            forgets_at_ = step_.now.after_ms(keep_confirmations_ms);
            auto confirm = [&](const std::string& member, replica_id whose, std::uint64_t counter) {
                // What is not here yet may belong to another history.
                if (member == s.name || counter == 0 || counter > history_.applied().at(whose))
                    return;
                std::uint64_t& confirmed = s.acks.confirmed[{whose, member}];
                if (counter <= confirmed) return;
                confirmed = counter;
                out.confirmed.push_back({member, whose, counter});
            };
            for (replica_id whose : s.acks.awaits) {
                if (!needs_relay(s, whose)) continue;
                for (const auto& [other_id, other] : sessions_) {
                    if (other_id != id && other.open && !other.stands_still())
                        confirm(other.name, whose, other.their_durable.at(whose));
                }
                if (auto known = confirmed_.find(whose); known != confirmed_.end()) {
                    for (const auto& [member, counter] : known->second)
                        confirm(member, whose, counter);
                }
            }
        }
        if (!out.awaited.empty() || !out.confirmed.empty()) sessions_.send(s, std::move(out));
    }
}

} // namespace weft
