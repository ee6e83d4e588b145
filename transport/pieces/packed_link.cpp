#include "transport/pieces/packed_link.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "transport/pieces/piece_sender.hpp"
#include "transport/words.hpp"

#include <zlib.h>

#include <algorithm>
#include <new>
#include <utility>

namespace weft {
namespace {

// Larger frames go as they are. They hold runs or states, which are compressed already.
constexpr std::size_t packed_frame_bytes_max = 64U << 10U;
// Each flush ends so, and these bytes are not sent.
constexpr std::array flush_end{std::byte{0}, std::byte{0}, std::byte{0xFF}, std::byte{0xFF}};

} // namespace

bool is_packed_frame(byte_view body) { return !body.empty() && body.front() == packed_mark; }

// One direction of raw Deflate.
class packed_link::stream {
public:
    stream(bool packs, const bytes& dictionary) : packs_(packs) {
        constexpr int memory_level = 6;
        int status = packs ? deflateInit2(&state_, Z_DEFAULT_COMPRESSION, Z_DEFLATED, -MAX_WBITS,
                                          memory_level, Z_DEFAULT_STRATEGY)
                           : inflateInit2(&state_, -MAX_WBITS);
        if (status != Z_OK) throw std::bad_alloc();
        if (dictionary.empty()) return;
        auto* set = packs ? deflateSetDictionary : inflateSetDictionary;
        set(&state_, reinterpret_cast<const Bytef*>(dictionary.data()),
            static_cast<uInt>(dictionary.size()));
    }
    stream(const stream&) = delete;
    stream& operator=(const stream&) = delete;
    ~stream() { packs_ ? deflateEnd(&state_) : inflateEnd(&state_); }

    // Appends what comes of `input`. False if that is damaged, or gives far more than a frame.
    [[nodiscard]] bool pass(std::span<std::byte> input, bytes& to) {
        state_.next_in = reinterpret_cast<Bytef*>(input.data());
        state_.avail_in = static_cast<uInt>(input.size());
        do {
            std::size_t done = to.size();
            if (done > 2 * packed_frame_bytes_max) return false;
            to.resize((2 * done) + 256 + (2 * std::min(input.size(), packed_frame_bytes_max)));
            state_.next_out = reinterpret_cast<Bytef*>(&to[done]);
            state_.avail_out = static_cast<uInt>(to.size() - done);
            int status = packs_ ? deflate(&state_, Z_SYNC_FLUSH) : inflate(&state_, Z_SYNC_FLUSH);
            if (status != Z_OK && status != Z_BUF_ERROR) return false;
        } while (state_.avail_out == 0);
        to.resize(to.size() - state_.avail_out);
        return true;
    }

private:
    z_stream state_{};
    bool packs_;
};

packed_link::packed_link(std::unique_ptr<link> wire) : wire_(std::move(wire)) {}
packed_link::~packed_link() = default;

void packed_link::begin_packing(std::uint8_t shared) {
    shared_ |= shared;
    packs_ = true;
}

std::uint64_t packed_link::take_used_bytes() { return std::exchange(used_bytes_, 0); }

std::uint64_t packed_link::taken_bytes() const {
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(static_cast<std::int64_t>(wire_->taken_bytes()) + saved_bytes_, 0));
}

bytes packed_link::dictionary(std::uint8_t which) const {
    bytes out;
    for (std::size_t at = 0; at < known_.size(); ++at) {
        if ((which & (1U << at)) != 0)
            out.insert(out.end(), known_.at(at).begin(), known_.at(at).end());
    }
    return out;
}

bytes packed_link::pack(bytes body) {
    bytes out{packed_mark};
    if (!out_) {
        out.push_back(std::byte{shared_});
        out_ = std::make_unique<stream>(true, dictionary(shared_));
    }
    bool is_packed = out_->pass(body, out);
    WEFT_CHECK(is_packed && out.size() > flush_end.size());
    out.resize(out.size() - flush_end.size());
    saved_bytes_ += std::ssize(body) - std::ssize(out);
    return out;
}

std::optional<bytes> packed_link::unpack(bytes body) {
    std::size_t begin = in_ ? 1 : 2;
    if (body.size() <= begin) return std::nullopt;
    if (!in_) {
        auto used = static_cast<std::uint8_t>(body[1]);
        shared_ |= used;
        in_ = std::make_unique<stream>(false, dictionary(used));
    }
    for (std::byte one : flush_end) body.push_back(one);
    bytes out;
    if (!in_->pass(std::span(body).subspan(begin), out) || out.size() > packed_frame_bytes_max)
        return std::nullopt;
    return out;
}

void packed_link::send(bytes body) {
    if (packs_ && !body.empty() && body.size() <= packed_frame_bytes_max)
        body = pack(std::move(body));
    used_bytes_ += limits::frame_header_bytes + body.size();
    wire_->send(std::move(body));
}

void packed_link::send_parts(std::vector<shared_bytes> parts) {
    std::size_t size = size_of_parts(parts);
    if (packs_ && size <= packed_frame_bytes_max) return link::send_parts(std::move(parts));
    used_bytes_ += limits::frame_header_bytes + size;
    wire_->send_parts(std::move(parts));
}

void packed_link::start(link_handlers handlers) {
    handlers.on_frame = [this, on_frame = std::move(handlers.on_frame),
                         on_closed = handlers.on_closed](bytes body) {
        used_bytes_ += limits::frame_header_bytes + body.size();
        if (!is_packed_frame(body)) return on_frame(std::move(body));
        if (auto whole = unpack(std::move(body))) return on_frame(std::move(*whole));
        wire_->close();
        on_closed({errc::bad_message, peer() + ": a compressed frame is damaged, or too large"});
    };
    wire_->start(std::move(handlers));
}

} // namespace weft
