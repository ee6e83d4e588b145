#pragma once
#include "clock/version_vector.hpp"
#include "replica/state/keyspace.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// What the state of an area says of reverts, below archive_key. recovery/archive/revert_record.hpp writes it.
namespace weft {

inline constexpr std::string_view behind_all_keys = "\xFF";

// What the cluster knows of a revert in progress. The record is replicated under a reserved key, so only one
// revert runs at a time. Each change of the revert updates it, so an interrupted revert goes on where it
// stopped. Release 0.1.0 does not know `deleted`, `since`, `undone` and `skips`. If they are set, it reads an
// empty `to`, and so does not resume the revert.
struct revert_record {
    std::string member; // that does it
    version_vector to;
    version_vector begun; // what was seen when it began: later changes stay
    std::vector<std::string> keys;
    std::vector<std::string> prefixes;
    bool all = false;
    bool deleted = false; // only what was deleted comes back
    version_vector since; // changes after it stay; empty: those after `begun`
    dot undone = {};      // the last operation of the one change that is undone; else none
    bool skips = false;   // what cannot go back
    std::string done;     // the last key that was handled; empty: none yet; `behind_all_keys`: all

    // Whether the request has named that key.
    [[nodiscard]] bool names(std::string_view key) const;
    // What comes behind this stays.
    [[nodiscard]] const version_vector& begun_at() const { return since.empty() ? begun : since; }
};

[[nodiscard]] std::optional<revert_record> read_revert_record(const keyspace& state);
// The fields below archive_key that hold the record and its progress.
inline constexpr std::array<std::string_view, 2> revert_fields = {"revert", "reverted"};
// Decodes the content of the first of these fields.
[[nodiscard]] std::optional<revert_record> decode_revert_record(byte_view content);

// The member whose revert is under way, and may take that operation of that key back.
[[nodiscard]] std::optional<std::string> reverting_member(const keyspace& state,
                                                          std::string_view key, dot operation);

// A register, which each revert writes that has steps which add up.
inline constexpr std::string_view counting_revert_field = "counted";
// Names such reverts that did not know of each other, as on two sides of a broken link. Empty if there are
// none, or if a later one has seen them.
[[nodiscard]] std::string concurrent_reverts(const keyspace& state);
// Whether such a revert has begun to write that `seen` does not cover.
[[nodiscard]] bool has_counting_revert_beyond(const keyspace& state, const version_vector& seen);

// Which operations reverts have taken back, so that no undo takes them back again. It is exact for the
// newest reverts. For older ones, and for those of very many keys, it covers all keys.
class revert_windows {
public:
    static constexpr std::string_view field = "windows"; // a register

    explicit revert_windows(const keyspace& state);

    [[nodiscard]] bool covers(std::string_view key, dot operation) const;
    // The content of the register, with that revert as the newest.
    [[nodiscard]] value with(const revert_record& fresh) &&;

private:
    struct window {
        version_vector after; // it has the operations behind this,
        version_vector upto;  // and up to this
        // The length of a prefix, or 0 for a key, and its hash, so a deleted key leaves no name.
        // Empty: all keys.
        std::vector<std::pair<std::uint64_t, std::uint64_t>> names = {};

        bool operator==(const window&) const = default;
    };
    [[nodiscard]] bytes encoded() const;

    std::vector<window> all_; // the oldest first
};

} // namespace weft
