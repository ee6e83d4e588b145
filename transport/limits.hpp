#pragma once
#include <cstddef>
#include <cstdint>

namespace weft::limits {

// Pieces. A piece takes about piece_ms of its line.
inline constexpr std::int64_t piece_ms = 125;
inline constexpr std::size_t piece_bytes_min = 1U << 10U;
// Frames that one link carries in pieces at a time. Areas without priority get half of them.
inline constexpr std::size_t open_frames_max = 128;
// For more than this in pieces at a time, a sender first asks whether the receiver has room.
inline constexpr std::size_t unasked_bytes_max = 4U << 20U;
// A frame of at most this size begins anew after a break.
inline constexpr std::size_t unkept_frame_bytes_max = 4U << 10U;
inline constexpr std::size_t kept_frames_max = 4'096; // whose pieces wait for the next link
inline constexpr std::int64_t kept_pieces_ms_max = 86'400'000; // then they are dropped
// For so long kept pieces do not give way to a frame that can wait.
inline constexpr std::int64_t kept_pieces_ms_min = 60'000;
// From this rate on a line is fast: its large frames do not wait for those on slow lines.
inline constexpr std::uint64_t fast_line_bytes_per_s = 1U << 20U;

// The send window. It bounds the data that is under way on one link.
inline constexpr std::size_t window_bytes_min = 4U << 10U;
inline constexpr std::size_t window_bytes_initial = 16U << 10U;
inline constexpr std::size_t window_bytes_max = 8U << 20U;
// Data may wait in the buffers on the way for one round trip and this long.
inline constexpr std::int64_t queue_slack_ms = 100;
inline constexpr std::uint64_t rate_bytes_per_s_min = 1U << 10U; // the lowest --rate
inline constexpr std::size_t first_areas_max = 64;               // that --first names

// Addresses. A member has at most so many beside its first one (--advertise-also).
inline constexpr std::size_t further_addresses_max = 7;
// A dial waits so long for one address of a member, before it also tries the next.
inline constexpr std::int64_t next_address_ms = 250;

// Own streams. A stream_port holds so many bytes in each direction.
inline constexpr std::size_t stream_port_bytes = 16U << 10U;

// Discovery on a LAN. A dial of `lan:` waits this long for answers.
inline constexpr std::int64_t lan_answers_wait_ms = 1'200;
inline constexpr std::int64_t lan_answer_gap_ms = 1'000;  // between two answers of one member
inline constexpr std::int64_t lan_answer_life_ms = 3'000; // for so long an answer may be dialed
inline constexpr std::int64_t lan_interfaces_poll_ms =
    1'000; // between two looks at the machine's addresses
// A second cluster is asked again after so long, and warned of if it answers. After twice as long a silence
// the warning ends.
inline constexpr std::int64_t lan_other_cluster_ask_ms = 5'000;
inline constexpr std::size_t lan_members_max = 256;        // whose answers are remembered
inline constexpr std::size_t lan_packet_bytes_max = 9'000; // larger packets are ignored

} // namespace weft::limits
