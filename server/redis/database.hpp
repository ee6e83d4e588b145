#pragma once
#include "replica/api/replica.hpp"
#include "server/redis/reply_writer.hpp"

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace weft {

enum class redis_type : std::uint8_t { none, string, hash, set, zset, list };
[[nodiscard]] std::string_view to_string(redis_type type);
// The type of Redis that is nearest to a type of weft.
[[nodiscard]] redis_type redis_type_of(type_id type);

// Thrown when weft refuses a write. The transaction has failed then.
struct refused_write {
    error why;
};
// The error as a client of Redis gets it.
[[nodiscard]] std::string redis_error_text(const error& why);

// A key, or a key and a name below it.
class redis_path {
public:
    redis_path(std::string_view key) : names_{key}, size_(1) {}
    redis_path(std::string_view key, std::string_view below) : names_{key, below}, size_(2) {}
    operator std::span<const std::string_view>() const { return {names_.data(), size_}; }

private:
    std::array<std::string_view, 2> names_;
    std::size_t size_;
};

// One area as the commands of Redis see it: in a transaction, in a read under its lock, or in a frozen state.
// Keys and fields are escaped already. A write invalidates all pointers and references that earlier calls
// gave.
class redis_database {
public:
    // Without `change` nothing may be written.
    redis_database(const replica& locked, transaction* change) : area_(&locked), change_(change) {}
    redis_database(const frozen_state& state, std::int64_t now_ms);

    // While `defers` holds, reads need not show the values and elements that were written, until `catch_up`.
    // The engine then applies these writes together at the end, and keeps nothing to undo them.
    void defer_writes(bool defers) { defers_ = defers; }
    void catch_up() {
        if (std::exchange(is_behind_, false)) state_.reset();
    }

    [[nodiscard]] const state_view& state() { return state_ ? *state_ : read_state(); }
    [[nodiscard]] const map_store& root_of(std::string_view key) {
        return state().objects.root_of(key);
    }
    [[nodiscard]] std::int64_t now_ms() { return state().now_ms; }
    [[nodiscard]] std::int64_t latest_now_ms() { return state().latest_now_ms; }
    [[nodiscard]] std::size_t size(); // of users' objects

    // The object of a key, of any type; null if there is none.
    [[nodiscard]] const child_entry* find(std::string_view key,
                                          redis_type likely = redis_type::string);
    // Throws WRONGTYPE for an object of another type. A set is one that Redis can write.
    [[nodiscard]] const child_entry* find_as(std::string_view key, redis_type wanted);
    // The value of a string, or of a field of `hash`. An object that holds several values reads as JSON. The
    // result lies in the state, or in `made`.
    [[nodiscard]] const value& content(const child_entry& string, value& made);
    [[nodiscard]] const value& content(const child_entry& hash, const child_entry& field,
                                       value& made);
    // Writes a string and its expiry, as one operation where all members read that.
    void put_expiring(std::string_view key, value content, std::int64_t moment_ms);
    [[nodiscard]] std::int64_t moment_of(std::string_view key) {
        return state().objects.moment_of(key);
    }

    void apply(redis_path where, type_id type, action what, value argument = {},
               std::int64_t amount = 0);
    // Makes the place a register with that value. `there` is what was found at the place.
    void put(redis_path where, const child_entry* there, value content);
    // Adds `by` to the number `now`, which `there` holds. It is written as an increment, so that it adds up
    // with those of other members.
    void add(redis_path where, const child_entry* there, std::int64_t now, std::int64_t by);
    // The same for a fraction: the place holds `sum` afterwards.
    void raise(redis_path where, const child_entry* there, double now, double sum);
    // Removes all objects of a key and its expiry, also if they have expired. False if a client could have
    // read none of them.
    bool remove(std::string_view key);
    // Call it after elements were removed. If the key is empty now, it loses its expiry.
    void tidy(std::string_view key);
    void expire_at(std::string_view key, std::int64_t moment_ms); // never_ms: it stays

    // Whether this member has made all changes of the area.
    [[nodiscard]] bool is_only_writer() const;
    [[nodiscard]] transaction& change();
    // Throws refused_write.
    void must(const result<void>& done);

private:
    [[nodiscard]] const state_view& read_state();
    [[nodiscard]] const value& content_at(const map_store& around, const child_entry& one,
                                          redis_path where, value& made);
    [[nodiscard]] std::optional<double> number_at(redis_path where);

    const replica* area_ = nullptr;
    transaction* change_ = nullptr;
    std::optional<state_view> state_; // nothing while writes may be pending, except deferred ones
    bool defers_ = false;
    bool is_behind_ = false; // `state_` may lack deferred writes
};

// Throw the errors of Redis.
[[noreturn]] void refuse_type();
void check_value_size(std::size_t size);

} // namespace weft
