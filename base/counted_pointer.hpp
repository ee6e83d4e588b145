#pragma once
#include <atomic>
#include <utility>

namespace weft {

// A shared pointer whose count lies in the node. `Node` has an atomic member `owners`, which starts at 1, and
// a function `destroy`, which the last pointer calls.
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
    friend bool operator==(const counted_pointer&, const counted_pointer&) = default;
    Node* get() const { return to_; } // does not count as an owner
    // Whether another pointer owns the node, too. If not, the caller may change the node: the acquire orders
    // the reads of earlier owners before the caller's writes.
    [[nodiscard]] bool shared() const { return to_->owners.load(std::memory_order_acquire) != 1; }

private:
    Node* to_ = nullptr;
};

} // namespace weft
