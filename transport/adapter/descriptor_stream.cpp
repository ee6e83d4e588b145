#include "transport/adapter/descriptor_stream.hpp"

#include "base/descriptors.hpp"

namespace weft {
namespace net = boost::asio;
namespace {

void close_own(int descriptor) {
    if (descriptor < 0) return;
    keep_in_children(descriptor);
    close_socket(descriptor);
}

} // namespace

own_stream::own_stream(int descriptor) : own_stream(descriptor, descriptor) {}

own_stream::own_stream(int to_read, int to_write) : failure_(last_socket_error()) {
    if (failure_ == 0) failure_ = net::error::bad_descriptor;
    read_ = take_over_descriptor(to_read);
    if (to_write != to_read) write_ = take_over_descriptor(to_write);
    if (to_read < 0 || to_write < 0) return;
    failure_ = read_ < 0 || (to_write != to_read && write_ < 0) ? net::error::bad_descriptor : 0;
}

own_stream::own_stream(own_stream&& other) noexcept : failure_(net::error::bad_descriptor) {
    *this = std::move(other);
}

own_stream& own_stream::operator=(own_stream&& other) noexcept {
    std::swap(keeps, other.keeps);
    std::swap(why_ended, other.why_ended);
    std::swap(port_, other.port_);
    std::swap(read_, other.read_);
    std::swap(write_, other.write_);
    std::swap(failure_, other.failure_);
    return *this;
}

own_stream::~own_stream() {
    close_own(read_);
    close_own(write_);
}

result<std::unique_ptr<byte_stream>> descriptor_stream::of_descriptors(net::io_context& context,
                                                                       own_stream from) {
    if (from.failure_ != 0) return fail(errc::unreachable, system_error_text(from.failure_));
    auto made = std::make_unique<descriptor_stream>(context);
    made->has_two_ = from.write_ >= 0;
    for (auto [into, descriptor] :
         {std::pair{&made->reader_, &from.read_}, {&made->writer_, &from.write_}}) {
        if (*descriptor < 0) continue;
        auto kind = prepare_stream(*descriptor);
        if (!kind) return fail(kind.error());
        made->writes_to_socket_ = *kind == stream_kind::socket;
        error_code failure = hand_over(*into, {AF_UNIX, 0}, std::exchange(*descriptor, -1));
        if (!failure) into->non_blocking(true, failure);
        if (failure) return fail(errc::unreachable, failure.message());
    }
    made->take_extras(from);
    return made;
}

// NOLINTNEXTLINE(bugprone-exception-escape): of lack of memory only, and then it should end
descriptor_stream::~descriptor_stream() { descriptor_stream::close(); }

std::size_t descriptor_stream::read(net::mutable_buffer into, error_code& failure) {
    auto size =
        read_stream(descriptor_of(reader_), {static_cast<std::byte*>(into.data()), into.size()});
    if (size > 0) return static_cast<std::size_t>(size);
    failure = size == 0 ? error_code(net::error::eof) : last_socket_failure();
    return 0;
}

std::size_t descriptor_stream::write(const buffers& parts, error_code& failure) {
    if (writes_to_socket_) return out().write_some(parts, failure);
    constexpr std::size_t parts_max = 64;
    std::vector<byte_view> some;
    for (std::size_t at = 0; at < std::min(parts.size(), parts_max); ++at)
        some.emplace_back(static_cast<const std::byte*>(parts[at].data()), parts[at].size());
    auto size = write_stream(descriptor_of(out()), some);
    if (size >= 0) return static_cast<std::size_t>(size);
    failure = last_socket_failure();
    return 0;
}

net::awaitable<std::tuple<byte_stream::error_code>> descriptor_stream::readable() {
    return reader_.async_wait(socket_type::wait_read, no_throw);
}

net::awaitable<std::tuple<byte_stream::error_code>> descriptor_stream::writable() {
    return out().async_wait(socket_type::wait_write, no_throw);
}

net::awaitable<std::tuple<byte_stream::error_code, std::size_t>>
// The caller keeps them. NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
descriptor_stream::write_some(const buffers& parts) {
    if (writes_to_socket_) co_return co_await out().async_write_some(parts, no_throw);
    co_return co_await adopted_stream::write_some(parts);
}

// A device has no half-close. It must not be read any more, because the next link opens it again.
net::awaitable<void> descriptor_stream::end_writing() {
    error_code ignored;
    if (writes_to_socket_) {
        out().shutdown(socket_type::shutdown_send, ignored);
    } else if (has_two_) {
        writer_.close(ignored);
    } else {
        close();
    }
    co_return;
}

void descriptor_stream::close() {
    for (socket_type* one : {&reader_, &writer_}) {
        if (!one->is_open()) continue;
        discard_unsent(descriptor_of(*one));
        keep_in_children(descriptor_of(*one));
        error_code ignored;
        one->close(ignored);
    }
}

} // namespace weft
