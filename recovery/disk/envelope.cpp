#include "recovery/disk/envelope.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/frame.hpp"

#include <algorithm>
#include <array>

namespace weft {

bytes wrap(std::string_view magic, std::uint32_t version, byte_view body) {
    bytes out(envelope_front_bytes);
    out.insert(out.end(), body.begin(), body.end());
    wrap_in_place(out, magic, version);
    return out;
}

void wrap_in_place(bytes& whole, std::string_view magic, std::uint32_t version) {
    WEFT_CHECK(magic.size() == envelope_magic_bytes && whole.size() >= envelope_front_bytes);
    byte_view body = byte_view(whole).subspan(envelope_front_bytes);
    byte_writer counted;
    counted.u32(version);
    counted.u32(static_cast<std::uint32_t>(body.size()));
    byte_writer front;
    front.raw(as_bytes(magic));
    front.raw(counted.view());
    front.u32(crc32c(body, crc32c(counted.view())));
    std::copy(front.view().begin(), front.view().end(), whole.begin());
}

result<envelope> unwrap(std::string_view magic, byte_view content) {
    byte_reader in(content);
    if (as_text(in.raw(magic.size())) != magic) {
        return fail(errc::log_damaged, "it does not start with the magic number of its kind");
    }
    byte_view counted = in.raw(8);
    std::uint32_t crc = in.u32();
    byte_reader fields(counted);
    envelope out;
    out.version = fields.u32();
    out.body = in.raw(fields.u32());
    out.size = in.position();
    if (!in.good()) return fail(errc::log_damaged, "its header is cut short");
    if (crc32c(out.body, crc32c(counted)) != crc) {
        return fail(errc::log_damaged, "the checksum of its header does not match");
    }
    return out;
}

std::uint64_t claimed_envelope_bytes(byte_view front) {
    byte_reader in(front);
    (void)in.raw(envelope_magic_bytes + sizeof(envelope::version));
    return std::uint64_t{in.u32()} + envelope_front_bytes;
}

std::uint32_t crc_of_place(std::uint64_t file_number, std::uint64_t offset) {
    std::array place{little_endian(file_number), little_endian(offset)};
    return crc32c(std::as_bytes(std::span(place)));
}

} // namespace weft
