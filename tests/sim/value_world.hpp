#pragma once
#include "tests/sim/checkers.hpp"
#include "tests/sim/scenario.hpp"
#include "tests/sim/value_model.hpp"

#include <string>

namespace weft::sim {

// A cluster whose members increment registers, put and remove documents and let objects expire, while links
// are cut and members die. Their logs are short, so they often get each other's states. In every other world
// the clock of the first member is three hours ahead.
//
//   all the time   what a member reads is what the model says of its version vector, and nothing that has
//                  expired
//   when quiet     all are equal, and no leftover of an increment is kept
//   an hour later  what had expired is removed, and all else is still there
class value_world {
public:
    explicit value_world(const world_options& options);

    [[nodiscard]] std::string describe() const;
    void run();

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] const hosts& members() const { return world_.all(); }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::uint64_t trace_hash() const { return world_.trace_hash(); }
    [[nodiscard]] std::int64_t virtual_ms() const { return world_.now_ms(); }

private:
    using deeds = std::vector<value_model::deed>;

    [[nodiscard]] std::uint64_t below(std::uint64_t end) { return world_.random().below(end); }
    [[nodiscard]] std::int64_t time_ms() const;
    [[nodiscard]] bool is_expired(const version_vector& has, const std::string& key) const;
    [[nodiscard]] value_model::deed draw_write(const std::string& key);
    [[nodiscard]] deeds draw_change(const version_vector& has);
    void write(host& at);
    void start(host& one);
    void cause_trouble();
    void print_moments(host& at, const std::string& key, const version_vector& has) const;
    void compare(host& at);
    void expect_quiet();

    world_options options_;
    simulation world_;
    bool first_is_ahead_;
    std::int64_t jumped_ms_ = 0; // all clocks, at the end
    value_model model_;
    std::uint64_t changes_ = 0;
    problems problems_;
};

} // namespace weft::sim
