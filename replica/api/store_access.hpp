#pragma once
#include "replica/api/lifetime_token.hpp"
#include "replica/state/conflicts.hpp"
#include "replica/state/object_path.hpp"

#include <functional>
#include <memory>
#include <string_view>
#include <utility>

namespace weft {

// What a handle reads and writes through: a transaction or a replica.
class store_access {
public:
    virtual ~store_access() = default;
    // Checks and applies one operation: in the open transaction, or as a transaction of its own.
    virtual result<void> write(operation&& op) = 0;
    // In place of single writes: makes a flat record, or such a document, under a key that holds nothing. It
    // refuses nothing. It gives false, with nothing done, wherever single writes might fail or do more. Only
    // a transaction creates anything.
    [[nodiscard]] virtual bool create(std::string_view /*key*/, bool /*is_document*/,
                                      const field_lister& /*list*/) {
        return false;
    }
    // Runs `what` as one transaction, or inside the open one. An error of `what` fails that whole
    // transaction.
    virtual result<void> together(const std::function<result<void>(store_access&)>& what) = 0;
    // Handles that `visitor` reads through see the same state.
    virtual result<void> read(const std::function<void(const state_view&)>& visitor) const = 0;
    // The same for a `visitor` that reads only the object `key` and its content. Several threads can do that
    // at once, so `visitor` must not use the replica.
    virtual result<void> read_object(std::string_view /*key*/,
                                     const std::function<void(const state_view&)>& visitor) const {
        return read(visitor);
    }
    // The same for a `visitor` that must run alone, such as one that reads a text or list.
    virtual result<void> read_locked(std::string_view /*key*/,
                                     const std::function<void(const state_view&)>& visitor) const {
        return read(visitor);
    }
    // not_here_yet if the answer depends on a state that has not come.
    [[nodiscard]] virtual result<void> check_known(const object_path& /*where*/) const {
        return {};
    }

    // The transaction has just written these objects anew. If another replica does the same meanwhile, their
    // counters, texts and lists then count once. Only a transaction takes note.
    virtual result<void> note_copies(std::span<const copied_object> /*all*/) { return {}; }

    // As replica::id_of. Only a transaction answers.
    [[nodiscard]] virtual result<replica_id> find_member(std::string_view /*name*/) const {
        return fail(errc::invalid_argument, "a bounded counter cannot be in a map");
    }

    // Reports a warning of the replica, unless the same one was reported shortly before. It must not be
    // called inside a read. A frozen state reports nothing.
    virtual void warn(const char* /*event*/, const std::string& /*subject*/,
                      const std::string& /*text*/) const {}

    // What handles read by: `check_known`, and then `read_object`, or `read_locked` for `read_alone_at`.
    result<void> read_at(const object_path& where,
                         const std::function<void(const state_view&)>& visitor) const {
        auto known = check_known(where);
        return known ? read_object(where.key(), visitor) : known;
    }
    result<void> read_alone_at(const object_path& where,
                               const std::function<void(const state_view&)>& visitor) const {
        auto known = check_known(where);
        return known ? read_locked(where.key(), visitor) : known;
    }
};

// For handles that are used inside the `visitor` of store_access::read_object: they read the same state.
class view_access final : public store_access {
public:
    explicit view_access(const state_view& now) : now_(now) {}

    result<void> write(operation&& op) override;
    result<void> together(const std::function<result<void>(store_access&)>& what) override;
    result<void> read(const std::function<void(const state_view&)>& visitor) const override {
        visitor(now_);
        return {};
    }

private:
    const state_view& now_;
};

// A handle's reference to its store, which it either borrows or keeps alive. If a borrowed store has a
// lifetime_token, a handle that outlives the store gets the error `closed`.
class access_ref {
public:
    access_ref(store_access& borrowed) : to_(&borrowed) {}
    access_ref(store_access& borrowed, const lifetime_token& life)
        : to_(&borrowed), life_(&life.now()), borrowed_in_(*life_) {}
    access_ref(store_access& to, std::shared_ptr<void> kept) : to_(&to), kept_(std::move(kept)) {}

    [[nodiscard]] store_access& operator*() const {
        return life_ == nullptr || *life_ == borrowed_in_ ? *to_ : gone();
    }
    [[nodiscard]] store_access* operator->() const { return &**this; }

private:
    [[nodiscard]] static store_access& gone();

    store_access* to_;
    std::shared_ptr<void> kept_; // what `to_` lies in, if the handle keeps that
    const lifetime_token::counter* life_ = nullptr;
    std::uint64_t borrowed_in_ = 0;
};

} // namespace weft
