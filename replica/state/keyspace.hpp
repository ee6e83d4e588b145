#pragma once
#include "replica/state/change.hpp"
#include "replica/state/dropped_writes.hpp"
#include "replica/state/expiry_index.hpp"
#include "replica/state/field_index.hpp"
#include "replica/state/map_view.hpp"
#include "replica/state/read_gate.hpp"
#include "replica/state/score_orders.hpp"
#include "replica/types/state_digest.hpp"

#include <array>
#include <memory>
#include <optional>
#include <vector>

namespace weft {

// What one operation has seen: its change's dependencies, and everything of its origin before it.
struct operation_seen {
    const version_vector& dependencies; // without the origin's own entry
    dot at;

    // The replica that made the operation.
    [[nodiscard]] replica_id writer() const { return at.replica; }
    // Whether the operation has seen that dot.
    [[nodiscard]] bool covers(dot d) const {
        return d.replica == at.replica ? d.counter < at.counter : dependencies.covers(d);
    }
    // Whether it has seen all of these.
    [[nodiscard]] bool covers_all(const version_vector& all) const {
        return std::ranges::all_of(
            all.entries(), [this](const auto& e) { return covers({e.replica, e.counter}); });
    }
};

// Where an operation may have opened, changed or closed a conflict.
struct contested {
    // The object at the operation's path holds several writes or a kept remove, now or before.
    bool object = false;
    // Bit d: an object came or went under the first d + 1 parts of the path, and other types live under that
    // name.
    std::uint32_t names = 0;

    bool flipped = false;      // the objects of its key were hidden, or are shown again
    bool came_or_went = false; // an object of the key came or went; that alone is no conflict
    bool came = false;         // with either: it came, or is shown again
    bool in_list = false;      // an object in a list got its first content, or lost its last
    bool dropped = false;      // it removed a document, or wrote into a removed one

    // Whether readers saw no object of the key before, or see none now.
    [[nodiscard]] bool key_came_or_went() const {
        return flipped || (came_or_went && (names & 1U) == 0);
    }
    explicit operator bool() const { return object || names != 0 || flipped; }
};

// What an operation did that has gone into a new flat record, together with others.
struct built_step {
    contested where;            // as keyspace::apply would have said
    std::uint32_t inserted = 0; // elements of a list
};

struct undo_step; // replica/state/undo_log.hpp
struct undo_log;
class cold_keys;    // replica/state/paging/cold_keys.hpp
struct block_purge; // replica/state/paging/block_source.hpp
class key_cache;
class block_sink;
class sibling_listener;
class keyspace;

// The top-level entries of some keys that follow one another. It is empty only behind the last key.
struct key_window {
    // An entry, or the end of its map.
    using place = map_store::children_type::const_iterator;

    std::shared_ptr<const keyspace>
        decoded; // has the entries; null if the walked keyspace has them itself
    place at;
    place end = {};
    std::string next = {}; // where the next window begins; empty if this is the last
};

// Named objects in one ordered keyspace, all under one context that the caller keeps: the replica's
// version vector. Also the digest of it all, kept as operations are applied.
//
//   cost    apply: O(depth * log n) and the size of the operation; reads O(log n)
class keyspace {
public:
    // Applies an operation that has not been applied yet and whose causes have. With `undo`, the
    // operation is local: it has seen everything here, and can be taken back.
    contested apply(const operation& op, dot at, hlc stamp, const version_vector& dependencies,
                    undo_log* undo) {
        return apply(op, value(op.argument), at, stamp, dependencies, undo, nullptr);
    }
    // Whether `build` can create that key: it does not exist, and is none of weft's own.
    [[nodiscard]] bool may_build(std::string_view key) const;
    // Applies the operations with which one change creates such a key, and makes a flat record of them.
    // Gives a step for each. Gives none, and changes nothing, unless flat_builder takes them all.
    [[nodiscard]] std::vector<built_step> build(std::span<const operation> all,
                                                const stamped_dot& first, undo_log* undo);
    // Makes one of these operations the last one, for `shown`.
    contested pass(const operation& op, const built_step& step);
    // Takes back the local operations that `undo` recorded, the newest first.
    void roll_back(undo_log&& undo);
    // A local transaction is done: texts and lists may forget what it deleted.
    void tidy(const undo_log& undo);
    class series;

