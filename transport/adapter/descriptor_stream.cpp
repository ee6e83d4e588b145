#include "transport/adapter/descriptor_stream.hpp"

#include "base/descriptors.hpp"

#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <termios.h>
#include <unistd.h>

namespace weft {
namespace net = boost::asio;
namespace {

// The application's descriptor, made into one as base/descriptors.hpp wants it.
int taken_over(int descriptor) {
    if (descriptor < 0) return -1;
    int own = open_descriptor([&] { return ::fcntl(descriptor, F_DUPFD_CLOEXEC, 3); });
    ::close(descriptor);
    return own;
}

void close_own(int descriptor) {
    if (descriptor < 0) return;
    keep_in_children(descriptor);
    ::close(descriptor);
}

// A write to a pipe without a reader must not end the process.
ssize_t write_without_signal(int descriptor, const std::vector<iovec>& parts) {
    sigset_t broken;
    sigset_t before;
    sigemptyset(&broken);
    sigaddset(&broken, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken, &before);
    ssize_t size = ::writev(descriptor, parts.data(), static_cast<int>(parts.size()));
    int why = errno;
    if (timespec now{}; size < 0 && why == EPIPE) ::sigtimedwait(&broken, nullptr, &now);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    errno = why;
    return size;
}

} // namespace

own_stream::own_stream(int descriptor) : own_stream(descriptor, descriptor) {}

own_stream::own_stream(int to_read, int to_write) : failure_(errno == 0 ? EBADF : errno) {
    read_ = taken_over(to_read);
    if (to_write != to_read) write_ = taken_over(to_write);
    if (to_read < 0 || to_write < 0) return;
    failure_ = read_ < 0 || (to_write != to_read && write_ < 0) ? EBADF : 0;
}

own_stream::own_stream(own_stream&& other) noexcept : failure_(EBADF) { *this = std::move(other); }

own_stream& own_stream::operator=(own_stream&& other) noexcept {
    std::swap(keeps, other.keeps);
    std::swap(why_ended, other.why_ended);
    std::swap(read_, other.read_);
    std::swap(write_, other.write_);
    std::swap(failure_, other.failure_);
    return *this;
}

own_stream::~own_stream() {
    close_own(read_);
    close_own(write_);
}

result<std::unique_ptr<byte_stream>> descriptor_stream::of(net::io_context& context,
                                                           own_stream from) {
    if (from.failure_ != 0) return fail(errc::unreachable, std::strerror(from.failure_));
    auto made = std::make_unique<descriptor_stream>(context);
    made->has_two_ = from.write_ >= 0;
    for (auto [into, descriptor] :
         {std::pair{&made->reader_, &from.read_}, {&made->writer_, &from.write_}}) {
        if (*descriptor < 0) continue;
        struct stat kind{};
        if (::fstat(*descriptor, &kind) != 0 || S_ISREG(kind.st_mode) || S_ISDIR(kind.st_mode))
            return fail(errc::unreachable,
                        "a file is no stream; give a socket, a pipe or a device");
        made->writes_to_socket_ = S_ISSOCK(kind.st_mode);
        if (termios mode{}; ::tcgetattr(*descriptor, &mode) == 0) {
            ::cfmakeraw(&mode);
            ::tcsetattr(*descriptor, TCSANOW, &mode);
            ::tcflush(*descriptor, TCIFLUSH); // what is left of the link before
        }
        error_code failure = hand_over(*into, {AF_UNIX, 0}, std::exchange(*descriptor, -1));
        if (!failure) into->non_blocking(true, failure);
        if (failure) return fail(errc::unreachable, failure.message());
    }
    made->keeps_ = std::move(from.keeps);
    made->why_ended_ = std::move(from.why_ended);
    return made;
}

std::optional<error> descriptor_stream::why_ended() const {
    try {
        return why_ended_ ? why_ended_() : std::nullopt;
    } catch (const std::exception& why) {
        return error{errc::link_lost, why.what()};
    }
}

std::size_t descriptor_stream::read(net::mutable_buffer into, error_code& failure) {
    ssize_t size = ::read(reader_.native_handle(), into.data(), into.size());
    if (size > 0) return static_cast<std::size_t>(size);
    failure = size == 0 ? error_code(net::error::eof)
                        : error_code(errno, boost::system::system_category());
    return 0;
}

std::size_t descriptor_stream::write(const buffers& parts, error_code& failure) {
    if (writes_to_socket_) return out().write_some(parts, failure);
    constexpr std::size_t parts_max = 64;
    std::vector<iovec> some;
    for (std::size_t at = 0; at < std::min(parts.size(), parts_max); ++at)
        some.push_back({const_cast<void*>(parts[at].data()), parts[at].size()});
    ssize_t size = write_without_signal(out().native_handle(), some);
    if (size >= 0) return static_cast<std::size_t>(size);
    failure.assign(errno, boost::system::system_category());
    return 0;
}

net::awaitable<std::tuple<byte_stream::error_code>> descriptor_stream::readable() {
    return reader_.async_wait(socket_type::wait_read, no_throw);
}

net::awaitable<std::tuple<byte_stream::error_code, std::size_t>>
// The caller keeps them. NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
descriptor_stream::write_some(const buffers& parts) {
    if (writes_to_socket_) co_return co_await out().async_write_some(parts, no_throw);
    for (;;) {
        auto [failure] = co_await out().async_wait(socket_type::wait_write, no_throw);
        std::size_t size = failure ? 0 : write(parts, failure);
        if (!would_block(failure)) co_return std::tuple(failure, size);
    }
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
        // Closing a serial port would wait until its bytes are sent.
        if (unsent_bytes(one->native_handle()) > 0) ::tcflush(one->native_handle(), TCOFLUSH);
        keep_in_children(one->native_handle());
        error_code ignored;
        one->close(ignored);
    }
}

} // namespace weft
