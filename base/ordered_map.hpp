#pragma once
#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/counted_pointer.hpp"
#include "base/map_entry.hpp"
#include "base/map_iterator.hpp"
#include "base/map_search.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <new>
#include <span>
#include <type_traits>
#include <utility>

namespace weft {

// A sorted map as a B+ tree, whose copies share nodes until one of them changes an entry there. Entries lie
// side by side in leaves of at most about 4 KiB, with little unused room. So a small entry costs little more
// than its own bytes, and a scan runs over arrays. An empty map owns nothing.
//
//   cost     find, insert, erase: O(log n) comparisons plus a move inside one leaf; a full leaf splits
//   order    of Less, which may compare Key with other types (transparent)
//   faster   Less may have two more functions. `tag(key)` gives eight bits of a hash, and `equal` goes with
//            it: then a search in a leaf compares tags, and mostly one key or none. `head(key)` gives 64 bits
//            that are never greater for the lesser key: then the way to the leaf mostly compares these.
//            In its place `text(key)` may give bytes with that property: then the heads of a node are the
//            eight bytes behind what all its keys begin with. With `hash(key)`, whose highest eight bits
//            are the tag, a thread finds a key faster that it has just found: base/map_search.hpp
//   timers   an entry can have a due time beside it: base/map_timer.hpp
//   copy     O(1): one atomic increment. Later each of the two maps copies a leaf before it changes it
//   threads  one map belongs to one thread at a time; different copies are independent
//   invalid  insert and erase move other entries. After a copy, so does every access that may change an
//            entry. Keep no pointers across them
//   source   Comer 1979, "The Ubiquitous B-Tree"; path copying: Driscoll, Sarnak, Sleator, Tarjan 1989
template <class Key, class Value, class Less = std::less<>>
class ordered_map {
public:
    using entry = map_entry<Key, Value>; // a key with its value

private:
    using search = detail::map_search<ordered_map, Less>;
    friend search;
    struct fence;
    // A node is this header, then the marks of its items, then the items. There is room for `room` items, and
    // `count` of them are there. The items of a leaf (height 0) are entries; those of other nodes are fences.
    // Marks are the tags of entries or the heads of fences, if Less has such. They lie together, so comparing
    // them touches less memory than comparing items. A `timed` node has timers behind the items.
    struct alignas(std::uint64_t) node {
        std::atomic<std::uint32_t> owners{1};
        std::uint16_t count = 0;
        std::uint16_t room;
        std::uint16_t height;
        bool timed;
        std::uint32_t common = 0; // bytes that the texts of all fences but the first begin with

        node(std::uint32_t h, std::size_t items, bool with_timers)
            : room(static_cast<std::uint16_t>(items)), height(static_cast<std::uint16_t>(h)),
              timed(with_timers) {}
        void destroy() {
            height == 0 ? (void)std::destroy_n(items<entry>(this), count)
                        : (void)std::destroy_n(items<fence>(this), count);
            this->~node();
            ::operator delete(this);
        }
    };
    static constexpr std::size_t height_max = 12;
    static constexpr std::size_t cache_line_bytes = 64;
    using path = std::array<std::uint16_t, height_max + 1>; // which item, by height

