#include "simulator/simulation.hpp"

#include "base/check.hpp"
#include "replica/api/touch_feed.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>
#include <utility>

namespace weft::sim {

simulation::simulation(simulation_options options)
    : random_(options.seed), network_(timeline_, random_.fork(), options.network),
      around_{timeline_, network_, random_, trace_, options.print} {
    network_.on_frame = [this](const std::string& from, const std::string& to, byte_view body) {
        trace_.add(static_cast<std::uint64_t>(timeline_.now().ns));
        trace_.add(as_bytes(from));
        trace_.add(as_bytes(to));
        trace_.add(body);
    };
    if (!options.blocking_calls) return;
    // A host could not run while the test holds its lock, inside a transaction or a read.
    around_.may_block = [this] {
        return std::ranges::none_of(
            hosts_, [](const auto& one) { return one->up() && touch_feed::is_inside_call(**one); });
    };
}

host& simulation::add(replica_options options, bool listens) {
    std::string name = options.name;
    if (auto invited = read_invitation(options.invitation); invited && name.empty()) {
        name = invited->name;
        // A replacement of a device is another machine.
        for (int number = 2; std::ranges::count(hosts_, name, &host::name) > 0; ++number)
            name = invited->name + "-" + std::to_string(number);
    }
    const std::string address = "sim:" + name;
    if (listens && options.listen.empty() && options.invitation.empty() &&
        std::ranges::count(options.listen_devices, address) == 0)
        options.listen = {address};
    hosts_.push_back(std::make_unique<host>(around_, std::move(name), std::move(options)));
    return *hosts_.back();
}

host& simulation::at(std::string_view name) const {
    auto found = std::find_if(hosts_.begin(), hosts_.end(),
                              [&](const auto& one) { return one->name() == name; });
    WEFT_CHECK(found != hosts_.end());
    return **found;
}

void simulation::run_ms(std::int64_t ms) { timeline_.run_until(timeline_.now().after_ms(ms)); }

bool simulation::run_until(const std::function<bool()>& reached, std::int64_t ms_max) {
    std::int64_t end_ms = now_ms() + ms_max;
    while (!reached()) {
        if (now_ms() >= end_ms) return false;
        run_ms(10);
    }
    return true;
}

void simulation::partition(std::span<const std::string> group, sim_partition how) {
    auto inside = [&](const std::string& name) {
        return std::find(group.begin(), group.end(), name) != group.end();
    };
    for (const auto& a : hosts_) {
        for (const auto& b : hosts_) {
            if (inside(a->name()) != inside(b->name())) {
                network_.partition(a->name(), b->name(), how);
            }
        }
    }
}

void simulation::set_reach(const std::vector<planned_link>& dials, sim_reach others) {
    const std::set<planned_link> open(dials.begin(), dials.end());
    for (const auto& from : hosts_) {
        for (const auto& to : hosts_) {
            if (from == to) continue;
            network_.set_reach(from->name(), to->name(),
                               open.contains({from->name(), to->name()}) ? sim_reach::open
                                                                         : others);
        }
    }
}

void simulation::isolate(const host& one) { partition({&one.name(), 1}, sim_partition::lose); }

bool simulation::equal() const {
    const host* first = nullptr;
    for (const auto& one : hosts_) {
        if (!one->up()) continue;
        bool settled = !engine_port::of(**one).position().has_unsealed;
        if (!settled) return false;
        for (const auto& other : hosts_) {
            if (other->up() && !engine_port::of(**one).has_same_areas(engine_port::of(**other)))
                return false;
        }
        if (engine_port::of(**one).options().is_device()) continue; // it lacks the common area
        if (first == nullptr) first = one.get();
        if (one->applied() != first->applied() || one->digest() != first->digest()) return false;
    }
    return true;
}

} // namespace weft::sim
