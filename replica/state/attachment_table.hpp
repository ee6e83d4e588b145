#pragma once
#include "base/sha256.hpp"
#include "replica/state/catalogue.hpp"
#include "replica/state/change.hpp"
#include "replica/state/keyspace.hpp"

#include <functional>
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

    [[nodiscard]] part_id part(const std::string& area, std::size_t index) const;
};

// Nothing if the table has no valid entry of that hash.
[[nodiscard]] std::optional<attachment_entry> find_attachment_entry(const keyspace& state,
                                                                    std::string_view sha256);
// Visits the entries behind the hash `after`, in order, until `visit` returns false.
void for_each_attachment_entry(const keyspace& state, std::string_view after,
                               const std::function<bool(attachment_entry)>& visit);
[[nodiscard]] bool has_attachment_table(const keyspace& state);
// The sum of all sizes. It costs as much as the table is large.
[[nodiscard]] std::uint64_t attached_bytes_in(const keyspace& state);

// Writes the parts of `entry`, and adds `member` and `key` to what the table says of it. `member` is empty
// if the writer may lack the bytes.
[[nodiscard]] std::vector<catalogue_write> writes_of_attaching(const attachment_entry& entry,
                                                               const std::string& member,
                                                               const std::string& key);
// Writes the note of a full member, or removes it.
[[nodiscard]] catalogue_write write_of_note(const attachment_entry& entry,
                                            const std::string& member, bool keeps);
[[nodiscard]] bool is_attachment_note(const operation& op);

// Whether `op` adds to the table as that device may: it changes no entry, and writes no note.
[[nodiscard]] bool is_attaching_of_device(const operation& op, std::string_view device,
                                          const keyspace& state);
// The size of the attachment that `op` adds to the table; 0 if it adds none.
[[nodiscard]] std::uint64_t newly_attached_bytes(const operation& op, const keyspace& state);

// The hashes of all references in the objects of that key: in registers and their siblings, in sets and
// lists, inside of texts and JSON, and in objects that are hidden.
void add_referenced_hashes(const keyspace& state, std::string_view key,
                           std::set<std::string>& into);

// Which entries may have changed.
struct attachment_news {
    bool all = false;
    std::set<std::string> hashes = {};

    [[nodiscard]] bool empty() const { return !all && hashes.empty(); }
};

} // namespace weft
