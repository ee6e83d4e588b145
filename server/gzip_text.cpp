#include "server/gzip_text.hpp"

#include <zlib.h>

#include <array>
#include <utility>

namespace weft {

struct gzip_text::state {
    z_stream stream{};
    std::array<char, 65'536> part;
    bool ready = false;
    bool begun = false;
    bool at_end = false; // of a member
};

gzip_text::gzip_text() : state_(std::make_unique<state>()) {
    state_->ready = inflateInit2(&state_->stream, 16 + MAX_WBITS) == Z_OK;
}

gzip_text::~gzip_text() { inflateEnd(&state_->stream); }

gzip_text::outcome gzip_text::put(std::string_view packed, std::string& text,
                                  std::size_t bytes_max) {
    state& s = *state_;
    z_stream& stream = s.stream;
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
    stream.avail_in = static_cast<uInt>(packed.size());
    while (s.ready && stream.avail_in > 0) {
        s.begun = true;
        if (s.at_end && *stream.next_in == 0) return outcome::good; // padding
        // Another member may follow the last one.
        if (std::exchange(s.at_end, false) && inflateReset(&stream) != Z_OK)
            return outcome::damaged;
        do {
            stream.next_out = reinterpret_cast<Bytef*>(s.part.data());
            stream.avail_out = static_cast<uInt>(s.part.size());
            int done = inflate(&stream, Z_NO_FLUSH);
            s.at_end = done == Z_STREAM_END;
            if (done != Z_OK && !s.at_end && done != Z_BUF_ERROR) return outcome::damaged;
            std::size_t size = s.part.size() - stream.avail_out;
            if (size > bytes_max - text.size()) return outcome::too_large;
            text.append(s.part.data(), size);
        } while (!s.at_end && stream.avail_out == 0);
    }
    return s.ready ? outcome::good : outcome::damaged;
}

bool gzip_text::finished() const { return state_->at_end || !state_->begun; }

} // namespace weft
