#include "crdt/compact_json.hpp"

#include "base/bytes.hpp"
#include "crdt/json_scanner.hpp"

#include <utility>

namespace weft {

result<std::string> compact_json(std::string_view text) {
    if (!is_utf8(text)) return fail(errc::invalid_argument, "JSON that is not UTF-8");
    std::string out;
    out.reserve(text.size());
    if (auto why = check_json(text, &out)) return fail(std::move(*why));
    return out;
}

bool is_compact_json(std::string_view text) { return is_utf8(text) && !check_json(text, nullptr); }

} // namespace weft
