#pragma once
#include "base/check.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

namespace weft {

// A vector whose first `Inside` items need no memory outside, for structures of which a replica has millions.
// Without items inside it takes 16 bytes. Unlike with std::vector, a move may invalidate pointers to items.
// It is not Boost's small_vector, because installed headers must work beside any version of Boost.
template <class T, std::size_t Inside = 0>
class short_vector {
public:
    // NOLINTNEXTLINE(modernize-use-equals-default): a const one could not leave its space uninitialized then
    short_vector() {}
    short_vector(const short_vector& other) {
        reserve(other.size());
        for (const T& one : other) push_back(one);
    }
    short_vector(short_vector&& other) noexcept { take(other); }
    short_vector& operator=(short_vector other) noexcept {
        release();
        take(other);
        return *this;
    }
    ~short_vector() { release(); }

    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool empty() const { return size_ == 0; }
    // The memory that it has outside of itself.
    [[nodiscard]] std::size_t heap_bytes() const { return room_ > Inside ? room_ * sizeof(T) : 0; }
    [[nodiscard]] T* begin() { return items_; }
    [[nodiscard]] T* end() { return items_ + size_; }
    [[nodiscard]] const T* begin() const { return items_; }
    [[nodiscard]] const T* end() const { return items_ + size_; }
    [[nodiscard]] T& operator[](std::size_t at) { return items_[checked(at)]; }
    [[nodiscard]] const T& operator[](std::size_t at) const { return items_[checked(at)]; }
    // The last item; there must be one.
    [[nodiscard]] T& back() { return (*this)[size() - 1]; }
    [[nodiscard]] const T& back() const { return (*this)[size() - 1]; }

    // Adds an item at the end, and gives it.
    T& push_back(T item) {
        if (size_ == room_) reserve(std::max<std::size_t>(2 * size(), 1));
        return *std::construct_at(items_ + size_++, std::move(item));
    }
    // Adds an item in front of position `at`.
    void insert(std::size_t at, T item) {
        push_back(std::move(item));
        T fresh = std::move(back());
        std::move_backward(begin() + checked(at), end() - 1, end());
        items_[at] = std::move(fresh);
    }
    // Removes the item at a position.
    void erase(std::size_t at) {
        std::move(begin() + checked(at) + 1, end(), begin() + at);
        shorten(size() - 1);
    }
    // Keeps only the first `count` items, of which there must be so many.
    void shorten(std::size_t count) {
        WEFT_CHECK(count <= size_);
        std::destroy(begin() + count, end());
        size_ = static_cast<std::uint32_t>(count);
    }

private:
    [[nodiscard]] std::size_t checked(std::size_t at) const {
        WEFT_CHECK(at < size_);
        return at;
    }
    T* inside() { return reinterpret_cast<T*>(&inside_); }
    void reserve(std::size_t room) {
        if (room <= room_) return;
        WEFT_CHECK(room <= UINT32_MAX);
        T* larger = static_cast<T*>(::operator new(room * sizeof(T)));
        const std::uint32_t count = size_;
        std::uninitialized_move(begin(), end(), larger);
        release();
        items_ = larger;
        size_ = count;
        room_ = static_cast<std::uint32_t>(room);
    }
    void release() {
        std::destroy(begin(), end());
        if (room_ > Inside) ::operator delete(items_);
        items_ = inside();
        size_ = 0;
        room_ = Inside;
    }
    // This one must be empty, and own nothing.
    void take(short_vector& other) {
        if (other.room_ > Inside) {
            items_ = std::exchange(other.items_, other.inside());
            size_ = std::exchange(other.size_, 0U);
            room_ = std::exchange(other.room_, static_cast<std::uint32_t>(Inside));
        } else {
            std::uninitialized_move(other.begin(), other.end(), items_);
            size_ = other.size_;
            other.release();
        }
    }

    struct nothing {};
    struct space {
        alignas(T) std::array<std::byte, Inside * sizeof(T)> content;
    };
    T* items_ = inside();
    std::uint32_t size_ = 0;
    std::uint32_t room_ = Inside;
    [[no_unique_address]] std::conditional_t<Inside == 0, nothing, space> inside_;
};

} // namespace weft
