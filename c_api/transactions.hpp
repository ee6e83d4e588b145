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

class member;
// The function that the application gives to weft_transact.
struct transaction_body {
    weft_code (*function)(weft_replica*, void*);
    void* context;
    weft_code returned = WEFT_OK; // if that has rolled the transaction back

    // Calls it, with `t` as this thread's transaction. Throws if the transaction is to roll back.
    void run(const member& of, weft_replica* replica, transaction& t);
    // What the C function returns, if its own work has ended with `own`.
    [[nodiscard]] weft_code outcome(weft_code own) const {
        return returned != WEFT_OK ? returned : own;
    }
};

// Hands out a change of one area, unless `out` is null. An empty one stands for the last change there.
void give_change(replica& in, commit made, weft_change** out);

struct change_handle final : owned {
    static constexpr const char* noun = "change";
    commit made;
};
[[nodiscard]] ack_level ack_of(const char* text);

} // namespace weft::c
