#pragma once
#include "simulator/simulation.hpp"
#include "simulator/spread.hpp"
#include "topology/plan.hpp"

#include <map>
#include <string>

namespace weft {
class core;
} // namespace weft

namespace weft::sim {

// The members of a scenario as running replicas, linked as its plan says.
class planned_world {
public:
    // `what` outlives this. `for_traffic`: each partial member holds an area.
    planned_world(const spread_scenario& what, bool for_traffic);

    // Gives the place of the member that began the cluster. Errors are those of simulate_spread.
    [[nodiscard]] result<std::size_t> start();
    // Gives the network the reach that the scenario has in that second, if it has changed.
    void follow_reach(std::uint32_t second);
    [[nodiscard]] simulation& world() { return world_; }
    [[nodiscard]] std::string area_of(const std::string& partial) const;

private:
    [[nodiscard]] result<void> check() const;
    [[nodiscard]] sim_network::link_traits traits_of(const std::string& from,
                                                     const std::string& to) const;
    [[nodiscard]] result<std::size_t> start_all(const link_plan& made);
    [[nodiscard]] result<void> all_joined();
    [[nodiscard]] result<void> list_all(host& first);
    [[nodiscard]] result<void> list_voters(core& c) const;
    [[nodiscard]] bool all_linked(const link_plan& made);

    const spread_scenario& what_;
    bool for_traffic_;
    std::int64_t patience_ms_;
    std::map<std::string, const member*> by_name_;
    simulation world_;
    std::optional<std::vector<planned_link>> dials_; // that arrive now
    std::size_t joined_ = 0; // how many hosts, from the first on, have joined
    std::size_t linked_ = 0; // how many, from the first on, have their planned links
};

} // namespace weft::sim
