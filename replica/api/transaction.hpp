#pragma once
#include "base/result.hpp"
#include "replica/api/document_handle.hpp"   // IWYU pragma: export
#include "replica/api/sequence_handles.hpp"  // IWYU pragma: export
#include "replica/api/sorted_set_handle.hpp" // IWYU pragma: export

#include <map>
#include <optional>
#include <utility>

namespace weft {

class core;
class transaction;
struct node_move;

// The parts of one transaction in several areas.
struct joint_transaction {
    std::map<std::string, transaction*, std::less<>> parts; // by area
};

// Stands between a transaction and its replica, and so sees each operation before it is applied.
class write_observer {
public:
    virtual ~write_observer() = default;
    // Applies the operation to `into`, or refuses it.
    virtual result<void> write(core& into, operation&& op) = 0;
    // A node of a tree is about to be placed, by writes that do not pass `write`. A new one has its content.
    virtual void on_move(core& in, std::string_view key, node_move&& move) = 0;
    // The change has ended, and the replica is still locked.
    virtual void on_commit() = 0;
};

// One atomic change in the making, across any number of objects. Reads see its own writes and one stable
// state. The first write that is refused fails the whole transaction, also if its result is ignored.
// So does a read that finds nothing before the replica has its first state: not_here_yet.
// Lives only inside the function given to `transact`.
class transaction final : public object_scope, private store_access {
public:
    transaction(core& decisions);
    // `life` tells handles when the transaction has ended. It serves one transaction at a time.
    transaction(core& decisions, lifetime_token& life, joint_transaction* part_of = nullptr);
    ~transaction() override;
    transaction(const transaction&) = delete;
    transaction& operator=(const transaction&) = delete;

    // Makes `transact` roll back and fail with `aborted` and this text.
    void abort(std::string why);

    // Settles a conflict as a person decides. The resolution is a write that has seen the conflict's
    // siblings, so it settles the conflict on every replica that gets it. A concurrent write elsewhere stays
    // beside it, as a smaller conflict.
    //   seen      the conflict as it was shown. A type clash is settled by taking one type, a counter by
    //             giving a whole number
    //   outdated        it is not that conflict any more: nothing is done
    //   bound_exceeded  what is chosen lies outside of the rule's bound
    result<void> resolve(const conflict& seen, const resolution& how);

    // As in store_access. weft's own calls that copy an object do this.
    result<void> note_copies(std::span<const copied_object> all) override;

    // The part of this transaction in an area that `transact` was given; the empty name is the common area.
    // Any other name fails the transaction with invalid_argument.
    [[nodiscard]] transaction& area(std::string_view name);

    // As replica::id_of.
    [[nodiscard]] result<replica_id> id_of(std::string_view member) const;

    // While one of these lives, reads are not refused before the first state. It is for
    // reads that only choose how something is written, such as its type, and never whether it is.
    class blind_reads {
    public:
        explicit blind_reads(transaction& of, bool blind = true)
            : of_(of), before_(std::exchange(of.reads_blind_, blind)) {}
        ~blind_reads() { of_.reads_blind_ = before_; }
        blind_reads(const blind_reads&) = delete;
        blind_reads& operator=(const blind_reads&) = delete;

    private:
        transaction& of_;
        bool before_;
    };

    // Whether the packed keys that it has written take all the memory that is left. A write of another key
    // then fails with over_limit. So a loop over many keys ends the transaction here, and begins the next.
    [[nodiscard]] bool is_full() const;

    // The error that will fail this transaction. Nothing while it can still commit.
    [[nodiscard]] const std::optional<error>& failure() const { return failure_; }

private:
    friend class replica; // for `together`
    friend class tree_access;
    friend class tree_editor;
    friend class tree_nodes;
    friend class undo_stack;
    result<void> write(operation&& op) override;
    [[nodiscard]] bool create(std::string_view key, bool is_document,
                              const field_lister& list) override;
    result<void> together(const std::function<result<void>(store_access&)>& what) override;
    result<void> read(const std::function<void(const state_view&)>& visitor) const override;
    [[nodiscard]] result<void> check_known(const object_path& where) const override;
    [[nodiscard]] result<replica_id> find_member(std::string_view name) const override {
        return id_of(name);
    }
    void warn(const char* event, const std::string& subject,
              const std::string& text) const override;
    [[nodiscard]] result<void> check_taker(const operation& transfer) const;

    core& core_;
    lifetime_token* life_ = nullptr;
    joint_transaction* part_of_ = nullptr;
    write_observer* observer_ = nullptr;
    bool reads_blind_ = false;
    bool has_areas_ = false; // the member has
    mutable std::optional<error> failure_;
};

} // namespace weft
