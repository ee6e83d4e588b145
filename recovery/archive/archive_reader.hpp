#pragma once
#include "recovery/archive/past.hpp"
#include "recovery/archive/repository.hpp"
#include "recovery/stores/object_store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace weft {

// A moment in the life of a cluster, as its archive knows it.
// One change, as somebody sees it who undoes it.
struct named_change {
    dot last = {};                           // operation of it
    version_vector after;                    // the moment before it, and the change
    std::set<std::string, std::less<>> keys; // that it wrote
};
// Nothing if the operation is not in that run.
[[nodiscard]] std::shared_ptr<const named_change> find_change(const decoded_run& in, dot operation,
                                                              version_vector before);

struct moment {
    version_vector upto; // what is in it
    // Of each member the newest mark up to then: each is inside of `upto`, and has a digest.
    std::vector<time_mark> marks;
    // Members that may have written before that moment and did not archive it yet, with what is known of
    // them, for people. If there are none, the moment is final.
    std::vector<std::string> open = {};
    std::uint64_t wall_ms = UINT64_MAX;              // it has all up to then; 0: not known
    std::shared_ptr<const named_change> change = {}; // if it is the moment just before one

    // Adds the changes of a run that are stamped up to `wall_ms` and whose causes belong to the moment.
    [[nodiscard]] result<void> add_late(const run_header& header, const shared_bytes& run);

    // The mark that covers most, if there is one.
    [[nodiscard]] const time_mark* widest() const;
};

// From the first to the last millisecond, each moment can be restored.
struct time_range {
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0;

    bool operator==(const time_range&) const = default;
};

// What a repository holds, for whoever goes back in time: read from its listings when it is opened, marks and
// runs when they are needed. Blocks, as the store does.
class archive_reader {
public:
    // not_found: there is no repository. `store` outlives it.
    [[nodiscard]] static result<archive_reader> open(object_store& store);

    [[nodiscard]] const repository_about& about() const { return about_; }
    [[nodiscard]] const std::vector<listed_backup>& backups() const {
        return backups_;
    } // oldest first
    [[nodiscard]] const run_index& runs() const { return runs_; }
    // What stands among the backups and cannot be read, and why.
    [[nodiscard]] const std::vector<error>& damaged() const { return damaged_; }
    // The first part of its state that is not there; empty if all are.
    [[nodiscard]] std::string missing_part(const listed_backup& of) const;
    // not_found names the others.
    [[nodiscard]] result<const listed_backup*> find(std::string_view name) const;

    // What the newest mark of each member up to that time has. There is a mark a second.
    [[nodiscard]] result<moment> at_time(std::uint64_t wall_ms);
    // With the changes behind those marks, too, that are stamped up to that time.
    [[nodiscard]] result<moment> at_exactly(std::uint64_t wall_ms);
    // Adds those changes to a moment.
    [[nodiscard]] result<moment> with_late_changes(moment marked, std::uint64_t wall_ms);
    // The latest moment: runs that continue some state without a gap. A change in it may lack a cause.
    [[nodiscard]] result<moment> latest();
    // Just before the change that holds this operation came to any member. not_found: it is not there.
    [[nodiscard]] result<moment> before(dot operation);
    [[nodiscard]] static moment at_backup(const listed_backup& which);

    // When backups were made and marks written, by clocks that nobody doubts.
    [[nodiscard]] std::vector<std::uint64_t> times() const;
    // What the newest marks of all members up to that time have; empty if there are none.
    [[nodiscard]] result<version_vector> marked(std::uint64_t wall_ms);

    [[nodiscard]] result<std::vector<time_range>> ranges();
    // Of each member of the cluster the time of its newest mark; 0 if it has none.
    [[nodiscard]] result<std::map<std::string, std::uint64_t>> members();
    // `upto` has everything that members did up to this time, also what they archive later; 0 if no such time
    // is known.
    [[nodiscard]] result<std::uint64_t> complete_until(const version_vector& upto);

    // The runs that the repository should have, as its marks tell: all behind `after`, up to `upto`.
    struct expected_runs {
        version_vector after;
        version_vector upto;
    };
    [[nodiscard]] result<expected_runs> expected();

    // Runs of this repository, for class past.
    [[nodiscard]] past::run_source run_source();
    // The backup whose state comes closest before that vector, and from which runs lead there; null for the
    // empty state. not_found says what is missing.
    [[nodiscard]] result<const listed_backup*> base_for(const version_vector& upto) const;
    [[nodiscard]] result<state_image>
    load_state(const backup_manifest& full, const key_filter& wanted,
               const std::function<void(std::uint64_t)>& on_bytes);

private:
    explicit archive_reader(object_store& store) : store_(&store) {}

    struct batch_place {
        mark_batch_name name;
        std::shared_ptr<const mark_batch> content; // once it was read
    };
    result<const mark_batch*> read(batch_place& which);
    result<std::optional<time_mark>> newest_mark(std::vector<batch_place>& of,
                                                 std::uint64_t wall_ms);
    result<std::vector<std::string>> still_open(std::uint64_t wall_ms);
    // The first time at which `fulfils` is true of the vector; behind the newest mark if it never is.
    result<std::uint64_t> first_time(const std::function<bool(const version_vector&)>& fulfils);
    result<void> add_causes(version_vector& upto, version_vector closed);
    result<bytes> whole(const std::string& name, std::uint64_t size_bytes);

    object_store* store_;
    repository_about about_;
    std::vector<listed_backup> backups_;
    std::vector<error> damaged_;
    std::set<std::string> parts_; // of states
    run_index runs_;
    std::map<std::string, std::vector<batch_place>> marks_; // of each member, oldest first
};

} // namespace weft
