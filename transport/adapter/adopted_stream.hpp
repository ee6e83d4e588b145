#pragma once
#include "transport/byte_stream.hpp"
#include "transport/streams.hpp"

#include <boost/asio/io_context.hpp>

namespace weft {

// An own_stream on the loop.
class adopted_stream : public byte_stream {
public:
    [[nodiscard]] static result<std::unique_ptr<byte_stream>> of(boost::asio::io_context& context,
                                                                 own_stream from);

    boost::asio::awaitable<std::tuple<error_code, std::size_t>>
    write_some(const buffers& parts) override;
    std::optional<error> why_ended() const override;

protected:
    // Takes the public fields of `from`.
    void take_extras(own_stream& from);

private:
    std::shared_ptr<void> keeps_;
    std::function<std::optional<error>()> why_ended_;
};

} // namespace weft
