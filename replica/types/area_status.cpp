#include "replica/types/area_status.hpp"

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "clock/dot.hpp"

#include <xxhash.h>

#include <algorithm>

namespace weft {

result<void> check_area_name(std::string_view name) {
    auto is_odd = [](char c) {
        return static_cast<unsigned char>(c) <= ' ' || c == '\x7F' || c == ',' || c == '*';
    };
    if (name.empty() || name.size() > limits::name_bytes_max || !is_utf8(name)) {
        return fail(errc::invalid_argument, "the name of an area must be 1 to " +
                                                std::to_string(limits::name_bytes_max) +
                                                " bytes of UTF-8, such as site:42");
    }
    if (std::none_of(name.begin(), name.end(), is_odd)) return {};
    return fail(errc::invalid_argument,
                "the name of an area must have no spaces, control characters, commas or '*'; name "
                "each area by itself, such as site:42");
}

// If the joined name is too long, its end is replaced by a hash of the whole name.
std::string cluster_of_area(std::string_view cluster, std::string_view area) {
    std::string out = std::string(cluster) + "/" + std::string(area);
    if (out.size() <= limits::name_bytes_max) return out;
    std::string ending = "#" + to_string(replica_id{XXH3_64bits(out.data(), out.size())});
    out.resize(limits::name_bytes_max - ending.size());
    while (!is_utf8(out)) out.pop_back();
    return out + ending;
}

std::string_view to_string(area_state state) {
    switch (state) {
        case area_state::here: return "here";
        case area_state::not_here_yet: return "not_here_yet";
        case area_state::releasing: return "releasing";
        case area_state::released: return "released";
        case area_state::stopped: return "stopped";
    }
    return "unknown";
}

} // namespace weft