    static constexpr bool tagged = requires(const Key& k) { Less::tag(k); };
    static constexpr bool with_texts = requires(const Key& k) { Less::text(k); };
    static constexpr bool headed = with_texts || requires(const Key& k) { Less::head(k); };
    template <class Item>
    static constexpr bool marked = std::same_as<Item, entry> ? tagged : headed;
    template <class Item>
    using mark = std::conditional_t<std::same_as<Item, entry>, std::uint8_t, std::uint64_t>;
    template <class Item>
    static std::size_t items_at(std::size_t room) {
        std::size_t before = sizeof(node) + (marked<Item> ? room * sizeof(mark<Item>) : 0);
        return (before + alignof(Item) - 1) / alignof(Item) * alignof(Item);
    }
    template <class Item>
    static mark<Item>* marks(const node* of) {
        return reinterpret_cast<mark<Item>*>(const_cast<node*>(of) + 1);
    }
    template <class Item>
    static Item* items(const node* of) {
        static_assert(alignof(Item) <= alignof(std::max_align_t));
        return reinterpret_cast<Item*>(reinterpret_cast<std::byte*>(const_cast<node*>(of)) +
                                       items_at<Item>(of->room));
    }
    template <class Item>
    static map_timer* timers(const node* of) {
        return reinterpret_cast<map_timer*>(items<Item>(of) + of->room);
    }
    static map_timer earliest_timer(const node* of) {
        const map_timer* all = of->height == 0 ? timers<entry>(of) : timers<fence>(of);
        return map_timer::earliest({all, of->timed ? of->count : 0U});
    }

    template <class Item>
    static std::size_t bytes_of(std::size_t room, bool timed) {
        return items_at<Item>(room) + room * (sizeof(Item) + (timed ? sizeof(map_timer) : 0));
    }
    template <class Item>
    static constexpr std::size_t items_max =
        std::clamp<std::size_t>((4096 - sizeof(node) - alignof(Item)) /
                                    (sizeof(Item) + (marked<Item> ? sizeof(mark<Item>) : 0)),
                                16, 256);

    using node_pointer = counted_pointer<node>;
    template <class Item>
    static node_pointer make_node(std::uint32_t height, std::size_t room, bool timed) {
        auto* out = ::new (::operator new(bytes_of<Item>(room, timed))) node(height, room, timed);
        if (timed) std::uninitialized_fill_n(timers<Item>(out), room, map_timer());
        return node_pointer(out);
    }
    struct fence { // no key below is less than `first`, but for the first fence of a node
        node_pointer below;
        // Aligns the pointer at the end of a key of 15 bytes: leak detectors find no other pointers.
        [[no_unique_address]] std::conditional_t<sizeof(Key) == 15, std::byte, std::false_type> gap;
        Key first;
        static constexpr bool trivially_relocatable = weft::trivially_relocatable<Key>;
    };

public:
    using const_iterator = map_iterator<ordered_map>;
    friend const_iterator;
    friend map_timers<ordered_map>;

    ordered_map() = default;
    ordered_map(const ordered_map&) = default;
    ordered_map(ordered_map&& other) noexcept
        : root_(std::move(other.root_)), size_(std::exchange(other.size_, 0)) {}
    ordered_map& operator=(ordered_map other) noexcept {
        std::swap(root_, other.root_);
        std::swap(size_, other.size_);
        return *this;
    }
    ~ordered_map() = default;

    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool empty() const { return size_ == 0; }
    [[nodiscard]] const_iterator begin() const { return {root_.get(), {}}; }
    [[nodiscard]] const_iterator end() const { return {}; }

    template <class K>
    [[nodiscard]] const_iterator lower_bound(const K& key) const { // the first not less than `key`
        place where = search::descend(*this, key);
        if (where.leaf != nullptr) where.at[0] = lower_bound(where.leaf, key);
        return {root_.get(), where.at};
    }

    // Some entry, by 64 random bits. Those in nodes with few others come more often.
    [[nodiscard]] const_iterator any(std::uint64_t chance) const {
        path at{};
        for (const node* in = root_.get(); in != nullptr;) {
            at[in->height] =
                static_cast<std::uint16_t>(std::exchange(chance, chance / in->count) % in->count);
            in = in->height == 0 ? nullptr : items<fence>(in)[at[in->height]].below.get();
        }
        return {root_.get(), at};
    }

