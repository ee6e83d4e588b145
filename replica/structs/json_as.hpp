#pragma once
#include <cstdint>

namespace weft {

// What a JSON object becomes in a list.
enum class json_as : std::uint8_t {
    neighbours, // a map in a list of maps, and else one value
    values,     // one value
    maps,       // a map
    imports,    // the same, and its arrays are sets unless its neighbours have something else there
};

} // namespace weft