    // Adds a fragment of an object of a state image to the fragments before it.
    void load(std::span<const std::string_view> path, type_id type, object&& fragment);

    // The reverse, for an object that holds no others, the moments of a key, or one `element` of a set. It
    // must be there. That is no replicated remove. Put the key's moments again after the last such call.
    void unload(std::span<const std::string_view> path, type_id type, const value* element);

    // After the last `load`: whether a text or list lacks items that its other items name. Such a state is
    // refused. One pass over the state if a text or list came in parts.
    [[nodiscard]] bool has_holes() const;

    // Puts a whole object, not empty and no expiry, where there is none. Gives its weight.
    object_weight put(const child_ref& where, object&& whole);

    // The object at a path, if it has a live dot.
    [[nodiscard]] const object* find(std::span<const std::string_view> path, type_id type) const;
    // As `find`, but also gives an object without a live dot: a counter's record, a set that holds only
    // remove marks, or a register that holds only kept removes.
    [[nodiscard]] const object* find_record(std::span<const std::string_view> path,
                                            type_id type) const;
    // As `find`, for a map. It decodes no flat record.
    [[nodiscard]] map_view find_map(std::span<const std::string_view> path) const;
    // The same for `find_record`.
    [[nodiscard]] map_view find_map_record(std::span<const std::string_view> path) const;
    // The map of that key, if the key is a flat record, in memory or in a block. `counts`: for the status.
    [[nodiscard]] flat_map flat_map_of(std::string_view key, bool counts = false) const;
    // Whether that key is such a record.
    [[nodiscard]] bool is_flat(std::string_view key) const { return cold_ && has_flat(key); }
    // The only value of a register in a flat record, or value::absent if the record lacks that register.
    // Nothing if the key is not flat, or the register has to be decoded.
    [[nodiscard]] std::optional<value> flat_register(std::span<const std::string_view> path,
                                                     type_id type) const {
        return cold_ && path.size() > 1 ? find_flat_register(path, type) : std::nullopt;
    }
    // The map that contains the last name of a path; null if that map is not there.
    [[nodiscard]] const map_store* around(std::span<const std::string_view> path) const;
    // The live types under one name. A read without a type takes the first.
    [[nodiscard]] std::vector<type_id> types_at(std::span<const std::string_view> path) const;

    // The last operation on a text or list, as the edits that readers see. Nothing if these cannot be given
    // in order.
    [[nodiscard]] const std::optional<std::vector<shown_change>>& shown() const {
        return shown_.changes;
    }
    // Whether anybody will call `shown` after the next operations. See shown_effect.
    void want_shown(bool wants) { shown_.is_wanted = wants; }

    // The writes that the last operation with contested::dropped has dropped; often none.
    [[nodiscard]] const std::vector<dropped_write>& dropped() const { return dropped_; }

    // All top-level objects, as the children of one map. A state with packed keys makes a whole copy for
    // that. So weft itself never calls it, and uses root_of and key_cursor.
    [[nodiscard]] const map_store& root() const { return whole().root_; }
    // A map with at least the top-level objects of that key. It is valid until the next write.
    [[nodiscard]] const map_store& root_of(std::string_view key) const {
        return holder_of(key).root_;
    }
    // A map with at least the keys that are never packed: reserved ones, hidden ones other than moved
    // documents, and those with a bounded counter, a kept remove, two types under one name, or ended
    // increments. Its `may_hold` covers all keys.
    [[nodiscard]] const map_store& resident() const { return root_; }
    // How many top-level objects readers see. O(1).
    [[nodiscard]] std::size_t objects() const { return root_.live_children() + cold_objects_; }
    // Counts hidden objects, too. So it is equal at all replicas that have applied the same operations.
    [[nodiscard]] std::size_t stored_objects() const {
        return objects() + expiries_.hidden_objects();
    }