    template <class K>
    [[nodiscard]] Value* find(const K& key) { // null if it is not there
        place where = search::seek(*this, key);
        return where.found ? &items<entry>(own(where))[where.at[0]].value : nullptr;
    }
    template <class K>
    [[nodiscard]] const Value* find(const K& key) const {
        const entry* found = find_entry(key);
        return found == nullptr ? nullptr : &found->value;
    }
    template <class K>
    [[nodiscard]] const entry* find_entry(const K& key) const { // the same, with the key
        place where = search::seek(*this, key);
        return where.found ? &items<entry>(where.leaf)[where.at[0]] : nullptr;
    }
    // `last` is the last entry, and last_below the last one that is less than `key`. Null if there is none.
    [[nodiscard]] const entry* last() const { return last_in(root_.get()); }
    template <class K>
    [[nodiscard]] const entry* last_below(const K& key) const {
        place where = search::descend(*this, key);
        if (where.leaf == nullptr) return nullptr;
        if (std::size_t at = lower_bound(where.leaf, key); at > 0)
            return items<entry>(where.leaf) + at - 1;
        const node* before = nullptr;
        for (const node* in = root_.get(); in != where.leaf;) {
            const fence* down = items<fence>(in) + where.at[in->height];
            if (down != items<fence>(in)) before = (down - 1)->below.get();
            in = down->below.get();
        }
        return last_in(before);
    }

private:
    struct place {
        path at{};
        const node* leaf = nullptr;
        bool found = false;
    };

public:
    // True if this is a copy of `other`, and neither has changed since.
    [[nodiscard]] bool shares_all(const ordered_map& other) const { return root_ == other.root_; }

    // For many keys at once: where a key is, as far as that is known before its memory has reached the cache.
    // Call `approach` for all keys, then `fetch`, `sight` and `find_or_insert` in the same way. So they wait
    // for memory together. Nothing may change the map between `approach` and `sight`.
    class glimpse {
        friend class ordered_map;
        friend search;
        mutable place where_;
        std::uint32_t moves_ = 0;
        mutable bool seen_ = false; // where_ also has the entry that `sight` gave

    public:
        [[gnu::always_inline]] void fetch() const { // prefetches the leaf
            if (where_.leaf == nullptr) return;
            __builtin_prefetch(where_.leaf);
            __builtin_prefetch(marks<entry>(where_.leaf) + cache_line_bytes);
        }
    };
    // Fills `all`; `key_of(i)` is the key of `all[i]`. The keys go down the tree together, level by level.
    template <class KeyOf>
    void approach(std::span<glimpse> all, KeyOf key_of) const
        requires tagged
    {
        for (glimpse& one : all) {
            one.where_.leaf = root_.get();
            one.where_.at[0] = 0; // where an empty map takes the key
            one.moves_ = moves_;
            one.seen_ = false;
        }
        for (std::uint32_t height = root_ ? root_->height : 0; height > 0; --height) {
            for (std::size_t i = 0; i < all.size(); ++i)
                search::step_down(*this, all[i].where_, height, key_of(i));
        }
    }
    template <class K>
    [[nodiscard]] glimpse approach(const K& key) const {
        glimpse out;
        approach(std::span(&out, 1), [one = &key](std::size_t) -> const K& { return *one; });
        return out;
    }
    // The entry that probably has that key: the first one with its tag. Called again, it gives the next one
    // with that tag, for whoever found that the first has another key. Null if there is none.
    template <class K>
    [[nodiscard]] const entry* sight(const glimpse& from, const K& key) const
        requires tagged
    {
        const node* leaf = from.where_.leaf;
        if (leaf == nullptr) return nullptr;
        const std::uint8_t* tags = marks<entry>(leaf);
        std::size_t first = from.seen_ ? from.where_.at[0] + std::size_t{1} : 0;
        const void* found = std::memchr(tags + first, Less::tag(key), leaf->count - first);
        from.seen_ = found != nullptr;
        if (!from.seen_) return nullptr;
        auto at = static_cast<const std::uint8_t*>(found) - tags;
        from.where_.at[0] = static_cast<std::uint16_t>(at);
        const entry* out = items<entry>(leaf) + at;
        if (leaf->timed) __builtin_prefetch(timers<entry>(leaf) + at, 1);
        __builtin_prefetch(out, 1);
        __builtin_prefetch(reinterpret_cast<const std::byte*>(out + 1) - 1, 1); // a second line
        return out;
    }

