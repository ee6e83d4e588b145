#pragma once
#include "recovery/archive/backup.hpp"
#include "recovery/archive/repair_archive.hpp"
#include "recovery/archive/timeline_claim.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <vector>

namespace weft {

class engine_port;

class area_archiver;
class parcel_writer;

// Copies the open areas of a member to its archive, in the rounds of the common area's archiver. An area has
// no timer, thread or connection of its own, and one that has not changed is not asked about in the store.
// Loop thread only.
class area_rounds : public std::enable_shared_from_this<area_rounds> {
public:
    // From now on the area takes part in the rounds, as long as it is open.
    void add(const std::shared_ptr<engine_port>& area);

    // All areas write through `parcels`. `check` is called with areas whose repository may have a hole, or
    // another branch.
    using check_function = std::function<void(const std::string& area, const found_forks&)>;
    void begin(instant now, std::shared_ptr<parcel_writer> parcels, check_function check) {
        started_ = now;
        parcels_ = std::move(parcels);
        check_ = std::move(check);
    }
    // The repository that the common area uses. What areas copied to another one does not count.
    void use(std::uint64_t repository_id);
    // Whether some open area has changes that no round has copied.
    [[nodiscard]] bool waiting();
    // The next round copies these runs again; it opens their areas.
    void copy_again(const std::vector<missing_runs>& which);

    struct outcome {
        // The archive has everything that the areas had when the round began, but for areas that cannot be
        // archived until an operator acts.
        bool complete = true;
        std::optional<error> failed; // the first error
    };
    // One at a time. `done` is called once, unless the member closes before.
    void run(engine_port& member, std::function<void(const outcome&)> done);
    // What the rounds have copied has left the parcel_writer. Only now the areas count it as archived.
    void confirm();
    // The member finishes, and no more round comes. Areas that wait for one may close.
    void end_waits();
    // Ends the threads. The member closes.
    void stop();

private:
    // Areas are copied one after the other in each lane, so that a slow store costs less time.
    struct lane {
        backup_means means;
        std::deque<std::weak_ptr<area_archiver>> waiting;
    };

    [[nodiscard]] result<void> make_lanes(engine_port& member);
    void open_asked(engine_port& member);
    void go_on(std::size_t in_lane);
    void ended(std::size_t in_lane, const result<bool>& copied);

    std::vector<std::weak_ptr<area_archiver>> areas_;
    instant started_;
    std::shared_ptr<parcel_writer> parcels_;
    check_function check_;
    bool others_archive_ = false; // there are other full members
    std::size_t added_ = 0;
    std::size_t tidy_at_ = 0; // closed areas are taken out of `areas_` when it has so many
    std::uint64_t repository_id_ = 0;
    bool ended_ = false;
    std::vector<lane> lanes_;
    std::vector<missing_runs> asked_;
    std::vector<std::shared_ptr<replica>> opened_; // for this round
    std::size_t busy_ = 0;                         // lanes
    outcome outcome_;
    std::function<void(const outcome&)> done_;
};

} // namespace weft
