#pragma once
#include "base/env.hpp"
#include "base/worker.hpp"
#include "replica/attachments/part_files.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

using worker_maker = std::function<std::unique_ptr<worker>(loop&)>;

// Owns the folder of a member's attachments, and knows which parts are in it. Files are read and written by
// a worker, one job after the other. Folder and worker are made when they are first needed. Loop thread only.
//
//   answers   each `done` is called once, in a later task of the loop; with `closed` if the store stops
class part_store {
public:
    template <class Outcome>
    using answer = std::function<void(result<Outcome>)>;
    struct listener {
        std::function<void(const part_id&)> stored;
        std::function<void(const part_id&, const error& why)> lost; // it is damaged, or gone
    };

    // `environment` must live until `stop`.
    part_store(const env& environment, bool serves_devices, worker_maker make_worker,
               listener callback);

    // Lists the parts, and removes drafts. After an error the store has no parts, and each job tries again.
    [[nodiscard]] result<void> start();
    // A process that was killed may have left names that are not durable yet. Call this before anybody is
    // promised a part. Only the first call blocks.
    [[nodiscard]] result<void> sync_once();
    // Waits for the job in progress. No file is touched afterwards.
    void stop();

    // Whether the part is here. Damage shows only when it is read.
    [[nodiscard]] bool has(const part_id& part) const;
    [[nodiscard]] bool has_folder() const;
    // disk_full unless so many bytes fit beside the space that is left to the log, and to devices.
    [[nodiscard]] result<void> check_room(std::uint64_t size) const;

    // Runs a job that changes no part. It may work on drafts.
    template <class Outcome>
    void run(std::function<result<Outcome>(disk& folder)> job, answer<Outcome> done) {
        auto outcome = std::make_shared<result<Outcome>>();
        run_erased([outcome, job = std::move(job)](disk& folder) { *outcome = job(folder); },
                   [outcome, done = std::move(done)](const std::optional<error>& unrun) {
                       unrun ? done(fail(*unrun)) : done(std::move(*outcome));
                   });
    }
    // With `checks`, drafts that do not have their hashes are bad_message. After an error they are removed.
    void publish(std::vector<part_id> parts, draft_tag tag, bool checks, answer<void> done);
    // Copies a part into another area, and adds it to `into`. With `at_once` the loop does the work itself,
    // and calls `done` before it returns: for a caller that is on the loop, and so cannot wait.
    void copy(const part_id& part, const std::string& to_area, draft_tag tag,
              std::shared_ptr<sha256_hasher> into, bool at_once, answer<void> done);
    void discard(std::vector<part_id> drafts, draft_tag tag);
    // As read_checked_part.
    void read(const part_id& part, part_slice wanted, std::shared_ptr<sha256_hasher> into,
              answer<bytes> done);
    // The same for a part that the caller has just had checked.
    void read_more(const part_id& part, part_slice wanted, answer<bytes> done);
    void erase(const std::string& area, answer<void> done);
    // Erases these parts. They count as absent at once.
    void erase_these(const std::set<part_id>& parts, answer<void> done);
    // Erases all other parts of the area, unless they were written at `before_ms` or later.
    void erase_others(const std::string& area, const std::set<part_id>& kept,
                      std::uint64_t before_ms, answer<std::vector<found_part_file>> done);

private:
    struct shared_folder;
    using erased_answer = std::function<void(const std::optional<error>& unrun)>;

    [[nodiscard]] result<void> open_folder(bool makes);
    [[nodiscard]] std::set<std::string> names_of(const std::set<part_id>& parts) const;
    void erase_named(std::set<std::string> names, std::uint64_t before_ms,
                     answer<std::vector<found_part_file>> done);
    void run_erased(std::function<void(disk&)> job, erased_answer done);
    void note_stored(const part_id& part);
    void note_unread(const part_id& part, const error& why);
    void answer_job(std::uint64_t number, const std::optional<error>& unrun);

    env environment_;
    bool serves_devices_;
    worker_maker make_worker_;
    listener listener_;
    std::shared_ptr<shared_folder> shared_;
    std::unique_ptr<worker> worker_;
    std::set<std::string> names_;     // of the parts
    std::set<std::string> put_aside_; // the names that damaged parts had
    std::map<std::uint64_t, erased_answer> unanswered_;
    std::uint64_t next_job_ = 0;
    bool is_synced_ = false;
    bool is_stopped_ = false;
};

} // namespace weft
