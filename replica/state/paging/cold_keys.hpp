#pragma once
#include "replica/state/paging/flat_keys.hpp"
#include "replica/state/paging/key_cache.hpp"
#include "replica/state/paging/staying_keys.hpp"
#include "replica/state/sibling_listener.hpp"

#include <map>
#include <mutex>
#include <set>

// Paging keeps a state in a fraction of its usual memory. docs/internals/decisions/0023-packed-keys.md says
// why.
//
// The tree of a keyspace has the *hot* keys. All others are *cold*. A cold key is *flat*, which is one
// string of bytes in memory (flat/flat_record.hpp), or it lies *packed* in the blocks of a table. A block has
// a key as a flat record if it can, and else as the parts of an image. Only a state with a budget has blocks.
//
//   write    first *thaws* its key, which moves the whole key to the tree. Its packed form is then stale.
//            Only a plain overwrite of a flat record makes another flat record, in memory
//   build    makes a new key flat at once, if one change writes it whole: flat/flat_builder.hpp
//   read     of a cold key decodes it into a keyspace of its own. That is *pinned* for the reader, and cached
//            if the key is packed. A map_view reads a flat record in place, or a pinned copy of a packed one
//   walk     takes *windows*: stretches of the tree, or a few decoded keys
//   scan     takes windows, too, but leaves records packed until a field is read: scan_cursor.hpp
//   evict    a hand sweeps over the hot and flat keys, and packs those that were not written since its last
//            pass
//   unpack   brings all keys of a state back to memory, which then has no blocks
//   job      builds a state of its own by the same writes, and evicts from it: job_pager.hpp
//   load     of an image beyond the budget packs most keys as they come: part_loader.cpp
//
// What must stay true:
//
//   1  A key is wholly hot, wholly flat or wholly packed.
//   2  Digests, counts, images, events and conflicts are the same under every budget, flat or not.
//   3  Readers change no keyspace. Nothing is evicted while a local change is open, or a reader is inside.
//   4  Blocks never change, so copies of a keyspace share them.
//   5  The keys that keyspace::resident names are never cold.
//   6  An unreadable key is never taken for an absent one: unreadable_block is thrown, and the replica stops.
namespace weft {

class record_outline;

// Cold records that follow one another.
struct record_run {
    std::optional<block_reader> block = {}; // has their bytes, unless they are flat
    std::vector<packed_key> records = {};
    std::optional<flat_record> cached = {}; // or this has them,
    bytes cached_key = {};                  // and this their key
};

// Either part may be empty, also before the last window.
struct scan_window {
    key_window entries;
    std::shared_ptr<const record_run> run = {};
};

// The cold part of one keyspace, which each function takes as `of`. Const functions: from any thread.
class cold_keys {
public:
    // It has only flat keys, until `begin_packing`.
    cold_keys() : table_(0, nullptr) {}
    cold_keys(std::shared_ptr<key_cache> cache, std::shared_ptr<block_sink> sink)
        : cache_(std::move(cache)), table_(cache_->block_bytes(), std::move(sink)) {}

    [[nodiscard]] bool packs_keys() const { return cache_ != nullptr; }

    // ---- cold_reads.cpp

