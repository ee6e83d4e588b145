#include "base/check.hpp"
#include "find/yjs_fields.hpp"
#include "server/editors/cursors.hpp"
#include "tests/fuzz/targets.hpp"

namespace weft::fuzz {

// An update that is taken can be written and read again, is then not new, and has the same content.
void yjs(byte_view data) {
    (void)decode_cursors(data);
    auto update = yjs::store::parse(data);
    if (!update) return;
    const bytes written = update->encode();
    auto again = yjs::store::parse(written);
    WEFT_CHECK(again && again->news_in(*update).empty() && update->news_in(*again).empty());
    WEFT_CHECK(again->encode_vector() == update->encode_vector());
    yjs::state_vector half;
    for (const auto& [client, row] : update->items()) half[client] = row.back().end() / 2;
    WEFT_CHECK(yjs::store::parse(update->encode(half)).has_value());
    for (yjs_form form : {yjs_form::text, yjs_form::json, yjs_form::delta}) {
        auto content = yjs_content({bytes(data.begin(), data.end())}, form, {});
        WEFT_CHECK(content.value_or("") == yjs_content({written}, form, {}).value_or(""));
        WEFT_CHECK(is_utf8(content.value_or("")));
    }
}

} // namespace weft::fuzz
