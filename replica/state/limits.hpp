#pragma once
#include <cstddef>
#include <cstdint>

namespace weft::limits {

// Devices.
inline constexpr std::size_t device_grants_max = 200; // of one device
// The addresses in one invitation.
inline constexpr std::size_t invitation_addresses_max = 16;
// The connections at one listener for devices, also dead ones that were not noticed yet.
inline constexpr std::size_t device_links_max = 16'000;
// Between two pings of an idle device whose line is not metered. --keep-alive can shorten it.
inline constexpr std::uint32_t device_keep_alive_ms = 25'000;
// With more writer ids, an area keeps its channels with devices when it is idle, and pings name only the ids
// that grew.
inline constexpr std::size_t device_writers_many = 64;
// The highest quota of areas that a device can be given.
inline constexpr std::uint64_t device_areas_max = 1'000;
// A member closes the link of a device that sends more frames a second, after a burst of five seconds' worth.
inline constexpr std::uint64_t device_frames_per_s = 2'000;
// Requests of a device that cost a member much: opening an area, a search of the log, a difference.
inline constexpr std::uint64_t device_requests_per_s = 10;
// A device's messages in one area that wait behind such a request. One more closes the link.
inline constexpr std::size_t device_messages_held_max = 256;
// In one change of a device: operations, and bytes to which it may add one more operation.
inline constexpr std::uint64_t device_change_operations_max = 10'000;
inline constexpr std::size_t device_change_bytes_max = 2U << 20U;
// A device closes a run that has so many operations.
inline constexpr std::uint64_t device_run_operations_target = 1'000;
// In one run of a device: operations, and bytes before compression.
inline constexpr std::uint64_t device_run_operations_max = 11'100;
inline constexpr std::size_t device_run_bytes_max = 4U << 20U;
// How often one run of a device may remove the same map, set, text or list. Each time costs a member a pass
// over that object.
inline constexpr unsigned device_removes_max = 4;
// A device is shut out if one of its runs takes a member so much processor time.
inline constexpr std::uint32_t device_run_ms_max = 1'000;
// A device's runs that wait at a member for their turn. The member asks for further ones again later.
inline constexpr std::size_t device_queued_bytes_max = 8U << 20U;
// Devices wait while a member's disk has less space than this, or than a quarter of its size.
inline constexpr std::uint64_t device_disk_reserve_bytes = 1U << 30U;
// While an area keeps so many snapshots, devices get the newest, and no other is taken for them.
inline constexpr std::size_t device_snapshots_max = 4;

// Attachments leave this much of the disk to the log, or a tenth of a small disk.
inline constexpr std::uint64_t attachment_disk_reserve_bytes = 256U << 20U;
// They leave so many inodes, or a tenth of few.
inline constexpr std::uint64_t attachment_inodes_reserve = 10'000;
// Parts that are asked for on one link at a time.
inline constexpr std::size_t parts_asked_wide_max = 128;
// The same, for the proof that a peer has its files.
inline constexpr std::size_t parts_asked_max = 16;
// A member takes about the bytes of so many full parts from all its devices at a time.
inline constexpr std::size_t parts_from_devices_max = 64;
// Requests for parts between a device and a member, in each direction.
inline constexpr std::uint64_t device_part_requests_per_s = 400;
// After so long without a byte of the parts that a peer was asked for, other peers are asked.
inline constexpr std::int64_t part_stall_ms = 120'000;

} // namespace weft::limits