    // A keyspace with only that key. Null unless the key is cold.
    [[nodiscard]] std::shared_ptr<const keyspace> decoded(std::string_view key) const {
        return decoded(key, true);
    }
    // As in keyspace.
    [[nodiscard]] const keyspace& holder_of(const keyspace& of, std::string_view key) const;
    // The flat record of a packed key, pinned as by `holder_of`. Null for all other keys.
    [[nodiscard]] const flat_record* pin_packed_flat(const keyspace& of,
                                                     std::string_view key) const;
    // For the status: a reader has found its key in memory.
    void count_hit() const {
        if (cache_) cache_->count_read(true);
    }
    // It has no cold key from `end` on. `ends` may end it before an earlier key.
    [[nodiscard]] key_window window(const keyspace& of, std::string_view first,
                                    std::string_view end, const keyspace::packed_taker& takes,
                                    const block_table::visitor& ends = {}) const;
    // The first window from that key on. It may have hot keys behind `end`.
    [[nodiscard]] scan_window scan(const keyspace& of, std::string_view first,
                                   std::string_view end) const;
    // Counts the records of the next blocks without reading them, and moves `first` behind them. It stops at
    // a block with another kind of key, or with a hot key in its range, and soon after `most` records.
    [[nodiscard]] std::size_t skip_records(const keyspace& of, std::string& first,
                                           std::string_view end, std::size_t most) const;
    // Null unless the key is a cold record, and `decoded` would cost more.
    [[nodiscard]] std::shared_ptr<const record_run> record(std::string_view key) const;
    [[nodiscard]] const keyspace& whole(const keyspace& of) const;
    [[nodiscard]] std::vector<std::string> keys_from(std::string_view first,
                                                     std::size_t count) const;
    // The last cold key above `floor` and below `end`, or else `floor`.
    [[nodiscard]] std::string last_key_between(std::string_view floor, std::string_view end) const;
    // These two read a block at most, and decode nothing.
    [[nodiscard]] bool is_packed(std::string_view key) const { return has_marks(key, 0); }
    [[nodiscard]] bool is_hidden(std::string_view key) const { return has_marks(key, mark_hidden); }
    // The size of the block or flat record that a write of that key may unpack; 0 if there is none.
    [[nodiscard]] std::uint64_t block_bytes_of(std::string_view key) const;
    // Visits the cold keys with one of these marks, in order.
    void for_each_marked(std::uint8_t marks,
                         const std::function<void(std::string_view)>& visit) const;
    [[nodiscard]] std::string_view keep_name(std::string_view key) const;
    void unpin();
    [[nodiscard]] bool has_pins() const;

    // ---- flat_writes.cpp

    // As keyspace::apply, for a write over a register of a flat key whose only write it has seen. False, with
    // nothing changed, for all other operations, and if the record would grow beyond its limit.
    [[nodiscard]] bool overwrite(keyspace& of, const operation& op, const value& argument,
                                 const operation_seen& seen, hlc stamp, undo_log* undo);

    // Adds an unknown key, whose weight includes that of its mark.
    void add_built(keyspace& of, std::string_view key, byte_view content,
                   const object_weight& weight, std::size_t operations);

    // ---- cold_keys.cpp

    void begin_packing(std::shared_ptr<key_cache> cache);
    // As in keyspace.
    void flatten(keyspace& of);
    // Makes the key hot, also if it does not exist. `is_used`: the hand passes it once.
    void thaw(keyspace& of, std::string_view key, bool is_used);
    void thaw_for(keyspace& of, const operation& op);
    void thaw_due(keyspace& of, std::int64_t now_ms);
    // Packs keys until at most `bytes_max` are evictable, or keys of `work_bytes` were visited.
    void evict(keyspace& of, std::uint64_t bytes_max, std::uint64_t work_bytes,
               std::int64_t now_ms);
    [[nodiscard]] bool purge(keyspace& of, block_purge& progress); // as keyspace::purge_blocks
    // cold_unpacking.cpp: as keyspace::unpack.
    [[nodiscard]] bool unpack(keyspace& of, std::uint64_t work_bytes);
    // Whether the key is surely neither hot nor cold. It reads no block.
    [[nodiscard]] bool is_unknown(const keyspace& of, std::string_view key) const;
    // The same, but it is exact, and may read a block.
    [[nodiscard]] bool is_absent(const keyspace& of, std::string_view key) const;
    // Makes an unknown key cold without a way through the tree. `objects` and `moments` are what its parts
    // hold. Gives the complete packed key, whose bytes may lie in `flat`. `list_counted` has to get it before
    // anything reads or writes that key. Gives nothing, and changes nothing, if the key has to be hot first.
    [[nodiscard]] static std::optional<packed_key> count_unlisted(keyspace& of,
                                                                  const map_store& objects,
                                                                  const expiry_store& moments,
                                                                  packed_key given, bytes& flat);
    // The same for a flat record. Gives nothing if the outline has no flat form.
    [[nodiscard]] static std::optional<packed_key>
    count_unlisted(keyspace& of, std::string_view key, const record_outline& record,
                   const expiry_store& moments, bytes& flat);
    static void list_counted(keyspace& of, std::span<const packed_key> keys);
    // The cold part of that keyspace, which gets one if need be.
    [[nodiscard]] static cold_keys& of_state(keyspace& state);
    void set_sink(std::shared_ptr<block_sink> sink) { table_.set_sink(std::move(sink)); }
    void set_listener(sibling_listener* listener) { listener_.one = listener; }
    [[nodiscard]] const unpackable_memory& staying() const { return sweep_.staying.all(); }
    // Of the hot and flat keys, and of what the indexes have in memory. Here and below a flat key counts as
    // a tree while nothing can be packed, because writes can thaw all of them.
    [[nodiscard]] std::uint64_t evictable_bytes(const keyspace& of) const;
    // Without the tables of the flat keys, which may be larger than the keys were as trees.
    [[nodiscard]] std::uint64_t memory_bytes(const keyspace& of) const {
        return hot_bytes(of) + table_.memory_bytes();
    }
    // How much of that is not allocated, because keys are flat.
    [[nodiscard]] std::uint64_t spared_bytes() const {
        return flat_bytes() - std::min(flat_bytes(), flat_.memory_bytes());
    }
    // Of the large keys that wait for the end of their time.
    [[nodiscard]] std::uint64_t large_bytes() const { return sweep_.large_bytes; }
    // The memory that the cold keys need once all their moments have come, because hidden keys are hot.
    [[nodiscard]] std::uint64_t reserved_bytes() const;
    [[nodiscard]] const object_weight& weight() const { return weight_; }
    [[nodiscard]] const block_table& table() const { return table_; }
    [[nodiscard]] const flat_keys& flat() const { return flat_; }
    [[nodiscard]] flat_tables& tables_to_grow() { return flat_.tables(); }
    // Beyond this the tables take no new shape.
    [[nodiscard]] std::uint64_t shape_bytes_max() const;
    // Grows with what a checkpoint would save: each unit is about a microsecond of a replay.
    [[nodiscard]] std::uint64_t work() const { return work_; }
    // The sizes of all keys that were ever thawed.
    [[nodiscard]] std::uint64_t thawed_bytes() const { return thawed_bytes_; }
    void note_indexed(const field_index& built, std::size_t keys);
    bool release(std::size_t& left) { return table_.release(left) && flat_.release(left); }
    void check_invariants(const keyspace& of) const;

private:
    friend class checkpoint_codec;

