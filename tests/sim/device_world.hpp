#pragma once
#include "tests/sim/roaming_liar.hpp"
#include "tests/sim/scenario.hpp"

#include <map>
#include <string>

namespace weft::sim {

// Three members, three honest devices and a liar. All write, while links are cut, machines die, grants and
// quotas change, and users of devices give changes up. The liar may write one area, as may one honest device.
//
//   all the time      the liar hears nothing of areas that it may not read. Outside its area, a member
//                     keeps its replica ids and its clock while it runs, and reports no trouble
//   when healed       outside the liar's area the members are equal. Each acknowledged write is there once,
//                     waits on its device, or is listed there
//   after the remedy  the liar is revoked, its area is reset, all grants are back, and listed changes are
//                     retried. Then all of that holds in every area, and the devices are equal, too
class device_world {
public:
    explicit device_world(const world_options& options);
    ~device_world();
    device_world(const device_world&) = delete;
    device_world& operator=(const device_world&) = delete;

    [[nodiscard]] std::string describe() const;
    void run();

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::uint64_t trace_hash() const { return world_.trace_hash(); }
    [[nodiscard]] std::int64_t virtual_ms() const { return world_.now_ms(); }

private:
    // It adds 1 to a counter of its own, and to the area's sum.
    struct write {
        host* by;
        std::string area;
        std::string key;
        bool acknowledged = false;
    };

    [[nodiscard]] std::uint64_t below(std::uint64_t end) { return world_.random().below(end); }
    [[nodiscard]] host& any_of(const std::vector<host*>& all) { return *all[below(all.size())]; }
    void note(const std::string& text) const;

    // device_world.cpp
    void build();
    void start(host& one);
    void write_something();
    void change_settings();
    void give_up();
    void cause_trouble();
    void heal();
    [[nodiscard]] result<reset_summary> reset(host& at, const std::string& area, reset_options how);
    void apply_remedy();

    // device_world_checks.cpp
    void problem(const std::string& area, const std::string& text);
    void check_ids();
    void check_events();
    [[nodiscard]] std::vector<host*> holders_of(const std::string& area, bool with_devices) const;
    [[nodiscard]] bool are_equal(const std::string& area, bool with_devices) const;
    void await_equal(const std::string& area, bool with_devices);
    [[nodiscard]] std::set<std::string> listed_keys(host& at, const std::string& area);
    void check_writes(const std::string& area);

    world_options options_;
    simulation world_;
    std::vector<host*> members_;
    std::vector<host*> devices_;
    std::map<std::string, device_grants>
        grants_; // of the honest devices, when nothing is taken away
    std::unique_ptr<roaming_liar> liar_;
    std::vector<write> writes_;
    std::map<std::pair<host*, std::string>, replica_id> ids_; // of running members, by area
    std::map<std::string, std::uint64_t> counts_;
    problems problems_;
};

} // namespace weft::sim
