#pragma once
#include "base/bytes.hpp"
#include "base/codec.hpp"
#include "clock/dot.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/stored_rules.hpp"
#include "replica/types/devices.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

// What two members say about areas, inside of their link: docs/internals/protocol.md, "Areas". A frame that
// names an area goes only to a member that holds the area.
namespace weft {

// How far a member has come in an area. Two members with equal hashes have nothing to send each other.
struct area_standing {
    std::string area;
    std::uint64_t hash = 0; // of version vector and digest; 0: the area is empty

    bool operator==(const area_standing&) const = default;
};

// Stands for a hash that is not known, as of an area that cannot be opened. No area has this hash.
inline constexpr std::uint64_t unknown_area_hash = 1;

// Where one part of a change in several areas is.
struct part_place {
    std::string area; // empty: the common one
    dot last;         // the part's last operation

    bool operator==(const part_place&) const = default;
};

// A channel is the link of two cores of one area. Each side opens it once and closes it once.
struct channel_open {
    area_standing of;
    bool operator==(const channel_open&) const = default;
};
struct channel_data {
    std::string area;
    bytes body; // a frame of the channel
    bool operator==(const channel_data&) const = default;
};
struct channel_close {
    area_standing of;
    bool idle = false; // nothing went wrong: the area leaves the sender's memory
    bool operator==(const channel_close&) const = default;
};

enum class offers_end : std::uint8_t {
    more,  // other offers may follow
    last,  // the sender has named all that it holds
    whole, // the same from a full member that has the areas of its cluster: see area_discovery
};
// The sender holds these areas.
struct area_offer {
    std::vector<area_standing> areas;
    offers_end ends{};
    bool operator==(const area_offer&) const = default;
};
// The sender holds the area no more.
struct area_withdrawal {
    std::string area;
    bool operator==(const area_withdrawal&) const = default;
};

// Is sent with each run that is a part of that change. Lists the parts that the sender knows of, in areas
// that the receiver holds.
struct change_parts {
    std::uint64_t number = 0;
    std::vector<part_place> parts;
    // The list may be incomplete: the sender is a partial member, and may not know of all parts that the
    // receiver holds. A full member answers with the parts that the sender holds.
    bool unsure = false;
    bool operator==(const change_parts&) const = default;
};

// From a member to a device: what the device may do, and what waits. It replaces the one before.
struct device_terms {
    std::string settings; // as text_of_settings writes them
    std::vector<device_wait> waits;
    std::uint64_t restored_ms = 0; // when a member of the cluster was last restored; 0 for never
    // When an operator gave up what the cluster has lost, for this device; 0 if none has. Nothing: the
    // member's release does not let devices heal.
    std::optional<std::uint64_t> accepted_loss_ms = {};
    // With `accepted_loss_ms`, in the first terms of a link, if the device's Hello has other stored rules.
    std::optional<stored_rules> conflict_rules = {};
    bool operator==(const device_terms&) const = default;
};

// What two replicas say about a part: docs/internals/protocol.md, "Attachments".
struct part_frame {
    enum class step : std::uint8_t {
        ask,         // for the bytes from `offset` on. It replaces an earlier request for that part
        ask_checked, // the same, after the giver has checked its file
        data,        // the bytes at `offset`
        lacking, // the giver does not have it, and says `is_here` of each part that this area gets
        is_here,
        ask_kept, // for a proof that the giver's file is intact. It replaces no request for bytes
        ask_archived, // the same, but the answer is `lacking` while an archive may lack the part
        is_kept,      // that proof. `offset` is the step that has asked for it
    };
    step what{};
    part_id part;
    std::uint32_t offset = 0;
    bytes data = {};

    bool operator==(const part_frame&) const = default;
};

// Equal areas get no channel, so silence cannot say that nothing is to come. The answer has the number of the
// question. It follows once the peer has opened a channel for each area that it knows to differ.
struct area_comparison {
    std::uint64_t number = 0;
    bool is_answer = false;
    bool operator==(const area_comparison&) const = default;
};

// std::monostate is a frame of a later release. It is passed over, and never sent.
using area_frame =
    std::variant<std::monostate, channel_open, channel_data, channel_close, area_offer,
                 area_withdrawal, change_parts, device_terms, part_frame, area_comparison>;

inline constexpr std::size_t offered_areas_max = 1'000; // in one frame

// Whether it is a part_frame, if it decodes at all.
[[nodiscard]] bool is_part_frame(byte_view content);
[[nodiscard]] bytes encode_area_frame(const area_frame& what);
// bad_message for what is cut short or names no area. Bytes behind the known fields are passed over.
[[nodiscard]] result<area_frame> decode_area_frame(byte_view content);

} // namespace weft
