#include "transport/pieces/piece_frame.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"
#include "transport/limits.hpp"
#include "transport/words.hpp"

#include <xxhash.h>

#include <memory>

namespace weft {
namespace {

struct piece_frame_writer {
    byte_writer& out;

    void operator()(std::monostate) const {}
    void operator()(const frame_begin& what) const {
        out.u64(what.name.hash);
        out.varint(what.name.size);
        out.u8(what.asks ? 1 : 0);
    }
    void operator()(const frame_grant& what) const {
        out.u32(what.id);
        out.varint(what.offset);
    }
    void operator()(const frame_piece& what) const {
        out.u32(what.id);
        out.varint(what.offset);
        out.raw(what.content);
    }
    void operator()(const frame_cancel& what) const { out.u32(what.id); }
    void operator()(const line_probe& what) const {
        out.u8(static_cast<std::uint8_t>((what.has_backlog ? 1U : 0U) | (what.is_fast ? 2U : 0U)));
    }
    void operator()(const line_receipt& what) const { out.u32(what.clock_us); }
    void operator()(const line_rate& what) const { out.varint(what.bytes_per_s); }
    void operator()(const line_priority& what) const { out.text(what.area); }
};

frame_name read_frame_name(byte_reader& in) {
    std::uint64_t hash = in.u64();
    std::uint64_t size = in.varint();
    if (size == 0 || size > limits::frame_bytes_max) in.reject("invalid size of a frame");
    return {hash, static_cast<std::size_t>(size)};
}

line_probe read_line_probe(byte_reader& in) {
    std::uint8_t flags = in.u8();
    return {(flags & 1U) != 0, (flags & 2U) != 0};
}

line_rate read_line_rate(byte_reader& in) {
    line_rate out{in.varint()};
    if (out.bytes_per_s < limits::rate_bytes_per_s_min) in.reject("the rate is too low");
    return out;
}

} // namespace

frame_name frame_name::of(std::span<const shared_bytes> body) {
    std::unique_ptr<XXH3_state_t, XXH_errorcode (*)(XXH3_state_t*)> state(XXH3_createState(),
                                                                          XXH3_freeState);
    WEFT_CHECK(state != nullptr);
    XXH3_64bits_reset(state.get());
    std::size_t size = 0;
    for (const shared_bytes& part : body) {
        XXH3_64bits_update(state.get(), part.view.data(), part.view.size());
        size += part.view.size();
    }
    return {XXH3_64bits_digest(state.get()), size};
}

bool is_piece_frame(byte_view body) { return !body.empty() && body.front() == piece_mark; }

// The second byte is the frame's place in piece_frame.
bytes encode_piece_frame(const piece_frame& what) {
    byte_writer out;
    out.u8(std::to_integer<std::uint8_t>(piece_mark));
    out.u8(static_cast<std::uint8_t>(what.index()));
    std::visit(piece_frame_writer{out}, what);
    return out.take();
}

result<piece_frame> decode_piece_frame(byte_view body) {
    byte_reader in(body);
    if (std::byte{in.u8()} != piece_mark) in.reject("invalid first byte");
    piece_frame out;
    switch (in.u8()) {
        case 1: out = frame_begin{read_frame_name(in), in.u8() != 0}; break;
        case 2: out = frame_grant{in.u32(), in.varint()}; break;
        case 3: out = frame_piece{in.u32(), in.varint(), in.raw(in.left())}; break;
        case 4: out = frame_cancel{in.u32()}; break;
        case 5: out = read_line_probe(in); break;
        case 6: out = line_receipt{in.u32()}; break;
        case 7: out = read_line_rate(in); break;
        case 8: out = line_priority{std::string(in.text(limits::name_bytes_max))}; break;
        default: break;
    }
    if (!in.good()) return fail(errc::bad_message, "a frame about pieces: " + in.problem());
    return out;
}

} // namespace weft
