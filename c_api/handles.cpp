#include "c_api/handles.hpp"

#include "base/system/process.hpp"
#include "c_api/calls.hpp"

#include <bit>
#include <mutex>
#include <unordered_map>

namespace weft::c {
namespace {

struct handle_table {
    std::mutex mutex;
    std::unordered_map<const void*, std::shared_ptr<owned>> all;
    std::uintptr_t last = 1; // odd, unlike the address of a value
};

// Never destroyed: a program may exit with open replicas.
handle_table& table() {
    static handle_table* const only = [] {
        call_around_fork([] { table().mutex.lock(); }, [] { table().mutex.unlock(); });
        return new handle_table;
    }();
    return *only;
}

thread_local later_frees* frees_wait = nullptr;

} // namespace

void* hand_out(std::shared_ptr<owned> what, void* address) {
    handle_table& in = table();
    std::lock_guard hold(in.mutex);
    if (address == nullptr) address = std::bit_cast<void*>(in.last += 2);
    in.all.emplace(address, std::move(what));
    return address;
}

std::shared_ptr<owned> find_owned(const void* handle, const std::type_info& type,
                                  const char* noun) {
    handle_table& in = table();
    std::lock_guard hold(in.mutex);
    auto found = in.all.find(handle);
    const owned* there = found == in.all.end() ? nullptr : found->second.get();
    if (there == nullptr || typeid(*there) != type)
        misuse(std::string("the handle of the ") + noun +
               (handle == nullptr  ? " is null"
                : there == nullptr ? " was freed, or is none of weft's"
                                   : " is of another kind"));
    if (there->home.left() && !there->is_plain_data())
        throw error{errc::closed, std::string("this ") + noun +
                                      " belongs to the process before fork(): make a new one"};
    return found->second;
}

later_frees::later_frees() : outer_(std::exchange(frees_wait, this)) {}

later_frees::~later_frees() {
    frees_wait = outer_;
    for (const auto& one : kept) one->on_free();
}

extern "C" weft_code weft_free(const void* what) {
    return guarded([&] {
        if (what == nullptr) return;
        std::unique_lock hold(table().mutex);
        auto found = table().all.find(what);
        if (found == table().all.end())
            misuse("this was freed already, is a part of a value, or is none of weft's");
        if (found->second->home.left()) return; // its threads and locks are the parent's
        std::shared_ptr<owned> gone = std::move(table().all.extract(found).mapped());
        hold.unlock();
        bool is_handle = reinterpret_cast<std::uintptr_t>(what) % 2 == 1;
        if (frees_wait != nullptr && is_handle && !gone->is_plain_data())
            return frees_wait->kept.push_back(std::move(gone));
        gone->on_free();
    });
}

} // namespace weft::c
