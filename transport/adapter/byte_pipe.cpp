#include "base/descriptors.hpp"
#include "transport/streams.hpp"

#include <array>
#include <cerrno>
#include <sys/socket.h>
#include <unistd.h>

namespace weft {

// A pair of sockets. If the system gives none, weft's end says why.
struct byte_pipe::ends {
    std::array<int, 2> pair{-1, -1};
    int ours = open_descriptor([this] {
        return ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) == 0 ? pair[0]
                                                                                      : -1;
    });
    own_stream of_weft{pair[1]};

    ~ends() { ::close(ours); }
};

byte_pipe::byte_pipe() : ends_(std::make_shared<ends>()) {}

own_stream byte_pipe::stream() { return std::move(ends_->of_weft); }

bool byte_pipe::feed(byte_view arrived) const {
    while (!arrived.empty()) {
        ssize_t size = ::send(ends_->ours, arrived.data(), arrived.size(), MSG_NOSIGNAL);
        if (size < 0 && errno != EINTR) return false;
        if (size > 0) arrived = arrived.subspan(static_cast<std::size_t>(size));
    }
    return true;
}

std::size_t byte_pipe::take(std::span<std::byte> into) const {
    for (;;) {
        ssize_t size = ::recv(ends_->ours, into.data(), into.size(), 0);
        if (size >= 0) return static_cast<std::size_t>(size);
        if (errno != EINTR) return 0;
    }
}

void byte_pipe::close() const { ::shutdown(ends_->ours, SHUT_WR); }

} // namespace weft
