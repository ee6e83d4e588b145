#pragma once
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace weft {

// Decompresses a gzip stream piece by piece. It may have several members, and zeros as padding after the
// last.
class gzip_text {
public:
    enum class outcome : std::uint8_t { good, damaged, too_large };

    gzip_text();
    gzip_text(const gzip_text&) = delete;
    gzip_text& operator=(const gzip_text&) = delete;
    ~gzip_text();

    // Appends what `packed` stands for. too_large: `text` would have more than `bytes_max`. At most 64 KiB
    // are unpacked beyond that.
    [[nodiscard]] outcome put(std::string_view packed, std::string& text, std::size_t bytes_max);
    // Whether all members that came are whole.
    [[nodiscard]] bool finished() const;

private:
    struct state;
    std::unique_ptr<state> state_;
};

} // namespace weft
