#pragma once
#include "recovery/archive/contacts.hpp"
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

// One change, as a revert needs it to undo it.
struct named_change {
    dot last = {};                           // the change's last operation
    version_vector after;                    // the moment before the change, plus the change
    std::set<std::string, std::less<>> keys; // that it wrote
    std::uint32_t parts = 1;                 // in so many areas
};
// The change that holds `operation`; null if the operation is not in that run.
[[nodiscard]] std::shared_ptr<const named_change> find_change(const decoded_run& in, dot operation,
                                                              version_vector before);

// A moment in the life of a cluster, as its archive knows it.
struct moment {
    version_vector upto; // the changes that belong to the moment
    // The newest mark of each member up to the moment. `upto` covers each mark, and each has a digest.
    std::vector<time_mark> marks;
    // Members that may have written before the moment and have not archived that yet, as text for people. If
    // there are none, the moment is final.
    std::vector<std::string> open = {};
    std::uint64_t wall_ms = UINT64_MAX; // all changes up to this time belong; 0: unknown
    std::shared_ptr<const named_change> change = {}; // set if the moment is just before that change

    // Adds the changes of a run that are stamped up to `wall_ms` and whose causes belong to the moment.
    // Causes for which `is_of_device` holds come along, because the writer had them by then.
    [[nodiscard]] result<void> add_late(const run_header& header, const shared_bytes& run,
                                        const stamp_trust& trust = {},
                                        const std::function<bool(dot)>& is_of_device = {});

    // The mark that covers most, if there is one.
    [[nodiscard]] const time_mark* widest() const;
};

// From the first to the last millisecond, each moment can be restored.
struct time_range {
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0;

    // Compares all fields.
    bool operator==(const time_range&) const = default;
};

// A time in which some member was on a branch that has ended.
struct fork_span {
    // Whether its moments can be restored.
    enum class kind : std::uint8_t {
        ended,   // all members were on that branch, and a restore reads it
        mixed,   // members were on several branches, and a restore is refused
        expired, // as `ended`, but the archive lacks the branch's runs or base
    };
    time_range when;
    kind what{};
};

class timeline;

// Reads a repository in order to go back in time. `open` reads its listings; marks and runs are read when
// they are needed. Calls block, as the store's do. After a fork it reads the current timeline, except where
// a comment says otherwise.
class archive_reader {
public:
    // not_found: there is no repository. `store` must outlive the reader.
    [[nodiscard]] static result<archive_reader> open(object_store& store);

    // The repository's objects, also those in parcels.
    [[nodiscard]] object_store& store() const { return *store_; }
    // The cluster that the repository belongs to.
    [[nodiscard]] const repository_about& about() const { return about_; }
    // The readable backups of all timelines, oldest first.
    [[nodiscard]] const std::vector<listed_backup>& backups() const { return backups_; }
    // The notes with which the timelines after the first began, oldest first.
    [[nodiscard]] const std::vector<timeline_note>& timelines() const;
    // Whether the mark, or the moment of a backup, is on a branch that has ended.
    [[nodiscard]] bool is_ended(const time_mark& mark) const;
    // The runs that the repository has.
    [[nodiscard]] const run_index& runs() const { return runs_; }
    // The runs of all timelines.
    [[nodiscard]] const run_index& stored_runs() const { return stored_ ? *stored_ : runs_; }
    // One error for each backup that cannot be read, and one if the current timeline's note cannot.
    [[nodiscard]] const std::vector<error>& damaged() const { return damaged_; }
    // The name of the first missing part of the backup's state; empty if none is missing.
    [[nodiscard]] std::string missing_part(const listed_backup& of) const;
    // The names of the objects that a backup needs beside its manifest, as they are named now. `missing` gets
    // those that are not there.
    [[nodiscard]] std::vector<std::string>
    objects_for(const backup_manifest& manifest, std::vector<std::string>* missing = nullptr) const;
    // The member behind a replica id; empty if the repository does not record it.
    [[nodiscard]] result<std::string> member_of(replica_id origin);
    // When partial members were linked. Only the common area's repository has that.
    [[nodiscard]] result<std::vector<contact>> contacts();
    // The backup of that name. not_found lists the backups that exist.
    [[nodiscard]] result<const listed_backup*> find(std::string_view name) const;

    // The moment made of each member's newest mark up to that time. Members write one mark a second.
    [[nodiscard]] result<moment> at_time(std::uint64_t wall_ms);
    // Like at_time, plus the changes after those marks that are stamped up to that time. In the time of a
    // fork it is on_ended_branch.
    [[nodiscard]] result<moment> at_exactly(std::uint64_t wall_ms);
    // Adds to `marked` the later changes that are stamped up to `wall_ms`, as far as `known` lets one believe
    // their stamps.
    [[nodiscard]] result<moment> with_late_changes(moment marked, std::uint64_t wall_ms,
                                                   std::span<const contact> known = {});
    // The members that had changes of `upto` for themselves at that time, so that only their own clock dates
    // them; each with the number of operations, as text for people.
    [[nodiscard]] result<std::vector<std::string>> dated_by_one_clock(const version_vector& upto,
                                                                      std::uint64_t wall_ms);
    // The latest moment: runs that continue some state without a gap. A change in it may lack a cause.
    [[nodiscard]] result<moment> latest();
    // The version vector of `latest`.
    [[nodiscard]] version_vector furthest() const;
    // The moment just before any member had the change with this operation. not_found if the archive lacks
    // it.
    [[nodiscard]] result<moment> before(dot operation);
    // The moment that a backup restores.
    [[nodiscard]] static moment at_backup(const listed_backup& which);

