#include "tests/fuzz/targets.hpp"

#include <array>

// A target has the name of its function, because libfuzzer_main.cpp calls the function by that name.
#define WEFT_TARGET(function) (target{#function, function})

namespace weft::fuzz {

std::span<const target> targets() {
    static constexpr std::array all{
        WEFT_TARGET(frame),         WEFT_TARGET(message), WEFT_TARGET(run),
        WEFT_TARGET(unpack),        WEFT_TARGET(segment), WEFT_TARGET(snapshot),
        WEFT_TARGET(identity),      WEFT_TARGET(text),    WEFT_TARGET(value),
        WEFT_TARGET(control),       WEFT_TARGET(import),  WEFT_TARGET(session),
        WEFT_TARGET(config),        WEFT_TARGET(records), WEFT_TARGET(audit),
        WEFT_TARGET(xml),           WEFT_TARGET(object),  WEFT_TARGET(repository),
        WEFT_TARGET(ballot),        WEFT_TARGET(volume),  WEFT_TARGET(redis),
        WEFT_TARGET(pieces),        WEFT_TARGET(packed),  WEFT_TARGET(difference),
        WEFT_TARGET(mdns),          WEFT_TARGET(places),  WEFT_TARGET(admitted),
        WEFT_TARGET(yjs),           WEFT_TARGET(blocks),  WEFT_TARGET(links),
        WEFT_TARGET(detour_frames), WEFT_TARGET(flat),
    };
    return all;
}

} // namespace weft::fuzz
