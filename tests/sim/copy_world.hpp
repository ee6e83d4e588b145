#pragma once
#include "tests/sim/checkers.hpp"
#include "tests/sim/scenario.hpp"

#include <map>
#include <string>

namespace weft::sim {

// Three members and two devices. In each round all are cut off, and some make the same copy of one object:
// by an undo, a move, a conversion or a settlement. Some edit or delete theirs. Then they meet in any order,
// while machines die.
//
//   counters   have the copy once, and all increments
//   texts      read as the one copy that was edited, or as the original. If several were edited, a conflict
//              has each as a sibling, and people settle it, also at once
//   the end    no conflict and no note is left
class copy_world {
public:
    explicit copy_world(const world_options& options);

    [[nodiscard]] std::string describe() const;
    void run();

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::uint64_t trace_hash() const { return world_.trace_hash(); }
    [[nodiscard]] std::int64_t virtual_ms() const { return world_.now_ms(); }

private:
    enum class way : std::uint8_t { undo, move, convert, settle };
    // What the copies of one round should come to.
    struct expected {
        bool is_there = false;
        std::int64_t minutes = 0;
        std::set<std::string> edited_notes;
    };

    [[nodiscard]] std::uint64_t below(std::uint64_t end) { return world_.random().below(end); }
    template <class T>
    void must(const result<T>& done) {
        if (!done) problems_.push_back(key_ + ": " + to_string(done.error()));
    }
    void build();
    void play_round(way how);
    void write_original(way how);
    void copy_at(host& at, way how, expected& model);
    void cut_all();
    void meet();
    [[nodiscard]] std::vector<conflict> conflicts_at(host& at) const;
    void settle(const expected& model);
    void compare(way how, const expected& model);

    world_options options_;
    simulation world_;
    std::vector<host*> all_; // the members first
    std::string key_;
    std::map<std::string, std::uint64_t> counts_;
    problems problems_;
};

} // namespace weft::sim