    // Makes this thread's next searches for `key` begin at the entry that `sight` gave.
    template <class K>
    void remember(const glimpse& from, const K& key) const {
        search::remember(*this, Less::hash(key), from.where_);
    }

    // The place of `key`, or `end()`. `from` is as in find_or_insert.
    template <class K>
    [[nodiscard]] const_iterator locate(const K& key, const glimpse* from = nullptr) const {
        place where = search::seek(*this, key, from);
        return {where.found ? root_.get() : nullptr, where.at};
    }
    // The value under `key`; if there is none, `make()` gives the entry's value and `Key(key)` its key.
    template <class K, class Make>
    Value& find_or_insert(const K& key, Make make) {
        return find_or_insert(key, make, [](const Key*, const Key*) {});
    }
    // The same. For a new key `between(before, after)` is called with its two neighbours; null stands for the
    // end of the map. It is not called if a neighbour lies in another leaf, which would have to be searched
    // for. `from` is what `approach` gave for this key. It saves the search if no leaf has come, gone or
    // moved since.
    template <class K, class Make, class Between>
    Value& find_or_insert(const K& key, Make make, Between between, const glimpse* from = nullptr) {
        place where = search::seek(*this, key, from);
        if (where.found) return items<entry>(own(where))[where.at[0]].value;
        entry fresh{make(), Key(key)};
        if (!root_) root_ = make_node<entry>(0, 1, false);
        if (tagged && where.leaf != nullptr) {
            fetch_entries(where.leaf);
            where.at[0] = lower_bound(where.leaf, key);
        }
        report_neighbours(where.at, between);
        return insert_at(where, key, fresh);
    }
    // Adds a key that is greater than all others, without a search.
    template <class K>
    Value& append(const K& key, Value&& content) {
        entry fresh{std::move(content), Key(key)};
        if (!root_) root_ = make_node<entry>(0, 1, false);
        place end{.leaf = root_.get()};
        while (end.leaf->height > 0) {
            end.at[end.leaf->height] = static_cast<std::uint16_t>(end.leaf->count - 1);
            end.leaf = items<fence>(end.leaf)[end.leaf->count - 1].below.get();
        }
        end.at[0] = end.leaf->count;
        return insert_at(end, key, fresh);
    }

    template <class K>
    bool erase(const K& key) { // false if it was not there
        place where = search::seek(*this, key);
        if (!where.found) return false;
        erase_at(root_, where.at);
        --size_;
        ++moves_;
        lower();
        return true;
    }

    template <class Predicate> // called with entry&, in order
    void erase_if(Predicate drop) {
        if (!root_) return;
        erase_below(root_, drop);
        ++moves_;
        lower();
    }

    void clear() { *this = {}; }

    // Frees at most `left` entries, from the last one on, for callers that cannot wait until a large map is
    // freed. Nodes that other maps share are dropped at once, and cost nothing. `part` frees a part of a
    // value in the same way, and says whether all of it is gone. The result is true when the map is empty.
    // Until then nothing but `release` may be called.
    template <class Part> // called with Value& and std::size_t& left
    bool release(std::size_t& left, Part part) {
        return !root_ || release_below(root_, left, part);
    }

private:
    template <class K>
    Value& insert_at(const place& where, const K& key, entry& fresh) {
        node_pointer right = insert(root_, where.at, fresh, true);
        ++size_;
        if (!right) {
            node* leaf = leaf_at(where.at);
            if (leaf != where.leaf) ++moves_;
            return items<entry>(leaf)[where.at[0]].value;
        }
        ++moves_;
        if (right->height == root_->height) raise(std::move(right));
        right = {}; // else `find` takes the new node for a shared one, and copies it
        return *find(key);
    }
    static const entry* last_in(const node* of) {
        while (of != nullptr && of->height > 0) of = items<fence>(of)[of->count - 1].below.get();
        return of == nullptr ? nullptr : items<entry>(of) + of->count - 1;
    }
    // Before an insertion. Its search would wait for one entry after the other, and half of them move anyway.
    [[gnu::always_inline]] static void fetch_entries(const node* leaf) {
        const auto* first = reinterpret_cast<const std::byte*>(items<entry>(leaf));
        for (std::size_t at = 0; at < leaf->count * sizeof(entry); at += cache_line_bytes)
            __builtin_prefetch(first + at, 1);
    }
    // The first entry of a leaf that is not less than `key`.
    template <class K>
    [[nodiscard]] std::uint16_t lower_bound(const node* leaf, const K& key) const {
        const entry* first = items<entry>(leaf);
        auto found =
            std::lower_bound(first, first + leaf->count, key,
                             [this](const entry& e, const K& k) { return less_(e.key, k); });
        return static_cast<std::uint16_t>(found - first);
    }

