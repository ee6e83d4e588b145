#pragma once
#include "c_api/handles.hpp"
#include "include/weft/weft.h"
#include "replica/api/replica.hpp"

namespace weft::c {

[[nodiscard]] bool is_in_transaction();
// Throws nested_transaction inside weft_transact or a resolver, where a call could wait for the lock that
// its thread holds.
void check_outside();
template <class T>
[[nodiscard]] std::shared_ptr<T> find_outside(const void* handle) {
    check_outside();
    return find<T>(handle);
}
// The part of this thread's transaction in that area. Null outside of weft_transact.
[[nodiscard]] transaction* open_part(weft_replica* area);

struct change_handle final : owned {
    static constexpr const char* noun = "change";
    commit made;
};
[[nodiscard]] ack_level ack_of(const char* text);

} // namespace weft::c
