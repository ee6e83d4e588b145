#pragma once
#include <atomic>
#include <utility>

namespace weft {

// Owns a node of a tree together with other pointers to it. The node counts them in its atomic `owners`, and
// the last one calls its `destroy`.
template <class Node>
class counted_pointer {
public:
    counted_pointer() = default;
    explicit counted_pointer(Node* with_one_owner) : to_(with_one_owner) {}
    counted_pointer(const counted_pointer& other) noexcept : to_(other.to_) {
        if (to_ != nullptr) to_->owners.fetch_add(1, std::memory_order_relaxed);
    }
    counted_pointer(counted_pointer&& other) noexcept : to_(std::exchange(other.to_, nullptr)) {}
    counted_pointer& operator=(counted_pointer other) noexcept {
        std::swap(to_, other.to_);
        return *this;
    }
    ~counted_pointer() {
        if (to_ != nullptr && to_->owners.fetch_sub(1, std::memory_order_acq_rel) == 1)
            to_->destroy();
    }
    explicit operator bool() const { return to_ != nullptr; }
    Node* operator->() const { return to_; }
    Node* get() const { return to_; }
    // Acquire: what the last other owner read, it read before we write.
    [[nodiscard]] bool shared() const { return to_->owners.load(std::memory_order_acquire) != 1; }

private:
    Node* to_ = nullptr;
};

} // namespace weft