    template <class Between>
    void report_neighbours(const path& at, Between& between) const {
        bool first = true; // leaf of all
        bool last = true;
        const node* leaf = root_.get();
        for (; leaf->height > 0; leaf = items<fence>(leaf)[at[leaf->height]].below.get()) {
            first = first && at[leaf->height] == 0;
            last = last && at[leaf->height] + 1U == leaf->count;
        }
        const entry* all = items<entry>(leaf);
        const Key* before = at[0] > 0 ? &all[at[0] - 1].key : nullptr;
        const Key* after = at[0] < leaf->count ? &all[at[0]].key : nullptr;
        if ((before != nullptr || first) && (after != nullptr || last)) between(before, after);
    }

    // Moves the marks and timers of items that move.
    template <class Item>
    static void move_marks(node* to, std::size_t at, const node* from, std::size_t begin,
                           std::size_t end) {
        if constexpr (marked<Item>) {
            std::memmove(marks<Item>(to) + at, marks<Item>(from) + begin,
                         (end - begin) * sizeof(mark<Item>));
        }
        if (from->timed) relocate(timers<Item>(from) + begin, end - begin, timers<Item>(to) + at);
    }
    // Of an item that is in its place.
    template <class Item>
    static void put_mark(node* into, std::size_t at) {
        const Item& item = items<Item>(into)[at];
        if (into->timed) {
            timers<Item>(into)[at] = {};
            if constexpr (std::same_as<Item, fence>)
                timers<Item>(into)[at] = earliest_timer(item.below.get());
        }
        if constexpr (marked<Item> && std::same_as<Item, entry>) {
            marks<entry>(into)[at] = Less::tag(item.key);
        } else if constexpr (marked<Item>) {
            if (!renew_heads(into)) marks<fence>(into)[at] = search::head_in(into, item.first);
        }
    }
    // True if the fences have another beginning in common than their heads leave out, and so get new heads.
    static bool renew_heads(node* of) {
        if constexpr (with_texts) {
            if (of->height == 0 || of->count < 2) return false;
            const fence* all = items<fence>(of);
            std::string_view least = Less::text(all[1].first);
            std::string_view most = Less::text(all[of->count - 1].first);
            auto common =
                static_cast<std::uint32_t>(std::ranges::mismatch(least, most).in1 - least.begin());
            if (std::max(least.size(), most.size()) <= sizeof(std::uint64_t)) common = 0;
            if (std::exchange(of->common, common) == common) return false;
            for (std::size_t at = 1; at < of->count; ++at)
                marks<fence>(of)[at] = first_bytes(Less::text(all[at].first).substr(common));
            return true;
        }
        return false;
    }