    // When the objects of `key` expire; never_ms if they do not.
    [[nodiscard]] std::int64_t moment_of(std::string_view key) const {
        return may_hold_expiries() && !is_flat(key) ? expiry_index::moment_of(root_of(key), key)
                                                    : never_ms;
    }
    // Whether the key has expired, and its objects are not removed yet.
    [[nodiscard]] bool is_hidden(std::string_view key) const {
        return expiries_.hides_any() && has_come(key);
    }
    // All that is stored of the key's expiry. `put_moments` replaces it, and comes behind the key's objects.
    [[nodiscard]] expiry_store moments_of(std::string_view key) const {
        const keyspace& holder = holder_of(key);
        return holder.expiries_.moments_of(holder.root_, key);
    }
    void put_moments(std::string_view key, expiry_store moments);
    // Whether readers see an object of that key that can expire.
    [[nodiscard]] bool shows_expirable(std::string_view key) const;
    // From here on readers see the state as at that time. The keyspace reads no clock.
    void hide_upto(std::int64_t now_ms, const expiry_index::flip& flipped);
    // Which keys expire, and when.
    [[nodiscard]] const expiry_index& expiries() const { return expiries_; }
    // Whether `key` is a remove_wins_map.
    [[nodiscard]] bool is_document(std::string_view key) const;
    // The creations of the remove_wins_map `key`; null if there is none.
    [[nodiscard]] const creation_store* creations_of(std::string_view key) const;

    // The order of an existing sorted set.
    [[nodiscard]] score_order order_of(std::string_view key) const {
        const keyspace& holder = holder_of(key);
        return holder.orders_.of(holder.root_, key);
    }
    // The keyspace keeps these indexes current with each operation. replica/history/indexes decides which
    // exist. `load` and `put` drop them.
    [[nodiscard]] const std::vector<field_index>& indexes() const { return indexes_; }
    [[nodiscard]] std::vector<field_index>& indexes() { return indexes_; }
    // Adds the next `count` keys to one of them.
    void build_index(field_index& which, std::size_t count);

    // False if the state never held such a thing. These are the types of format level 4.
    [[nodiscard]] bool may_hold_expiries() const { return expiries_.was_used(); }
    // False if no register was ever incremented.
    [[nodiscard]] bool may_hold_sums() const { return had_sums_; }
    // Whether a text was here. Texts in the maps of packed keys count once they are loaded or edited.
    [[nodiscard]] bool has_had_texts() const {
        return had_texts_ || root_.may_hold(type_kind::text);
    }
    // False if releases of format level 3 can read all that the state ever held.
    [[nodiscard]] bool may_hold_level_4() const {
        return had_sums_ || had_documents_ || may_hold_expiries() ||
               root_.may_hold(type_kind::sorted_set);
    }

    // Equal at all replicas that have applied the same operations. O(1).
    [[nodiscard]] const state_digest& digest() const { return weight_.digest; }
    // An estimate of the state's memory with no key packed, by which its limit is enforced. O(1).
    [[nodiscard]] std::uint64_t state_bytes() const { return weight_.state_bytes; }
    // The same for the state as it is.
    [[nodiscard]] std::uint64_t memory_bytes() const {
        return cold_ ? paged_bytes() : state_bytes();
    }

