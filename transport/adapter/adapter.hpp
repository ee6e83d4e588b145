#pragma once
#include "transport/link.hpp"
#include "transport/streams.hpp"

namespace weft {

// As over_streams. `check` refuses addresses that can never be dialed, and nobody can listen.
[[nodiscard]] transport_maker
over_dialed_streams(stream_functions how, stream_options more,
                    std::function<result<void>(const std::string& address)> check);

[[nodiscard]] link_timeouts timeouts_of(const stream_options& given);

// A link over a stream that no transport has made. On the loop.
[[nodiscard]] result<std::unique_ptr<link>> link_over_stream(const transport_context& with,
                                                             own_stream stream, std::string peer,
                                                             link_timeouts timeouts);

// Takes streams that no transport has made, and gives their links after TLS. Call and destroy it on the loop.
using tls_entrance = std::function<void(own_stream, const std::string& peer, link_timeouts)>;
[[nodiscard]] tls_entrance make_tls_entrance(const transport_context& with,
                                             std::shared_ptr<tls_keys> keys,
                                             std::function<void(std::unique_ptr<link>)> on_link);

} // namespace weft
