#pragma once
#include "recovery/archive/restore.hpp"
#include "simulator/store.hpp"
#include "tests/sim/area_model.hpp"
#include "tests/sim/area_scenario.hpp"
#include "tests/sim/chatter.hpp"
#include "tests/sim/checkers.hpp"
#include "tests/sim/device_workload.hpp"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft::sim {

// A cluster of full members, the offices, and partial ones, the gateways, drawn from a seed. They write, take
// areas and release them while things go wrong. Then all is healed, and each member must have what the plain
// model says of the areas that it holds. world_options::features add expiry, the archive and more to the
// same world.
//
// A look at an area opens it. So the checkers look at one area now and then, and at all only in the end.
class area_world {
public:
    explicit area_world(world_options options);
    ~area_world();
    area_world(const area_world&) = delete;
    area_world& operator=(const area_world&) = delete;

    [[nodiscard]] std::string describe() const;
    void run(); // ends at the first problem

    [[nodiscard]] bool converged() const { return problems_.empty(); }
    [[nodiscard]] const problems& found() const { return problems_; }
    [[nodiscard]] std::uint64_t trace_hash() const { return cluster_.trace_hash(); }
    [[nodiscard]] std::string summary() const;
    [[nodiscard]] std::int64_t virtual_ms() const { return cluster_.now_ms(); }

private:
    enum class tenure : std::uint8_t { none, held, releasing };
    // What the world knows of one area at one member.
    struct holding {
        tenure is = tenure::none;
        bool ever = false;     // the member has asked for the area, now or earlier
        bool durable = false;  // the member holds the area after any crash, too
        bool erased = false;   // the member has confirmed a release
        bool refuses = false;  // the member has begun the release, and takes no writes
        bool here = false;     // this process was seen to read the area
        std::size_t since = 0; // how many writes there were when the member took the area
        write_set seen;        // this process has them
        write_set kept;        // the member has them after any crash, too
        write_set own;         // the member made them, with this disk
        write_set wanted;      // every office had them when the member took the area
    };
    struct member_state {
        host* machine = nullptr;
        bool full = false;
        bool gone = false;               // for good
        bool disk_full = false;          // now
        std::uint64_t life = 0;          // how many processes have ended
        std::int64_t full_until_ms = -1; // so long it may believe that its disk is full
        std::vector<holding> areas;
        bool slow_clock = false; // now or earlier
        bool wiped = false;      // it has lost a disk
    };
    // A write that must be there in the end, unless `disks` of the disks that may have it are lost.
    struct area_promise {
        std::size_t write = 0;
        std::size_t by = 0;
        std::size_t disks = 1;
        std::size_t losses_before = 0;
    };
    // A member has lost its disk, or has begun to release one area.
    struct copy_loss {
        std::size_t member = 0;
        std::optional<std::size_t> released;
    };
    struct joint_change {
        std::size_t origin = 0;
        std::uint64_t life = 0;
        std::vector<std::size_t> parts; // writes
        bool may_be_half = false; // a part may have left the origin before that lost the change
    };
    // Subscriptions at a receiver of a change in several areas, or of an announcement.
    struct area_watch {
        std::size_t member = 0;
        std::shared_ptr<replica> area;
        std::vector<scoped_subscription> subscriptions;
    };
    // A backup or a time, and what a restore of it must have.
    struct restore_point {
        std::string name;
        write_set least;
        write_set whole =
            {}; // changes in several areas with these parts are there whole or not at all
        std::int64_t wall_ms = 0; // of a time
    };

    struct restored_area {
        std::string moment;
        std::size_t area = 0;
        area_content content;
        std::string keys; // as lasting_keys gives them
    };

