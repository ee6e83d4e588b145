#include "replica/api/transaction.hpp"

#include "replica/core.hpp"

namespace weft {

transaction::transaction(core& decisions) : object_scope(*this, {}), core_(decisions) {}

transaction::transaction(core& decisions, lifetime_token& life, joint_transaction* part_of)
    : object_scope(*this, {}), core_(decisions), life_(&life), part_of_(part_of) {
    access_ = access_ref(*this, life);
}

transaction::~transaction() {
    if (life_ != nullptr) life_->renew();
}

// For an unknown name this returns the transaction itself, which has then failed and writes nothing.
transaction& transaction::area(std::string_view name) {
    if (name == core_.basics.options.area) return *this;
    if (part_of_ != nullptr) {
        if (auto found = part_of_->parts.find(name); found != part_of_->parts.end())
            return *found->second;
    }
    if (failure_) return *this;
    failure_ = error{errc::invalid_argument,
                     "area '" + std::string(name) +
                         "' is not one of this transaction: name it first, as in r.transact({\"" +
                         std::string(name) + "\"}, ...)"};
    return *this;
}

void transaction::abort(std::string why) {
    if (!failure_) failure_ = error{errc::aborted, std::move(why)};
}

result<void> transaction::write(operation&& op) {
    if (failure_) return fail(*failure_);
    auto done = core_.apply(std::move(op));
    if (!done) failure_ = done.error();
    return done;
}

// An error of `what` fails the transaction, also if no write was attempted.
result<void> transaction::together(const std::function<result<void>(store_access&)>& what) {
    if (failure_) return fail(*failure_);
    auto done = what(*this);
    if (!done && !failure_) failure_ = done.error();
    return done;
}

result<void> transaction::resolve(const conflict& seen, const resolution& how) {
    if (failure_) return fail(*failure_);
    auto done = core_.data.resolutions.resolve(seen, how);
    if (!done) failure_ = done.error();
    return done;
}

result<replica_id> transaction::id_of(std::string_view member) const {
    return core_.links.peers.replica_of(member);
}

result<void> transaction::read(const std::function<void(const state_view&)>& visitor) const {
    visitor(core_.view());
    return {};
}

result<void> transaction::check_known(const object_path& where) const {
    if (!core_.data.initial_sync.awaits() || reads_blind_) return {};
    object_path::parts path(where);
    // A register that was written here reads the same later. All other types add what the peers have.
    const object* there = core_.state().find(path, {type_kind::lww_register});
    if (there != nullptr && there->summed() == nullptr) return {};
    error why{errc::not_here_yet, "it is not known yet what " + shown(path) +
                                      " holds: " + why_awaited(core_.basics.options)};
    if (!failure_) failure_ = why;
    return fail(why);
}

} // namespace weft
