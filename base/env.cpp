#include "base/env.hpp"

#include "base/sha256.hpp"

#include <array>
#include <utility>

namespace weft {

std::string_view to_string(severity level) {
    static constexpr std::array<std::string_view, 4> names = {"debug", "info", "warning", "error"};
    return names.at(static_cast<std::size_t>(level));
}

result<void> file::append_all(std::span<const byte_view> parts) {
    bytes whole;
    for (byte_view part : parts) whole.insert(whole.end(), part.begin(), part.end());
    return append(whole);
}

result<std::unique_ptr<disk>> disk::folder(std::string_view name, bool makes) {
    return fail(makes ? errc::invalid_argument : errc::not_found,
                place() + ": this disk cannot have the folder '" + std::string(name) +
                    "': it does not implement disk::folder");
}

std::string disk::hidden_name(std::string_view text) const { return sha256_hex(text); }

result<bytes> read_file(disk& files, std::string_view name) {
    auto opened = files.open(name);
    if (!opened) return fail(opened.error());
    auto size = (*opened)->size();
    if (!size) return fail(size.error());
    return (*opened)->read(0, static_cast<std::size_t>(*size));
}

} // namespace weft