    // area_world.cpp: the cluster, and what people do.
    void build();
    [[nodiscard]] std::vector<std::string> draw_peers(std::size_t index, random_generator& random);
    void stock_up();
    [[nodiscard]] std::vector<std::size_t> open_stocks(bool spares_common);
    void set_plan();
    void perform(const area_step& step);
    void write(std::size_t index, std::size_t areas, random_generator& random);
    bool commit_parts(std::size_t index, const std::vector<area_write>& parts,
                      random_generator& random);
    [[nodiscard]] std::optional<area_write> draw_write(std::size_t index, std::size_t area,
                                                       bool joint, random_generator& random);
    void note_gift(const area_write& gift);
    void expect_refusal(std::size_t index, const std::vector<area_write>& parts, const error& why);
    void await(std::size_t index, const commit& made, std::vector<std::size_t> parts,
               ack_level level);
    void hold(std::size_t index, std::size_t area);
    void begin_holding(std::size_t index, std::size_t area);
    void release(std::size_t index, std::size_t area, std::int64_t timeout_ms);
    void end_holding(std::size_t index, std::size_t area);

    // area_world_faults.cpp
    void perform_fault(area_step_kind kind, std::size_t index, random_generator& random);
    void write_in_vain(std::size_t index, std::size_t area);
    void write_in_haste(std::size_t index, random_generator& random);
    void start(std::size_t index);
    void plan_start(std::size_t index, std::int64_t ms);
    void take_down(std::size_t index, bool power_lost, std::int64_t for_ms);
    void stop(std::size_t index);
    void end_process(std::size_t index, bool clean);
    void tick(); // a failed disk kills its process
    void on_news(std::size_t index);
    void lose_disk(std::size_t index, random_generator& random);
    void put_back(std::size_t index, std::int64_t after);
    void forget_disk(std::size_t index);
    void partition(std::int64_t for_ms, random_generator& random);
    void disturb(std::int64_t for_ms);
    void heal();
    void give_up_lost_cluster();
    void cut_off(const std::vector<std::size_t>& group, std::int64_t for_ms);
    void roll_back(std::size_t index, random_generator& random);
    void reset(std::size_t index, std::size_t keeper);

    // area_world_features.cpp
    void perform_feature(area_step_kind kind, std::size_t index, random_generator& random);
    [[nodiscard]] std::size_t draw_held(std::size_t index, random_generator& random);
    void vary(std::size_t index, area_write& write, random_generator& random);
    [[nodiscard]] time_bounds clock_of(std::size_t index) const;
    void stay_away(std::size_t index, random_generator& random);
    void drop_while_touched(std::size_t index, area_write lease, random_generator& random);
    void sleep_ms(std::int64_t ms);
    void check_expired();
    void announce(std::size_t index, random_generator& random);
    void listen(std::size_t index, std::size_t area);
    void check_majority(std::size_t index, std::size_t area, const version_vector& had);

    // area_world_defaults.cpp
    void write_settings(const std::vector<std::size_t>& areas);
    void spread_settings(const std::vector<std::size_t>& areas);
    void write_guarded(std::size_t index, std::size_t area);
    void start_clients(std::size_t index);
    void join_one_by_one();
    void await_meeting(std::size_t index, std::size_t earlier);
    void trouble_newcomer(std::size_t index);

    // area_world_archive.cpp
    void make_backup(std::size_t index, random_generator& random);
    void note_moment(std::size_t index);
    void slow_down_clock(std::size_t index, random_generator& random);
    void replace(std::size_t index, random_generator& random);
    [[nodiscard]] result<restore_report> restore_into(sim_directory& into,
                                                      const restore_options& how);
    void check_archive();
    void check_only_archived(const write_set& archived);
    [[nodiscard]] write_set all_writes(); // that the members have
    [[nodiscard]] bool may_be_refused(const restore_point& point, const error& why) const;
    write_set check_restore(const restore_point& point); // returns what was restored

    // area_world_outage.cpp
    void check_outage();
    void run_alone(std::size_t index, const std::string& area);

    // area_world_workloads.cpp
    void begin_workloads();
    void compact(std::size_t index, std::uint64_t seed);
    void check_uploaded(std::size_t index, std::size_t area);
    void check_workloads();
    [[nodiscard]] static std::string lasting_keys(replica& area);
    void check_revert();
    void revert_to(std::size_t index, const restored_area& then);

