#pragma once
#include "recovery/archive/attachment_objects.hpp"
#include "recovery/archive/worker.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace weft {

class engine_port;

// Copies a member's attachments into a repository, one part at a time, unless they are there already. Loop
// thread only.
class attachment_copy : public std::enable_shared_from_this<attachment_copy> {
public:
    // `whole` has the repository of the common area. Only `work`, which outlives this, calls it.
    attachment_copy(const std::shared_ptr<engine_port>& member, std::shared_ptr<object_store> whole,
                    worker& work)
        : member_(member), whole_(std::move(whole)), work_(work) {}

    void add_all_of(const std::string& area) {
        unread_.insert(area);
        whole_areas_.insert(area);
    }
    void add(attachment_entries some) {
        for (auto& [area, entries] : some) added_[area].merge(entries);
    }
    // The other way: these are stored at the member, if the repository has them.
    void bring_back(const std::vector<part_id>& parts) {
        for (const part_id& one : parts) stranded_[one.area].insert(one);
    }
    // Copies what was added, also meanwhile. After an error, another call goes on. `done` is not called if
    // this object is destroyed first.
    void run(std::function<void(result<void>)> done);
    [[nodiscard]] bool is_running() const { return done_ != nullptr; }

    // Whether the member is told of each file that the repository has whole.
    bool is_of_archive = false;
    // Is called with the size of each part that was uploaded.
    std::function<void(std::uint64_t size)> on_stored = [](std::uint64_t) {};
    // Names the attachments that neither this member nor the repository has whole. Empty if there are none.
    [[nodiscard]] std::string lacking() const;

private:
    template <class Outcome>
    void on_store(std::function<result<Outcome>(object_store& whole, object_store& area)> job,
                  std::function<void(Outcome)> then);
    void next();
    void read_entries(engine_port& member);
    [[nodiscard]] bool repeats_pass(instant now);
    void claim_entries();
    void find_stranded();
    void fetch_first();
    void copy_first();
    void copy_part(const part_id& part);
    void leave_first_out();
    void end(const result<void>& outcome) { std::exchange(done_, {})(outcome); }

    std::weak_ptr<engine_port> member_;
    std::shared_ptr<object_store> whole_;
    worker& work_;
    std::function<void(result<void>)> done_;
    std::set<std::string> unread_;      // areas
    std::set<std::string> whole_areas_; // all that were ever in `unread_`
    std::optional<instant> pass_begun_;
    bool has_uploaded_ = false; // in this pass
    attachment_entries added_;
    std::map<std::string, std::set<std::string>> there_; // by area, once it was listed
    std::string area_;
    std::deque<attachment_entry> entries_; // of `area_`, still to be copied
    bool are_entries_claimed_ = false;
    std::map<std::string, std::set<part_id>> stranded_; // by area
    std::set<part_id> found_;                           // of those, in the repository
    std::uint64_t lacking_ = 0;
    std::string first_lacking_;
};

} // namespace weft