    // The times at which backups and marks were made. Those of doubted clocks are left out.
    [[nodiscard]] std::vector<std::uint64_t> times() const;
    // The newest mark of each member that has one.
    [[nodiscard]] result<std::map<std::string, time_mark>> newest_marks();
    // The join of each member's newest mark up to that time; empty if there are no such marks.
    [[nodiscard]] result<version_vector> marked(std::uint64_t wall_ms);

    // The spans of time that can be restored.
    [[nodiscard]] result<std::vector<time_range>> ranges();
    // The spans of time in which members were on branches that have ended, oldest first.
    [[nodiscard]] result<std::vector<fork_span>> fork_spans();
    // The time of each member's newest mark; 0 for a member without marks.
    [[nodiscard]] result<std::map<std::string, std::uint64_t>> members();
    // The time up to which `upto` covers everything that members did, including what they may archive later.
    // 0 if no such time is known.
    [[nodiscard]] result<std::uint64_t> complete_until(const version_vector& upto);

    // The runs that the repository should have, according to its marks: all behind `after`, up to `upto`.
    struct expected_runs {
        version_vector after;
        version_vector upto;
    };
    // The runs that the marks call for.
    [[nodiscard]] result<expected_runs> expected();

    // Runs of this repository, for class past.
    [[nodiscard]] past::run_source run_source();
    // The backup to start from for `upto`: the closest earlier state from which runs lead there. Null means
    // the empty state. not_found says what is missing.
    [[nodiscard]] result<const listed_backup*> base_for(const version_vector& upto) const;
    // Reads the state of a full backup: only the `wanted` keys, if that is set. `on_bytes` reports progress.
    [[nodiscard]] result<state_image> load_state(const backup_manifest& full,
                                                 const key_filter& wanted,
                                                 const std::function<void(std::uint64_t)>& on_bytes,
                                                 const paging& pages = {});

    // The moment at that time if it is on an ended branch, else nothing. dot_reused if members were on
    // several branches; the error names the nearest moments that can be restored.
    [[nodiscard]] result<std::optional<moment>> on_ended_branch(std::uint64_t wall_ms);
    // A reader of the ended branch that the moment is on; nothing if it is on the current timeline.
    [[nodiscard]] std::optional<archive_reader> for_ended_branch(const moment& when) const;
    // One of these runs that the repository, or another of them, has under another hash.
    [[nodiscard]] result<std::optional<origin_state>>
    find_other_branch(std::span<const origin_state> heads);
    // dot_reused, with both branches, unless the marks, the backup's state and the runs are of one branch.
    [[nodiscard]] result<void> check_one_branch(std::span<const time_mark> marks,
                                                const listed_backup* base = nullptr);
    // For the library's own use: what decides which runs belong.
    [[nodiscard]] const timeline& current_timeline() const { return *timeline_; }
    // Replica ids whose later runs may build on an ended branch, each with its last valid op counter.
    [[nodiscard]] const std::map<replica_id, std::uint64_t>& cut_at() const { return cut_at_; }

private:
    explicit archive_reader(object_store& store);

    struct batch_place {
        mark_batch_name name;
        std::shared_ptr<const mark_batch> content; // once it was read
    };
    result<void> follow_timeline();
    result<version_vector> proved_runs();
    result<moment> marked_on_any_branch(std::uint64_t wall_ms);
    result<std::vector<time_range>> apart_from_forks(std::vector<time_range> all);
    result<void> cut_unproved_runs(const version_vector& proved);
    result<const mark_batch*> read(batch_place& which);
    result<bytes> read_merged(const mark_batch_name& name);
    result<std::vector<shared_bytes>> read_pack(const pack_name& name, dot wanted);
    result<stamp_trust> trust_at(replica_id origin, std::uint64_t wall_ms,
                                 std::span<const contact> known);
    result<std::optional<time_mark>> newest_mark(std::vector<batch_place>& of,
                                                 std::uint64_t wall_ms, bool of_any_branch = false);
    result<std::vector<std::string>> still_open(std::uint64_t wall_ms);
    // The first time whose vector satisfies `fulfils`; a time after the newest mark if there is none.
    result<std::uint64_t> first_time(const std::function<bool(const version_vector&)>& fulfils);
    result<void> add_causes(version_vector& upto, version_vector closed);
    result<bytes> whole(const std::string& name, std::uint64_t size_bytes);

    std::shared_ptr<object_store> store_; // shows parcels
    repository_about about_;
    std::vector<listed_backup> backups_;
    std::vector<error> damaged_;
    std::set<std::string> parts_; // of states
    std::shared_ptr<const timeline> timeline_;
    std::vector<time_mark> branch_; // of the moment, if this reads an ended branch
    std::map<replica_id, std::uint64_t> cut_at_;
    std::shared_ptr<const run_index> stored_; // null if it equals `runs_`
    run_index runs_;
    std::map<std::string, std::vector<batch_place>> marks_; // of each member, oldest first
};

} // namespace weft