    // area_world_checks.cpp
    std::optional<area_content> look(std::size_t index, std::size_t area);
    void check_gate(std::size_t index, std::size_t area, replica& opened, const write_set& has);
    void check_not_held(std::size_t index, std::size_t area);
    void check_holdings(std::size_t index);
    void check_own_joints(std::size_t index);
    void check_handed_over(std::size_t index, std::size_t area, const version_vector& had);
    void check_erased(std::size_t index, std::size_t area);
    void check_frame(const std::string& from, const std::string& to, byte_view body);
    void watch(const joint_change& change, random_generator& random);
    void keep_watch(std::size_t index, std::shared_ptr<replica> area,
                    std::vector<scoped_subscription> subscriptions);
    void end_watches(std::size_t index);
    [[nodiscard]] std::string unsettled(std::size_t area);
    void settle();
    void await_equal(bool unwatched);
    void check_promises();
    [[nodiscard]] bool is_void(const area_promise& given) const;
    void check_rights();
    [[nodiscard]] std::int64_t unspendable(std::size_t area);
    [[nodiscard]] bool claim_rights(std::size_t area);
    void check_quiet();
    [[nodiscard]] std::string unrest_in_window();
    void check_presence();
    void check_last_writes();
    void check_restarts();
    void check_events();

    [[nodiscard]] host& at(std::size_t index) const { return *members_[index].machine; }
    [[nodiscard]] holding& held(std::size_t index, std::size_t area) {
        return members_[index].areas[area];
    }
    [[nodiscard]] std::vector<std::size_t> holders(std::size_t area) const;
    [[nodiscard]] std::string place(std::size_t index, std::size_t area) const;
    void note_links(std::size_t area);          // of each holder, for who looks for a cause
    [[nodiscard]] std::int64_t wall_ms() const; // by a clock that is right
    [[nodiscard]] std::size_t disks_lost() const;
    void after_ms(std::int64_t ms, std::function<void()> then);
    void run_ms(std::int64_t ms);
    void note(const std::string& what) const;
    void dump();
    void problem(std::string what);

    world_options options_;
    area_scenario drawn_;
    random_generator random_;
    area_model model_;
    std::vector<member_state> members_;
    std::vector<area_promise> promises_;
    std::vector<copy_loss> losses_;
    std::vector<joint_change> joints_;
    std::set<std::size_t> rights_in_doubt_; // areas
    // Rights on their way to a member, by the write that gave them.
    std::map<std::size_t, std::size_t> gifts_;
    std::map<std::string, std::uint64_t> counts_; // of what happened, for the summary
    problems problems_;
    // Each fault changes this.
    std::int64_t calm_from_ms_ = 0; // all faults so far are over by then, and links are whole again
    std::uint64_t area_frames_ = 0;
    std::map<std::string, std::uint64_t> device_frames_; // of these, in a quiet time, by area
    bool tail_lost_ = false;            // peers may have changes that their origin has lost
    std::optional<std::size_t> keeper_; // the member that those with an empty disk join
    bool trouble_at_news_ = false;
    bool healed_ = false;
    bool is_quiet_ = false;           // no frame about areas is expected
    bool is_archive_foreign_ = false; // all disks were lost, so the archive refuses the members
    std::vector<time_bounds> forks_;  // from each rollback until it had healed, by wall_ms
    instant begin_; // the times of steps count from here; it moves on by what steps take
    std::vector<std::int64_t> written_ms_; // of each write, by wall_ms
    std::set<std::size_t> with_setting_;   // areas
    std::set<std::size_t> rolled_back_;  // members on the wrong side of a fork, until it has healed
    std::set<std::string> fork_reports_; // that a rollback explains
    std::vector<restore_point> restore_points_;
    std::unique_ptr<store_contents> store_; // outlives the hosts
    std::vector<restored_area> restored_backups_;
    workload_setting setting_{cluster_, [this](const std::string& what) { note(what); },
                              [this](const std::string& what) { ++counts_[what]; },
                              [this](const std::string& what) { problem(what); }};
    attachment_workload files_{setting_};
    std::optional<device_workload> devices_;
    simulation cluster_;
    chatter chatter_{cluster_, options_.seed};
    std::vector<std::shared_ptr<area_watch>> watches_;
};

} // namespace weft::sim
