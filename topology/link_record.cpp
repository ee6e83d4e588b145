#include "topology/link_record.hpp"

#include "base/check.hpp"

#include <algorithm>

namespace weft {
namespace {

// A record with more removals forgets them. Readers that are behind then get the whole record.
constexpr std::ptrdiff_t kept_removals_max = 16;

bool is_removal(const stated_link& one) { return one.state == link_state::none; }

} // namespace

bool link_record::state(const std::vector<stated_link>& links) {
    std::vector<stated_link> changed;
    auto old = links_.begin();
    auto remove_while = [&](auto is_before) {
        for (; old != links_.end() && is_before(*old); ++old) {
            if (!is_removal(*old)) changed.push_back({old->peer, 0, link_state::none});
        }
    };
    for (const stated_link& fresh : links) {
        remove_while([&](const stated_link& one) { return one.peer < fresh.peer; });
        const bool is_stated = old != links_.end() && old->peer == fresh.peer;
        if (!is_stated || *old != fresh) changed.push_back(fresh);
        if (is_stated) ++old;
    }
    remove_while([](const stated_link&) { return true; });
    if (changed.empty()) return false;
    merge(changed, number_ + 1);
    return true;
}

void link_record::skip_past(std::uint64_t number) {
    oldest_ = number_ = std::max(number_, number) + 1;
}

link_record::outcome link_record::apply(const record_update& update) {
    if (update.number <= number_) return outcome::known;
    if (update.from > number_) return outcome::gap;
    if (update.from == 0) *this = {};
    merge(update.links, update.number);
    if (update.from == 0) oldest_ = number_;
    return outcome::applied;
}

// A statement counts as changed even if it equals the one that is here. It may have been different under a
// number that this holder has skipped, and a reader may have that number.
void link_record::merge(const std::vector<stated_link>& changed, std::uint64_t number) {
    const bool prunes = std::ranges::count_if(links_, is_removal) > kept_removals_max;
    if (prunes) oldest_ = number_;
    std::vector<stated_link> links;
    std::vector<std::uint64_t> changed_at;
    std::size_t old = 0;
    auto keep_old = [&] {
        if (prunes && is_removal(links_[old])) return;
        links.push_back(std::move(links_[old]));
        changed_at.push_back(changed_at_[old]);
    };
    for (const stated_link& fresh : changed) {
        for (; old < links_.size() && links_[old].peer < fresh.peer; ++old) keep_old();
        if (old < links_.size() && links_[old].peer == fresh.peer) ++old;
        links.push_back(fresh);
        changed_at.push_back(number);
    }
    for (; old < links_.size(); ++old) keep_old();
    links_ = std::move(links);
    changed_at_ = std::move(changed_at);
    number_ = number;
}

record_update link_record::since(std::uint64_t has) const {
    WEFT_CHECK(has < number_);
    record_update out{has < oldest_ ? 0 : has, number_};
    for (std::size_t at = 0; at < links_.size(); ++at) {
        if (out.from == 0 ? !is_removal(links_[at]) : changed_at_[at] > has)
            out.links.push_back(links_[at]);
    }
    return out;
}

const stated_link* link_record::link_with(std::string_view peer, std::uint64_t nonce) const {
    auto found = std::ranges::lower_bound(links_, peer, {}, &stated_link::peer);
    const bool is_there = found != links_.end() && found->peer == peer;
    return is_there && found->nonce == nonce && found->is_linked() ? &*found : nullptr;
}

bool link_record::states_others() const {
    auto first = std::ranges::find_if_not(links_, is_removal);
    return first != links_.end() && !std::all_of(first + 1, links_.end(), is_removal);
}

void link_record::check_invariants() const {
    WEFT_CHECK(links_.size() == changed_at_.size() && oldest_ <= number_);
    for (std::size_t at = 0; at < links_.size(); ++at) {
        WEFT_CHECK(changed_at_[at] > 0 && changed_at_[at] <= number_);
        WEFT_CHECK(at == 0 || links_[at - 1].peer < links_[at].peer);
    }
}

} // namespace weft
