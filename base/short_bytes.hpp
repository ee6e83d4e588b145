#pragma once
#include "base/bytes.hpp"
#include "base/check.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <utility>

namespace weft {

// Bytes that do not change. The object takes 15 bytes at any address, so that it fits into gaps beside
// others. Up to 14 bytes lie inside it; more lie on the heap, where all copies share them.
//
//   cost    copy and move: O(1); a copy of lent ones: its content
//   threads each object belongs to one thread at a time; copies are independent
class short_bytes {
public:
    static constexpr bool trivially_relocatable = true; // see ordered_map
    static constexpr std::size_t inside_max = 14;       // bytes that need no allocation
    // More bytes than this cost more to copy than to share.
    static constexpr std::size_t copied_max = 512;

    short_bytes() = default;
    // Copies `content`.
    explicit short_bytes(byte_view content) { hold(content); }
    // Bytes that lie elsewhere, and must do so as long as this object and whatever it was moved to. Copies
    // have their own.
    [[nodiscard, gnu::always_inline]] static short_bytes lent(byte_view content) {
        if (content.size() <= inside_max) return short_bytes(content);
        short_bytes out;
        out.size_ = elsewhere;
        out.refer_to(content.data(), content.size());
        return out;
    }

    short_bytes(const short_bytes& other) : size_(other.size_) {
        if (size_ == elsewhere) {
            hold(other.view());
            return;
        }
        copy_store(other);
        if (size_ == on_heap) shared()->owners.fetch_add(1, std::memory_order_relaxed);
    }
    short_bytes(short_bytes&& other) noexcept : size_(std::exchange(other.size_, std::uint8_t{0})) {
        copy_store(other);
    }
    short_bytes& operator=(const short_bytes& other) { return *this = short_bytes(other); }
    short_bytes& operator=(short_bytes&& other) noexcept {
        if (this == &other) return *this;
        if (size_ == on_heap) release();
        copy_store(other);
        size_ = std::exchange(other.size_, std::uint8_t{0});
        return *this;
    }
    ~short_bytes() {
        if (size_ == on_heap) release();
    }

    // Becomes `from`, in the memory that it has already where that fits and nobody shares it: what is written
    // over again and again asks for none. Of lent bytes it takes a copy.
    void take(short_bytes&& from);

    // Whether the bytes are borrowed: see `lent`.
    [[nodiscard]] bool is_lent() const { return size_ == elsewhere; }
    [[nodiscard]] byte_view view() const { // lives as long as this object
        if (size_ <= inside_max) return {store_, size_};
        const auto* first = size_ == on_heap ? reinterpret_cast<const std::byte*>(shared() + 1)
                                             : load<const std::byte*>(pointer_at);
        return {first, load<std::uint32_t>()};
    }
    // What was given as the bytes of a T that fits inside.
    template <class T>
    [[nodiscard]] T load(std::size_t at = 0) const {
        T out;
        // NOLINTNEXTLINE(bugprone-sizeof-expression): T may be a pointer
        std::memcpy(static_cast<void*>(&out), store_ + at, sizeof out);
        return out;
    }

    // Brings the content into the cache, if it is on the heap: of a long one the beginning, the rest follows.
    // Call it for many values in a short loop. It reads, because processors drop prefetches when many wait.
    [[gnu::always_inline]] void fetch() const {
        if (size_ != on_heap) return;
        const auto* content = reinterpret_cast<const volatile unsigned char*>(shared() + 1);
        std::size_t last = std::min<std::size_t>(load<std::uint32_t>(), 128) - 1;
        (void)(content[0] + content[last / 2] + content[last]);
    }

private:
    static constexpr std::uint8_t on_heap = 0xFF;
    static constexpr std::uint8_t elsewhere = 0xFE; // and not its own

    struct heap_part { // the content follows
        std::atomic<std::uint32_t> owners{1};
    };
    // What lies outside: store_ holds the content's size, and at its end a pointer. So the pointer is aligned
    // where this object ends at an address that is: leak detectors find no other pointers.
    static constexpr std::size_t pointer_at = inside_max - sizeof(void*);
    void refer_to(const void* where, std::size_t size) {
        WEFT_CHECK(size <= UINT32_MAX);
        auto short_size = static_cast<std::uint32_t>(size);
        std::memcpy(store_, &short_size, sizeof short_size);
        std::memcpy(store_ + pointer_at, static_cast<const void*>(&where), sizeof where);
    }
    // In the pieces that `refer_to` writes. One memcpy would read across them, and a read that spans several
    // recent writes has to wait until these have reached the cache.
    void copy_store(const short_bytes& from) {
        auto size = from.load<std::uint32_t>();
        auto between = from.load<std::array<std::byte, pointer_at - sizeof size>>(sizeof size);
        auto pointer = from.load<std::uintptr_t>(pointer_at);
        std::memcpy(store_, &size, sizeof size);
        std::memcpy(store_ + sizeof size, between.data(), between.size());
        std::memcpy(store_ + pointer_at, &pointer, sizeof pointer);
    }
    void hold(byte_view content) {
        if (content.size() > inside_max) return hold_outside(content);
        size_ = static_cast<std::uint8_t>(content.size());
        if (!content.empty()) std::memcpy(store_, content.data(), content.size());
    }
    void hold_outside(byte_view content);
    void release();
    [[nodiscard]] heap_part* shared() const { return load<heap_part*>(pointer_at); }

    std::uint8_t size_ = 0;
    std::byte store_[inside_max] = {}; // or where it is outside, and its size
};
static_assert(sizeof(short_bytes) == 15 && alignof(short_bytes) == 1);

} // namespace weft
