#include "replica/api/store_access.hpp"

#include "replica/state/object_path.hpp"

namespace weft {
namespace {

class gone_store final : public store_access {
    result<void> write(operation&& /*op*/) override { return refuse(); }
    result<void> together(const std::function<result<void>(store_access&)>& /*what*/) override {
        return refuse();
    }
    result<void> read(const std::function<void(const state_view&)>& /*visitor*/) const override {
        return refuse();
    }
    static result<void> refuse() {
        return fail(errc::closed, "this handle outlived its replica or transaction");
    }
};

} // namespace

store_access& access_ref::gone() {
    static auto& nothing = *new gone_store;
    return nothing;
}

result<void> view_access::write(operation&& op) {
    return fail(errc::nested_transaction,
                "a write to " + shown(op.path) + " inside a read: write after it");
}

result<void> view_access::together(const std::function<result<void>(store_access&)>& /*what*/) {
    return fail(errc::nested_transaction, "a transaction inside a read: begin it after that");
}

} // namespace weft
