#include "replica/links/holders.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"

#include <algorithm>

namespace weft {

holders::holders(const engine_options& options, const step_context& step,
                 const durability& durability, const history& history, const marks& marks,
                 const membership& membership, peers& peers, const sessions& sessions)
    : options_(options), step_(step), durability_(durability), history_(history), marks_(marks),
      membership_(membership), peers_(peers), sessions_(sessions),
      confirmations_(options, history, membership, sessions) {}

void holders::note_brought(const std::string& member, const version_vector& has) {
    if (auto peer = peers_.named(member)) {
        peer_entry& entry = peers_[*peer];
        if (!entry.session) entry.has.join(has);
    } else {
        brought_by_[member].join(has);
    }
}

result<version_vector> holders::known_to(std::string_view member) const {
    auto brought = brought_by_.find(member);
    auto peer = peers_.find(member);
    if (!peer && brought == brought_by_.end()) return fail(peer.error());
    version_vector out = brought == brought_by_.end() ? version_vector() : brought->second;
    if (peer) {
        const peer_entry& entry = peers_[*peer];
        out.join(entry.has);
        if (entry.session) out.join(sessions_.at(*entry.session).their_applied);
    }
    return out;
}

// After a start, only configured members are in the peer table. Another one that once wrote may be on its way
// back. After members_return_ms it counts as gone.
bool holders::members_may_return() const {
    if (!options_.is_common()) return false; // its holders are known
    if (step_.now.ms_since(step_.started) >= limits::members_return_ms) return false;
    return std::any_of(history_.origins().begin(), history_.origins().end(), [&](const auto& e) {
        const std::string& member = e.second.who.member;
        return !member.empty() && member != options_.name && !peers_.named(member) &&
               membership_.listed().find(member) == nullptr &&
               !membership_.listed().is_gone(member);
    });
}

bool holders::awaits_archive() const {
    return absent_ && !options_.archive.url.empty() && !marks_.archived();
}

std::set<std::string> holders::senders_of_bundles() const {
    std::set<std::string> out;
    for (const auto& [name, has] : brought_by_) out.insert(name);
    return out;
}

version_vector holders::seen_by_all() const {
    if (options_.is_device()) return elsewhere(); // members pass its runs on
    if (members_may_return() || awaits_archive()) return {};
    // A member that this replica is not to be linked with gets the log from its own neighbours.
    version_vector out = durability_.durable();
    if (marks_.archived()) out.meet(marks_.archived()->upto);
    for (const std::string& name : absent_.value_or(std::set<std::string>()))
        out.meet(known_to(name).value_or(version_vector()));
    for (const peer_entry& p : peers_) {
        if (p.listed && !p.plan.should_link && !p.session) continue;
        if (p.configured) {
            out.meet(durability_.of_members().seen_by(p.counted_as));
        } else if (!p.name.empty() && !membership_.listed().is_gone(p.name)) {
            out.meet(p.durable);
        }
    }
    return out;
}

std::string holders::behind(const version_vector& floor) const {
    std::string out;
    for (const peer_entry& p : peers_) {
        if (p.url.empty() || p.durable.covers(floor) || membership_.listed().is_gone(p.name) ||
            (p.listed && !p.plan.should_link && !p.session))
            continue;
        if (!absent_ || !absent_->contains(p.name)) add_quoted(out, p.shown_name());
    }
    for (const std::string& name : absent_.value_or(std::set<std::string>())) {
        if (!known_to(name).value_or(version_vector()).covers(floor) ||
            !confirmed_by(name).covers(floor))
            add_quoted(out, name);
    }
    if (awaits_archive() || (marks_.archived() && !marks_.archived()->upto.covers(floor)))
        out += (out.empty() ? "" : ", ") + std::string("the archive");
    if (members_may_return())
        out += (out.empty() ? "" : ", ") + std::string("members that did not come back yet");
    return out.empty() && absent_ ? "a member" : out; // one that dials this replica
}

std::string holders::fetchers_of(log_index snapshot) const {
    std::string out;
    auto add = [&](const std::string& name) { add_quoted(out, name); };
    for (const peer_entry& p : peers_) {
        if (p.fetching && p.fetching->at == snapshot && step_.now < p.fetching_until) add(p.name);
    }
    for (const session* each : sessions_.with_detours()) {
        const session& s = *each;
        if (!s.state.serving || s.state.serving->at != snapshot) continue;
        bool all_sent = s.state.serve_next == s.state.serving->size;
        // The peer verifies, joins and writes the state now. Then it needs the log from there on.
        if (all_sent && s.known.covers(history_.floor())) continue;
        if (s.flow.undrained_bytes > 0 ||
            step_.now.ms_since(s.state.last_served_at) <
                (all_sent ? limits::transfer_pin_ms_max : std::int64_t{limits::transfer_stall_ms}))
            add(s.name);
    }
    return out;
}

missing_part holders::only_here() const {
    version_vector confirmed = elsewhere();
    for (const auto& [name, before] : peers_.recalled()) {
        if (!membership_.listed().is_gone(name)) confirmed.join(before.has);
    }
    return history_.lacked_by(confirmed);
}

version_vector holders::elsewhere() const {
    if (options_.is_device()) { // it answers only for its own changes
        version_vector out = of_others();
        out.join(confirmations_.confirmed());
        return out;
    }
    version_vector out = marks_.archived() ? marks_.archived()->upto : version_vector();
    for (const peer_entry& p : peers_) {
        out.join(p.durable);
        if (p.configured) out.join(durability_.of_members().seen_by(p.counted_as));
    }
    return out;
}

version_vector holders::of_others() const {
    version_vector out;
    // The directory may have had another name.
    const auto earlier = history_.earlier_ids();
    for (const auto& [id, known] : history_.origins()) {
        if (known.who.member != options_.name && std::ranges::count(earlier, id) == 0)
            out.advance(id, history_.applied().at(id));
    }
    return out;
}

version_vector holders::confirmed_by(const std::string& member) const {
    if (member == options_.name) return durability_.durable();
    auto known = peers_.named(member);
    // What relays once passed on does not count: that member may have lost its disk since.
    if (!known) return {};
    const peer_entry& p = peers_[*known];
    version_vector out = p.durable;
    if (p.configured) out.join(durability_.of_members().seen_by(p.counted_as));
    return out;
}

} // namespace weft