    // Whether keys may be flat or packed: replica/state/paging/cold_keys.hpp. Readers treat both alike, so
    // "packed" stands for both in the functions that read.
    [[nodiscard]] bool is_paged() const { return cold_ != nullptr; }
    // Whether keys may lie in blocks, as they do after the first `evict`.
    [[nodiscard]] bool packs_keys() const;
    // Moves about so many bytes of packed keys back to memory. With the last, the state stops packing keys.
    void unpack(std::uint64_t work_bytes);
    // Makes a flat record of each hot key that can be one.
    void flatten();
    // This state, or a copy without packed keys. That is valid until the next write.
    [[nodiscard]] const keyspace& whole() const;
    // A keyspace to read that key from, for as long as the caller likes. Null unless the key is packed.
    [[nodiscard]] std::shared_ptr<const keyspace> decoded(std::string_view key) const;
    // Gets a packed key as the parts of an image. If it returns true, the window begins behind that key.
    using packed_taker = std::function<bool(byte_view parts)>;
    // The first window from that key on.
    [[nodiscard]] key_window window(std::string_view first, const packed_taker& takes = {}) const;
    // The same, but no key from `end` on is decoded. It may have such keys, if they are not packed.
    [[nodiscard]] key_window window_below(std::string_view first, std::string_view end) const;
    // These three decode nothing, and also give keys that readers do not see. At most `count` keys from
    // `first` on, in order.
    [[nodiscard]] std::vector<std::string> keys_from(std::string_view first,
                                                     std::size_t count) const;
    // The last key before `end`; empty if there is none.
    [[nodiscard]] std::string key_before(std::string_view end) const;
    // Some key, by 64 random bits; empty if there is none.
    [[nodiscard]] std::string any_key(std::uint64_t chance) const;
    // A copy of the name of a packed key, which lives as long as this object.
    [[nodiscard]] std::string_view keep_name(std::string_view key) const;
    // Unpacks a key ahead of a write.
    void thaw(std::string_view key);
    // Frees the keys that were decoded for readers without a read_scope.
    void unpin();
    // Whether there are such keys.
    [[nodiscard]] bool has_pins() const { return cold_ && has_pinned_keys(); }
    // Packs keys until at most `bytes_max` are evictable, or keys of `work_bytes` were visited. A `sink`
    // gets the new blocks from now on.
    void evict(const std::shared_ptr<key_cache>& cache, std::uint64_t bytes_max,
               std::uint64_t work_bytes, std::int64_t now_ms, std::shared_ptr<block_sink> sink = {},
               sibling_listener* listener = nullptr);
    // Null unless the state is paged.
    [[nodiscard]] const cold_keys* cold() const { return cold_.get(); }
    // Tells `listener` of packed keys with concurrent writes, until the state is copied or replaced.
    void follow_siblings(sibling_listener* listener);
    // Does a slice of the work that leaves no old form of a key in the blocks, and no block in a retired
    // file. True when that is done, or the disk takes no more blocks.
    [[nodiscard]] bool purge_blocks(block_purge& progress);
    // About the memory of the keys that could be packed.
    [[nodiscard]] std::uint64_t evictable_bytes() const;

    // Frees about that many entries of a state that nobody needs any more: objects, elements of sets, fields
    // of maps. True once nothing is left. Until then, the only allowed call is another `release`.
    bool release(std::size_t entries);

    // Recounts everything from the objects: digest, live counts. For tests; `weft verify` does it in slices.
    void check_invariants() const;

private:
    friend cold_keys;
    friend class checkpoint_codec;
    using glimpse = map_store::children_type::glimpse;

    struct cold_deleter {
        void operator()(cold_keys* old) const;
    };
    struct cold_pointer : std::unique_ptr<cold_keys, cold_deleter> { // copies what it points to
        cold_pointer() = default;
        cold_pointer(const cold_pointer& other) : unique_ptr(other ? copy_of(*other) : nullptr) {}
        cold_pointer(cold_pointer&&) noexcept = default;
        cold_pointer& operator=(cold_pointer other) noexcept {
            swap(other);
            return *this;
        }
        ~cold_pointer() = default;
        static cold_keys* copy_of(const cold_keys& other);
    };
    // This keyspace, or one into which that key was decoded.
    [[nodiscard]] const keyspace& holder_of(std::string_view key) const {
        if (cold_) [[unlikely]]
            return paged_holder_of(key);
        return *this;
    }
    [[nodiscard, gnu::noinline]] const keyspace& paged_holder_of(std::string_view key) const;
    // As root_of, but it decodes no flat record for an object that cannot lie in one.
    [[nodiscard, gnu::noinline]] const map_store&
    paged_root_of(std::span<const std::string_view> path, type_id type) const;
    [[nodiscard]] bool has_flat(std::string_view key) const;
    [[nodiscard]] std::optional<value> find_flat_register(std::span<const std::string_view> path,
                                                          type_id type) const;
    [[nodiscard]] bool has_pinned_keys() const;
    [[nodiscard]] std::uint64_t paged_bytes() const;
    object_weight insert(const child_ref& where, object&& whole);

    // The map into which an operation has written a register. The map is live then, and its document knows
    // the writer. So the next such write of that change there can begin at this map, and not at the root.
    struct written_map {
        map_store* fields = nullptr;
        path_hash hash;
    };
    contested apply_beside(const operation& op, value&& argument, const operation_seen& seen,
                           hlc stamp);

