#pragma once
#include "tests/sim/checkers.hpp"
#include "tests/sim/scenario.hpp"
#include "tests/sim/sparse_network.hpp"

#include <map>
#include <set>
#include <string>

namespace weft::sim {

// Full, partial and metered members on a network in which most cannot reach each other. They write, die, and
// change between all five plans, while the network changes, too. It stays sparse to the end, and some members
// stay dead. 15 s after the last link has changed (behind metered links, later by their keep-alive and 15 s):
//
//   the map    of each unmetered full member has just the links of its connected group
//   reports    each member calls the others linked, relayed or away, as the network has it
//   silence    nothing more is sent for the map
class sparse_world {
public:
    explicit sparse_world(const world_options& options);

    [[nodiscard]] std::string describe() const;
    void run();

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::uint64_t trace_hash() const { return world_.trace_hash(); }
    [[nodiscard]] std::int64_t virtual_ms() const { return world_.now_ms(); }

private:
    using host_pairs = std::set<std::pair<std::string, std::string>>;

    void start(host& one);
    void cause_trouble();
    void set_any_plan(host& at);
    void run_ms(std::int64_t ms);
    [[nodiscard]] bool is_metered(const std::string& name) const;
    [[nodiscard]] std::int64_t patience_ms(const host_pairs& changed) const;
    [[nodiscard]] std::set<std::string> group_of(const std::string& name) const;
    [[nodiscard]] bool check_once();
    void check_member(const host& one, const cluster_status& seen);
    void note(const std::string& text) const;

    world_options options_;
    random_generator random_;
    std::size_t hosts_;
    sparse_network network_;
    sim_reach out_of_reach_;
    std::int64_t keep_alive_ms_;
    simulation world_;
    plan_kind plan_ = plan_kind::mesh;
    std::map<std::pair<std::string, std::string>, std::int64_t> linked_since_ms_;
    host_pairs links_;            // that have lasted
    std::int64_t settled_ms_ = 0; // from then on, all must know of them
    std::uint64_t link_changes_ = 0;
    std::uint64_t map_frames_ = 0;
    std::uint64_t relayed_ = 0; // reports that were checked
    std::uint64_t away_ = 0;
    problems problems_;
};

} // namespace weft::sim
