#include "server/listen_places.hpp"

#include "transport/name_lookup.hpp"
#include "transport/sockets.hpp"
#include "transport/stream_url.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::uint32_t listen_name_ms_max = 1'000;

bool is_missing(const std::string& url, place_names with) {
    if (url.find("://") == url.npos) return false; // unix: and inproc: have no address
    auto where = parse_host_and_port(url);
    if (!where) return false;
    boost::system::error_code is_a_name;
    auto address = boost::asio::ip::make_address(where->host, is_a_name);
    if (!is_a_name) return !is_here(address);
    if (with == place_names::left_out) return false;
    auto found = look_up_within(listen_name_ms_max, where->host, where->port, true);
    return !found.at.empty() &&
           std::none_of(found.at.begin(), found.at.end(),
                        [](const auto& each) { return is_here(each.address()); });
}

} // namespace

std::vector<std::string> missing_places(const std::vector<std::string>& urls, place_names with) {
    std::vector<std::string> out;
    for (const std::string& url : urls) {
        if (is_missing(url, with)) out.push_back(url);
    }
    return out;
}

} // namespace weft
