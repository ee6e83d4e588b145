#include "replica/links/peer_rules.hpp"

#include "base/limits.hpp"

#include <utility>

namespace weft {

peer_rules::peer_rules(const engine_options& options, step_context& step, membership& membership,
                       const peers& peers, sessions& sessions, session_teardown& teardown)
    : options_(options), step_(step), membership_(membership), peers_(peers), sessions_(sessions),
      teardown_(teardown) {}

bool peer_rules::differs(const session& s) const {
    if (!options_.is_common() && !s.detour) return told_by_member_.contains(s.name);
    return s.greeting.rules_version != own();
}

std::set<std::string> peer_rules::linked_others() const {
    std::set<std::string> out;
    for (const auto& [id, s] : sessions_) {
        if (s.open && differs(s)) out.insert(s.name);
    }
    return out;
}

std::set<std::string> peer_rules::others() const {
    std::set<std::string> out = linked_others();
    for (const auto& [name, one] : peers_.reach.members()) {
        const member_way* way = peers_.reach.relayed(name);
        if (way != nullptr && way->rules_version != own()) out.insert(name);
    }
    for (const auto& [name, version] : by_bundle_) {
        if (version != own()) out.insert(name);
    }
    return out;
}

void peer_rules::hear(session& s, std::uint64_t version, std::uint64_t revision) {
    s.greeting.rules_revision = revision;
    if (std::exchange(s.greeting.rules_version, version) != version) membership_.note_news();
    // Stored rules reach the other side by themselves.
    const bool will_follow = revision > 0 || options_.conflict_rules.revision() > 0;
    if (!options_.is_common() || version == own() || will_follow) return;
    step_.report_rate_limited(severity::warning, "conflict.other_rules", s.name,
                              "it settles conflicts by other rules than this replica: both may "
                              "read the same siblings differently");
}

void peer_rules::hear_by_bundle(const std::string& member, std::uint64_t version) {
    if (by_bundle_.size() < limits::peers_max || by_bundle_.contains(member))
        by_bundle_[member] = version;
    if (version == own()) return;
    step_.report_rate_limited(severity::warning, "conflict.other_rules", member,
                              "by its bundles it has other conflict rules: both may read the same "
                              "siblings differently");
}

void peer_rules::on_adopted() {
    has_adopted_ = true;
    membership_.note_news();
}

bool peer_rules::take_news(session& s) const {
    return std::exchange(s.greeting.sent_rules_version, own()) != own();
}

void peer_rules::drop_outdated() {
    teardown_.drop_those(
        [this](const session& s) {
            return s.open && !s.detour && !s.has(feature_link_map) &&
                   s.greeting.sent_rules_version != own();
        },
        {errc::closed, "the conflict rules have changed"}, false);
    std::erase_if(by_bundle_, [this](const auto& e) {
        const member_reach::known_member* known = peers_.reach.find(e.first);
        return (known != nullptr && known->is_reached) || membership_.listed().is_gone(e.first);
    });
}

} // namespace weft
