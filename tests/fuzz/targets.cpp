#include "tests/fuzz/targets.hpp"

#include <array>

namespace weft::fuzz {

std::span<const target> targets() {
    static constexpr std::array all{
        target{"frame", frame},
        target{"message", message},
        target{"run", run},
        target{"unpack", unpack},
        target{"segment", segment},
        target{"snapshot", snapshot},
        target{"identity", identity},
        target{"text", text},
        target{"value", value},
        target{"control", control},
        target{"import", import},
        target{"session", session},
        target{"config", config},
        target{"records", records},
        target{"audit", audit},
        target{"xml", xml},
        target{"object", object},
        target{"repository", repository},
        target{"ballot", ballot},
        target{"volume", volume},
        target{"redis", redis},
        target{"pieces", pieces},
        target{"packed", packed},
        target{"difference", difference},
        target{"mdns", mdns},
        target{"places", places},
        target{"admitted", admitted},
        target{"yjs", yjs},
        target{"blocks", blocks},
        target{"links", links},
        target{"detours", detour_frames},
    };
    return all;
}

} // namespace weft::fuzz
