#include "replica/links/join_addresses.hpp"

#include "base/limits.hpp"
#include "transport/registry.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t planned_links_first_ms = 500;

bool is_of_wrong_cluster(const peer_entry& address) {
    return address.last_error && address.last_error->code == errc::wrong_cluster;
}

bool is_lan(const peer_entry& address) { return url_scheme(address.url) == "lan"; }

// Whether a member that this replica does not know may be there. Only listed members answer on a LAN.
bool is_unexplored(const peer_entry& address, const catalogue& listed) {
    auto has_it = [&](const listed_member& one) { return one.is_at(address.url); };
    if (std::ranges::any_of(listed.members, has_it)) return false;
    if (is_lan(address) && listed.exists) return is_of_wrong_cluster(address);
    return (!address.met && !address.dialing.led_here) || is_of_wrong_cluster(address);
}

} // namespace

void choose_join_addresses(peer_table& all, const catalogue& listed, line_kind line, bool alone,
                           instant now) {
    auto is_missed = [](const peer_entry& p) {
        return p.listed && p.plan.should_link && !p.session && !p.paused;
    };
    for (peer_entry& address : all) {
        if (!address.joins) continue;
        peer_dialing& how = address.dialing;
        auto twin = std::ranges::find_if(all, [&](const peer_entry& p) {
            return !p.joins && p.is_at(address.url) && p.plan.calls_until == instant{} &&
                   (p.dialing.dials || p.session || p.paused);
        });
        bool has_twin = twin != all.end();
        if (has_twin && alone && !how.is_patient && !twin->was_tried())
            twin->dialing.next_dial = now;
        bool led_to_missed = std::ranges::any_of(
            all, [&](const peer_entry& p) { return is_missed(p) && p.name == how.led_to; });
        bool is_urgent = alone || led_to_missed;
        // The address may lead to another member next time. A metered line does not pay to find out.
        bool is_known =
            line == line_kind::metered && std::ranges::any_of(all, [&](const peer_entry& p) {
                return p.session && p.name == how.led_to;
            });
        bool may_help = !is_known && std::ranges::any_of(all, [&](const peer_entry& p) {
            return is_missed(p) && p.plan.dialable && p.plan.away;
        });
        // The member there may have left before it was in the list. Then no plan leads back to it.
        bool led_to_unlisted = !how.led_to.empty() && listed.find(how.led_to) == nullptr &&
                               !listed.is_gone(how.led_to) &&
                               std::ranges::none_of(all, [&](const peer_entry& p) {
                                   return p.session && p.name == how.led_to;
                               });
        how.dials = !has_twin &&
                    (is_urgent || may_help || led_to_unlisted || is_unexplored(address, listed));
        if (std::exchange(how.is_patient, !is_urgent) && is_urgent &&
            how.refusals + how.refused_logins + how.ended_programs == 0)
            how.next_dial =
                now.after_ms(led_to_missed ? limits::backoff_ms_min : planned_links_first_ms);
    }
}

std::vector<std::string> join_warnings(const peer_table& all, const membership& members,
                                       const engine_options& options, bool awaits_state) {
    std::vector<std::string> out;
    bool has_met = false;
    bool has_own_advice = false; // about --new-cluster
    for (const peer_entry& address : all) {
        if (!address.joins) continue;
        has_met = has_met || address.met;
        if (!is_unexplored(address, members.listed())) continue;
        std::string text = "the --join address " + address.url;
        if (is_of_wrong_cluster(address)) {
            text += " answers " + to_string(address.last_error.value_or(error{}));
        } else if (is_lan(address)) {
            has_own_advice = true;
            text += " has found no member yet";
            if (address.last_error) text += ": " + address.last_error->detail;
        } else {
            text += " has never answered";
            if (address.last_error) text += " (" + address.last_error->detail + ")";
            text += ". A member there may have data that is missing here: start it, or take the "
                    "address out";
        }
        out.push_back(std::move(text));
    }
    if (!out.empty() && !has_met && !has_own_advice && awaits_state && !options.is_partial())
        out.back() +=
            ". If this is the first member of a new cluster, start it once with --new-cluster";
    if (out.empty() && has_met && !options.join.empty() && !members.knows_members())
        out.emplace_back("this member has not joined yet: it waits for the list of members");
    return out;
}

} // namespace weft
