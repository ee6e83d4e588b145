#include "transport/beast_stream.hpp"

namespace weft {
namespace {

using boost::system::error_code;
using wait_type = byte_stream::socket_type::wait_type;

template <class Attempt>
void wait_and_retry(byte_stream& on, wait_type readiness, Attempt attempt,
                    std::unique_ptr<io_completion> completion) {
    auto then = [&on, readiness, attempt = std::move(attempt),
                 completion = std::move(completion)](error_code failure) mutable {
        std::size_t size = failure ? 0 : attempt(failure);
        if (would_block(failure)) {
            wait_and_retry(on, readiness, std::move(attempt), std::move(completion));
        } else {
            io_completion::complete(std::move(completion), failure, size);
        }
    };
    on.socket().async_wait(readiness, std::move(then));
}

template <class Attempt>
void attempt_or_wait(byte_stream& on, wait_type readiness, Attempt attempt,
                     std::unique_ptr<io_completion> completion) {
    error_code failure;
    std::size_t size = attempt(failure);
    if (would_block(failure)) {
        wait_and_retry(on, readiness, std::move(attempt), std::move(completion));
        return;
    }
    boost::asio::post(on.socket().get_executor(),
                      [failure, size, completion = std::move(completion)]() mutable {
                          io_completion::complete(std::move(completion), failure, size);
                      });
}

} // namespace

void beast_stream::read_later(byte_stream& from, boost::asio::mutable_buffer into,
                              std::unique_ptr<io_completion> completion) {
    auto attempt = [&from, into](error_code& failure) { return from.read(into, failure); };
    attempt_or_wait(from, byte_stream::socket_type::wait_read, attempt, std::move(completion));
}

void beast_stream::write_later(byte_stream& to, byte_stream::buffers parts,
                               std::unique_ptr<io_completion> completion) {
    auto attempt = [&to, parts = std::move(parts)](error_code& failure) {
        return to.write(parts, failure);
    };
    attempt_or_wait(to, byte_stream::socket_type::wait_write, std::move(attempt),
                    std::move(completion));
}

} // namespace weft
