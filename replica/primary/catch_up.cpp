#include "replica/primary/catch_up.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t overdue_ms = 60'000;
constexpr std::int64_t ask_again_ms = 1'000; // after a wait has failed
constexpr std::size_t names_shown_max = 4;

} // namespace

void catch_up::begin(std::string predecessor, bool has_handed_over, const raft_times& times) {
    is_pending_ = true;
    has_warned_ = false;
    begun_ = context_.now();
    lease_ms_ = times.lease_ms();
    predecessor_ = std::move(predecessor);
    has_handed_over_ = has_handed_over;
    asked_.clear();
}

void catch_up::on_answer(const member_awaited& answer) {
    for (auto& [name, one] : asked_) {
        if (one.wait != answer.number) continue;
        one.gave_all = answer.outcome.has_value();
        if (!one.gave_all) one.ask_again_at = context_.now().after_ms(ask_again_ms);
    }
}

void catch_up::advance() {
    if (!is_pending_) return;
    for (const auto& [name, kind] : cluster_.listed) {
        // A fleet can have thousands of partial members. Full ones pass on what those have written.
        const bool is_in_reach =
            cluster_.is_linked(name) || (kind == member_kind::full && cluster_.is_relayed(name));
        if (is_in_reach && name != context_.self()) ask(name);
    }
    const std::vector<std::string> names = awaited();
    if (names.empty()) return end();
    why_ = "'" + context_.self() + "' is elected, and waits for the changes of ";
    for (std::size_t at = 0; at < std::min(names.size(), names_shown_max); ++at)
        why_ += (at == 0 ? "'" : ", '") + names[at] + "'";
    if (names.size() > names_shown_max) why_ += " and others";
    if (is_overdue() && !std::exchange(has_warned_, true)) {
        context_.log(severity::warning, "primary.changes_missing",
                     why_ +
                         ". It serves once a majority of the voters has given all; 'weft status' "
                         "shows what holds a link up");
    }
}

bool catch_up::is_overdue() const {
    return is_pending_ && context_.now().ms_since(begun_) >= overdue_ms;
}

void catch_up::ask(const std::string& name) {
    const auto [at, is_new] = asked_.try_emplace(name);
    if (!is_new && context_.now() < at->second.ask_again_at) return;
    at->second = {context_.await(name, peer_wait::until_it_gave_all, overdue_ms),
                  is_new ? context_.now() : at->second.asked_at};
}

bool catch_up::gave_all(const std::string& name) const {
    const auto found = asked_.find(name);
    return name == context_.self() || (found != asked_.end() && found->second.gave_all);
}

// An area's holders are the full members and some partial ones. In the worst case, these are exactly the
// partial members that have not given all.
bool catch_up::may_lack_acknowledged() const {
    std::ptrdiff_t lead = 0; // of those who have not given all, over those who have
    for (const auto& [name, kind] : cluster_.listed) {
        if (!gave_all(name)) {
            ++lead;
        } else if (kind != member_kind::partial) {
            --lead;
        }
    }
    return lead > 0;
}

bool catch_up::is_worth_waiting(const std::string& name, const asked_member& one) const {
    const auto kind = cluster_.listed.find(name);
    if (kind == cluster_.listed.end() || is_overdue() || one.ask_again_at != instant::never() ||
        !(cluster_.is_linked(name) || cluster_.is_relayed(name)))
        return false;
    if (context_.now().ms_since(begun_) < lease_ms_) return true;
    const auto answered = cluster_.answered.find(name);
    return kind->second == member_kind::full && answered != cluster_.answered.end() &&
           answered->second >= one.asked_at;
}

std::vector<std::string> catch_up::awaited() const {
    const raft_entry& entry = raft_.state().newest;
    std::vector<std::string> out;
    for (const voter& one : entry.voters) {
        if (!gave_all(one.member)) out.push_back(one.member);
    }
    if (entry.voters.size() - out.size() < entry.majority()) return out;
    out.clear();
    const bool needs_more = may_lack_acknowledged();
    for (const auto& [name, one] : asked_) {
        // A primary that was replaced has fallen silent, even if its link is still open.
        const bool is_needed = name == predecessor_ ? has_handed_over_ : needs_more;
        if (is_needed && !one.gave_all && is_worth_waiting(name, one)) out.push_back(name);
    }
    return out;
}

} // namespace weft
