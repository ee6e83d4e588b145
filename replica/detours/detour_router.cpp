#include "replica/detours/detour_router.hpp"

#include "base/check.hpp"

#include <vector>

namespace weft {

detour_router::~detour_router() {
    for (auto& [id, one] : legs_) {
        if (one.end != nullptr) one.end->end({errc::closed, "the replica is closed"});
    }
}

// ---- opening

result<void> detour_router::check_room() const {
    if (detours_ < limits::detours_max) return {};
    return fail(errc::over_limit, "'" + self_ + "' carries " + std::to_string(detours_) +
                                      " sessions through relays already, which is its limit");
}

result<void> detour_router::open(const detour_end& with, const std::string& area) {
    if (auto room = check_room(); !room) return room;
    const detour_open asked{self_, with.member, area, with.purpose};
    auto next = around_.route(asked, nullptr);
    if (!next) return fail(next.error());
    add_end(begin_leg(next->id, asked), area, {with, true, next->name});
    return {};
}

detour_router::leg_id detour_router::begin_leg(session_id over, const detour_open& asked) {
    const leg_id id{over, last_number_ += 2};
    legs_[id].is_urgent = asked.purpose == detour_purpose::votes;
    send(id, asked);
    return id;
}

result<void> detour_router::on_open(const neighbour_link& from, leg_id id, detour_open asked) {
    // The first relay vouches for the caller's name, which a certificate may have proved to it.
    if (asked.relays == 0 && asked.from != from.name)
        return fail(errc::forbidden, "'" + from.name + "' calls itself '" + asked.from + "'");
    if (auto room = check_room(); !room) return room;
    if (asked.to == self_) {
        if (auto admitted = around_.admit(asked); !admitted) return admitted;
        add_end(id, asked.area, {{asked.from, asked.purpose}, false, from.name});
        return {};
    }
    // Maps that differ for a moment can also lead in a circle.
    if (asked.relays++ >= limits::detour_relays_max || asked.from == self_) {
        return fail(errc::unreachable, "no way with at most " +
                                           std::to_string(limits::detour_relays_max) +
                                           " relays leads to '" + asked.to + "'");
    }
    auto next = around_.route(asked, &from);
    if (!next) return fail(next.error());
    const leg_id onward = begin_leg(next->id, asked);
    legs_[onward].onward = id;
    legs_[id] = {legs_[onward].is_urgent, onward};
    ++detours_;
    return {};
}

void detour_router::add_end(leg_id id, const std::string& area, detour_up up) {
    auto end = std::make_unique<detour_link>(
        run_, up.end.member + " through " + up.via,
        detour_link::outlet{
            .send = [this, id](detour_data data) { send(id, std::move(data)); },
            .give = [this, id](detour_credit credit) { give(id, credit); },
            .is_large = [this, id] { keep_in_budget(id); },
            .close = [this,
                      id] { close(id, {errc::closed, "'" + self_ + "' has ended it"}, true); }});
    legs_[id].is_urgent = up.end.purpose == detour_purpose::votes;
    legs_[id].end = end.get();
    ++detours_;
    around_.adopt(area, std::move(up), std::move(end));
}

// ---- passing on

void detour_router::on_frame(const neighbour_link& from, const detour_frame& frame) {
    const leg_id id{from.id, frame.number ^ 1U};
    const auto found = legs_.find(id);
    if (found == legs_.end()) { // all but an `open` has crossed our `close`
        const auto* asked = std::get_if<detour_open>(&frame.what);
        if (asked == nullptr || frame.number % 2 != 0) return;
        if (auto opened = on_open(from, id, *asked); !opened)
            around_.send(from.id,
                         {id.second, detour_close{opened.error().code, opened.error().detail}},
                         false);
        return;
    }
    if (const auto* ended = std::get_if<detour_close>(&frame.what))
        return close(id, {ended->code, ended->detail}, false);
    if (frame.sequence <= found->second.taken) return;
    found->second.taken = frame.sequence;
    const auto* data = std::get_if<detour_data>(&frame.what);
    const auto* credit = std::get_if<detour_credit>(&frame.what);
    if ((data != nullptr && !pass(found->second, *data)) ||
        (credit != nullptr && !pass(found->second, *credit)))
        close(id,
              {errc::bad_message, "'" + from.name + "' does not keep to the credit of a detour"},
              true);
}

bool detour_router::pass(leg& in, const detour_data& data) {
    if (data.part.size() > in.credit_bytes) return false;
    in.credit_bytes -= data.part.size();
    in.onward ? send(*in.onward, data) : in.end->take(data);
    return true;
}

bool detour_router::pass(const leg& in, detour_credit credit) {
    if (!in.onward) return in.end->take(credit);
    if (credit.size > limits::detour_credit_bytes - legs_.at(*in.onward).credit_bytes) return false;
    give(*in.onward, credit);
    return true;
}

void detour_router::give(leg_id id, detour_credit credit) {
    legs_.at(id).credit_bytes += static_cast<std::size_t>(credit.size);
    send(id, credit);
}

void detour_router::send(leg_id id, decltype(detour_frame::what) what) {
    leg& over = legs_.at(id);
    around_.send(id.first, {id.second, std::move(what), ++over.sent}, over.is_urgent);
}

// ---- closing

void detour_router::keep_in_budget(leg_id grown) {
    std::size_t size = 0;
    for (const auto& [id, one] : legs_) size += one.end != nullptr ? one.end->buffered_bytes() : 0;
    if (size <= limits::detour_buffer_bytes_max) return;
    close(grown,
          {errc::over_limit, "too many bytes wait at '" + self_ + "' in sessions through relays"},
          true);
}

void detour_router::keep_only(const std::function<bool(session_id)>& is_linked) {
    std::vector<leg_id> broken;
    for (const auto& [id, one] : legs_) {
        if (!is_linked(id.first)) broken.push_back(id);
    }
    for (leg_id id : broken) {
        if (legs_.contains(id))
            close(id, {errc::link_lost, "a link of '" + self_ + "' on the way has ended"}, false);
    }
}

void detour_router::close(leg_id id, const error& why, bool tells_neighbour) {
    if (tells_neighbour) send(id, detour_close{why.code, why.detail});
    const leg gone = legs_.extract(id).mapped();
    --detours_;
    if (!gone.onward) return gone.end->end(why);
    send(*gone.onward, detour_close{why.code, why.detail});
    legs_.erase(*gone.onward);
}

void detour_router::check_invariants() const {
    std::size_t ends = 0;
    for (const auto& [id, one] : legs_) {
        WEFT_CHECK(one.onward.has_value() == (one.end == nullptr));
        WEFT_CHECK(!one.onward || legs_.at(*one.onward).onward == id);
        WEFT_CHECK(one.credit_bytes <= limits::detour_credit_bytes);
        if (one.end == nullptr) continue;
        one.end->check_invariants();
        ++ends;
    }
    WEFT_CHECK(2 * detours_ == legs_.size() + ends && detours_ <= limits::detours_max);
}

} // namespace weft
