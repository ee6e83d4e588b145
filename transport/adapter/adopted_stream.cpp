#include "transport/adapter/adopted_stream.hpp"

#include "transport/adapter/descriptor_stream.hpp"
#include "transport/adapter/port_stream.hpp"

#include <exception>
#include <utility>

namespace weft {

result<std::unique_ptr<byte_stream>> adopted_stream::of(boost::asio::io_context& context,
                                                        own_stream from) {
    if (port_stream::is_port(from)) return std::make_unique<port_stream>(context, std::move(from));
    return descriptor_stream::of_descriptors(context, std::move(from));
}

void adopted_stream::take_extras(own_stream& from) {
    keeps_ = std::move(from.keeps);
    why_ended_ = std::move(from.why_ended);
}

boost::asio::awaitable<std::tuple<byte_stream::error_code, std::size_t>>
// The caller keeps them. NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
adopted_stream::write_some(const buffers& parts) {
    for (;;) {
        auto [failure] = co_await writable();
        const std::size_t size = failure ? 0 : write(parts, failure);
        if (!would_block(failure)) co_return std::tuple(failure, size);
    }
}

std::optional<error> adopted_stream::why_ended() const {
    try {
        return why_ended_ ? why_ended_() : std::nullopt;
    } catch (const std::exception& why) {
        return error{errc::link_lost, why.what()};
    }
}

} // namespace weft
