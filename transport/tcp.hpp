#pragma once
#include "transport/arrivals.hpp"
#include "transport/asio_loop.hpp"
#include "transport/link.hpp"

namespace weft {

// Links over stream sockets. The loop outlives what is made here.
//
//   tcp://host:port   a name, an IPv4 address or an IPv6 one in brackets; listening at port 0 takes
//                     a free one, at 0.0.0.0 or [::] every interface. Nothing is encrypted.
//   unix:/path        a socket file, at most 107 bytes of path. A file that a dead process left is
//                     replaced; it is removed with the listener.
//
// A listener refuses connections above limits::peers_max. It also refuses those that would leave the process
// too few open files for its disk and its operator (limits::files_for_disk, files_for_owner). The reason
// goes to `events`.
[[nodiscard]] std::unique_ptr<transport> make_tcp_transport(asio_loop& event_loop,
                                                            std::shared_ptr<arrivals> arriving,
                                                            event_sink* events = nullptr);
// On loopback, a listener at tcp: or ws: refuses other users than that of this process, and root. This lets
// the later listeners of `how` admit them.
void trust_local_users(transport& how);
// As make_tcp_transport, for unix:/path.
[[nodiscard]] std::unique_ptr<transport> make_unix_transport(asio_loop& event_loop,
                                                             std::shared_ptr<arrivals> arriving,
                                                             event_sink* events = nullptr);

} // namespace weft
