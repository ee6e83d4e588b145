#pragma once
#include "transport/asio_loop.hpp"
#include "transport/byte_stream.hpp"
#include "transport/streams.hpp"

#include <thread>

namespace weft {

// What the application has said of its streams.
struct own_streams {
    stream_functions how;
    stream_options more;
};

// One call of the application's `open_async`, or of its `open` on a thread of its own. Destroying this waits
// for such a thread, and `done` is not called then. Loop thread only.
class stream_opening {
public:
    using opened = result<std::unique_ptr<byte_stream>>;
    // `done` may destroy this object. It is never called from inside the constructor.
    stream_opening(asio_loop& run, const own_streams& source, const std::string& url,
                   std::function<void(opened)> done);
    ~stream_opening();
    stream_opening(const stream_opening&) = delete;
    stream_opening& operator=(const stream_opening&) = delete;

private:
    struct inbox;
    class reply;

    std::shared_ptr<inbox> inbox_;
    std::thread thread_;
};

} // namespace weft
