#pragma once
#include "recovery/archive/repository.hpp"
#include "recovery/archive/run_tree.hpp"

#include <span>
#include <vector>

namespace weft {

inline constexpr std::uint64_t clocks_differ_ms = 60'000; // beyond that a clock is doubted

// The notes in a repository, oldest first. A damaged one is left out.
struct timeline_notes {
    std::vector<timeline_note> all;
    std::uint64_t newest = 1;     // the highest number, also of a damaged note
    std::uint64_t dropped = 0;    // what ended before the timeline with this number may expire
    std::optional<error> damaged; // of the newest note: then it is not known what has ended
};
[[nodiscard]] result<timeline_notes> read_timeline_notes(object_store& store);
// Lets the changes expire that only ended timelines have.
[[nodiscard]] result<void> drop_ended_timelines(object_store& store);

// The current timeline of one area's repository: which runs, marks and backups belong to it. All branches
// of a fork lie in the same folders. The newest note names a run of the branch that stays, and the chain of
// hashes decides the rest. Without a note everything belongs.
// docs/internals/decisions/0020-timelines-as-notes.md.
class timeline {
public:
    // Reads the packs of each noted fork.
    [[nodiscard]] static result<timeline> read(object_store& store, timeline_notes notes,
                                               std::span<const listed_backup> backups);

    [[nodiscard]] const timeline_notes& notes() const { return notes_; }
    [[nodiscard]] bool is_first() const { return forks_.empty(); }

    // Whether the mark, or the moment of a backup, belongs to this timeline.
    [[nodiscard]] bool has(const time_mark& mark) const;
    // Whether both marks are on one branch, which may have ended.
    [[nodiscard]] bool agree(const time_mark& one, const time_mark& other) const;
    // Whether the mark counts for that time. Once a timeline has begun, the other branches do not.
    [[nodiscard]] bool counts(const time_mark& mark, std::uint64_t wall_ms) const;
    // Whether the mark is older than each fork with which that timeline began.
    [[nodiscard]] bool is_before_forks(const time_mark& mark, std::uint64_t number) const;
    // Whether two operations may have this dot.
    [[nodiscard]] bool is_disputed(dot operation) const;
    // Whether the pack came after this was read, and has to be judged.
    [[nodiscard]] bool lacks(const pack_name& pack) const;
    // The runs of `stored` that belong to this timeline, or to the branch of these marks, which agree.
    // `only` names the one origin that `stored` has.
    [[nodiscard]] run_index runs_of(const run_index& stored, std::span<const time_mark> branch = {},
                                    std::optional<replica_id> only = {}) const;

    // Whether the moment is on a branch that ended without a verdict, and that nobody has dropped.
    [[nodiscard]] bool keeps(const time_mark& moment) const;
    // The runs of such branches, by their packs.
    [[nodiscard]] std::map<pack_name, std::vector<run_end>> kept_runs() const;
    // The forks for the next note, which must not bring back what was dropped.
    [[nodiscard]] std::vector<archived_fork> forks_with_dropped_as_void() const;

private:
    struct fork {
        archived_fork noted;
        time_mark begin; // of the timeline that settled it
        run_tree runs;
        std::vector<run_end> proofs;    // runs that are known to be on the branch that stays
        std::vector<run_end> void_runs; // those of `noted` that are in the tree

        [[nodiscard]] run_end head_in(const time_mark& mark) const;
        [[nodiscard]] bool concerns(const pack_name& pack) const;
        [[nodiscard]] bool is_void(run_end run) const;
        [[nodiscard]] bool has_run(run_end run) const;
        [[nodiscard]] bool has_mark(const time_mark& mark) const;
    };

    timeline_notes notes_;
    std::vector<fork> forks_;
};

} // namespace weft
