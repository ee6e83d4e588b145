#pragma once
#include "base/bytes.hpp"
#include "base/count_below.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>

namespace weft::detail {

// The way by which a thread has found a key. A write that answers searches its key several times, and only
// the first search compares fences. A hint holds no pointer, and the key at its end is compared. So a hint
// that is stale, or of another map, costs only time.
struct map_hint {
    std::uint32_t check = 0;          // of the key's hash and the map's address
    std::array<std::uint8_t, 4> at{}; // which item, by height
};
inline constinit thread_local std::array<map_hint, 256> map_hints{}; // by the key's tag

// How an ordered_map finds the place of a key.
template <class Map, class Less>
struct map_search {
    using node = typename Map::node;
    using fence = typename Map::fence;
    using entry = typename Map::entry;
    using place = typename Map::place;

    // Of a key that does not begin as the node's fences do: the least or the greatest.
    template <class K>
    [[nodiscard]] static std::uint64_t head_in(const node* of, const K& key) {
        if constexpr (Map::with_texts) {
            std::string_view text = Less::text(key);
            if (of->common == 0 || of->count < 2) return first_bytes(text);
            std::string_view other = Less::text(Map::template items<fence>(of)[1].first);
            int order = compare_names(text.substr(0, of->common), other.substr(0, of->common));
            return order == 0 ? first_bytes(text.substr(of->common)) : order < 0 ? 0 : UINT64_MAX;
        } else {
            return Less::head(key);
        }
    }
    // Goes from the node `where.leaf`, which has that height, to the node below it that is for `key`.
    template <class K>
    [[gnu::flatten]] static void step_down(const Map& in, place& where, std::uint32_t height,
                                           const K& key) {
        const fence* first = Map::template items<fence>(where.leaf);
        const fence* begin = first + 1;
        const fence* end = first + where.leaf->count;
        if constexpr (Map::headed) { // only those of the same head are left to compare
            auto [below, same] =
                count_below_and_same(Map::template marks<fence>(where.leaf) + 1,
                                     where.leaf->count - 1U, head_in(where.leaf, key));
            begin += below;
            end = begin + same;
        }
        auto after = std::upper_bound(
            begin, end, key, [&in](const K& k, const fence& f) { return in.less_(k, f.first); });
        where.at[height] = static_cast<std::uint16_t>(after - first - 1);
        where.leaf = (after - 1)->below.get();
    }
    // The leaf that holds or would hold `key`.
    template <class K>
    [[nodiscard, gnu::always_inline]] static place descend(const Map& in, const K& key) {
        place out;
        out.leaf = in.root_.get();
        // Heights are counted, not read: the leaf, which is mostly not in a cache, is not looked at here.
        for (std::uint32_t height = in.root_ ? in.root_->height : 0; height > 0; --height)
            step_down(in, out, height, key);
        return out;
    }

    // Where `key` is. If it is not there and entries have no tags, where it would be.
    template <class K>
    [[nodiscard, gnu::always_inline]] static place seek(const Map& in, const K& key,
                                                        const typename Map::glimpse* from = {}) {
        if constexpr (Map::tagged) {
            if (from != nullptr && from->moves_ == in.moves_) {
                place out = from->where_;
                out.found = from->seen_ && is_at(out, key);
                if (!out.found && out.leaf != nullptr) seek_in_leaf(out, key, Less::tag(key));
                return out;
            }
        }
        return seek_from_root(in, key);
    }

    static void remember(const Map& in, std::uint64_t hash, const place& where) {
        map_hint& hint = map_hints[hash >> 56U];
        hint.check = check_of(in, hash);
        for (std::size_t height = 0; height < hint.at.size(); ++height)
            hint.at[height] = static_cast<std::uint8_t>(where.at[height]);
    }

private:
    template <class K>
    [[nodiscard, gnu::flatten, gnu::noinline]] static place seek_from_root(const Map& in,
                                                                           const K& key) {
        place out;
        if (!in.root_) return out;
        if constexpr (requires { Less::hash(key); }) {
            std::uint64_t hash = Less::hash(key);
            bool has_fences = in.root_->height > 0;
            out.found = has_fences && follow_hint(in, hash, out) && is_at(out, key);
            if (out.found) return out;
            out = descend(in, key);
            seek_in_leaf(out, key, static_cast<std::uint8_t>(hash >> 56U));
            if (out.found && has_fences) remember(in, hash, out);
        } else if constexpr (Map::tagged) {
            out = descend(in, key);
            seek_in_leaf(out, key, Less::tag(key));
        } else {
            out = descend(in, key);
            out.at[0] = in.lower_bound(out.leaf, key);
            out.found = out.at[0] < out.leaf->count &&
                        !in.less_(key, Map::template items<entry>(out.leaf)[out.at[0]].key);
        }
        return out;
    }
    [[nodiscard]] static std::uint32_t check_of(const Map& in, std::uint64_t hash) {
        return static_cast<std::uint32_t>(hash >> 24U ^ reinterpret_cast<std::uintptr_t>(&in));
    }
    // False if there is no hint, or if it leads to no leaf.
    [[nodiscard]] static bool follow_hint(const Map& in, std::uint64_t hash, place& to) {
        const map_hint& hint = map_hints[hash >> 56U];
        if (hint.check != check_of(in, hash) || in.root_->height >= hint.at.size()) return false;
        to.leaf = in.root_.get();
        for (std::uint32_t height = in.root_->height; height > 0; --height) {
            to.at[height] = hint.at[height];
            if (to.at[height] >= to.leaf->count) return false;
            to.leaf = Map::template items<fence>(to.leaf)[to.at[height]].below.get();
        }
        to.at[0] = hint.at[0];
        return true;
    }
    template <class K>
    [[nodiscard]] static bool is_at(const place& where, const K& key) {
        return where.at[0] < where.leaf->count &&
               Less::equal(Map::template items<entry>(where.leaf)[where.at[0]].key, key);
    }
    template <class K>
    static void seek_in_leaf(place& where, const K& key, std::uint8_t tag) {
        const entry* all = Map::template items<entry>(where.leaf);
        const std::uint8_t* first = Map::template marks<entry>(where.leaf);
        for (std::size_t at = 0; at < where.leaf->count; ++at) {
            const void* found = std::memchr(first + at, tag, where.leaf->count - at);
            if (found == nullptr) return;
            at = static_cast<std::size_t>(static_cast<const std::uint8_t*>(found) - first);
            if (!Less::equal(all[at].key, key)) continue;
            where.at[0] = static_cast<std::uint16_t>(at);
            where.found = true;
            return;
        }
    }
};

} // namespace weft::detail
