#pragma once
#include "transport/link.hpp"

#include <array>
#include <memory>

namespace weft {

// Whether a frame body is a part of a compressed stream, and no message.
[[nodiscard]] bool is_packed_frame(byte_view body);

// A link that can compress across its frames: docs/internals/protocol.md, "Quiet links". It always reads such
// frames, and takes no memory for that before the first one. Loop thread only.
class packed_link final : public link {
public:
    explicit packed_link(std::unique_ptr<link> wire);
    ~packed_link() override;

    // What the other end may have, too. A stream can refer to it without sending it.
    using dictionaries = std::array<bytes, 2>;
    void know(dictionaries known) { known_ = std::move(known); }
    // Compresses from now on. It uses dictionary n if `shared` has bit n, or if the other end has used it.
    void begin_packing(std::uint8_t shared);
    // The bytes of the frames on the wire, in both directions, since the last call.
    [[nodiscard]] std::uint64_t take_used_bytes();

    void start(link_handlers handlers) override;
    void send(bytes body) override;
    void send_parts(std::vector<shared_bytes> parts) override;
    [[nodiscard]] std::size_t queued_bytes() const override { return wire_->queued_bytes(); }
    [[nodiscard]] std::uint64_t taken_bytes() const override; // as if nothing were compressed
    void close() override { wire_->close(); }
    void close_with(bytes last) override { wire_->close_with(std::move(last)); }
    [[nodiscard]] std::string peer() const override { return wire_->peer(); }
    [[nodiscard]] std::optional<std::vector<std::string>> certified() const override {
        return wire_->certified();
    }

private:
    class stream;
    [[nodiscard]] bytes dictionary(std::uint8_t which) const;
    [[nodiscard]] bytes pack(bytes body);
    [[nodiscard]] std::optional<bytes> unpack(bytes body);

    std::unique_ptr<link> wire_;
    dictionaries known_;
    std::uint8_t shared_ = 0;
    bool packs_ = false;
    std::unique_ptr<stream> out_;
    std::unique_ptr<stream> in_;
    std::int64_t saved_bytes_ = 0;
    std::uint64_t used_bytes_ = 0;
};

} // namespace weft
