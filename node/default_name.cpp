#include "node/default_name.hpp"

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/one_line.hpp"
#include "base/whole_characters.hpp"
#include "replica/areas/own_device.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <unistd.h>

namespace weft {

std::string default_member_name(const std::string& dir) {
    if (std::error_code ignored;
        std::filesystem::exists(std::filesystem::path(dir) / invitation_file, ignored))
        return "";
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    auto folder = std::filesystem::absolute(dir).lexically_normal();
    if (!folder.has_filename()) folder = folder.parent_path();
    // A folder's name may be no UTF-8.
    std::string whole = std::string(host.data()) + "-" + folder.filename().string();
    std::string out;
    for (std::string_view rest = whole; !rest.empty();) {
        std::size_t size = std::max<std::size_t>(first_character(rest).size, 1);
        std::string_view one = rest.substr(0, size);
        out += is_utf8(one) ? one : "_";
        rest.remove_prefix(size);
    }
    return std::string(whole_characters(out, limits::name_bytes_max));
}

} // namespace weft
