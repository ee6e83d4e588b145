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

bool transaction::is_full() const { return core_.data.changes.is_full(); }

void transaction::abort(std::string why) {
    if (!failure_) failure_ = error{errc::aborted, std::move(why)};
}

result<void> transaction::write(operation&& op) {
    if (failure_) return fail(*failure_);
    if (op.what == action::transfer) [[unlikely]] {
        if (auto known = check_taker(op); !known) return fail(*(failure_ = known.error()));
    }
    auto done =
        observer_ == nullptr ? core_.apply(std::move(op)) : observer_->write(core_, std::move(op));
    if (!done) failure_ = done.error();
    return done;
}

bool transaction::create(std::string_view key, bool is_document, const field_lister& list) {
    return !failure_ && observer_ == nullptr && core_.data.changes.create(key, is_document, list);
}

// Without areas a member has one id, and may get rights before it has met this one.
result<void> transaction::check_taker(const operation& transfer) const {
    if (transfer.extra == nullptr || (!has_areas_ && part_of_ == nullptr)) return {};
    replica_id to = transfer.extra->to;
    if (to == core_.data.ids.id() || core_.data.history.origins().contains(to)) return {};
    for (const peer_entry& one : core_.links.peers) {
        if (one.id == to) return {};
    }
    return fail(errc::not_found,
                shown(transfer.path) + ": no holder of this area is known as " + to_string(to) +
                    ". A member has another id in each area: give its name instead");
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
    auto done =
        observer_ == nullptr
            ? core_.data.resolutions.resolve(seen, how)
            : fail(errc::wrong_type, "the resolution of a conflict cannot be undone. Make it in a "
                                     "transaction that is not made through the undo_stack");
    if (!done) failure_ = done.error();
    return done;
}

result<void> transaction::note_copies(std::span<const copied_object> all) {
    return together([&](store_access&) { return core_.data.copies.note(all); });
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

void transaction::warn(const char* event, const std::string& subject,
                       const std::string& text) const {
    core_.basics.step.report_rate_limited(severity::warning, event, subject, text);
}

} // namespace weft
