#include "tests/sim/sparse_world.hpp"

#include "replica/cluster/map_frame.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp" // IWYU pragma: keep
#include "transport/message.hpp"

#include <algorithm>
#include <cstdio>
#include <iterator>

namespace weft::sim {
namespace {

// A link that only tries an address is shorter than this, and counts as no change.
constexpr std::int64_t lasting_ms = 400;
constexpr std::int64_t promised_ms = 15'000;
constexpr std::int64_t unsettled_ms_max = 1'800'000;

} // namespace

std::string sparse_world::text_of(const host_pairs& links) {
    std::string out;
    for (const auto& [one, other] : links) out.append(" ").append(one).append("-").append(other);
    return out;
}

sparse_world::sparse_world(const world_options& options)
    : options_(options), random_(options.seed),
      hosts_(options.replicas != world_options{}.replicas
                 ? options.replicas
                 : static_cast<std::size_t>(random_.between(4, random_.chance(0.25) ? 24 : 12))),
      network_(random_.fork(), hosts_),
      out_of_reach_(random_.chance(0.5) ? sim_reach::silent : sim_reach::refused),
      keep_alive_ms_(random_.between(5, 50) * 1'000),
      world_({.seed = random_.next(),
              .network = {.latency_us_min = 100,
                          .latency_us_max = 5'000,
                          .duplicates = random_.chance(0.3) ? 0.05 : 0},
              .print = options.print}) {
    const double partial = random_.chance(0.4) ? 0.3 : 0;
    const double metered = random_.chance(0.3) ? 0.25 : 0;
    for (std::size_t at = 0; at < hosts_; ++at) {
        replica_options its{.name = host_name(at), .region = at < hosts_ / 2 ? "west" : "east"};
        its.packed = codec::none; // so that frames can be read
        if (at > 0) its.join = {"sim:" + host_name(network_.joins_by(at))};
        if (at > 0 && random_.chance(partial)) its.hold = {random_.chance(0.5) ? named_area : ""};
        if (random_.chance(metered)) its.line = line_kind::metered;
        its.keep_alive_ms = static_cast<std::uint64_t>(keep_alive_ms_);
        world_.add(std::move(its));
    }
    world_.set_reach(network_.dials(), out_of_reach_);
    world_.network().on_frame = [this, traces = world_.network().on_frame](const std::string& from,
                                                                           const std::string& to,
                                                                           byte_view body) {
        traces(from, to, body);
        auto what = decode_message(shared_bytes(bytes(body.begin(), body.end())));
        const auto* of_map = what ? std::get_if<link_map_message>(&*what) : nullptr;
        if (of_map == nullptr) return;
        ++map_frames_;
        const map_frame frame = decode_map_frame(of_map->content.view).value();
        if (options_.print)
            note("map from " + from + " to " + to + (frame.own ? ", own" : "") +
                 (frame.view ? ", view, " : ", ") + std::to_string(frame.passed.size()) +
                 " passed, " + std::to_string(frame.held.size()) + " held");
        if (frame.missing &&
            std::exchange(told_missing_[{from, to}], *frame.missing) != *frame.missing)
            ++told_changes_;
    };
}

std::string sparse_world::describe() const {
    std::string out = "seed " + std::to_string(options_.seed) + ": " +
                      std::string(layout_names.at(static_cast<std::size_t>(network_.kind()))) +
                      (out_of_reach_ == sim_reach::silent ? ", silent;" : ", refusing;");
    for (const auto& one : world_.all()) {
        out += " " + one->name() + (one->options().is_partial() ? " (partial)" : "") +
               (is_metered(one->name()) ? " (metered)" : "");
    }
    return out + "\n";
}

std::string sparse_world::summary() const {
    return std::string(to_string(plan_)) + " in the end, " + std::to_string(link_changes_) +
           " changes of links, " + std::to_string(map_frames_) + " frames of the map; " +
           std::to_string(relayed_) + " relayed, " + std::to_string(away_) +
           " away; a fresh split of " + std::to_string(fresh_split_ms_) +
           " ms, planned links after " + std::to_string(to_plan_ms_) + " ms; " +
           std::to_string(virtual_ms()) + " ms";
}

void sparse_world::note(const std::string& text) const {
    if (options_.print) std::printf("%10.3f %s\n", static_cast<double>(virtual_ms()), text.c_str());
}

void sparse_world::start(host& one) {
    if (auto started = one.start(); !started)
        problems_.push_back(one.name() + " does not start: " + to_string(started.error()));
}

void sparse_world::run() {
    for (const auto& one : world_.all()) {
        start(*one);
        run_ms(random_.between(100, 2'000));
        // Two members without a list would begin a second cluster.
        if (one->up() && !one->options().join.empty())
            (void)run_until([&] { return (*one)->cluster()->id != 0; }, 60'000);
    }
    // Nobody can search for a member that has never been listed.
    auto lists_all = [this](const auto& one) {
        return one->up() && (*one)->cluster()->members.size() == hosts_;
    };
    if (!run_until([&] { return std::ranges::all_of(world_.all(), lists_all); }, 600'000))
        problems_.emplace_back("the members do not join");
    run_ms(2'000);
    for (int round = 0; round < 2 && problems_.empty(); ++round) {
        set_any_plan(*world_.all().front());
        for (std::int64_t left = random_.between(1, 15); left > 0; --left) {
            cause_trouble();
            run_ms(random_.between(0, 4'000));
        }
        wait_for_reports();
    }
    if (problems_.empty()) check_delivery();
}

void sparse_world::wait_for_reports() {
    // A metered member keeps the answer to an earlier question for so long.
    if (has_metered()) settled_ms_ = std::max(settled_ms_, virtual_ms() + keep_alive_ms_);
    const std::int64_t end_ms = virtual_ms() + unsettled_ms_max;
    while (!check_once() && virtual_ms() < end_ms) run_ms(link_sample_ms);
    if (virtual_ms() >= end_ms) problems_.emplace_back("the links do not come to rest");
}

void sparse_world::set_any_plan(host& at) {
    plan_shape next{.kind = static_cast<plan_kind>(random_.below(5)),
                    .hub = random_.chance(0.5) ? host_name(random_.below(hosts_)) : "",
                    .fan_out = 2,
                    .redundancy = 1 + static_cast<std::uint32_t>(random_.below(2)),
                    .search = random_.chance(0.7)};
    if (next.kind == plan_kind::links) {
        std::ranges::copy_if(network_.dials(), std::back_inserter(next.links),
                             [this](const planned_link&) { return random_.chance(0.6); });
        for (std::size_t one = 1; one < hosts_ && next.search; ++one) // whatever the network has
            next.links.push_back({host_name(one), host_name(random_.below(one))});
    }
    if (!at.up() || !at->set_topology(next)) return;
    plan_ = next.kind;
    note(at.name() + " sets the plan " + std::string(to_string(next.kind)));
}

void sparse_world::cause_trouble() {
    host& one = *world_.all()[random_.below(hosts_)];
    const std::uint64_t which = random_.below(10);
    // The death of a member without links changes none, but others still need their time.
    settled_ms_ = std::max(settled_ms_, virtual_ms() + patience_ms({}));
    for (const auto& each : world_.all()) {
        if (each->up()) (void)(*each)->counter("n").increment();
        if (each->up() && !each->options().is_partial() && random_.chance(0.1))
            (void)(*each)->area(named_area).counter("n").increment();
        if (each->up() || !random_.chance(0.5)) continue;
        note(each->name() + " starts");
        start(*each);
    }
    if (!one.up()) return;
    if (which < 3) {
        note("the network changes");
        network_.change();
        world_.set_reach(network_.dials(), out_of_reach_);
    } else if (which < 5) {
        note(one.name() + (which == 3 ? " is killed" : " loses power"));
        one.kill(which == 4);
    } else if (which < 6) {
        note(one.name() + " stops");
        (void)one.stop();
    } else if (which < 9) {
        const planned_link& link = network_.dials()[random_.below(network_.dials().size())];
        note("a cut between " + link.dialer + " and " + link.acceptor);
        world_.network().cut(link.dialer, link.acceptor);
    } else {
        set_any_plan(one);
    }
}

// ---- the oracle

bool sparse_world::is_metered(const std::string& name) const {
    return world_.at(name).options().line == line_kind::metered;
}

// News may wait for a keep-alive on each link of a metered relay.
std::int64_t sparse_world::patience_ms(const host_pairs& changed) const {
    auto is_quiet = [this](const auto& link) {
        return is_metered(link.first) || is_metered(link.second);
    };
    auto relays = [this](const std::string& name) {
        return is_metered(name) && std::ranges::count_if(links_, [&](const auto& link) {
                                       return link.first == name || link.second == name;
                                   }) > 1;
    };
    std::int64_t out = promised_ms;
    if (std::ranges::any_of(changed, is_quiet)) out += keep_alive_ms_ + promised_ms;
    for (const auto& [one, other] : links_)
        out += relays(one) || relays(other) ? keep_alive_ms_ : 0;
    return out;
}

void sparse_world::run_ms(std::int64_t ms) {
    for (; ms > 0; ms -= link_sample_ms) {
        world_.run_ms(link_sample_ms);
        const host_pairs sampled = world_.network().linked_hosts();
        std::erase_if(linked_since_ms_, [&](const auto& e) { return !sampled.contains(e.first); });
        host_pairs lasting;
        for (const auto& link : sampled) {
            if (virtual_ms() - linked_since_ms_.emplace(link, virtual_ms()).first->second >=
                lasting_ms)
                lasting.insert(link);
        }
        host_pairs changed;
        std::ranges::set_symmetric_difference(lasting, links_,
                                              std::inserter(changed, changed.end()));
        if (changed.empty()) continue;
        note("links change:" + text_of(changed));
        link_changes_ += changed.size();
        links_ = std::move(lasting);
        settled_ms_ = std::max(settled_ms_, virtual_ms() - lasting_ms + patience_ms(changed));
    }
}

std::set<std::string> sparse_world::group_of(const std::string& name) const {
    std::set<std::string> out{name};
    for (std::size_t before = 0; before < out.size();) {
        before = out.size();
        for (const auto& [one, other] : links_) {
            if (out.contains(one) || out.contains(other)) out.insert({one, other});
        }
    }
    return out;
}

// A plan falls back step by step, as dials time out. So what it wants may change while the links do not.
sparse_world::host_pairs sparse_world::wanted_links() const {
    host_pairs out;
    for (const auto& one : world_.all()) {
        if (!one->up()) continue;
        driver_of(**one).with_core([&](core& c) {
            for (const peer_entry& p : c.links.peers) {
                if (p.session && p.plan.should_link) out.emplace(one->name(), p.name);
            }
        });
    }
    return out;
}

// False if the links have not been at rest for long enough.
bool sparse_world::check_once() {
    if (virtual_ms() < settled_ms_ || linked_since_ms_.size() != links_.size()) return false;
    const std::uint64_t changes = link_changes_ + told_changes_;
    const host_pairs wanted = wanted_links();
    auto answers = std::make_shared<std::map<std::string, cluster_status>>();
    std::size_t asked = 0;
    for (const auto& one : world_.all()) {
        if (!one->up()) continue;
        ++asked;
        (*one)->ask_cluster([answers, name = one->name()](const result<cluster_status>& seen) {
            if (seen) (*answers)[name] = *seen;
        });
    }
    run_ms(2'000);
    const std::uint64_t frames = map_frames_;
    run_ms(10'000);
    if (changes != link_changes_ + told_changes_ || wanted != wanted_links()) {
        settled_ms_ = std::max(settled_ms_, virtual_ms() + keep_alive_ms_); // answers last so long
        return false;
    }
    if (answers->size() != asked) problems_.emplace_back("a member has no answer");
    for (const auto& [name, seen] : *answers) check_member(world_.at(name), seen);
    if (map_frames_ != frames) problems_.emplace_back("frames of the map, though nothing changes");
    return true;
}

void sparse_world::check_member(const host& one, const cluster_status& seen) {
    const std::string& name = one.name();
    const std::set<std::string> group = group_of(name);
    auto is_linked = [&](const std::string& other) {
        return links_.contains({std::min(name, other), std::max(name, other)});
    };
    if (!seen.knows_reach) problems_.push_back(name + " does not know whom it reaches");
    for (const member_status& m : seen.members) {
        const member_state right = m.name == name           ? member_state::self
                                   : is_linked(m.name)      ? member_state::linked
                                   : group.contains(m.name) ? member_state::relayed
                                                            : member_state::away;
        relayed_ += right == member_state::relayed ? 1 : 0;
        away_ += right == member_state::away ? 1 : 0;
        if (m.state == right && (right == member_state::relayed ? is_linked(m.via) : m.via.empty()))
            continue;
        problems_.push_back(name + " calls a member " + std::string(to_string(m.state)) +
                            " that is " + std::string(to_string(right)) + ": " + m.name +
                            ", via '" + m.via + "'; links:" + text_of(links_));
    }
    if (is_metered(name) || one.options().is_partial()) return;
    host_pairs mapped;
    for (const planned_link& link : seen.open_links) mapped.emplace(link.dialer, link.acceptor);
    host_pairs right = links_;
    std::erase_if(right, [&](const auto& link) { return !group.contains(link.first); });
    if (mapped != right)
        problems_.push_back("the map of " + name + " is wrong:" + text_of(mapped) +
                            "; links:" + text_of(right));
}

} // namespace weft::sim
