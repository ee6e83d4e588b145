#pragma once
#include "replica/areas/area_frame.hpp"
#include "replica/step/detour_end.hpp"

#include <optional>
#include <string>
#include <variant>
#include <vector>

// The content of a detour_message: docs/internals/protocol.md, "Detours".
namespace weft {

// ---- on a link

struct detour_open {
    std::string from;
    std::string to;
    std::string area;
    detour_purpose purpose{};
    std::uint8_t relays = 0; // that it has passed

    bool operator==(const detour_open&) const = default;
};
struct detour_data {
    bytes part; // of a message; never empty
    bool is_last = false;

    bool operator==(const detour_data&) const = default;
};
struct detour_credit {
    std::uint64_t size = 0;

    bool operator==(const detour_credit&) const = default;
};
struct detour_close {
    errc code{};
    std::string detail;

    bool operator==(const detour_close&) const = default;
};

// ---- inside a detour of the common area

// Asks for the hashes of areas: of those in `only`, or else of all. `buckets` spares the answer most equal
// ones. It has the sums of the asker's areas, by area_buckets.
struct survey_question {
    std::optional<std::vector<std::string>> only = {};
    std::vector<std::uint64_t> buckets = {};

    bool operator==(const survey_question&) const = default;
};
struct survey_answer {
    std::vector<std::uint64_t> unequal = {}; // buckets; `areas` has only theirs
    std::vector<area_standing> areas = {};

    bool operator==(const survey_answer&) const = default;
};

struct detour_frame {
    // Of a detour on this link: even if the sender has opened it there, else odd. Or that of a question.
    std::uint64_t number = 0;
    // The first stands for a kind that only a later release knows.
    std::variant<std::monostate, detour_open, detour_data, detour_credit, detour_close,
                 survey_question, survey_answer>
        what;
    std::uint64_t sequence =
        0; // counts the sender's frames of that detour, so that none acts twice

    bool operator==(const detour_frame&) const = default;
};

[[nodiscard]] bytes encode_detour_frame(const detour_frame& frame);
[[nodiscard]] result<detour_frame> decode_detour_frame(byte_view data);

} // namespace weft
