#pragma once
#include "base/sha256.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/state/change.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/types/attachment.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Which attachments an area has. The table is the map `attachments_key`, with one map for each SHA-256:
//
//   parts         the file's size, and the SHA-256 of each part
//   by/NAME       a member or device that has attached it, and so had the bytes
//   keys/KEY      a key under which it was attached
//   kept/MEMBER   that full member has all parts on its disk. The note holds a hash of `parts`
//   unused        since when no value has named it
//   collected     when it was given up. It then counts as absent, and holders erase its parts
//
// The last two name the writes of `parts` that they have seen. So any other attaching makes them void.
namespace weft {

// One part of an attachment. Attachments of one area share equal parts.
struct part_id {
    std::string area;
    sha256_digest hash{};
    std::uint32_t size = 0;

    auto operator<=>(const part_id&) const = default;
};

struct attachment_entry {
    std::string sha256;
    std::uint64_t size = 0;
    std::vector<sha256_digest> parts = {};
    std::vector<std::string> attached_by = {};
    std::vector<std::string> keys = {};
    std::vector<std::string> kept_by = {}; // without notes about other parts
    std::uint64_t attachings = 0;          // a hash of the dots of `parts`
    std::optional<std::uint64_t> unused_ms = {};
    std::optional<std::uint64_t> collected_ms = {};

    [[nodiscard]] part_id part(const std::string& area, std::size_t index) const;
};

// By area, and then by hash.
using attachment_entries = std::map<std::string, std::map<std::string, attachment_entry>>;

// The content of `parts`.
[[nodiscard]] bytes encode_parts(const attachment_entry& entry);
[[nodiscard]] std::optional<attachment_entry> decode_parts(std::string_view sha256,
                                                           std::optional<byte_view> content);
// "the attachment of 'note:1' in area 'user:7' (8d9c4add1f88)", for people.
[[nodiscard]] std::string shown_attachment(const std::string& area, const attachment_entry& entry);

enum class collected_entries : std::uint8_t { left_out, included };
// Nothing if the table has no valid entry of that hash.
[[nodiscard]] std::optional<attachment_entry>
find_attachment_entry(const keyspace& state, std::string_view sha256,
                      collected_entries which = collected_entries::left_out);
// Visits the entries behind the hash `after`, in order, until `visit` returns false.
void for_each_attachment_entry(const keyspace& state, std::string_view after,
                               const std::function<bool(attachment_entry)>& visit,
                               collected_entries which = collected_entries::left_out);
[[nodiscard]] bool has_attachment_table(const keyspace& state);

// Writes the parts of `entry`, and adds `member` and `key` to what the table says of it. `member` is empty
// if the writer may lack the bytes. An empty `key` is left out.
[[nodiscard]] std::vector<catalogue_write> writes_of_attaching(const attachment_entry& entry,
                                                               const std::string& member,
                                                               const std::string& key);
// Writes the note of a full member, or removes it.
[[nodiscard]] catalogue_write write_of_note(const attachment_entry& entry,
                                            const std::string& member, bool keeps);
// Whether `seen` covers the note of that member in the entry.
[[nodiscard]] bool covers_note(const version_vector& seen, const keyspace& state,
                               std::string_view sha256, std::string_view member);
[[nodiscard]] bool is_attachment_note(const operation& op);

// Writes `unused`, or removes it if there is no time.
[[nodiscard]] catalogue_write write_of_unused(const attachment_entry& entry,
                                              std::optional<std::uint64_t> since_ms);
[[nodiscard]] catalogue_write write_of_collected(const attachment_entry& entry,
                                                 std::uint64_t now_ms);
// Writes `parts` again, so the entry is neither unused nor collected.
[[nodiscard]] catalogue_write write_of_parts(const attachment_entry& entry);
// Removes all that the table has under that hash.
[[nodiscard]] std::vector<catalogue_write> writes_of_forgetting(const keyspace& state,
                                                                const std::string& sha256);

// The hash, size and parts that `op` writes into the table, if it does.
[[nodiscard]] std::optional<attachment_entry> entry_written_by(const operation& op);
// Whether `op` is one of writes_of_attaching.
[[nodiscard]] bool is_attaching(const operation& op);
// Whether `op` adds to the table as that device may: it changes no entry, and writes no note.
[[nodiscard]] bool is_attaching_of_device(const operation& op, std::string_view device,
                                          const keyspace& state);
// The size of the attachment that `op` adds to the table; 0 if it adds none.
[[nodiscard]] std::uint64_t newly_attached_bytes(const operation& op, const keyspace& state);

// The hashes of all references in the objects of that key: in registers and their siblings, in sets and
// lists, inside of texts and JSON, and in objects that are hidden.
void add_referenced_hashes(const keyspace& state, std::string_view key,
                           std::set<std::string>& into);

// The same for all keys of users. It costs as much as the state is large.
[[nodiscard]] std::set<std::string> all_referenced_hashes(const keyspace& state);
// The same for the key at whose first entry a cursor stands.
void add_referenced_hashes(const key_cursor& at, std::set<std::string>& into);
// The same for one value, and for one object.
void add_referenced_hashes(const value& content, std::set<std::string>& into);
void add_referenced_hashes(const child_entry& child, std::set<std::string>& into);

// A reference with that hash in the objects of `key`. It has only the hash if the rest is malformed.
[[nodiscard]] std::optional<attachment> reference_under(const keyspace& state, std::string_view key,
                                                        std::string_view sha256);
// A copy of the table with only those entries.
[[nodiscard]] object table_of_only(const object& table, const std::set<std::string>& hashes);

// Which entries may have changed.
struct attachment_news {
    bool all = false;
    std::set<std::string> hashes = {};

    [[nodiscard]] bool empty() const { return !all && hashes.empty(); }
};

// The references in the JSON array `lost` whose files none of the `kept` values names, as a text.
[[nodiscard]] std::optional<std::string> lost_reference(const value& lost,
                                                        std::span<const value> kept);
// The event for that, and its text.
inline constexpr const char* lost_reference_event = "attachment.overwritten";
[[nodiscard]] std::string why_reference_lost(std::span<const std::string_view> path,
                                             const std::string& reference);

} // namespace weft
