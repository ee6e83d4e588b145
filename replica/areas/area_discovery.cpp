#include "replica/areas/area_discovery.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"

#include <algorithm>

namespace weft {

// The note of an older release is empty.
void area_discovery::start(const std::optional<bytes>& stored) {
    if (!stored) return;
    is_active_ = has_areas_ = true;
    for (byte_reader in(*stored); !in.at_end();) {
        std::string name(in.text(limits::name_bytes_max));
        bool is_new = in.u8() != 0;
        if (in.good()) meet({.name = std::move(name), .is_new = is_new});
    }
}

std::optional<bytes> area_discovery::note() const {
    if (!has_areas_) return std::nullopt;
    byte_writer out;
    for (const auto& [name, is_new] : met_) {
        out.text(name);
        out.u8(is_new ? 1 : 0);
    }
    return out.take();
}

void area_discovery::begin() {
    is_active_ = true;
    for (const auto& [id, one] : links_) {
        if (one.with.offers) meet(one.with);
    }
}

void area_discovery::begin_among_partial() { is_active_ = has_areas_ = true; }

void area_discovery::end() {
    is_active_ = has_areas_ = false;
    met_.clear();
    for (auto& [id, one] : links_) one.lacking.clear();
}

void area_discovery::meet(const peer& giver) {
    if (!is_active_) return;
    has_areas_ = true;
    if (met_.size() < limits::peers_max || met_.contains(giver.name))
        met_[giver.name] = giver.is_new;
}

void area_discovery::add_link(session_id id, peer with) {
    const bool offers = with.offers;
    if (offers) {
        meet(with);
    } else {
        met_.erase(with.name); // a giver that returns without areas has lost them
    }
    links_[id] = {std::move(with), !offers};
}

void area_discovery::on_offer(session_id from, offers_end ends, std::set<std::string> lacking) {
    auto found = links_.find(from);
    if (found == links_.end()) return; // a partial member
    link& one = found->second;
    if (ends != offers_end::more) one.has_ended = true;
    if (ends == offers_end::whole) one.with.is_new = false;
    meet(one.with);
    if (is_active_) one.lacking.merge(lacking);
}

void area_discovery::on_arrived(const std::string& area) {
    for (auto& [id, one] : links_) one.lacking.erase(area);
}

void area_discovery::forget(const std::set<std::string>& gone) {
    std::erase_if(met_, [&](const auto& e) { return gone.contains(e.first); });
}

bool area_discovery::has_met_established() const {
    return std::ranges::any_of(met_, [](const auto& e) { return !e.second; });
}

bool area_discovery::is_complete() const {
    bool needs_established =
        has_met_established() ||
        std::ranges::any_of(links_, [](const auto& e) { return !e.second.with.is_new; });
    bool has_one = false;
    for (const auto& [id, one] : links_) {
        if (needs_established && one.with.is_new) continue;
        if (!one.has_ended || !one.lacking.empty()) return false;
        has_one = true;
    }
    return has_one;
}

bool area_discovery::awaits(const std::string& area) const {
    return std::ranges::any_of(links_,
                               [&](const auto& e) { return e.second.lacking.contains(area); });
}

offers_end area_discovery::own_end() const {
    if (!is_active_) return offers_end::whole;
    return has_met_established() ? offers_end::more : offers_end::last;
}

void area_discovery::check_invariants() const {
    WEFT_CHECK(is_active_ || !has_areas_);
    WEFT_CHECK(has_areas_ || met_.empty());
    WEFT_CHECK(met_.size() <= limits::peers_max);
    for (const auto& [id, one] : links_) WEFT_CHECK(has_areas_ || one.lacking.empty());
}

} // namespace weft
