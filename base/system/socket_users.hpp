#pragma once
#include <cstdint>
#include <memory>

namespace weft {

// To whom a TCP socket of this machine belongs.
enum class socket_user : std::uint8_t {
    own, // the user of this process, or root; on Windows also SYSTEM and elevated administrators
    other,
    unknown, // the socket is closed already, is not on this machine, or the system does not tell
};

// Asks the system who owns sockets. One thread at a time.
class socket_users {
public:
    [[nodiscard]] static std::unique_ptr<socket_users> open();
    virtual ~socket_users() = default;

    // The owner of the other end of a connection over loopback.
    [[nodiscard]] virtual socket_user of_peer(int connected) = 0;
    // The owner of a listener of this process, by the same lookup. So it is `own` if the lookup works.
    [[nodiscard]] virtual socket_user of_listener(int listening) = 0;
};

} // namespace weft
