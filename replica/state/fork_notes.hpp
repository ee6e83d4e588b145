#pragma once
#include "crdt/sequence/edits_again.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/state/keyspace.hpp"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// What all holders of an area know of its forks. It is replicated like any other data, below `forks_key`:
// docs/internals/formats.md, "Notes on forks". A *branch* names the void runs of one replica id.
namespace weft {

// The notes of a device say only to that device what it has written again. So the names of its branches begin
// with its own name, and nobody else takes them for branches of a replica id.
[[nodiscard]] std::string branch_of_device(std::string_view device, std::string_view branch);
// Whether the operation writes a note about such a branch. A verdict is none.
[[nodiscard]] bool is_note_of_device(const operation& op, std::string_view device);

[[nodiscard]] bool has_fork_notes(const keyspace& state);
// The replica ids that have void runs.
[[nodiscard]] std::set<replica_id> forked_origins(const keyspace& state);

// The former replica ids of devices whose changes were written again.
class rewritten_ids {
public:
    // Costs little unless there is a new one.
    [[nodiscard]] const std::set<replica_id>& in(const keyspace& state);

private:
    std::set<replica_id> ids_;
    std::size_t branches_ = 0;
};

// A verdict says that a run is void, and so all later ones of that side. It is written on top of the side
// that stays, so whoever has it is on that side. Of two sides that both have one, the higher number stays.
// 0 if there is none on that id.
[[nodiscard]] std::uint64_t verdict_on(const keyspace& state, replica_id origin);
// The ends of the runs that verdicts name.
[[nodiscard]] std::vector<origin_state> void_runs_of(const keyspace& state, replica_id origin);
[[nodiscard]] bool is_void(const keyspace& state, replica_id origin, byte_view run);
[[nodiscard]] catalogue_write write_of_verdict(const origin_state& first_void,
                                               std::uint64_t number);

// Which changes of a branch were written again, by their stamps. A counter would not do: a machine that is
// rolled back a second time gives it to yet another change.
class written_changes {
public:
    // With `member`, those that it wrote; else those that anybody wrote.
    written_changes(const keyspace& state, const std::string& branch, std::string_view member = {});

    [[nodiscard]] bool has(hlc stamp) const;
    [[nodiscard]] bool has_later_than(hlc stamp) const;
    // The stamp of the oldest of them; nothing if there is none.
    [[nodiscard]] std::optional<hlc> oldest() const;
    // `before` is the stamp of the branch's previous change.
    void add(hlc before, hlc stamp);
    [[nodiscard]] catalogue_write write_of(const std::string& branch,
                                           const std::string& member) const;
    // Whether an operation at that path is such a write.
    [[nodiscard]] static bool is_at(std::span<const std::string_view> path);

private:
    std::vector<std::pair<hlc, hlc>> ranges_; // first and last
};

// The new operations that stand for changes of a branch: spans of one id, each from its first to its last
// dot.
struct new_span {
    dot first;
    std::uint64_t last = 0;
};
[[nodiscard]] std::vector<new_span> new_spans(const keyspace& state, const std::string& branch);
// It has to be the last operation of the span. The counters are the branch's first one, and the last that the
// span stands for.
[[nodiscard]] catalogue_write write_of_span(const std::string& branch, dot first,
                                            std::uint64_t old_first, std::uint64_t old_last,
                                            bool was_lacked = false);
// Whether a device made these operations in the place of a change that its member lacked, and that `has`
// covers.
[[nodiscard]] bool repeats_change_of(const version_vector& has, std::span<const operation> all);
// If that write stands for a void change and has a later stamp than this one had: the earliest stamp that the
// void change can have had.
[[nodiscard]] std::optional<hlc> earliest_former_stamp(const keyspace& state, dot write, hlc stamp);
// The void operations that such a span stands for.
struct void_span {
    replica_id origin{};
    run_hash hash{}; // of the first run that is proved void; 0 if none is
    std::uint64_t first = 0;
    std::uint64_t last = 0;
};
// Those of one replica id that were written again in this state, by changes that `after` lacks.
[[nodiscard]] std::vector<void_span> void_spans_of(const keyspace& state, replica_id origin,
                                                   const version_vector& after = {});
// The copies of changes that devices wrote again because `here` lacks them, and whose originals are `there`.
[[nodiscard]] std::vector<new_span> doubled_spans(const keyspace& state, const version_vector& here,
                                                  const version_vector& there);
// Whether a void change, too, may have had that dot.
[[nodiscard]] bool was_used_twice(const keyspace& state, dot operation);

// Which new items the void items of a branch have become, in the text or list `where`.
[[nodiscard]] std::vector<void_items::part>
items_made(const keyspace& state, const std::string& branch, std::string_view where);
[[nodiscard]] catalogue_write write_of_items(const std::string& branch, std::string_view where,
                                             const std::vector<void_items::part>& made);

} // namespace weft
