#pragma once
#include "recovery/archive/repository.hpp"
#include "recovery/stores/object_store.hpp"
#include "replica/state/stored_rules.hpp"
#include "resolve/rules.hpp"

#include <cstdint>
#include <string>
#include <vector>

// The same data reads differently under other conflict rules. So a repository notes which rules each of its
// writers had, and a restore says so. docs/internals/formats.md, "Repository".
namespace weft {

inline constexpr std::string_view rule_notes_prefix = "rules/";

// Checks the content of the object with that name.
[[nodiscard]] result<void> check_rule_note(std::string_view name, byte_view content);

// The rules that a member had.
struct rule_note {
    std::uint64_t version = 0;           // 0: there were none
    std::vector<std::string> rules = {}; // in words; empty if the note cannot be read
    stored_rules stored =
        {}; // if they have a revision. A restore without the common area stores them
};
[[nodiscard]] rule_note note_of(const rules& all);

// A member has one series of notes for its backups, and one for its continuous archiving. Each series is
// dated by that member's clock alone.
struct note_series {
    enum class use : std::uint8_t { backups, archive };
    use of{};
    std::string member;

    auto operator<=>(const note_series&) const = default;
};

// Adds the note, unless the newest one of the series has its version and revision. A series without a note
// has had no rules. With `is_first`, a first note also covers all earlier times.
[[nodiscard]] result<void> put_rule_note(object_store& whole, const note_series& series,
                                         const rule_note& note, std::uint64_t now_ms,
                                         bool is_first = false);

// Finds the rules under which a restored moment was written.
class rule_history {
public:
    [[nodiscard]] static result<rule_history> of(object_store& whole);

    // The moment may be that of one of these backups.
    void add_backups(const std::vector<listed_backup>& all);
    struct restored_moment {
        std::uint64_t wall_ms = 0;
        std::string asked = {}; // the name of a backup, or anything else
        std::string base = {};  // the backup with which the restore began
    };
    // The rules of the backup that was asked for. Else those of the newest backup in the moment, or of any
    // member that archived then: one member without rules must not hide those of the others.
    [[nodiscard]] result<rule_note> at(object_store& whole, const restored_moment& when) const;

    struct listed_note {
        note_series series;
        std::uint64_t from_ms = 0;
        std::uint64_t version = 0;
        std::uint64_t revision = 0;
    };

private:
    struct dated_backup {
        std::string name;
        std::string member;
        std::uint64_t moment_ms = 0;
        std::uint64_t made_ms = 0;
    };
    [[nodiscard]] listed_note note_at(const note_series& series, std::uint64_t wall_ms) const;

    std::vector<listed_note> notes_;
    std::vector<dated_backup> backups_;
};

} // namespace weft
