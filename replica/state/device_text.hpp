#pragma once
#include "replica/types/devices.hpp"

#include <string>
#include <string_view>
#include <vector>

// The settings of a device and its invitation as text: docs/internals/formats.md, "Devices".
namespace weft {

// The device's name without device_name_prefix, which `given` may have. invalid_argument says why it is none.
[[nodiscard]] result<std::string> plain_device_name(std::string_view given);
// Sorts the grants, and leaves out those that others cover. invalid_argument names what is wrong.
[[nodiscard]] result<device_settings> checked_settings(device_settings given);
// What both allow.
[[nodiscard]] device_settings common_settings(const device_settings& one,
                                              const device_settings& other);

// Lines of a word, a space and a value.
[[nodiscard]] std::string text_of_settings(const device_settings& settings);
// Passes over lines that it does not know, and over values that are not valid.
[[nodiscard]] device_settings read_settings(std::string_view text);
// The values of all lines that begin with that word.
[[nodiscard]] std::vector<std::string> values_in_lines(std::string_view text,
                                                       std::string_view word);

// A member adds this line to the settings that it tells a device, if all members take notes of copies from
// devices. Those of 0.6.0 refuse a run with one.
inline constexpr std::string_view copy_notes_line = "copy-notes yes\n";

// All that a device needs to begin.
struct invitation {
    std::string name; // without device_name_prefix
    std::string cluster;
    std::vector<std::string> addresses;
    std::string pin; // of the key that the listeners for devices show
    std::string token;
    device_settings settings;  // so that the device can work before it has reached a member
    bool notes_copies = false; // a member has said copy_notes_line

    bool operator==(const invitation&) const = default;
};
// One line.
[[nodiscard]] std::string text_of_invitation(const invitation& what);
// Takes the line as editors and mail programs leave it: wrapped, indented, or behind a byte order mark.
[[nodiscard]] result<invitation> read_invitation(std::string_view text);

} // namespace weft
