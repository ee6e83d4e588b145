#include "replica/cluster/priority_check.hpp"

#include "base/shell_word.hpp"
#include "replica/history/unmatched_rules.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t members_appear_ms = 3'000;
constexpr std::size_t rule_warnings_max = 5; // a priority can list thousands of names
constexpr std::size_t shown_rule_bytes_max = 300;

} // namespace

priority_check::priority_check(const engine_options& options, step_context& step,
                               const history& history, const initial_sync& initial_sync,
                               const membership& membership, const peers& peers,
                               const sessions& sessions)
    : options_(options), step_(step), history_(history), initial_sync_(initial_sync),
      membership_(membership), peers_(peers), sessions_(sessions) {
    begin();
}

void priority_check::begin() {
    listed_by_.clear();
    reported_.clear();
    warnings_.clear();
    rules_ = options_.conflict_rules;
    names_due_ = instant::never();
    has_waited_ = false;
    if (options_.is_device()) return; // it does not learn who the members are
    for (const rule& one : rules_.all()) {
        if (!one.how) continue;
        for (const strategy& each : one.how->chain()) {
            for (const std::string& name : each.prefers) listed_by_.try_emplace(name, &one);
        }
    }
}

void priority_check::check() {
    if (initial_sync_.awaits()) {
        names_due_ = instant::never();
        return;
    }
    bool has_news = std::exchange(seen_news_, membership_.news()) != membership_.news();
    if (names_due_ == instant::never()) {
        names_due_ = step_.now.after_ms(members_appear_ms);
        has_news = true;
    }
    if (!has_waited_ && step_.now >= names_due_) has_news = has_waited_ = true;
    if (has_news) check_regions();
    if (has_news && has_waited_) check_names();
}

// A sibling has the region that its writer was started with, because all replicas must see the same one.
void priority_check::check_regions() {
    for (const listed_member& one : membership_.listed().members) {
        const std::string stated = one.stated.region.value_or("");
        if (!one.set.region || *one.set.region == stated) continue;
        const std::string& named = listed_by_.contains(*one.set.region) ? *one.set.region : stated;
        if (!listed_by_.contains(named)) continue;
        warn(named, "rules do not see the region '" + *one.set.region +
                        "' that 'weft member set' gave to '" + one.what.name + "', but " +
                        (stated.empty() ? "no region" : "its own region '" + stated + "'") +
                        ". Start that member with --region " + word_for_shell(*one.set.region));
    }
}

void priority_check::check_names() {
    const std::set<std::string_view> known = known_names();
    for (const auto& [listed, listing] : listed_by_) {
        const std::string name(listed);
        if (warnings_[listing] > rule_warnings_max || known.contains(name) ||
            (is_device_name(name) && is_device(name.substr(device_name_prefix.size()))))
            continue;
        warn(name, is_device(name)
                       ? "no member or region is called '" + name + "'. For the device, write '" +
                             std::string(device_name_prefix) + name + "'"
                       : "no member, region or device that is known here is called '" + name +
                             "'. Check the spelling, unless it is yet to join");
    }
}

std::set<std::string_view> priority_check::known_names() const {
    std::set<std::string_view> out{options_.name, options_.region};
    for (const listed_member& one : membership_.listed().members)
        out.insert({one.what.name, one.what.region});
    for (const auto& [id, known] : history_.origins())
        out.insert({known.who.member, known.who.region});
    for (const peer_entry& p : peers_) out.insert(p.name);
    for (const auto& [name, one] : peers_.reach.members()) out.insert(name);
    for (const auto& [id, s] : sessions_) {
        if (s.greeting.states.region) out.insert(*s.greeting.states.region);
    }
    return out;
}

bool priority_check::is_device(std::string_view name) const {
    const auto first = devices_in(history_.objects(), {.prefix = std::string(name), .limit = 1});
    return !first.empty() && first.front().name == name;
}

void priority_check::warn(std::string_view name, const std::string& text) {
    const rule* listing = listed_by_.at(name);
    std::size_t& count = warnings_[listing];
    if (count > rule_warnings_max || !reported_.insert(std::string(name) + '\n' + text).second)
        return;
    step_.report(severity::warning, std::string(unmatched_rule_event),
                 "rule '" + presentable(to_string(*listing), shown_rule_bytes_max) + "': " +
                     (++count > rule_warnings_max
                          ? "further names in it have no effect either, and are not reported"
                          : text));
}

} // namespace weft
