#pragma once
#include <cstddef>

namespace weft {

// Empties a container that is filled again and again. The container keeps its memory, up to 1 MiB. More is
// freed, or one peak would hold it for ever.
template <class Container>
void empty_for_reuse(Container& which) {
    constexpr std::size_t kept_bytes_max = std::size_t{1} << 20U;
    if (which.capacity() * sizeof(typename Container::value_type) > kept_bytes_max) {
        which = Container();
    } else {
        which.clear();
    }
}

} // namespace weft
