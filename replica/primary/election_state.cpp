#include "replica/primary/election_state.hpp"

#include "base/reserved_key.hpp"

#include <algorithm>
#include <set>
#include <tuple>

namespace weft {

election_state::election_state(const engine_options& options, history& history,
                               local_changes& changes, const membership& membership,
                               const peers& peers, const sessions& sessions, const lags& lags,
                               member_registration& member_registration)
    : options_(options), history_(history), changes_(changes), membership_(membership),
      peers_(peers), sessions_(sessions), lags_(lags), registration_(member_registration) {}

std::vector<linked_member> election_state::linked(instant now) const {
    std::vector<linked_member> out;
    for (const peer_entry& p : peers_) {
        if (!p.session) continue;
        const session& s = sessions_.at(*p.session);
        out.push_back({s.id, s.name, s.has(feature_election), s.caught_up, lags_.lag_ms(p, now),
                       s.their_applied});
    }
    for (const auto& [id, s] : sessions_.detours()) {
        if (!s.carries_votes() || !s.open) continue;
        if (auto direct = std::ranges::find(out, s.name, &linked_member::name);
            direct != out.end()) {
            direct->replaced = id;
        } else {
            out.push_back({id, s.name, true, s.caught_up, lags_.lag_ms(s, now), s.their_applied,
                           s.detour->via});
        }
    }
    return out;
}

std::map<std::string, instant> election_state::answered() const {
    std::map<std::string, instant> out;
    auto add = [&](const auto& all) {
        for (const auto& [id, s] : all) {
            if (s.open) out[s.name] = std::max(out[s.name], s.beats.stated);
        }
    };
    add(sessions_);
    add(sessions_.detours());
    return out;
}

primary_record election_state::primary() const { return read_primary(history_.objects()); }

result<void> election_state::write_primary(const primary_record& what, std::uint64_t wall_ms) {
    return changes_.make(wall_ms, [&]() -> result<void> {
        const primary_record there = read_primary(history_.state());
        if (there.group > what.group) return fail(errc::outdated, "a newer group of voters exists");
        if (std::tie(there.group, there.at) >= std::tie(what.group, what.at)) return {};
        // Voters are linked by the list of members, so a cluster without a list gets one.
        auto done = registration_.write_catalogue(membership_.listed().exists
                                                      ? std::vector<catalogue_write>()
                                                      : registration_.missing_entries(true));
        if (done)
            done = changes_.write_reserved(
                primary_key, {{record_of_primary}, value::of_bytes(as_bytes(encode_record(what)))});
        // The consents go in the same change. So a member that sees them gone also sees the new group.
        for (const auto& [name, stated] : read_consents(history_.state())) {
            if (done && there.group != what.group)
                done = changes_.write_reserved(primary_key,
                                               {{consents_of_members, name}, std::nullopt});
        }
        return done;
    });
}

result<void> election_state::put_request(const std::string& member,
                                         const std::optional<primary_request>& what,
                                         std::uint64_t wall_ms) {
    catalogue_write write{{requests_of_members, member}, std::nullopt};
    if (what) write.content = value::of_bytes(as_bytes(encode_primary_request(*what)));
    return changes_.make(wall_ms, [&] { return changes_.write_reserved(primary_key, write); });
}

result<void> election_state::check_may_bootstrap() const { return registration_.check_joined(); }

std::vector<std::string> election_state::electorate(const stability& counted) const {
    std::set<std::string> out;
    for (const listed_member& one : membership_.listed().members) {
        if (!one.observer) out.insert(one.what.name);
    }
    bool listed = membership_.listed().find(options_.name) != nullptr;
    if (!listed && !options_.observes() && !membership_.is_removed()) out.insert(options_.name);
    for (const peer_entry& p : peers_) {
        if (!p.listed && !p.counted_as.empty() && counted.has_member(p.counted_as))
            out.insert(p.shown_name());
    }
    return {out.begin(), out.end()};
}

// Under every sync policy a consent is sent only once it is durable, like a change that spends rights.
// Otherwise it could be given twice.
result<void> election_state::state_consent(const std::optional<consent>& to,
                                           std::uint64_t wall_ms) {
    catalogue_write write{{consents_of_members, options_.name}, std::nullopt};
    if (to) write.content = value::of_bytes(as_bytes(encode_consent(*to)));
    return changes_.make(wall_ms, [&]() -> result<void> {
        bool begins = !membership_.listed().exists && to && to->to == options_.name;
        if (begins) {
            if (auto listed = registration_.write_catalogue(registration_.missing_entries(true));
                !listed)
                return listed;
        }
        history_.spends();
        return changes_.write_reserved(primary_key, write);
    });
}

} // namespace weft