    // A new node with the items [begin, end) of `from`. They are copied if other maps share `from`. Else they
    // are moved, and those behind go: a split has copied them just before the last other owner left.
    template <class Item>
    static node_pointer taken(node_pointer& from, std::size_t begin, std::size_t end,
                              std::size_t room, bool timed = false) {
        auto out = make_node<Item>(from->height, room, timed || from->timed);
        Item* there = items<Item>(from.get()) + begin;
        Item* here = items<Item>(out.get());
        std::size_t count = end - begin;
        move_marks<Item>(out.get(), 0, from.get(), begin, end);
        if (from.shared()) {
            std::uninitialized_copy_n(there, count, here);
        } else {
            relocate(there, count, here);
            std::destroy(there + count, items<Item>(from.get()) + from->count);
            from->count = static_cast<std::uint16_t>(begin);
        }
        out->count = static_cast<std::uint16_t>(count);
        out->common = from->common;
        renew_heads(out.get());
        return out;
    }
    // The room for a node of `count` items and at least one more. The node fills its block.
    template <class Item>
    static std::size_t roomy(std::size_t count, bool timed) {
        std::size_t block = allocator_block_bytes(bytes_of<Item>(count + 1, timed));
        std::size_t room = count + 1;
        while (bytes_of<Item>(room + 1, timed) <= block) ++room;
        return std::min(room, items_max<Item>);
    }

    template <class Item>
    static void own(node_pointer& which) {
        if (which.shared()) which = taken<Item>(which, 0, which->count, which->count);
    }
    static fence& own_fence(node_pointer& which, const path& at) {
        own<fence>(which);
        return items<fence>(which.get())[at[which->height]];
    }
    node* own(const place& where) { // makes the leaf and all nodes above it this map's own
        node_pointer* which = &root_;
        while ((*which)->height > 0) which = &own_fence(*which, where.at).below;
        own<entry>(*which);
        if (which->get() != where.leaf) ++moves_;
        return which->get();
    }
    node* leaf_at(const path& at) {
        node* which = root_.get();
        while (which->height > 0) which = items<fence>(which)[at[which->height]].below.get();
        return which;
    }

    // Puts `fresh` at the place `at`. A full node is split. Then the result is the new node to the right of
    // the highest one that was split, and all but that of the root are linked above.
    node_pointer insert(node_pointer& which, const path& at, entry& fresh, bool last) {
        if (which->height == 0) return insert_item(which, at[0], fresh, last);
        std::size_t here = at[which->height];
        fence& down = own_fence(which, at);
        node_pointer split = insert(down.below, at, fresh, last && here + 1U == which->count);
        if (!split || split->height + 1 != which->height) return split;
        fence next{split, {}, first_of(split.get())};
        node_pointer right = insert_item(which, here + 1, next, last);
        return right ? right : split;
    }

    // Halves a full node. At the very end of the map it starts a new node instead, so that keys that come in
    // order leave full nodes behind.
    template <class Item>
    static node_pointer insert_item(node_pointer& which, std::size_t at, Item& fresh, bool last) {
        std::size_t count = which->count;
        constexpr std::size_t most = items_max<Item>;
        bool timed = which->timed;
        if (count < most) {
            bool full = count == which->room;
            if (full || which.shared())
                which =
                    taken<Item>(which, 0, count, full ? roomy<Item>(count, timed) : which->room);
            put(which.get(), at, fresh);
            return {};
        }
        if (last && at == count) {
            auto right = make_node<Item>(which->height, most, timed);
            put(right.get(), 0, fresh);
            return right;
        }
        // The half without the new item gets no spare room: of keys that come in order it gets none any more.
        bool goes_left = at <= count / 2;
        std::size_t half = goes_left ? count - count / 2 : count / 2;
        auto right =
            taken<Item>(which, half, count, roomy<Item>(count - half - (goes_left ? 1 : 0), timed));
        which = taken<Item>(which, 0, half, roomy<Item>(half - (goes_left ? 0 : 1), timed));
        if (goes_left) {
            put(which.get(), at, fresh);
        } else {
            put(right.get(), at - half, fresh);
        }
        return right;
    }
    template <class Item>
    static void put(node* into, std::size_t at, Item& fresh) { // it has room
        Item* all = items<Item>(into);
        std::size_t count = into->count;
        move_marks<Item>(into, at + 1, into, at, count);
        relocate(all + at, count - at, all + at + 1);
        std::construct_at(all + at, std::move(fresh));
        ++into->count;
        put_mark<Item>(into, at);
    }
    static const Key& first_of(const node* which) {
        return which->height == 0 ? items<entry>(which)->key : items<fence>(which)->first;
    }
    void raise(node_pointer right) {
        WEFT_CHECK(root_->height < height_max);
        auto top = make_node<fence>(root_->height + 1U, items_max<fence>, root_->timed);
        fence left{root_, {}, first_of(root_.get())};
        const Key& first = first_of(right.get());
        fence next{std::move(right), {}, first};
        put(top.get(), 0, left);
        put(top.get(), 1, next);
        root_ = std::move(top);
    }