    struct usage {
        bool is_recent = false;
        stay_reason why = stay_reason::large;
        std::uint64_t staying_bytes = 0; // not 0 while the hand passes it as resident or large
        std::int64_t stays_until_ms = INT64_MIN;
    };
    struct sweep {
        std::string hand;
        std::string review_hand;
        std::int64_t next_review_ms = INT64_MIN;
        std::uint64_t staying_bytes = 0; // of all keys
        std::uint64_t large_bytes = 0;   // of those that are large, but not too large to pack
        staying_keys staying;
        // Weighing a large key takes long. So what the state grows by during its writes is added to it.
        std::string growing_key;
        std::uint64_t grows_from_bytes = 0;
        std::string last_written; // until end_growth. Most operations follow one on the same key
    };
    // What readers without a read_scope point into. A copy of the keyspace shares only `whole`.
    struct pins {
        pins() = default;
        pins(const pins& other);
        pins& operator=(const pins&) = delete;
        ~pins() = default;

        mutable std::mutex mutex;
        std::map<std::string, std::shared_ptr<const keyspace>, std::less<>> keys;
        std::map<std::string, flat_record, std::less<>> records;
        std::set<std::string, std::less<>> names;
        std::shared_ptr<const keyspace> whole;
        bool is_whole_stale = false;
    };
    struct own_listener { // a copy of the keyspace has none
        own_listener() = default;
        own_listener(const own_listener& /*other*/) {}
        own_listener& operator=(const own_listener&) = delete;
        ~own_listener() = default;

        sibling_listener* one = nullptr;
    };
    struct batch;

