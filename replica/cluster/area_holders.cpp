#include "replica/cluster/area_holders.hpp"

#include "base/reserved_key.hpp"

#include <algorithm>

namespace weft {

area_holders::area_holders(const engine_options& options, step_context& step,
                           durability& durability, history& history, initial_sync& initial_sync,
                           local_changes& changes, membership& membership, peers& peers,
                           sessions& sessions, expiry& expiry, interests& interests,
                           handshake& handshake, session_teardown& teardown, roll_relay& roll)
    : options_(options), step_(step), durability_(durability), history_(history),
      initial_sync_(initial_sync), changes_(changes), membership_(membership), peers_(peers),
      sessions_(sessions), expiry_(expiry), interests_(interests), handshake_(handshake),
      teardown_(teardown), roll_(roll) {}

void area_holders::follow(std::shared_ptr<const member_circle> circle, bool expected) {
    circle_ = std::move(circle);
    expected_ = expected;
    changes_.mark_start(circle_->start_number);
    read_partial();
    count_holders();
    check_initial_sync();
}

void area_holders::leave(bool leaves) {
    if (std::exchange(leaves_, leaves) != leaves) step_.again();
    name_self();
}

// If the member takes the area again meanwhile, it names itself again.
void area_holders::strike(const std::string& member) {
    if (initial_sync_.awaits()) return;
    (void)changes_.make(step_.wall_ms,
                        [&] { return changes_.write_reserved(holders_key, {{member}, {}}); });
    read_partial();
}

void area_holders::tick() {
    if (!circle_) return;
    if (history_.take_reserved_change()) read_partial();
    name_self();
    if (membership_.is_stale(stale::count) || membership_.is_stale(stale::links)) count_holders();
}

instant area_holders::due() const {
    bool is_stale = history_.reserved_changed() || membership_.is_stale(stale::count);
    return circle_ && is_stale ? step_.now : instant::never();
}

void area_holders::read_partial() {
    std::vector<std::string> now;
    if (const object* all = history_.state().find({&holders_key, 1}, {type_kind::map})) {
        for (const auto& one : all->as<map_store>().children()) {
            if (one.value.live()) now.emplace_back(one.key.name());
        }
    }
    if (std::exchange(partial_, std::move(now)) != partial_) membership_.mark(stale::count);
}

// Waits for the first state, which may name this member already. But whoever has a write of this member must
// know it as a holder, or might remove an expired object that it has renewed.
void area_holders::name_self() {
    if (options_.is_device()) return; // members never wait for a device
    bool has_written = history_.last_operation().counter > 0;
    if ((initial_sync_.awaits() && !has_written) || durability_.is_stuck()) return;
    bool named = std::binary_search(partial_.begin(), partial_.end(), options_.name);
    bool holds = options_.is_partial() && !leaves_;
    if (named == holds) return;
    catalogue_write entry{{options_.name}, holds ? std::optional<value>(true) : std::nullopt};
    (void)changes_.make(step_.wall_ms, [&] { return changes_.write_reserved(holders_key, entry); });
    read_partial();
}

// Acknowledgements count the holders, and the log is kept for those that should be linked.
void area_holders::count_holders() {
    std::set<std::string> holders = circle_->full;
    if (!options_.is_device())
        holders.insert(partial_.begin(), partial_.end()); // it hears of none of them
    std::erase_if(holders,
                  [this](const std::string& name) { return circle_->gone.contains(name); });
    holders.insert(options_.name);
    membership_.take_list(holders, circle_->gone, circle_->complete_mesh, circle_->knows_members,
                          circle_->has_list);
    std::vector<std::string> full(circle_->full.begin(), circle_->full.end());
    std::erase_if(full, [&](const std::string& name) { return !holders.contains(name); });
    full.insert(full.end(), circle_->distant.begin(), circle_->distant.end());
    expiry_.follow(circle_->clock, std::move(full), {holders.begin(), holders.end()});
    roll_.follow(holders, circle_->offered);

    holders.erase(options_.name);
    for (const std::string& name : holders) {
        if (!circle_->should_link.contains(name) || peers_.named(name)) continue;
        auto fresh = peers_.free_entry(sessions_.used_entries());
        if (fresh) peers_[*fresh].name = peers_[*fresh].url = name;
    }
    for (peer_entry& p : peers_) {
        p.listed = p.configured = holders.contains(p.name);
        p.counted_as = p.listed ? p.name : "";
        p.plan.should_link = p.listed && circle_->should_link.contains(p.name);
        // No channel will show that its fork was mended. If the two link again, they find what is left.
        if (!p.session && !circle_->should_link.contains(p.name)) p.blocked.reset();
        if (!p.listed && !p.session) p = {};
    }
    std::set<std::string> counted = circle_->counted;
    if (!options_.is_device()) counted.insert(partial_.begin(), partial_.end());
    std::erase_if(counted, [this](const std::string& name) {
        return name == options_.name || circle_->gone.contains(name);
    });
    counted.insert(durability::self_member);
    durability_.of_members().keep_members(counted);
    for (const peer_entry& p : peers_) {
        if (p.listed) durability_.of_members().seen_by(p.counted_as, p.durable);
    }
    interests_.follow(circle_->ways);
    interests_.refresh();
}

// Two members that both await the area must not take each other's Hello for its state. So a member that
// knows of a better source says in its Hello that it is new, and does not count peers that say the same.
void area_holders::check_initial_sync() {
    bool needs_whole = options_.is_partial() || (circle_ && circle_->lacks_areas);
    if (initial_sync_.awaits() && !(circle_ && circle_->awaits_rules) &&
        has_first_state(needs_whole)) {
        initial_sync_.end_waiting();
        membership_.mark(stale::count);
    }
    handshake_.state_features(initial_sync_.awaits() && needs_whole ? feature_is_new : 0);
    if (initial_sync_.awaits()) return;
    // Such a peer may still wait. The next channel brings it a Hello that counts.
    teardown_.drop_those(
        [](const session& s) { return s.open && s.sent(feature_is_new) && s.has(feature_is_new); },
        {errc::closed, "the state of the area is here now"}, false);
}

// A partial member takes an area from full members. A full member takes it from whoever has it.
bool area_holders::has_first_state(bool needs_whole) const {
    bool asked = false;
    for (const auto& [id, s] : sessions_) {
        bool gives = !options_.is_partial() || s.is_full();
        if (!s.open || !gives) continue;
        if (!history_.applied().covers(s.greeting.their_start)) return false;
        asked = asked || !needs_whole || !s.has(feature_is_new);
    }
    return asked || !expected_;
}

} // namespace weft
