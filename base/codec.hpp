#pragma once
#include "base/bytes.hpp"
#include "base/result.hpp" // IWYU pragma: export (whoever decodes answers a result)
#include "base/reused.hpp"

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace weft {

// Converts between the machine's byte order and little-endian, in either direction.
template <std::unsigned_integral Number>
[[nodiscard]] Number little_endian(Number number) {
    if constexpr (std::endian::native == std::endian::little) {
        return number;
    } else {
        return sizeof(Number) == 4 ? __builtin_bswap32(number) : __builtin_bswap64(number);
    }
}

// Read and write a little-endian number, for headers of a fixed size. The caller makes sure that four bytes
// are there.
[[nodiscard]] inline std::uint32_t load_u32(const std::byte* from) {
    std::uint32_t number = 0;
    std::memcpy(&number, from, sizeof number);
    return little_endian(number);
}
// Writes four bytes, as load_u32 reads them.
inline void store_u32(std::byte* to, std::uint32_t number) {
    number = little_endian(number);
    std::memcpy(to, &number, sizeof number);
}

// Appends weft's own binary encoding: fixed integers little-endian, varints LEB128, signed numbers
// zigzag, strings as varint length and bytes.
class byte_writer {
public:
    // `u8`, `u32` and `u64` append a number of fixed size.
    [[gnu::always_inline]] void u8(std::uint8_t number) {
        const auto one = static_cast<std::byte>(number);
        out_.push_back(one);
    }
    void u32(std::uint32_t number);
    void u64(std::uint64_t number);
    // Appends 1 to 10 bytes, seven bits in each.
    void varint(std::uint64_t number) {
        if (number < 0x80) {
            u8(static_cast<std::uint8_t>(number));
        } else {
            long_varint(number);
        }
    }
    void zigzag(std::int64_t number); // a varint that is short for small numbers of either sign
    void raw(byte_view data);         // without a length
    void text(std::string_view data); // its length as a varint, then its bytes

    [[nodiscard]] std::size_t size() const { return out_.size(); }
    // What was written so far. The next write invalidates the view.
    [[nodiscard]] byte_view view() const { return out_; }
    // Replaces two of these bytes by the low 16 bits of a number.
    void set_u16(std::size_t at, std::size_t number) {
        out_[at] = static_cast<std::byte>(number);
        out_[at + 1] = static_cast<std::byte>(number >> 8U);
    }
    void zeros(std::size_t count) { out_.resize(out_.size() + count); } // appends them
    // Moves the bytes out, and leaves the writer empty.
    [[nodiscard]] bytes take() { return std::move(out_); }
    void shrink_to(std::size_t size) { out_.resize(size); } // rolls back to an earlier size
    void clear() { out_.clear(); }
    // As `clear`, but a large buffer is freed.
    void clear_for_reuse() { empty_for_reuse(out_); }
    // Makes room for `size` bytes in all.
    void reserve(std::size_t size) { out_.reserve(size); }

private:
    void long_varint(std::uint64_t number);

    bytes out_;
};

// Reads what byte_writer writes. It remembers the first error, and from then on gives zeros and empty views.
// So a decoder of many fields checks once, at the end. It borrows `data`, and never reads outside it.
class byte_reader {
public:
    explicit byte_reader(byte_view data) : data_(data) {}

    // `u8`, `u32`, `u64` and `zigzag` read what the writer's functions of these names append.
    [[nodiscard]] std::uint8_t u8() {
        if (at_ == data_.size()) { // also after an error
            (void)raw(1);
            return 0;
        }
        return std::to_integer<std::uint8_t>(data_[at_++]);
    }
    [[nodiscard]] std::uint32_t u32() { return fixed<std::uint32_t>(); }
    [[nodiscard]] std::uint64_t u64() { return fixed<std::uint64_t>(); }
    [[nodiscard]] std::uint64_t varint() { // at most 10 bytes, shortest form only
        if (at_ < data_.size() && data_[at_] < std::byte{0x80})
            return std::to_integer<std::uint64_t>(data_[at_++]);
        return long_varint();
    }
    [[nodiscard]] std::int64_t zigzag();
    // The next `size` bytes, as a view into the data. It is an error if fewer are left.
    [[nodiscard]] byte_view raw(std::uint64_t size) {
        if (size > left()) { // also after an error
            reject("ends inside a field");
            return {};
        }
        byte_view out = data_.subspan(at_, static_cast<std::size_t>(size));
        at_ += out.size();
        return out;
    }
    // A view into the data. It is an error if the text is longer than `bytes_max`, or is not UTF-8.
    [[nodiscard]] std::string_view text(std::size_t bytes_max);
    // Reads a count of things that take at least `bytes_each` bytes each. It is an error if so many cannot
    // fit into the rest of the data.
    [[nodiscard]] std::size_t count(std::size_t bytes_each);

    // Records a decoding error at the current place, unless there is one already.
    void reject(std::string_view why);

    [[nodiscard]] bool good() const { return why_.empty(); }          // no error so far
    [[nodiscard]] bool at_end() const { return at_ == data_.size(); } // also true after an error
    // The number of bytes that were read.
    [[nodiscard]] std::size_t position() const { return at_; }
    // The number of bytes that were not read yet.
    [[nodiscard]] std::size_t left() const { return data_.size() - at_; }
    // Why and at which byte; only meaningful if not good().
    [[nodiscard]] std::string problem() const;

private:
    template <class Number>
    [[nodiscard]] Number fixed() {
        Number number{};
        if (left() < sizeof number) {
            (void)raw(sizeof number);
            return number;
        }
        std::memcpy(&number, data_.data() + at_, sizeof number);
        at_ += sizeof number;
        return little_endian(number);
    }
    [[nodiscard]] std::uint64_t long_varint();

    byte_view data_;
    std::size_t at_ = 0;
    std::size_t failed_at_ = 0;
    std::string_view why_;
};

} // namespace weft
