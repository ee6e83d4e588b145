#pragma once
#include "clock/vector_chain.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/job_pager.hpp"

#include <functional>
#include <string>
#include <variant>
#include <vector>

// The state at a version vector as bytes: a header and chunks of objects in order. The same bytes are in a
// snapshot and in a state transfer. docs/internals/formats.md, "State image".
namespace weft {

struct image_origin { // what a replica knows of one replica id, beside its objects
    replica_id id{};
    std::uint64_t counter = 0; // highest op counter applied
    run_hash last{};           // of the run that ends there
    incarnation who;

    bool operator==(const image_origin&) const = default;
};

// What a state image says about its objects, and about the history that led to them.
struct image_header {
    std::string cluster;
    log_index at{};            // of the log: the runs before it, and no others, are in the state
    hlc newest;                // the clock of the replica that wrote the image
    std::uint64_t objects = 0; // live ones
    state_digest digest;       // of the whole state
    std::vector<image_origin> origins; // sorted by id
    vector_chain dependencies;         // of the newest change of each, without its own entry
    version_vector floor;              // operations up to it may be missing in the log

    // The operations that the state holds: the counters of `origins`.
    [[nodiscard]] version_vector vector() const;
    bool operator==(const image_header&) const = default;
};

// How a header is written. 1 states the dependencies of each replica id whole, so it grows with the square of
// the ids; 2 only their differences.
enum class image_format : std::uint8_t { whole_vectors = 1, differences = 2 };
// What is written.
inline constexpr image_format newest_image_format = image_format::differences;

// A state that stays as it was while the replica goes on.
struct state_image {
    image_header header;
    keyspace objects;
};

// Selects keys. An empty function selects all.
using key_filter = std::function<bool(std::string_view key)>;

// Applies a change whose causes are in the state, as far as it concerns wanted keys. What the header says of
// its origin stays as it was. `dropped`, if given, gets the writes that removed documents take along.
void apply_change(state_image& to, replica_id origin, const change_view& change,
                  const key_filter& wanted = {}, std::vector<dropped_write>* dropped = nullptr);

// Applies a further run of the log from which the state was taken. dot_reused if the run does not continue
// the state's history of its origin; over_limit if its origin would be one too many. After an error nothing
// is changed. The header's `objects` and `digest` are never updated.
[[nodiscard]] result<void> apply_run(state_image& to, const run_header& header,
                                     const shared_bytes& run,
                                     std::vector<dropped_write>* dropped = nullptr);
// The error over_limit for a state with more replica ids than limits::vector_entries_max.
[[nodiscard]] error too_many_origins();

// The header as bytes, in that format.
[[nodiscard]] bytes encode(const image_header& header);
// Reads what `encode` wrote in that format. Other bytes give an error.
[[nodiscard]] result<image_header> decode_image_header(byte_view data, image_format format);

// Gives the objects of a frozen state as chunks of about `bytes_target`, in order; an object that is larger
// continues in the next chunk. A chunk can be read without the others.
//
//   cost    one pass over the state in all; memory of one chunk
class image_chunks {
public:
    image_chunks(keyspace frozen, std::size_t bytes_target);
    image_chunks(const image_chunks&) = delete; // its places point into its own state
    image_chunks& operator=(const image_chunks&) = delete;
    ~image_chunks() = default;

    // Appends the parts of these hot entries, each object whole. If they are a record, `field_sizes` may
    // be given: see packed_key.
    static void pack(const keyspace& of, key_window entries, byte_writer& out,
                     byte_writer* field_sizes);

    // Whether all chunks were given.
    [[nodiscard]] bool done() const { return levels_.empty(); }
    [[nodiscard]] bytes next(); // not when done
    // Gives the state up, so that the caller can free it. No other call may follow.
    [[nodiscard]] keyspace take() {
        levels_.clear();
        return std::move(frozen_);
    }

private:
    struct level { // a map, and where in it
        level(const key_window::place& first, const key_window::place& behind);
        void step();
        void fetch_next();
        [[nodiscard]] bool done() const { return at == end; }

        map_store::children_type::const_iterator end;
        map_store::children_type::const_iterator at;
        map_store::children_type::const_iterator fetched; // memory was asked for what is before
    };
    // Where to go on in a store that did not fit a chunk.
    using place =
        std::variant<std::monostate, std::size_t, add_wins_store<value>::map_type::const_iterator,
                     remove_wins_store<value>::map_type::const_iterator, item_id>;

    image_chunks() = default;
    void enter(const keyspace& of, key_window next);
    void fill(byte_writer& out);
    bool write_next(byte_writer& out);
    void step(byte_writer& out);
    void leave_what_is_done(byte_writer& out);
    void write_path(byte_writer& out);
    void write_part(byte_writer& out, const object& leaf);
    void write_rows(byte_writer& out, const bounded_store& rights);
    void write_items(byte_writer& out, const sequence_store& items);
    template <class Store>
    void write_elements(byte_writer& out, const Store& elements);

    keyspace frozen_;
    std::size_t bytes_target_ = SIZE_MAX;
    key_window window_;
    const expiry_index* timers_ = nullptr; // of that window
    std::vector<level> levels_;
    place inside_;
    expiry_store timer_; // of the key that is being written, once the entry that has it is passed
    std::vector<std::string_view> path_; // of the part before, in this chunk
};

// Calls `part` for each part of a chunk: a path, a type and a fragment of that object to join. bad_message
// for anything that image_chunks does not write. Parts come in order.
struct image_part {
    std::vector<std::string_view> path; // into the chunk
    type_id type;
    object fragment;
    byte_view encoded = {};     // the whole part, in the chunk
    std::size_t kept_names = 0; // that `encoded` leaves out, because the path before has them
    bool ends_chunk = false;
};
// Stops at the first error of `part`, and returns it.
[[nodiscard]] result<void> read_image_chunk(byte_view chunk,
                                            const std::function<result<void>(image_part&&)>& part);

// The key of a chunk's first part; empty if the chunk is malformed.
[[nodiscard]] std::string_view first_key_in_chunk(byte_view chunk);

// Loads the parts of `wanted` keys, and packs the finished keys that do not fit the budget. It must get all
// parts of each chunk. If a chunk breaks off, neither the loader nor the state may be used again.
[[nodiscard]] std::function<result<void>(image_part&&)> part_loader(keyspace& into, paging pages,
                                                                    key_filter wanted = {});

// Writes what a part begins with. `content` may be null for a set.
void encode_part_type(byte_writer& out, type_id type, const object* content);
// Of a peer's state, which stands at `seen`: log_damaged if the part has operations beyond that.
[[nodiscard]] result<void> check_seen(const version_vector& seen, const image_part& part);
// Loads a part that passes `check_seen`.
[[nodiscard]] result<void> load_received(keyspace& into, const version_vector& seen,
                                         image_part&& part);
// After the last part: log_damaged if the objects are not whole, or do not match the header.
[[nodiscard]] result<void> check_received(const state_image& theirs);

} // namespace weft
