#pragma once
#include "simulator/store.hpp"
#include "tests/sim/checkers.hpp"
#include "tests/sim/scenario.hpp"
#include "tests/sim/sparse_network.hpp"

#include <functional>
#include <map>
#include <string>

namespace weft::sim {

// Full, partial and metered members on a sparse network, under any plan. Relays die, freeze and lose their
// links, while others use all that needs a session with a relayed member:
//
//   waits       one that succeeds was true, and `verify` finds no difference
//   rights      members claim those of copied directories, and two claim those of a lost member at once. In
//               the end the whole stock can be sold, and no more
//   a device    its member is restored, and a distant one may or may not have its lost sale. It counts once
//   elections   no token has two primaries
//
// Once the trouble is over, each call succeeds, and there is a primary.
class relay_world {
public:
    explicit relay_world(const world_options& options);

    [[nodiscard]] std::string describe() const;
    void run();

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::uint64_t trace_hash() const { return world_.trace_hash(); }
    [[nodiscard]] std::int64_t virtual_ms() const { return world_.now_ms(); }

private:
    void begin();
    void call_amid_trouble();
    void lose_member();
    void restore_first_member();
    void check_calls();

    void cause_trouble();
    void calm_down();
    void wait_at(host& asker, host& peer, bool must_succeed);
    void verify_at(host& asker, bool must_succeed);
    void claim_at(host& one, const std::vector<std::string>& gone);
    void check_stock();

    void start(host& one);
    void connect(const std::vector<planned_link>& more = {});
    [[nodiscard]] host& any_member() { return *members_[random_.below(members_.size())]; }
    [[nodiscard]] const char* any_area() { return random_.chance(0.5) ? "" : "shop"; }
    void run_ms(std::int64_t ms);
    bool expect(const std::string& what, const std::function<bool()>& holds,
                std::int64_t ms_max = 300'000);
    void note(const std::string& text) const;

    world_options options_;
    random_generator random_;
    std::size_t hosts_;
    sparse_network network_;
    sim_reach out_of_reach_;
    plan_kind plan_;
    problems problems_;
    std::map<std::string, std::uint64_t> counts_;
    std::map<const host*, std::uint64_t> deaths_;
    std::map<std::uint64_t, std::string> primaries_;               // by token
    std::shared_ptr<const void> calls_ = std::make_shared<bool>(); // each open call has a copy
    std::unique_ptr<store_contents> store_;
    simulation world_;
    std::vector<host*> members_; // without a lost one
};

} // namespace weft::sim
