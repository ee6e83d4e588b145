#pragma once
#include "base/descriptors.hpp"

#include <memory>
#include <typeinfo>
#include <vector>

// What the application owns. A handle is a number that is never used again, so a freed one is recognised.
// A call shares the object, so another thread may free the handle meanwhile.
namespace weft::c {

class owned {
public:
    virtual ~owned() = default;
    virtual void on_free() {}
    // Whether it has no threads, locks or descriptors, so that a forked child may use it.
    [[nodiscard]] virtual bool is_plain_data() const { return false; }

    const home_process home;
};

// Gives a new handle; for a value, which the application reads, its `address`.
[[nodiscard]] void* hand_out(std::shared_ptr<owned> what, void* address = nullptr);

[[nodiscard]] std::shared_ptr<owned> find_owned(const void* handle, const std::type_info& type,
                                                const char* noun);
template <class T>
[[nodiscard]] std::shared_ptr<T> find(const void* handle) {
    return std::static_pointer_cast<T>(find_owned(handle, typeid(T), T::noun));
}

// Keeps what this thread frees until its own end. For transactions and resolvers: ending a queue or a
// replica takes locks.
class later_frees {
public:
    later_frees();
    ~later_frees();
    later_frees(const later_frees&) = delete;
    later_frees& operator=(const later_frees&) = delete;

    std::vector<std::shared_ptr<owned>> kept;

private:
    later_frees* outer_;
};

} // namespace weft::c
