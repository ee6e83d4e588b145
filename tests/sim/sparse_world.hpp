#pragma once
#include "tests/sim/checkers.hpp"
#include "tests/sim/scenario.hpp"
#include "tests/sim/sparse_network.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>

namespace weft::sim {

// Full, partial and metered members on a network in which most cannot reach each other. They write, die, and
// change between all five plans, while the network changes, too. Some members stay dead.
// 15 s after the last link has changed (behind metered links, later by their keep-alive and 15 s):
//
//   the map    of each unmetered full member has just the links of its connected group
//   reports    each member calls the others linked, relayed or away, as the network has it
//   silence    nothing more is sent for the map
//
// Then all start, on a sparse network that connects the full members (sparse_delivery.cpp):
//
//   delivery   they converge, and a write is acknowledged at all holders, in the common area and in another.
//              Under `links` without a search they may stay apart, and report that
//   speed      with unmetered dials in both directions, a fresh split ends within 30 s
//   closing    a new plan splits nobody off
//   rest       three minutes after the network is whole, only the planned links are left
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
    static constexpr std::int64_t link_sample_ms = 100;
    static constexpr const char* named_area = "x";

    [[nodiscard]] static std::string text_of(const host_pairs& links);
    void start(host& one);
    void cause_trouble();
    void set_any_plan(host& at);
    void run_ms(std::int64_t ms);
    [[nodiscard]] bool is_metered(const std::string& name) const;
    [[nodiscard]] std::int64_t patience_ms(const host_pairs& changed) const;
    [[nodiscard]] std::set<std::string> group_of(const std::string& name) const;
    [[nodiscard]] host_pairs wanted_links() const;
    [[nodiscard]] bool check_once();
    void check_member(const host& one, const cluster_status& seen);
    void wait_for_reports();
    void note(const std::string& text) const;

    void check_delivery();
    [[nodiscard]] bool run_until(const std::function<bool()>& holds, std::int64_t ms_max);
    [[nodiscard]] bool has_metered() const;
    [[nodiscard]] bool is_joined() const;
    [[nodiscard]] plan_shape shape() const;
    void connect_full_members();
    [[nodiscard]] bool wait_until_joined(bool is_fresh);
    void check_acknowledgement(const std::string& area);
    void check_new_plan();
    void check_whole_network();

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
    // Whom the second has last been told to search for, by the first.
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> told_missing_;
    std::uint64_t told_changes_ = 0;
    std::uint64_t relayed_ = 0; // reports that were checked
    std::uint64_t away_ = 0;
    std::int64_t fresh_split_ms_ = -1; // how long it lasted, if that is bounded
    std::int64_t to_plan_ms_ = -1;     // on the whole network
    problems problems_;
};

} // namespace weft::sim
