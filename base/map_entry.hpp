#pragma once
#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>

namespace weft {

// Whether an object may be moved by copying its bytes, with no destructor for what stays behind. That is so
// for everything that holds no pointer into itself. A class says so by a static member of this name.
//   source  O'Dwyer, P1144, "std::is_trivially_relocatable", 2018 on
template <class T>
inline constexpr bool trivially_relocatable =
    std::is_trivially_copyable_v<T> || requires { requires T::trivially_relocatable; };

// Moves items to places that hold none. The two ranges may overlap.
template <class Item>
void relocate(Item* from, std::size_t count, Item* to) {
    if constexpr (trivially_relocatable<Item>) {
        if (count > 0)
            std::memmove(static_cast<void*>(to), static_cast<const void*>(from),
                         count * sizeof(Item));
    } else {
        for (std::size_t step = 0; step < count; ++step) {
            std::size_t at = to < from ? step : count - 1 - step;
            std::construct_at(to + at, std::move(from[at]));
            std::destroy_at(from + at);
        }
    }
}

// An entry of an ordered_map. The value lies first, and the key begins in the bytes that the value's
// alignment leaves free. Of a keyspace's entries that saves 8 of 64 bytes. `auto& [key, value]` names both
// in the usual order.
template <class Key, class Value>
struct map_entry {
    [[no_unique_address]] Value value;
    Key key;

    static constexpr bool trivially_relocatable =
        weft::trivially_relocatable<Key> && weft::trivially_relocatable<Value>;
    // For structured bindings: 0 is the key, and 1 the value.
    template <std::size_t Which>
    [[nodiscard]] const auto& get() const {
        if constexpr (Which == 0) return key;
        if constexpr (Which == 1) return value;
    }
    template <std::size_t Which>
    [[nodiscard]] auto& get() {
        if constexpr (Which == 0) return key;
        if constexpr (Which == 1) return value;
    }
};

// The least size of a block that allocators keep, with at least `least` bytes. They have four sizes for each
// power of two. A node that fills such a block wastes few bytes, and leaves few holes in memory.
[[nodiscard]] constexpr std::size_t allocator_block_bytes(std::size_t least) {
    std::size_t step = std::max<std::size_t>(std::bit_floor(least - 1) / 4, 16);
    return (least + step - 1) / step * step;
}

} // namespace weft

template <class Key, class Value>
struct std::tuple_size<weft::map_entry<Key, Value>> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Which, class Key, class Value>
struct std::tuple_element<Which, weft::map_entry<Key, Value>> {
    using type = std::conditional_t<Which == 0, Key, Value>;
};
