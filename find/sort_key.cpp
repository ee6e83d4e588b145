#include "find/sort_key.hpp"

#include "base/one_line.hpp"
#include "base/system/machine.hpp"
#include "find/folding.hpp"

#include <algorithm>
#include <locale>
#include <stdexcept>

namespace weft {

result<sort_key> sort_key::of_locale(std::string_view name) {
    constexpr std::size_t name_bytes_max = 32;
    std::string plain(name.substr(0, name.find('.')));
    std::ranges::replace(plain, '-', '_');
    // The C library would also take a path, and a query may come from another machine.
    auto is_allowed = [](char c) {
        return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    };
    if (plain.empty() || plain.size() > name_bytes_max || !std::ranges::all_of(plain, is_allowed)) {
        return fail(errc::invalid_argument, "'" + one_line(name.substr(0, name_bytes_max)) +
                                                "' is no name of a locale, such as 'sv_SE'");
    }
    // The C library of Windows can accept the name, and then misread each letter beyond ASCII.
    if (is_windows) {
        return fail(errc::invalid_argument,
                    "weft has no locale " + plain +
                        ".UTF-8 on Windows; let the program give its own sort key");
    }
    try {
        const std::locale found(std::locale::classic(), plain + ".UTF-8", std::locale::collate);
        return sort_key{plain, [found](std::string_view text) {
                            const std::string whole = composed(text);
                            return std::use_facet<std::collate<char>>(found).transform(
                                whole.data(), whole.data() + whole.size());
                        }};
    } catch (const std::runtime_error&) {
        return fail(errc::invalid_argument,
                    "this machine has no locale " + plain +
                        ".UTF-8. 'locale -a' lists those that it has: install that one, or let "
                        "the program give its own sort key");
    }
}

} // namespace weft
