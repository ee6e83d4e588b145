#pragma once
#include "base/compress.hpp"
#include "replica/state/state_image.hpp"
#include "replica/storage/mark_store.hpp"

#include <array>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The names and bytes of the objects in a repository, where a cluster keeps its archive and its backups:
// docs/internals/formats.md, "Repository". Objects never change. Each decoder checks the whole object, and
// answers log_damaged if it is not intact.
namespace weft {

// The object that holds the repository_about.
inline constexpr std::string_view repository_object = "repository.weft";
// The object that holds the repository_owner.
inline constexpr std::string_view owner_object = "owner.weft";
// The prefix of the notes that an earlier repository was replaced by this one.
inline constexpr std::string_view replaced_prefix = "replaced/";
// The prefix of the notes that name the members who write here.
inline constexpr std::string_view writers_prefix = "writers/";
// The prefix of packs.
inline constexpr std::string_view runs_prefix = "runs/";
// The prefix of batches of marks.
inline constexpr std::string_view marks_prefix = "marks/";
// The prefix of the parts of states.
inline constexpr std::string_view states_prefix = "states/";
// The prefix of the manifests of backups.
inline constexpr std::string_view backups_prefix = "backups/";
// What each manifest begins with.
inline constexpr std::string_view manifest_magic = "weft-bk\n";
// The prefix of the notes about runs that the repository never got.
inline constexpr std::string_view gaps_prefix = "gaps/";
// The prefix of the notes that begin timelines.
inline constexpr std::string_view timelines_prefix = "timelines/";

// Names the cluster that a repository belongs to. The first member that opens the repository writes it.
struct repository_about {
    std::uint64_t id = 0; // random
    std::string cluster;
    std::uint64_t made_ms = 0; // Unix milliseconds, as all times here

    // Compares all fields.
    bool operator==(const repository_about&) const = default;
};
// The content of repository_object.
[[nodiscard]] bytes encode(const repository_about& about);
// Reads the content of repository_object.
[[nodiscard]] result<repository_about> decode_about(byte_view content);

// Tells clusters of the same name apart. It is written by the first member that finds the repository empty,
// or finds changes there that it knows. Release 0.1.0 writes none.
struct repository_owner {
    std::uint64_t cluster_id = 0; // of the cluster's list of members; 0 if it had none then
    replica_id writer{};          // the member that wrote this

    // Compares all fields.
    bool operator==(const repository_owner&) const = default;
};
// The content of owner_object.
[[nodiscard]] bytes encode(const repository_owner& owner);
// Reads the content of owner_object.
[[nodiscard]] result<repository_owner> decode_owner(byte_view content);

// A pack: consecutive runs of one origin, as the log has them. Packs may overlap.
struct pack_name {
    replica_id origin{};
    std::uint64_t end = 0; // op counters [first, end)
    std::uint64_t first = 0;
    run_hash last{}; // of its last run

    // Orders packs by origin, and then by their ends.
    auto operator<=>(const pack_name&) const = default;
};
// The name of the pack's object.
[[nodiscard]] std::string to_string(const pack_name& name);
// Reads the name of a pack's object. Nothing if it is another name.
[[nodiscard]] std::optional<pack_name> parse_pack_name(std::string_view name);
// A name to list from: the origin's packs after it hold an operation from `counter` on.
[[nodiscard]] std::string packs_after(replica_id origin, std::uint64_t counter);

// Writes the pack of these consecutive runs into `into`, reusing its memory.
[[nodiscard]] pack_name pack(std::span<const shared_bytes> runs, bytes& into);
// The runs of a pack. Checks that they follow one another and match the name.
[[nodiscard]] result<std::vector<shared_bytes>> unpack(const pack_name& name, bytes content);

// Marks of one member, oldest first.
struct mark_batch {
    std::string member;
    std::vector<std::string> others; // members that it knows, and were not removed
    std::vector<time_mark> marks;

    // Compares all fields.
    bool operator==(const mark_batch&) const = default;
};
// What the name of a batch of marks says.
struct mark_batch_name {
    std::string member;
    std::uint64_t last_ms = 0; // of its marks by a clock that nobody doubts; 0 if there are none
    std::uint64_t first_ms = 0;
    std::uint64_t hash = 0; // of the content