    // Adds the key to a keyspace that is only read. Nothing is hashed, so its weight means nothing.
    static void decode(const packed_key& packed, keyspace& into);
    // Writes look their keys up, too, and are no reads for the status.
    [[nodiscard]] std::shared_ptr<const keyspace> decoded(std::string_view key, bool counts) const;
    // The block that may have the key as a flat record, or null.
    [[nodiscard]] const key_block* block_of_flat(std::string_view key) const;
    // That record, from the cache or the block. `counts`: for the status.
    [[nodiscard]] std::optional<flat_record> read_flat(const key_block& block, std::string_view key,
                                                       bool counts) const;
    // This thread's innermost scope of that keyspace, or null.
    [[nodiscard]] static read_scope* scope_of(const keyspace& of);
    [[nodiscard]] bool is_written(std::string_view key) const {
        return written_.find(child_ref{key, {}}) != nullptr;
    }
    // As block_table::for_each, over all cold keys, and without stale forms.
    void for_each(std::string_view first, const std::function<bool(std::string_view)>& ends,
                  const block_table::visitor& visit) const;
    // The lesser of `end` and the first flat key from `first` on.
    [[nodiscard]] std::string_view end_before_flat(std::string_view first,
                                                   std::string_view end) const;
    [[nodiscard]] scan_window scan_block(std::string_view first, std::string_view end) const;
    [[nodiscard]] scan_window scan_flat(std::string_view first, std::string_view end) const;
    [[nodiscard]] bool is_in_memory(const keyspace& of, std::string_view key) const;
    // Whether the key is packed, and has all these marks.
    [[nodiscard]] bool has_marks(std::string_view key, std::uint8_t marks) const;
    [[nodiscard]] std::uint64_t hot_bytes(const keyspace& of) const; // with the flat keys
    [[nodiscard]] std::uint64_t flat_bytes() const {
        return packs_keys() ? flat_.memory_bytes() : flat_.state_bytes();
    }
    void set_staying(std::string_view key, usage& used, std::uint64_t size);
    [[nodiscard]] bool has_room_for_large(std::uint64_t slack_bytes) const;
    void count_operations(std::size_t count);
    void unpin(std::string_view key);
    void end_growth(const keyspace& of);
    [[nodiscard]] std::uint64_t evictable_key_bytes(const keyspace& of) const;
    void review(keyspace& of, std::int64_t now_ms);
    void pack_indexes(keyspace& of, std::uint64_t bytes_max, std::uint64_t work_bytes);
    void drop_removed(const keyspace& of);
    [[nodiscard]] block_reader read_for_thaw(const key_block& block, std::string_view key);
    void adopt(keyspace& of, const packed_key& packed, const keyspace& decoded);
    // The same for a key from a block, of which the listener hears.
    void take_in(keyspace& of, const packed_key& packed, const keyspace& decoded);
    [[nodiscard]] std::uint64_t unpack_block(keyspace& of); // gives the work
    // These two give false if the key is not flat, or cannot become so.
    bool thaw_flat(keyspace& of, std::string_view key);
    bool flatten(keyspace& of, const std::string& key);
    // Removes a key from the tree, and counts it as cold. Gives its weight, and its live objects.
    std::pair<object_weight, std::size_t> take_out(keyspace& of, const std::string& key,
                                                   const object_weight& of_objects);
    [[nodiscard]] std::optional<std::string> next_hot(const keyspace& of) const;
    [[nodiscard]] std::uint64_t visit(keyspace& of, const std::string& key, std::int64_t now_ms,
                                      batch& into);
    void pack(keyspace& of, const std::string& key, const object_weight& of_objects,
              std::uint8_t marks, batch& into);
    // The flat form of a key that is about to be cold, counted in the tables. Nothing if it has none.
    template <class Map>
    [[nodiscard]] std::optional<bytes> encode_counted(const Map& fields,
                                                      const expiry_store& moments);
    void count_loaded(keyspace& of, packed_key& one, const object_weight& weight,
                      std::size_t objects);
    [[nodiscard]] std::uint64_t pack_flat(const std::string& key, batch& into);
    static void flush(keyspace& of, batch& packed);

    std::shared_ptr<key_cache> cache_; // null without a budget
    block_table table_;
    flat_keys flat_;
    // With a budget, the keys that were thawed or overwritten, also removed ones. The table has no other key
    // that is hot or flat.
    ordered_map<child_key, usage, child_less> written_;
    object_weight weight_;     // of all cold keys
    std::size_t expiring_ = 0; // how many of them have a moment
    std::uint64_t expiring_bytes_ = 0;
    std::set<std::string> removed_; // a few keys that lost something, and whose stale form is to go
    sweep sweep_;
    std::uint64_t work_ = 0;
    std::uint64_t thawed_bytes_ = 0;
    mutable pins pins_;
    own_listener listener_;
};

// Visits, in order, all hot keys and the cold ones with one of these marks. `root` has the key.
void for_each_key_with_siblings(
    const keyspace& state, std::uint8_t marks,
    const std::function<void(const map_store& root, std::string_view key)>& visit);

} // namespace weft
