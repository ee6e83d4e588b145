#pragma once
#include "base/codec.hpp"
#include "base/compress.hpp"
#include "replica/state/change.hpp"

#include <algorithm>
#include <optional>

// A run: consecutive changes of one origin, encoded once, by that origin. docs/internals/formats.md, "Runs".
namespace weft {

// Marks a run as one part of a change in several areas. Such a run holds only that change.
struct joint_part {
    std::uint64_t number = 0; // random, not 0; the same in all parts
    std::uint32_t parts = 0;  // 2 to limits::change_areas_max

    bool operator==(const joint_part&) const = default;
};

// What can be read of a run without decompressing it.
struct run_header {
    replica_id origin{};
    std::uint64_t first = 0; // op counters [first, end)
    std::uint64_t end = 0;
    std::uint64_t changes = 0;
    run_hash previous{};            // of the origin's run before this one; 0 for its first
    hlc oldest{};                   // stamp of its first change
    std::optional<incarnation> who; // in the run that starts at 1
    codec packed = codec::none;
    std::uint64_t raw_bytes = 0; // of the body, decompressed
    std::size_t body_at = 0;     // where the body starts in the run
    std::optional<joint_part> joint = {};
    bool has_moments = false; // some operation sets or carries one: format level 5

    // What compression saves of a run that has so many bytes.
    [[nodiscard]] std::uint64_t saved_bytes(std::size_t run_bytes) const {
        std::uint64_t unpacked = packed == codec::none ? 0 : body_at + raw_bytes;
        return unpacked - std::min<std::uint64_t>(unpacked, run_bytes);
    }
};

// bad_run unless `run` starts with a whole, sensible header. Does not look into the body. incompatible if
// the header has a format, a codec or a field of a later release.
[[nodiscard]] result<run_header> read_run_header(byte_view run);

// Whether the run is of a format that only members of format level 4 read. Looks at one byte.
[[nodiscard]] bool is_of_format_3(byte_view run);

// XXH3-64 of the whole encoded run; never 0.
[[nodiscard]] run_hash hash_of(byte_view run);

// Builds the open run of local changes. A change is written operation by operation and then ended or
// rolled back; nothing of it is kept in between but its bytes. The run gets format 2, unless it needs format
// 3.
class run_encoder {
public:
    // Opens a change. `dependencies` are the entries that grew since the origin's previous change.
    void begin_change(hlc stamp, std::span<const version_vector::entry> dependencies);
    void add(const operation& op); // appends to the open change
    // Replaces operation::moment of the operation that was added last.
    void set_moment(std::int64_t moment);
    void end_change();       // the open change becomes part of the run
    void roll_back_change(); // drops the open change, and keeps those that were ended

    [[nodiscard]] bool empty() const { return operations_ == 0; }
    // The size of the run before compression, with the open change.
    [[nodiscard]] std::size_t body_bytes() const { return body_.size(); }
    // The encoded size of the open change.
    [[nodiscard]] std::size_t change_bytes() const { return body_.size() - change_at_; }
    // The same after compression.
    [[nodiscard]] std::size_t packed_change_bytes(codec by) const;
    // The number of operations in the open change.
    [[nodiscard]] std::uint64_t change_operations() const { return change_operations_; }
    [[nodiscard]] std::uint64_t operations() const { return operations_; } // of ended changes

    // A range in the run's body. `path` gives the ranges of the last operation's path, and `name` the bytes
    // of a range.
    struct name_place {
        std::size_t at = 0;
        std::size_t size = 0;
    };
    [[nodiscard]] std::span<const name_place> path() const { return path_; }
    [[nodiscard]] std::string_view name(name_place where) const {
        return as_text(body_.view().subspan(where.at, where.size));
    }
    // The last bytes of the last operation, without its moment.
    [[nodiscard]] name_place last(std::size_t size) const { return {operation_end_ - size, size}; }

    // The next run that is sealed is a part of that change.
    void join(joint_part with) { joint_ = with; }

    // The finished run, compressed with `wanted` if that pays; the encoder is empty after.
    [[nodiscard]] bytes seal(replica_id origin, std::uint64_t first, run_hash previous,
                             const incarnation& who, codec wanted);

private:
    void write_path(std::span<const std::string_view> path);

    byte_writer body_;
    std::vector<name_place> path_;
    std::vector<name_place> path_before_; // as path_ was when the change began
    std::size_t change_at_ = 0;
    std::uint64_t change_operations_ = 0;
    std::uint64_t operations_ = 0;
    std::uint64_t changes_ = 0;
    hlc oldest_;
    hlc newest_;
    hlc newest_before_;
    std::optional<joint_part> joint_;
    // Where the first operation starts that needs format 3; SIZE_MAX if there is none.
    std::size_t wide_at_ = SIZE_MAX;
    std::size_t moments_at_ = SIZE_MAX; // the same for the first moment
    std::size_t operation_end_ = 0;
};

// A run, decoded whole and checked against every limit, so that applying it cannot fail. Borrows the run,
// and lends its values.
struct decoded_run {
    run_header header;
    std::vector<change_view> changes; // they point into the fields below, and into the run

    bytes body; // if it was compressed
    std::vector<operation> operations;
    std::vector<std::string_view> path_parts;
};
// incompatible for a run of format 3 with a type, an action or a field of a later release. bad_run, naming
// the run and the byte, for anything else that run_encoder would not write.
[[nodiscard]] result<std::unique_ptr<decoded_run>> decode_run(byte_view run);
// Of a run whose header was read already.
[[nodiscard]] result<std::unique_ptr<decoded_run>> decode_run(const run_header& header,
                                                              byte_view run);

} // namespace weft
