#pragma once
#include "server/redis/arguments.hpp"
#include "server/redis/client_state.hpp"
#include "server/redis/database.hpp"

#include <forward_list>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// The release of Redis whose answers these commands give.
inline constexpr const char* redis_version = "7.0.15";

class redis_hub;
struct redis_call;

struct redis_command {
    enum flag : std::uint16_t {
        reads = 1,
        writes = 2,
        whole_node = 4, // not for an access token with a prefix
        before_auth = 8,
        while_subscribed = 16, // in version 2 of the protocol
        at_once = 32,          // not queued behind MULTI
        of_session = 64,       // outside of MULTI redis_session does it by itself
        // With its fewest arguments it writes one key, or one field or element, and reads no other.
        one_key = 128,
        one_element = 256,
    };
    std::string_view name; // in lower case
    int arity;             // the number of arguments with the name; if negative, the minimum
    unsigned flags;
    void (*run)(redis_call&);
    // Where its keys stand, for COMMAND. The last counts from the end if it is negative.
    int first_key = 1;
    int last_key = 1;
    int key_step = 1;

    [[nodiscard]] bool is(unsigned any_of) const { return (flags & any_of) != 0; }
};

// The commands of each group; each has a file of its own.
[[nodiscard]] std::span<const redis_command> connection_commands();
[[nodiscard]] std::span<const redis_command> server_commands();
[[nodiscard]] std::span<const redis_command> key_commands();
[[nodiscard]] std::span<const redis_command> string_commands();
[[nodiscard]] std::span<const redis_command> hash_commands();
[[nodiscard]] std::span<const redis_command> set_commands();
[[nodiscard]] std::span<const redis_command> sorted_set_commands();
[[nodiscard]] std::span<const redis_command> score_range_commands();
[[nodiscard]] std::span<const redis_command> message_commands();
[[nodiscard]] const std::vector<const redis_command*>& all_redis_commands();
// By a name with any capitals; null if there is none.
[[nodiscard]] const redis_command* find_redis_command(std::string_view name);

// A command outside of MULTI that has done nothing throws this, and runs again in a moment.
struct not_just_now {};

// The databases that a command may use, indexed by their numbers. All others are null.
using redis_databases = std::array<redis_database*, redis_bounds::databases>;

// One command while it runs. A function with a parameter `at` reads the argument at that index, and throws
// the Redis error if it is invalid.
struct redis_call {
    const redis_command& command;
    std::span<const std::string_view> args; // the first is the command's name
    redis_reply_writer& out;
    redis_client& client;
    redis_hub& hub;
    const redis_databases& databases;
    bool may_move_aside = false;                 // see `reads`
    std::forward_list<std::string> escapes = {}; // of names
    std::size_t gathered_bytes = 0;              // see `gathers`

    [[nodiscard]] redis_database& db() const {
        return *databases.at(static_cast<std::size_t>(client.database));
    }
    [[nodiscard]] std::size_t size() const { return args.size(); }
    [[nodiscard]] bool is(std::size_t at, std::string_view lower) const {
        return is_keyword(args[at], lower);
    }

    // These give escaped names, which live as long as this call. `key` refuses a key that the client's access
    // token does not allow.
    [[nodiscard]] std::string_view key(std::size_t at);
    [[nodiscard]] std::vector<std::string_view> keys(std::size_t first, std::size_t end,
                                                     std::size_t step = 1);
    [[nodiscard]] std::string_view field(std::size_t at);
    [[nodiscard]] std::string_view member(std::size_t at); // of a sorted set, with its mark
    [[nodiscard]] value content(std::size_t at) const;

    [[nodiscard]] std::int64_t integer(std::size_t at) const;
    // An integer of at least `least`. Any other argument is refused with the error `why`.
    [[nodiscard]] std::int64_t integer(std::size_t at, std::int64_t least,
                                       std::string_view why) const;
    [[nodiscard]] double real(std::size_t at) const;
    [[nodiscard]] int database(std::size_t at) const;
    [[nodiscard]] std::string_view pattern(std::size_t at) const;
    // Unix milliseconds from a number of `unit_ms`, which counts from now if `from_now`.
    [[nodiscard]] std::int64_t moment(std::size_t at, std::int64_t unit_ms, bool from_now) const;

    // Announces that the command is going to read so many elements. Throws too_much_at_once if it should move
    // to another thread.
    void reads(std::size_t elements) const {
        if (elements > redis_bounds::elements_at_once) reads_many(elements);
    }
    void reads_many(std::size_t elements) const;
    // Announces that the command is going to copy an element of that size. Refuses too much.
    void gathers(std::size_t size);
    // Refuses more elements than one change takes. Call it before they are gathered.
    void writes(std::size_t elements) const;

    [[noreturn]] void refuse_count() const; // of its arguments
    [[noreturn]] void refuse_subcommand() const;
    [[noreturn]] void refuse_time() const;
    // Whether the second argument is that subcommand. If so, `least` to `most` more arguments must follow.
    [[nodiscard]] bool is_subcommand(std::string_view lower, std::size_t least,
                                     std::size_t most) const;
};

[[noreturn]] void refuse_syntax();
[[noreturn]] void refuse(std::string_view why); // with "ERR " in front
[[nodiscard]] std::string wrong_count_of(std::string_view name);

// Removes up to `most` keys with that prefix behind `after`, and advances `after`. True if there may be more.
// With `ends_early`, it stops when that transaction is full.
bool remove_some_keys(redis_database& in, std::string_view prefix, std::string& after,
                      std::size_t most, const transaction* ends_early = nullptr);
void check_flush_args(std::span<const std::string_view> args);

// INCRBY and INCRBYFLOAT of a string or a field, with their answers. `now` is null if nothing is there.
void add_integer(redis_call& c, redis_path where, const child_entry* there, const value* now,
                 std::int64_t by, std::string_view if_no_number);
void add_real(redis_call& c, redis_path where, const child_entry* there, const value* now,
              long double by, std::string_view if_no_number);

} // namespace weft
