#pragma once
#include "replica/state/conflicts.hpp"

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// A move to another area, a conversion, a settlement and the undo of a removal write counters, texts and
// lists anew. Two such copies that did not see each other would add up. So each leaves a note below
// `copies_key`. docs/internals/decisions/0027-notes-of-copies.md says why, and formats.md how.
namespace weft {

// What one copy has written into one counter, text or list.
struct copied_part {
    std::uint64_t first = 0;   // items: the first clock. A counter: its origin
    std::uint64_t end = 0;     // items: behind the last clock. A counter: its operation
    std::int64_t sum = 0;      // a counter: the writer's sum after that operation
    std::uint64_t content = 0; // the amount, or a hash of the items
};
// Tells which increments a copy stands for: those in the counter, or else those that were reset there. Two
// writers who have each added 1 copy equal amounts, and yet neither copy may go.
[[nodiscard]] std::uint64_t origin_of(const counter_store& counter, bool only_reset);
// A note is a version vector of the notes that its writer had seen, and then such parts.
void encode_copied_part(byte_writer& out, std::span<const std::string_view> path, type_id type,
                        const copied_part& part);

// What the writer of a copy says once it has seen a rival. The numbers are stored, and are a rank.
enum class copy_claim : std::uint8_t { none = 0, taken_back = 1, unedited = 2, edited = 3 };

// One of the copies of a place that no later copy has seen.
struct rival_copy {
    dot note;
    hlc stamp;
    std::size_t offset = 0; // of the part in the note
    copied_part part;

    // The field of `copies_key` that holds its claim.
    [[nodiscard]] std::string claim_name() const;
    [[nodiscard]] copy_claim claim_in(const keyspace& state) const;
};

// The name of the note to which a field of `copies_key` belongs.
[[nodiscard]] inline std::string_view note_name_in(std::string_view field) {
    return field.substr(0, field.find('/'));
}
// Whether the operation writes a note, a claim or a settlement. Devices may do that.
[[nodiscard]] bool writes_copy_note(const operation& op);
// Whether the operation writes a claim. The rest of its change is then weft's own work, too.
[[nodiscard]] bool writes_claim(const operation& op);
// The map of notes and claims; null if there are none.
[[nodiscard]] const map_store* copy_notes_in(const keyspace& state);

// An index of the notes of one state, by the places that they name.
//
//   cost   O(log n) for each part of a note that comes or goes; about 80 bytes a part
class copy_index {
public:
    using place = conflict_index::place;
    using rival_map = std::map<place, std::vector<rival_copy>>;

    copy_index() = default;
    explicit copy_index(const keyspace& state) {
        update_all(state, news);
        news.clear();
    }

    // Reads one field of `copies_key` again. Adds the places whose rivals or claims may have changed.
    void update(const keyspace& state, std::string_view field, std::set<place>& changed);
    // The same for all fields.
    void update_all(const keyspace& state, std::set<place>& changed);

    // The places with several concurrent copies, also if only one of them is left. Sorted by dot.
    [[nodiscard]] const rival_map& rivals() const { return rivals_; }
    [[nodiscard]] bool has_rivals_in(std::string_view key) const;
    // The place of the part to which a field of `copies_key` belongs.
    [[nodiscard]] std::optional<place> place_of(std::string_view field) const;
    [[nodiscard]] std::optional<copied_part> newest_part(std::span<const std::string_view> path,
                                                         type_id type, replica_id writer) const;
    // The newest note of each writer.
    [[nodiscard]] version_vector newest_notes() const;
    // The names of the notes of these copies, and of all that share a place with those, and so on.
    [[nodiscard]] std::set<std::string, std::less<>> names_around(const std::set<dot>& some) const;

    // The places with a conflict that has changed, for whoever has to claim a copy.
    std::set<place> news;

private:
    struct note {
        hlc stamp;
        version_vector seen;
        value content;
        std::size_t parts_offset = 0;
    };
    struct entry {
        std::uint64_t place_hash = 0;
        dot note;
        std::size_t offset = 0;

        auto operator<=>(const entry&) const = default;
    };

    [[nodiscard]] std::vector<entry> entries_of(dot at) const;
    [[nodiscard]] std::pair<place, copied_part> part_of(const entry& one) const;
    [[nodiscard]] bool has_other_writer(const entry& one) const;
    void add(dot at, const register_store<value>::entry& write, std::set<place>& changed);
    void remove(dot at, std::set<place>& changed);
    void find_rivals(const place& where, std::uint64_t place_hash);

    std::map<dot, note> notes_;
    std::set<entry> entries_;
    rival_map rivals_;
};

} // namespace weft
