#pragma once
#include "crdt/any_seen.hpp"
#include "crdt/register.hpp"

#include <memory>
#include <span>
#include <vector>

namespace weft {

// What increments add up to. Integers and fractions are added apart, so that integers stay exact.
struct number_sum {
    std::int64_t whole = 0;
    double fraction = 0;

    bool operator==(const number_sum&) const = default;
};

// Consecutive increments of one replica, between two writes that the replica saw.
struct sum_row {
    replica_id replica{};
    std::uint64_t first_op = 0; // names the row
    std::uint64_t last_op = 0;
    hlc at; // of the last increment
    number_sum sum;
    // The newest increment of the row that a write has seen, and the sum up to it.
    std::uint64_t taken_op = 0;
    number_sum taken;

    // Whether it has an increment that no write has seen.
    [[nodiscard]] bool live() const { return last_op > taken_op; }
    bool operator==(const sum_row&) const = default;
};

// One increment of a register, as its writer states it.
struct register_increment {
    number_sum by;
    std::uint64_t first_op = 0; // of the row that goes on; 0 begins a row
    number_sum before;          // the sum of that row
};
// Appends an increment in the form that decode_register_increment reads.
void encode(byte_writer& out, const register_increment& what);
[[nodiscard]] register_increment decode_register_increment(byte_reader& in);
// What a write has seen of these rows: `replica`, `first_op`, `taken_op` and `taken`.
void encode_taken(byte_writer& out, std::span<const sum_row> rows);
// Reads what encode_taken appends. The other fields of the rows stay 0.
[[nodiscard]] std::vector<sum_row> decode_taken(byte_reader& in);

// `number` plus `by`: an integer if both are, else a fraction. Nothing if either is no number, or if the sum
// is no finite number of 64 bits.
[[nodiscard]] std::optional<value> sum_of(const value& number, const value& by);

// A last-writer-wins register that was incremented. Concurrent increments add up, and a write replaces what
// it has seen: values and increments.
//
//   state   the writes, and rows of increments. A row that a write took whole is a tombstone: it tells a join
//           how much was taken, in case the row went on meanwhile. Only the row's replica knows that it did
//           not. So a tombstone goes when that replica begins another row, writes, or says `forget`
//   reads   `shown` has each write that is a number with all increments added: first the integers, then the
//           fractions in the order of the replica ids. Without a write, increments count from 0
//   cost    O(w + r) for w concurrent writes and r rows; 72 bytes a row
class summed_register {
public:
    explicit summed_register(register_store<value> writes = {}, std::vector<sum_row> rows = {});
    summed_register(const summed_register& other);
    summed_register(summed_register&& other) noexcept;
    summed_register& operator=(summed_register other) noexcept;
    ~summed_register();

    // What readers see: the writes, with the increments added.
    [[nodiscard]] const register_store<value>& shown() const { return body_->shown; }
    // The concurrent writes as they were made, without increments.
    [[nodiscard]] const register_store<value>& writes() const { return body_->writes; }
    // Sorted by replica, then by `first_op`. Tombstones are included.
    [[nodiscard]] const std::vector<sum_row>& rows() const { return body_->rows; }
    // Whether readers see a value.
    [[nodiscard]] bool live() const { return any_present(shown()); }
    [[nodiscard]] bool empty() const { return rows().empty() && writes().empty(); }

    // The increment that `replica` makes next. It begins a row, unless the replica has one that no write has
    // seen, and that began at `not_before` or later.
    [[nodiscard]] register_increment increment(replica_id replica, number_sum by,
                                               std::uint64_t not_before = 0) const;
    // The rows that a write of `writer` states as taken. The writer's own rows are left out, because none of
    // them continues after its write.
    [[nodiscard]] std::vector<sum_row> taken_by(replica_id writer) const;

    // Null if there is no such row.
    [[nodiscard]] const sum_row* row(replica_id replica, std::uint64_t first_op) const;

    void put(const sum_row& before); // restores a row, to undo its newest increments
    // Applies an increment that `increment` made at its writer.
    void add(dot fresh, hlc at, const register_increment& what);
    // Notes how much of these rows a write has seen. Rows that are not here are ignored.
    void take(std::span<const sum_row> taken);
    // Applies a write: it replaces the writes that it has seen. Call `take` with its rows first.
    void write(register_store<value>::entry fresh, const any_seen& seen);
    void forget(replica_id replica); // drops the tombstones of that replica
    // Joins the writes and the rows of another state.
    void join(const register_store<value>& their_writes, std::span<const sum_row> their_rows,
              const any_seen& my_seen, const any_seen& their_seen);

    template <class Visit>
    void for_each_dot(Visit visit) const {
        writes().for_each_dot(visit);
        for (const sum_row& r : rows()) {
            if (r.live()) visit(dot{r.replica, r.last_op});
        }
    }

    void encode_to(byte_writer& out) const;
    [[nodiscard]] static summed_register decode_from(byte_reader& in);
    bool operator==(const summed_register& other) const;

private:
    struct body {
        register_store<value> writes;
        std::vector<sum_row> rows; // by replica, then by `first_op`
        register_store<value> shown;
    };
    void settle();

    std::unique_ptr<body> body_;
};

} // namespace weft