    template <class Item>
    static void take_out(node_pointer& which, std::size_t at) {
        Item* all = items<Item>(which.get());
        move_marks<Item>(which.get(), at, which.get(), at + 1, which->count);
        std::destroy_at(all + at);
        relocate(all + at + 1, which->count - at - 1, all + at);
        --which->count;
        // A node keeps room for an insertion and a fourth more.
        bool much_is_free = which->count + which->count / 4U + 1U < which->room;
        if (much_is_free && which->count > 0)
            which = taken<Item>(which, 0, which->count, roomy<Item>(which->count, which->timed));
    }
    static void erase_at(node_pointer& which, const path& at) {
        if (which->height == 0) {
            own<entry>(which);
            return take_out<entry>(which, at[0]);
        }
        fence& down = own_fence(which, at);
        erase_at(down.below, at);
        if (down.below->count == 0) take_out<fence>(which, at[which->height]);
    }
    template <class Predicate>
    void erase_below(node_pointer& which, Predicate& drop) {
        if (which->height == 0) {
            own<entry>(which);
            erase_items<entry>(which, [&](entry& e) {
                bool gone = drop(e);
                size_ -= gone ? 1 : 0;
                return gone;
            });
        } else {
            own<fence>(which);
            erase_items<fence>(which, [&](fence& f) {
                erase_below(f.below, drop);
                return f.below->count == 0;
            });
        }
    }
    template <class Item, class Predicate>
    static void erase_items(node_pointer& which, Predicate drop) {
        Item* all = items<Item>(which.get());
        std::uint16_t kept = 0;
        for (std::uint16_t i = 0; i < which->count; ++i) {
            if (drop(all[i])) continue;
            if (kept != i) all[kept] = std::move(all[i]);
            move_marks<Item>(which.get(), kept++, which.get(), i, i + 1U);
        }
        std::destroy(all + kept, all + which->count);
        which->count = kept;
    }
    template <class Part>
    static bool release_below(node_pointer& which, std::size_t& left, Part& part) {
        const bool is_own = !which.shared(); // asked once: another thread may let go at any moment
        if (is_own && which->height == 0) {
            entry* all = items<entry>(which.get());
            for (; which->count > 0; --which->count) {
                entry& last = all[which->count - 1];
                if (left == 0 || !part(last.value, left)) return false;
                std::destroy_at(&last);
                if (left > 0) --left;
            }
        } else if (is_own) {
            fence* all = items<fence>(which.get());
            for (; which->count > 0; --which->count) {
                fence& last = all[which->count - 1];
                if (last.below && !release_below(last.below, left, part)) return false;
                std::destroy_at(&last);
            }
        }
        which = {};
        return true;
    }
    void lower() { // no root without items, and none with a single way down
        while (root_ && root_->height > 0 && root_->count == 1) {
            node_pointer only = items<fence>(root_.get())->below;
            root_ = std::move(only);
        }
        if (root_ && root_->count == 0) root_ = {};
    }

    node_pointer root_;
    std::size_t size_ = 0;
    std::uint32_t moves_ = 0; // grows with each change of the nodes
    [[no_unique_address]] Less less_;
};

} // namespace weft
