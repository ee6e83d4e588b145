#pragma once
#include "base/result.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace weft {

// An order of texts, such as the alphabet of one language. Texts are ordered as the bytes of their keys.
struct sort_key {
    // Cursors and SQL know the order by this name, so give another name to another order.
    std::string name;
    // Makes the key of a text, as strxfrm or ICU's getSortKey do. Its result must depend only on the text. A
    // live result calls it from any thread, and it must not call the replica.
    std::function<std::string(std::string_view text)> of = {};

    // The order of a locale of this machine, such as "sv_SE". invalid_argument if that is not installed,
    // and on Windows.
    [[nodiscard]] static result<sort_key> of_locale(std::string_view name);
};

} // namespace weft
