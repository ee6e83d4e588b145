#pragma once
#include "transport/link.hpp"
#include "transport/streams.hpp"

namespace weft {

// As over_streams. `check` refuses addresses that can never be dialed, and nobody can listen.
[[nodiscard]] transport_maker
over_dialed_streams(stream_functions how,
                    std::function<result<void>(const std::string& address)> check);

// A link over a stream that no transport has made. On the loop.
[[nodiscard]] result<std::unique_ptr<link>> link_over_stream(const transport_context& with,
                                                             own_stream stream, std::string peer);

} // namespace weft
