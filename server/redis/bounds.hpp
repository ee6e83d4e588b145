#pragma once
#include <cstddef>
#include <cstdint>

// The limits of the Redis server. Keys, values and transactions have the limits of base/limits.hpp.
namespace weft::redis_bounds {

// `most`, or less in a process that may have little memory: that memory divided by `parts`.
[[nodiscard]] std::size_t fitted(std::size_t most, std::size_t parts);

inline constexpr int databases = 16;
inline constexpr std::size_t clients_max = 10'000;

inline constexpr std::size_t request_bytes_max = 32U
                                                 << 20U; // also of all commands behind one MULTI
inline constexpr std::int64_t request_args_max = 1 << 20;
inline constexpr std::size_t line_bytes_max = 64U << 10U;
// Bounds for a client from another machine, before its AUTH.
inline constexpr std::int64_t unauthenticated_args_max = 10;
inline constexpr std::size_t unauthenticated_arg_bytes_max = 1'024;
inline constexpr std::size_t stranger_bytes_max =
    4'096; // of what it sends, and of answers that wait
inline constexpr int stranger_s_max = 10;

// Bounds the answers that one client has not read. Many clients read nothing until they have sent a whole
// pipeline.
[[nodiscard]] inline std::size_t unread_bytes_max() { return fitted(256U << 20U, 16); }
inline constexpr std::size_t unread_messages_bytes_max = 32U << 20U; // then a subscriber is closed
// Bounds the buffers of all clients together. Beyond it, a client whose buffers grow above `own_bytes` is
// closed.
[[nodiscard]] inline std::size_t buffered_bytes_max() { return fitted(768U << 20U, 4); }
inline constexpr std::size_t own_bytes = 64U << 10U;

// Commands of one pipeline that run under one lock, and the size of their answers.
inline constexpr std::size_t commands_at_once = 128;
inline constexpr std::size_t answer_bytes_at_once = 1U << 20U;
// A command that reads more elements runs in another thread, on a frozen state.
inline constexpr std::size_t elements_at_once = 1'000;
inline constexpr std::size_t readers = 2;                    // those threads
inline constexpr std::size_t read_bytes_at_once = 4U << 20U; // the same for a larger answer
// How much one command may read, and copy for its answer. Both also apply in a reader thread.
inline constexpr std::size_t elements_max = 10'000'000;
[[nodiscard]] inline std::size_t gathered_bytes_max() { return fitted(128U << 20U, 32); }
// How many elements a write may read. All other clients wait for it.
inline constexpr std::size_t elements_in_write_max = 2'000'000;
// APPEND turns a longer string into a text, so that it writes only the new bytes.
inline constexpr std::size_t rewritten_bytes_max = 4U << 10U;
inline constexpr std::size_t message_bytes_max = 1U << 20U;
inline constexpr std::size_t drawn_max = 1 << 20; // random members of one answer
inline constexpr std::size_t pattern_bytes_max = 2'048;

inline constexpr std::size_t cursors_max = 20'000;       // of SCAN; an older one is refused
inline constexpr std::size_t subscriptions_max = 10'000; // of one client; also its watched keys
inline constexpr int area_wait_s = 5; // for the state of an area; then commands answer LOADING
inline constexpr int access_token_check_s = 2; // how long a client outlives its access token

} // namespace weft::redis_bounds
