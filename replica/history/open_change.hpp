#pragma once
#include "replica/history/pending_operations.hpp"
#include "replica/state/admission.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/undo_log.hpp"
#include "replica/types/subscription.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace weft {

// Own changes that are not in the log yet: a run that gathers them until it is sealed, and the change that is
// open at its end.
//
//   operations   are written into the run at once, each with the next op counter. The state holds those that
//                were applied; the others are pending, also when their change has ended
//   undo         takes back what the state holds of the open change
//   causes       a change states what was applied of other origins since the change before it
class open_change {
public:
    // A change, or one that is under way: op counters [first, end).
    struct made {
        dot first; // equal to end if the change holds no operation
        std::uint64_t end = 0;
        hlc stamp;
    };

    // The changes and runs of a device are smaller, so that members admit them.
    explicit open_change(bool of_device = false);

    // Before the first change of a replica id. `dependencies` are those of its newest change.
    void start(replica_id self, std::uint64_t next_counter, version_vector dependencies);

    // With `lists` the change keeps a list of what it does, for subscribers.
    void begin(hlc stamp, const version_vector& applied, bool lists);
    [[nodiscard]] bool is_open() const { return open_; }
    [[nodiscard]] const undo_log& undo() const { return undo_; }
    [[nodiscard]] made so_far() const { return {{self_, first_}, next_counter_, stamp_}; }
    // over_limit if the change cannot take that operation.
    [[nodiscard]] result<void> has_room(const operation& op) const;
    // The same for an operation that is applied next.
    [[nodiscard]] result<void> make_room_for(const operation& op);
    // Whether it can surely take so many operations, which remove nothing, and have `size` bytes in the run.
    [[nodiscard]] bool has_room(std::size_t operations, std::size_t size) const {
        return run_.change_operations() + operations <= most_.change_operations &&
               run_.change_bytes() + size < most_.change_bytes;
    }
    // No other change comes into the run of the open one.
    void end_run_with_change() { ends_run_ = true; }
    // The operations that the open change has so far do not count for `has_room`.
    void exempt_operations() { exempt_until_ = next_counter_; }
    // Writes an operation that needs no read. The state holds it after `apply_pending`.
    void add_pending(operation&& op);
    // The last operation is a pending write that is to carry the moment of its key. Looking the moment up is
    // put off until `carry`, because often the caller sets a new one next.
    void carry_later() { owes_moment_ = true; }
    // To be called before the next operation, before pending ones are applied, and before the change ends.
    void carry(const keyspace& state) {
        if (owes_moment_) look_up_moment(state);
    }
    // Lets the last operation set the expiry of its key. False, with nothing done, unless it is pending, of
    // the open change, and writes a value at that key.
    [[nodiscard]] bool set_moment(std::string_view key, std::int64_t moment_ms);
    [[nodiscard]] const pending_operations& pending() const { return pending_; }
    // Writes an operation and applies it. Nothing may be pending.
    contested apply(const operation& op, keyspace& state, const version_vector& applied);
    // The same for all operations of a new record, if keyspace::build takes them. Gives its steps.
    [[nodiscard]] std::vector<built_step> build(std::span<const operation> all, keyspace& state);
    [[nodiscard]] bool has_pending() const { return pending_.size() > 0; }
    // At least as much as the state grows by what is pending.
    [[nodiscard]] std::uint64_t pending_state_bytes() const;
    // Applies the pending operations. `each` gets every operation after it was applied, with its dot, its
    // stamp, and where it may have caused a conflict. `ended` gets the stamp of each ended change after that
    // change's last operation. With `at_end` the open change is ending, so no undo steps are kept. `readers`
    // is as in keyspace::series.
    template <class Each, class Ended>
    void apply_pending(keyspace& state, const version_vector& applied, bool at_end,
                       read_gate* readers, Each each, Ended ended);
    // Whether the change may end while its operations are pending: none was applied, nobody is told of them,
    // and they are few.
    [[nodiscard]] bool may_end_pending() const;
    // Notes in the list what an operation did to its key.
    void note_key(dot at, const contested& where) {
        if (list_.empty() || at.counter < first_) return;
        object_change& entry = list_[listed_at_[at.counter - first_]];
        if (where.key_came_or_went()) (where.came ? entry.key_came : entry.key_went) = true;
        entry.may_change_list = where.in_list || where.object;
    }
    // Ends the change, and returns its list for subscribers. Nothing may be pending, unless
    // may_end_pending().
    [[nodiscard]] std::vector<object_change> end(keyspace& state);
    void roll_back(keyspace& state);

    // The op counter of the next operation.
    [[nodiscard]] std::uint64_t next_counter() const { return next_counter_; }
    // Whether every change that ended is in a sealed run.
    [[nodiscard]] bool is_sealed() const { return run_.empty(); }
    [[nodiscard]] bool is_full() const; // the run is to be sealed
    [[nodiscard]] std::size_t run_bytes() const { return run_.body_bytes(); }
    [[nodiscard]] const run_encoder& run() const { return run_; }
    void join(joint_part with) { run_.join(with); } // as in run_encoder
    [[nodiscard]] bytes seal(run_hash previous, const incarnation& who, codec wanted);
    // The dependencies of the newest change.
    [[nodiscard]] const version_vector& dependencies() const { return dependencies_; }

    // `sealed` is the op counter of the newest own operation in a sealed run.
    void check_invariants(std::uint64_t sealed) const;

private:
    void list(const operation& op);
    void look_up_moment(const keyspace& state);

    struct size_limits {
        std::uint64_t change_operations = 0;
        std::size_t change_bytes = 0;
        std::uint64_t run_operations = 0;
    };

    const bool of_device_;
    const size_limits most_;
    remove_count removes_; // on a device, in the open change
    bool ends_run_ = false;

    replica_id self_{};
    run_encoder run_;
    std::uint64_t run_first_ = 1;
    std::uint64_t next_counter_ = 1;
    version_vector dependencies_;

    bool open_ = false;
    std::uint64_t first_ = 0;
    hlc stamp_;
    // The dependencies of the previous change, if the open change added to them.
    std::optional<version_vector> dependencies_before_;
    pending_operations pending_;
    bool takes_moment_ = false;      // as in set_moment
    std::uint64_t exempt_until_ = 0; // an op counter
    bool owes_moment_ = false;
    undo_log undo_;
    bool lists_ = false;
    std::vector<std::size_t> listed_at_; // of each operation, in the list
    std::vector<object_change> list_;
};

template <class Each, class Ended>
void open_change::apply_pending(keyspace& state, const version_vector& applied, bool at_end,
                                read_gate* readers, Each each, Ended ended) {
    std::span<operation> all = pending_.read_from(run_);
    dot at{self_, next_counter_ - all.size()};
    keyspace::series left(state, all, readers);
    auto apply_some = [&](std::size_t count, hlc stamp, undo_log* undo) {
        if (undo == nullptr) left.build_records(count);
        for (; count > 0; --count, ++at.counter) {
            const operation& op = left.next();
            each(op, at, stamp, left.take(at, stamp, applied, undo));
        }
    };
    std::size_t done = 0;
    for (const auto& change : pending_.ended()) {
        apply_some(change.end - std::exchange(done, change.end), change.stamp, nullptr);
        left.end_change();
        ended(change.stamp);
    }
    apply_some(all.size() - done, stamp_, at_end ? nullptr : &undo_);
    pending_.clear();
    takes_moment_ = false;
}

} // namespace weft
