#pragma once
#include "base/bytes.hpp"
#include "base/codec.hpp"
#include "base/result.hpp"
#include "replica/areas/area_store.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The bytes of a volume's segment: a header, then records of entries. docs/internals/formats.md, "Areas".
//
// A position counts the bytes of all segments that the volume ever had, up to some place.
namespace weft {

inline constexpr std::uint32_t volume_version = 1;
inline constexpr std::size_t volume_record_header_bytes = 21;

// A varint that is small enough for sums.
[[nodiscard]] std::uint64_t volume_number(byte_reader& in);

struct volume_header {
    std::uint32_t version = volume_version;
    std::string cluster;
    std::uint64_t number = 0;    // of the segment
    std::uint64_t start = 0;     // the position of its first byte
    std::uint64_t next_file = 1; // earlier segments use only lower file numbers
    area_store::doubts doubted;
    std::size_t size = 0; // of the header; only when read
};

[[nodiscard]] bytes encode(const volume_header& header);
// log_damaged if `content` does not start with an intact header. Of another version only `version` is read.
[[nodiscard]] result<volume_header> parse_volume_header(byte_view content);

struct volume_place {
    std::uint64_t segment = 0;
    std::uint64_t offset = 0;
};

enum class volume_record_kind : std::uint8_t { entries = 1, roll_mark = 2 };

struct volume_record {
    volume_record_kind kind = volume_record_kind::entries;
    std::uint64_t durable = 0; // the position up to which the volume was durable
    byte_view payload;         // borrowed

    [[nodiscard]] std::size_t size() const { return volume_record_header_bytes + payload.size(); }
};

// Fills in the first volume_record_header_bytes of `whole`. The payload follows them already.
void seal_volume_record(bytes& whole, volume_place at, volume_record_kind kind,
                        std::uint64_t durable);
// The intact record that `from` starts with. The checksum covers `at`, so a record counts only in its place.
[[nodiscard]] std::optional<volume_record> parse_volume_record(volume_place at, byte_view from);
// The highest durable mark among the intact records in `rest`, which begins at `from`; at least `known`.
[[nodiscard]] std::uint64_t highest_volume_mark(std::uint64_t known, volume_place from,
                                                byte_view rest);

struct volume_entry {
    enum class kind : std::uint8_t { name = 1, write, truncate, remove, depend, cleaned, doubts };

    kind what{};
    std::uint64_t file = 0;          // name, write, truncate, remove
    std::uint64_t offset = 0;        // write
    std::uint64_t size = 0;          // write: of the data; truncate: of the file
    std::string_view directory = {}; // name
    std::string_view name = {};      // name
    dot operation = {};              // depend
    std::uint64_t oldest = 0;        // cleaned: the segments before this one are not needed
    area_store::doubts doubted = {}; // doubts
    std::size_t end = 0; // only when read: the offset in the payload behind it, less a write's data
};

// Appends an entry. The caller appends the data of a write behind it.
void append_volume_entry(byte_writer& out, const volume_entry& entry);
// Replaces the contents of `out` with the entries of a record. They borrow from `payload`.
[[nodiscard]] result<void> parse_volume_entries(byte_view payload, std::vector<volume_entry>& out);

// "areas-0000000000000003.weft" for segment 3.
[[nodiscard]] std::string volume_segment_name(std::uint64_t number);
[[nodiscard]] std::optional<std::uint64_t> parse_volume_segment_name(std::string_view name);

} // namespace weft
