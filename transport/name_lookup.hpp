#pragma once
#include <boost/asio/ip/tcp.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace weft {

struct found_addresses {
    std::vector<boost::asio::ip::tcp::endpoint> at; // each once, the preferred first
    std::string problem;                            // why there is no address
    bool may_come = false; // the problem may pass: the name server does not answer
};

// Looks a name up while the caller waits, for as long as the system's resolver takes.
[[nodiscard]] found_addresses look_up(const std::string& host, std::uint16_t port, bool to_listen);
// The same, but waits `ms_max` at most.
[[nodiscard]] found_addresses look_up_within(std::uint32_t ms_max, const std::string& host,
                                             std::uint16_t port, bool to_listen = false);

// Looks up names for callers on the loop of `context`. Each name has a thread of its own, so a name server
// that does not answer delays neither other names nor the end of the loop.
class name_lookup {
public:
    using answer = std::function<void(const found_addresses&)>;

    explicit name_lookup(boost::asio::io_context& context, bool to_listen = false);
    ~name_lookup(); // no caller is answered any more; threads that are under way end by themselves
    name_lookup(const name_lookup&) = delete;
    name_lookup& operator=(const name_lookup&) = delete;

    // Calls `done` once, later. Several callers that ask for one name at the same time share the answer.
    void ask(const std::string& host, std::uint16_t port, answer done);

private:
    struct state;
    std::shared_ptr<state> state_;
};

} // namespace weft
