#include "server/import/text_source.hpp"

#include "base/path_text.hpp"
#include "base/system/files.hpp"
#include "base/system/process.hpp"
#include "server/gzip_text.hpp"
#include "server/import/foreign_formats.hpp"
#include "server/import/text_decoder.hpp"

#include <zstd.h>

#include <array>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace weft {
namespace {

// Turns what is read into text. At the end of the file `finished` says whether that was also the end of
// what was packed.
class unpacker {
public:
    virtual ~unpacker() = default;
    // Appends what `packed` stands for; false if it is damaged.
    virtual bool put(std::string_view packed, std::string& text) = 0;
    [[nodiscard]] virtual bool finished() const = 0;
};

class plain_text final : public unpacker {
public:
    bool put(std::string_view packed, std::string& text) override {
        text += packed;
        return true;
    }
    [[nodiscard]] bool finished() const override { return true; }
};

class gzip final : public unpacker {
public:
    bool put(std::string_view packed, std::string& text) override {
        return stream_.put(packed, text, text.max_size()) == gzip_text::outcome::good;
    }
    [[nodiscard]] bool finished() const override { return stream_.finished(); }

private:
    gzip_text stream_;
};

class zstd final : public unpacker {
public:
    zstd() { // also what `zstd --long=31` packed
        ZSTD_DCtx_setParameter(stream_.get(), ZSTD_d_windowLogMax,
                               ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
    }
    bool put(std::string_view packed, std::string& text) override {
        ZSTD_inBuffer in{packed.data(), packed.size(), 0};
        for (bool more = !packed.empty(); more;) {
            ZSTD_outBuffer out{part_.data(), part_.size(), 0};
            std::size_t wanted = ZSTD_decompressStream(stream_.get(), &out, &in);
            if (ZSTD_isError(wanted) != 0) return false;
            at_end_ = wanted == 0;
            text.append(part_.data(), out.pos);
            more = in.pos < in.size || (out.pos == out.size && !at_end_);
        }
        return true;
    }
    [[nodiscard]] bool finished() const override { return at_end_; }

private:
    struct release {
        void operator()(ZSTD_DStream* stream) const { ZSTD_freeDStream(stream); }
    };
    std::unique_ptr<ZSTD_DStream, release> stream_{ZSTD_createDStream()};
    std::array<char, 131'072> part_;
    bool at_end_ = false;
};

std::unique_ptr<unpacker> unpacker_for(std::string_view first) {
    if (first.starts_with("\x1f\x8b")) return std::make_unique<gzip>();
    // A frame that is to be skipped may come first.
    bool skipped = first.size() > 3 && first.substr(1).starts_with("\x2a\x4d\x18") &&
                   (static_cast<unsigned char>(first[0]) & 0xf0U) == 0x50U;
    if (skipped || first.starts_with("\x28\xb5\x2f\xfd")) return std::make_unique<zstd>();
    return std::make_unique<plain_text>();
}

} // namespace

struct text_source::state {
    std::string name;
    text_decoder decode;
    std::optional<native_file> file = {};
    std::string_view memory = {}; // read if there is no file
    std::uint64_t packed_bytes = 0;
    std::uint64_t packed_bytes_read = 0;
    std::unique_ptr<unpacker> unpack = {};
    bool at_end = false;

    result<std::size_t> read_some(std::span<char> to) {
        if (file) return file->read_some(std::as_writable_bytes(to));
        std::size_t size = memory.copy(to.data(), to.size());
        memory.remove_prefix(size);
        return size;
    }

    // Unpacks what comes next; `at_end` after the last byte.
    result<void> read_on(std::string& into) {
        std::array<char, 65'536> part;
        std::size_t size = 0;
        // The first bytes tell how the file is packed, and a pipe may give them one by one.
        do {
            auto got = read_some(std::span(part).subspan(size));
            if (!got)
                return fail(got.error().code, "read " + name + ": " + reason_of(got.error(), name));
            size += *got;
            at_end = *got == 0;
        } while (!unpack && !at_end && size < 4);
        packed_bytes_read += size;
        std::string_view packed(part.data(), size);
        if (!unpack) unpack = unpacker_for(packed);
        if (!unpack->put(packed, into))
            return fail(errc::io_failed,
                        name + " is damaged near byte " + std::to_string(packed_bytes_read));
        if (at_end && packed_bytes_read > 0 && !unpack->finished())
            return fail(errc::io_failed, name + " ends in the middle; fetch it again");
        return {};
    }
};

text_source::text_source(std::unique_ptr<state> owned) : state_(std::move(owned)) {}
text_source::text_source(text_source&&) noexcept = default;
text_source& text_source::operator=(text_source&&) noexcept = default;
text_source::~text_source() = default;

result<text_source> text_source::open(const std::string& file, const std::string& encoding) {
    const std::string name = file == "-" ? "standard input" : file;
    auto decode = text_decoder::open(encoding, name);
    if (!decode) return fail(decode.error());
    auto open = file == "-" ? open_standard_stream(standard_input, name) : open_to_read(file);
    if (!open)
        return fail(open.error().code,
                    "open " + path_text(file) + ": " + reason_of(open.error(), file));
    auto owned = std::make_unique<state>(state{name, std::move(*decode)});
    if (auto found = open->status(); found && found->kind == file_kind::regular)
        owned->packed_bytes = found->size;
    owned->file = std::move(*open);
    return text_source(std::move(owned));
}

result<text_source> text_source::of(std::string_view text, const std::string& name,
                                    const std::string& encoding) {
    auto decode = text_decoder::open(encoding, name);
    if (!decode) return fail(decode.error());
    auto owned = std::make_unique<state>(state{name, std::move(*decode)});
    owned->memory = text;
    owned->unpack = std::make_unique<plain_text>();
    return text_source(std::move(owned));
}

result<bool> text_source::read(std::string& to) {
    state& s = *state_;
    if (s.at_end) return false;
    const bool is_first = s.packed_bytes_read == 0;
    std::string raw;
    result<void> more = s.read_on(raw);
    if (is_first) {
        while (more && !s.at_end && raw.size() < format_signature_bytes) more = s.read_on(raw);
        if (auto text = refuse_foreign_format(raw, s.name); !text) return fail(text.error());
    }
    // The text before the damage is good, so it is appended before the error is returned.
    const auto decoded = s.decode.put(raw, more && s.at_end, to);
    if (!more) return fail(more.error());
    if (!decoded) return fail(decoded.error());
    return true;
}

const std::string& text_source::name() const { return state_->name; }
std::uint64_t text_source::packed_bytes() const { return state_->packed_bytes; }
std::uint64_t text_source::packed_bytes_read() const { return state_->packed_bytes_read; }

} // namespace weft
