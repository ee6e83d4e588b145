#include "base/check.hpp"
#include "find/yjs_fields.hpp"
#include "server/editors/cursors.hpp"
#include "tests/fuzz/targets.hpp"

namespace weft::fuzz {

// An update that is taken can be written and read again, is then not new, and has the same content.
void yjs(byte_view data) {
    std::vector<editor_cursor> cursors;
    (void)decode_cursors(data, cursors);
    auto update = yjs::store::parse(data);
    if (!update) return;
    const bytes written = update->encode();
    auto again = yjs::store::parse(written);
    WEFT_CHECK(again && again->news_in(*update).empty() && update->news_in(*again).empty());
    WEFT_CHECK(again->encode_vector() == update->encode_vector());
    yjs::state_vector half;
    for (const auto& [client, row] : update->items()) half[client] = row.rbegin()->second.end() / 2;
    WEFT_CHECK(yjs::store::parse(update->encode(half)).has_value());
    const yjs::store pieces = yjs_store_of(update->encode_pieces({}, 16));
    WEFT_CHECK(pieces.news_in(*update).empty() && update->news_in(pieces).empty());
    again->compact(yjs::deleted_content::drop);
    const yjs::store both = yjs_store_of({again->encode(), written});
    WEFT_CHECK(again->news_in(both).empty() && both.news_in(*again).empty());
    for (yjs_form form : {yjs_form::text, yjs_form::json, yjs_form::delta}) {
        auto content =
            yjs_content({bytes(data.begin(), data.end())}, form, {}, yjs_hidden_edits::skip);
        WEFT_CHECK(content.value_or("") ==
                   yjs_content({written}, form, {}, yjs_hidden_edits::skip).value_or(""));
        WEFT_CHECK(is_utf8(content.value_or("")));
    }
}

} // namespace weft::fuzz