    // `argument` is the argument of `op`, and may have been moved out of it. `found`, if not null, is the
    // prefetched place of its key.
    contested apply(const operation& op, value&& argument, dot at, hlc stamp,
                    const version_vector& dependencies, undo_log* undo, const glimpse* found);
    // keyspace_expiry.cpp
    [[nodiscard]] const expiry_store* expiry_entry(std::string_view key) const;
    [[nodiscard]] bool has_come(std::string_view key) const; // its moment
    // Whether every write to the key may change if it is hidden.
    [[nodiscard]] bool is_watched(std::string_view key) const;
    [[nodiscard]] bool touches_expiry(const operation& op) const;
    void apply_with_expiry(const operation& op, value&& argument, const operation_seen& seen,
                           hlc stamp, undo_log* undo, const glimpse* found, contested& where);
    void load_moments(std::string_view key, const expiry_store& fragment);

    void apply_shown(const operation& op, value&& argument, const operation_seen& seen, hlc stamp,
                     undo_log* undo, contested& where);
    bool find_dropped(const object& removed, std::string_view key, const operation_seen& seen);
    void apply_lost(object& target, const path_hash& here, const operation& op, value&& argument,
                    const operation_seen& seen, hlc stamp);
    void apply_to_sums(object& target, const path_hash& here, const operation& op, value&& argument,
                       const operation_seen& seen, hlc stamp, undo_step* undo);
    // Calls `change` with the object at a path, which is made if it is not there, and keeps the counts.
    void change_at(map_store& parent, const path_hash& parent_hash,
                   std::span<const std::string_view> path, type_id type,
                   const std::function<void(object&, const path_hash&)>& change);
    void note_types(const object& fresh);
    void apply_at(map_store& parent, const path_hash& parent_hash, std::size_t depth,
                  const operation& op, value&& argument, const operation_seen& seen, hlc stamp,
                  undo_log* undo, const glimpse* found, contested& where);
    void count_entry(const path_hash& here, std::size_t before, const map_store& parent);
    void apply_here(object& target, const path_hash& here, const operation& op, value&& argument,
                    const operation_seen& seen, hlc stamp, undo_step* undo);
    void load_into(object& child, const path_hash& here, object&& fragment);
    void restore(map_store& parent, const path_hash& parent_hash, std::size_t depth,
                 undo_step& step, const undo_log& undo);

    map_store root_;
    cold_pointer cold_;
    std::size_t cold_objects_ = 0;
    object_weight weight_; // of hot and cold keys
    expiry_index expiries_;
    score_orders orders_;
    std::vector<field_index> indexes_;
    bool had_sums_ = false;
    bool had_documents_ = false;
    bool had_texts_ = false;
    bool may_have_holes_ = false;
    bool is_lost_ = false; // the operation that is being applied saw no creation that lives
    shown_effect shown_{.is_wanted = false};
    std::vector<dropped_write> dropped_;
    written_map last_map_; // only a series reads it, right after the operation that has set it
};

// Walks the top-level entries of a keyspace in order. An entry is valid until the next step, and the keyspace
// must not change meanwhile.
//
//   for (auto at = key_cursor::with_prefix(state, prefix); at; ++at) use(*at);
class key_cursor {
public:
    explicit key_cursor(const keyspace& of, std::string_view first = {})
        : of_(&of), window_(of.window(first)) {}
    // Walks the keys from `first` up to, and without, `end`, and unpacks no others.
    key_cursor(const keyspace& of, std::string_view first, std::string end)
        : of_(&of), window_(of.window_below(first, end)), end_(std::move(end)) {}
    // The same for the keys with a prefix, from `first` on.
    [[nodiscard]] static key_cursor with_prefix(const keyspace& of, std::string_view prefix,
                                                std::string_view first = {}) {
        return {of, std::max(prefix, first), std::string(prefix) + '\xFF'}; // no key has this byte
    }

    explicit operator bool() const {
        return window_.at != window_.end && (!end_ || window_.at->key.name() < *end_);
    }
    const child_entry& operator*() const { return *window_.at; }
    const child_entry* operator->() const { return &**this; }
    key_cursor& operator++() {
        ++window_.at;
        leave_ended_window();
        return *this;
    }
    // Steps to the first entry of the next key.
    void next_key() {
        const std::string_view key = window_.at->key.name();
        while (is_at(key)) ++window_.at;
        leave_ended_window();
    }
    // Whether it stands at an entry of that key.
    [[nodiscard]] bool is_at(std::string_view key) const {
        return *this && window_.at->key.name() == key;
    }