    // Orders batches by member, and then by time.
    auto operator<=>(const mark_batch_name&) const = default;
};
// The name of the batch's object.
[[nodiscard]] std::string to_string(const mark_batch_name& name);
// Reads the name of a batch's object. Nothing if it is another name.
[[nodiscard]] std::optional<mark_batch_name> parse_mark_batch_name(std::string_view name);
// The content of a batch's object.
[[nodiscard]] bytes encode(const mark_batch& batch);
// The name for a batch. `content` is what `encode` gave.
[[nodiscard]] mark_batch_name name_of(const mark_batch& batch, byte_view content);
// Reads the content of a batch's object.
[[nodiscard]] result<mark_batch> decode_mark_batch(byte_view content);

// Some chunks of a state image, compressed together. Parts with equal content have the same name.
struct state_part {
    std::array<std::uint64_t, 2> hash{}; // XXH3-128 of the content
    std::uint64_t stored_bytes = 0;
    std::uint64_t raw_bytes = 0;

    // Compares all fields.
    bool operator==(const state_part&) const = default;
};
// The name of the part's object.
[[nodiscard]] std::string name_of(const state_part& part);
// Packs chunks into parts. It reuses its buffers, because fresh memory for each part would cost more than all
// other work.
class chunk_packer {
public:
    // Adds a chunk to the next part.
    void add(byte_view chunk);
    // All that was added since `clear`. `salt` gives the same chunks another name.
    [[nodiscard]] state_part pack(codec packed, std::uint8_t salt = 0);
    // The content of the part that was packed last.
    [[nodiscard]] const bytes& content() const { return content_; }
    // Drops the chunks that were added.
    void clear() { raw_.clear(); }

private:
    byte_writer raw_;
    bytes content_;
};
// Checks that the content of a part has the hash that its name states.
[[nodiscard]] result<void> check_part(std::string_view name, byte_view content);
// Decompresses the content of a part, and calls `on_chunk` with each chunk until one call fails.
[[nodiscard]] result<void>
unpack_chunks(const state_part& part, byte_view content,
              const std::function<result<void>(byte_view chunk)>& on_chunk);

// What a backup holds.
enum class backup_kind : std::uint8_t {
    full,         // a state
    differential, // the runs since the last full one
    incremental,  // the runs since the last one
};
// "full", "differential" or "incremental".
[[nodiscard]] std::string_view to_string(backup_kind kind);

// Lists the objects that are needed to restore one moment. It is written after all of them.
struct backup_manifest {
    backup_kind kind{};
    std::string cluster;
    std::string member; // that made it
    std::uint64_t made_ms = 0;
    time_mark moment; // the moment that the backup restores
    std::string base; // the backup that it builds on; empty for a full one
    // Only in a full backup.
    std::optional<image_header> state;
    codec packed{};
    std::vector<state_part> parts;
    // Only in the other kinds: the runs from the moment of `base` to this backup's moment.
    std::vector<pack_name> packs;
    std::uint64_t pack_bytes = 0;

    // Compares all fields.
    bool operator==(const backup_manifest&) const = default;
};
// The content of a manifest's object.
[[nodiscard]] bytes encode(const backup_manifest& manifest);
// Reads the content of a manifest's object.
[[nodiscard]] result<backup_manifest> decode_manifest(byte_view content);
// invalid_argument unless a backup may have that name.
[[nodiscard]] result<void> check_backup_name(std::string_view name);

// A replica id that has several branches, and the one that stays.
struct archived_fork {
    origin_state stays;         // a run of that branch
    std::uint64_t common = 0;   // the operations up to here are on all branches
    std::uint64_t last = 0;     // behind this op counter there is only one branch
    std::uint64_t timeline = 0; // the number of the timeline that began with it
    // The number of the last timeline that ended a branch without a verdict; else 0. No member has the
    // changes of such a branch.
    std::uint64_t without_verdict = 0;
    std::vector<run_hash> void_runs = {}; // that verdicts name

    // Compares all fields.
    bool operator==(const archived_fork&) const = default;
};
// Begins a timeline of one area, and so ends the one before. A repository without a note has timeline 1.
struct timeline_note {
    std::uint64_t number = 0;
    std::string member;               // that wrote the note
    time_mark begin;                  // what that member had then, without the digest
    std::vector<archived_fork> forks; // all so far

    // Compares all fields.
    bool operator==(const timeline_note&) const = default;
};
// The name of the note's object.
[[nodiscard]] std::string timeline_object(std::uint64_t number);
// The content of a note's object.
[[nodiscard]] bytes encode(const timeline_note& note);
// Reads the content of a note's object.
[[nodiscard]] result<timeline_note> decode_timeline_note(byte_view content);

// Whether as_name escapes capital letters, too.
enum class capitals : std::uint8_t { kept, escaped };
// Any text as one part of an object's name: bytes other than letters, digits, `-` and `_` become %XX.
[[nodiscard]] std::string as_name(std::string_view text, capitals how = capitals::kept);
// The text that as_name was given. Nothing if the name is malformed.
[[nodiscard]] std::optional<std::string> from_name(std::string_view name);

} // namespace weft
