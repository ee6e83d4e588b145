#pragma once
#include "transport/streams.hpp"

#include <string>

namespace weft {

class replica;

// As durable_replica::accept, for any replica on an asio_loop. On another loop the stream is closed.
void accept_stream(replica& at, own_stream stream, std::string peer,
                   const stream_options& how = {});

} // namespace weft