    // Where this entry lies in `around`. Behind the last one, it is the end of any map.
    [[nodiscard]] const key_window::place& place() const { return window_.at; }
    // A keyspace that answers for the key of this entry, and decodes nothing for that.
    [[nodiscard]] const keyspace& holder() const {
        return window_.decoded ? *window_.decoded : *of_;
    }
    // As keyspace::root_of and keyspace::moments_of, for the key of this entry.
    [[nodiscard]] const map_store& around() const { return holder().resident(); }
    // See `around`.
    [[nodiscard]] expiry_store moments() const {
        return holder().expiries().moments_of(around(), window_.at->key.name());
    }
    // Whoever keeps this may use the entry after the next step. Null if the key is not packed.
    [[nodiscard]] const std::shared_ptr<const keyspace>& decoded() const { return window_.decoded; }

private:
    void leave_ended_window() {
        if (window_.at == window_.end && !window_.next.empty())
            window_ = end_ ? of_->window_below(window_.next, *end_) : of_->window(window_.next);
    }

    const keyspace* of_;
    key_window window_;
    std::optional<std::string> end_;
};

// What this thread reads of that keyspace is valid only while the scope lives, and the keyspace must not
// change meanwhile. Without a scope, the keyspace keeps each packed key that was read, until `unpin`.
class read_scope {
public:
    explicit read_scope(const keyspace& of) : of_(of.is_paged() ? &of : nullptr) {
        if (of_ != nullptr) enter();
    }
    read_scope(const read_scope&) = delete;
    read_scope& operator=(const read_scope&) = delete;
    ~read_scope() {
        if (of_ != nullptr) leave();
    }

private:
    friend cold_keys;
    struct pinned;
    void enter();
    void leave();
    const keyspace& pin(std::string_view key, std::shared_ptr<const keyspace> decoded);

    const keyspace* of_;
    read_scope* outer_ = nullptr;
    pinned* newest_ =
        nullptr; // `leave` frees it, so that a scope without packed keys costs one test
};

// Applies operations one after the other. Most of an operation's time is spent waiting for memory. So the
// series prefetches for several operations before it applies the first, and the waits overlap. Meanwhile the
// keyspace may be copied, but only the series may change it.
class keyspace::series {
public:
    // `readers`, if given, is a closed gate. The series opens it while it only prefetches.
    series(keyspace& into, std::span<operation> all, read_gate* readers = nullptr)
        : into_(into), left_(all), readers_(readers) {}

    // The operation that `take` applies next. There must be one.
    [[nodiscard]] const operation& next() const { return left_.front(); }
    // Applies `next()`, as keyspace::apply does, but for the argument, which is moved away.
    contested take(dot at, hlc stamp, const version_vector& dependencies, undo_log* undo);
    // The next `count` operations are one change, which is not taken back. The records that it creates
    // become flat, as by keyspace::build. So the state can have some of its operations before they are taken.
    void build_records(std::size_t count) { building_ = count > 1 ? count : 0; }
    // Call it between two changes. Within a change, the keyspace may be copied only while the gate is open.
    void end_change() { last_ = nullptr; }
    // Call it after an eviction between two operations.
    void forget_places() { next_ = together; }

private:
    static constexpr std::size_t together = 32;

    void fetch();
    [[nodiscard]] const built_step* next_built(const stamped_dot& at);
    [[nodiscard]] bool is_beside_last(const operation& op) const;

    const operation* last_ = nullptr; // if it has set keyspace::last_map_
    keyspace& into_;
    std::span<operation> left_;
    read_gate* readers_;
    std::optional<std::array<glimpse, together>> places_; // a lone operation does not pay for them
    std::size_t fetched_ = 0;
    std::size_t next_ = together;
    std::size_t building_ = 0;      // operations that are left of such a change
    std::size_t on_key_ = 0;        // of these, how many follow on the key of the last one
    std::vector<built_step> built_; // of all operations on that key; empty if they go one by one
};

} // namespace weft
