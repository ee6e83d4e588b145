#include "replica/links/addresses.hpp"

#include "base/limits.hpp"

#include <algorithm>

namespace weft {

addresses::addresses(const engine_options& options, step_context& step, membership& membership,
                     const peers& peers, sessions& sessions)
    : options_(options), step_(step), membership_(membership), peers_(peers), sessions_(sessions) {}

void addresses::recall() {
    if (const listed_member* listed = membership_.listed().find(options_.name); listed != nullptr)
        own_address_.recall(listed->stated.url.value_or(""));
}

void addresses::lost_link(const std::string& url) {
    bool linked = std::any_of(sessions_.begin(), sessions_.end(),
                              [](const auto& e) { return e.second.open; });
    own_address_.lost_link(url, !linked);
}

void addresses::ask(session& s) {
    if (own_address_.unknown().empty() || !s.open) return;
    auto others = [&](auto fits) {
        return std::any_of(sessions_.begin(), sessions_.end(), [&](const auto& e) {
            return e.first != s.id && e.second.open && fits(e.second);
        });
    };
    auto answers = [&](const session& one) { return own_address_.learns_from(one.url); };
    if (answers(s)) {
        if (own_address_.asks(s.id, !others(answers), step_.now))
            sessions_.send(s, address_message{own_address_.unknown(), {}, {}});
    } else if (!others(answers) && step_.now.ms_since(s.opened) >= limits::silence_ms_max) {
        report_no_address("all its peers are on this machine, so none can report its address");
    }
}

void addresses::report_no_address(const std::string& why) {
    if (!own_address_.missed()) return;
    step_.report(severity::warning, "member.no_address",
                 "other members cannot dial this one, which listens at " + own_address_.unknown() +
                     ": " + why +
                     ". It is linked only with those that it can dial. If there is a URL that "
                     "leads here, start it with --advertise URL");
}

void addresses::on_address(session& s, const address_message& incoming) {
    if (!s.open) return;
    if (!incoming.reached.empty()) {
        if (!own_address_.learn(incoming.reached)) return;
        step_.report(severity::info, "member.address",
                     "other members reach this one at " + incoming.reached + ", as '" + s.name +
                         "' found");
        membership_.mark(stale::own_entry);
    } else if (!incoming.failed.empty()) {
        report_no_address(incoming.failed);
    } else if (peer_entry* entry = sessions_.entry_of(s);
               entry != nullptr && !incoming.listens.empty()) {
        if (entry->dialing.connecting || !entry->tries.empty()) return; // the peer asks again
        std::string from = with_host_of(incoming.listens, s.url);
        if (s.dialed && !from.empty()) from = s.url;
        const std::string stated = s.greeting.states.url.value_or("");
        for (const std::string& one : {stated, from}) {
            if (!one.empty() && (entry->tries.empty() || entry->tries[0] != one))
                entry->tries.push_back(one);
        }
        if (entry->tries.empty())
            return sessions_.send(
                s, address_message{{}, {}, "its link comes from no address that others can dial"});
        try_next(*entry);
    }
}

void addresses::try_next(peer_entry& p) {
    session* asks = p.session ? sessions_.find(*p.session) : nullptr;
    if (asks == nullptr || p.tries.empty()) return p.tries.clear();
    if (asks->dialed && asks->url == p.tries.front()) return on_tried(p, std::nullopt);
    p.dialing.connecting = true;
    step_.ask(dial{peers_.id_of(p), p.tries.front()});
}

void addresses::on_tried(peer_entry& p, const std::optional<error>& why) {
    if (p.tries.empty()) return;
    std::string url = p.tries.front();
    p.tries.erase(p.tries.begin());
    if (why && !p.tries.empty()) return try_next(p);
    p.tries.clear();
    session* asks = p.session ? sessions_.find(*p.session) : nullptr;
    if (asks == nullptr) return;
    sessions_.send(*asks,
                   why ? address_message{{}, {}, "'" + options_.name + "' tried " + why->detail}
                       : address_message{{}, url, {}});
}

} // namespace weft
