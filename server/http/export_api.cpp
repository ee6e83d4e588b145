#include "server/http/export_api.hpp"

#include "base/unreadable_block.hpp"
#include "json/exported_object.hpp"
#include "json/text.hpp"
#include "json/values.hpp"
#include "server/http/object_pages.hpp"

namespace weft {
namespace {

class running_export {
public:
    running_export(const frozen_state& state, const http_request& request)
        : area_(request.area), state_(state), prefix_(request.parameter("prefix")),
          piece_bytes_(std::min(request.content.piece_bytes, limits::http_page_bytes)) {}

    // Whole lines; none once the last one was given.
    std::string next_piece() try {
        std::string out;
        if (!after_) return out;
        const state_view now = state_.view();
        const read_scope pins(now.objects);
        after_ = walk_objects(now, prefix_, *after_, [&](const key_cursor& at) {
            auto one = list_object(now, at.holder(), at->key.name(), at->key.type(), at->value,
                                   listed_as::exported);
            if (one) append_exported(out, std::move(*one));
            return out.size() < piece_bytes_;
        });
        if (!after_) out += "{\"end\":true}\n";
        return out;
    } catch (const unreadable_block& why) {
        after_.reset();
        return to_text(json_of(why.error())) + '\n';
    }

private:
    std::shared_ptr<replica> area_; // a named area stays open meanwhile
    frozen_state state_;
    std::string prefix_;
    std::size_t piece_bytes_;
    std::optional<std::string> after_ = "";
};

} // namespace

http_response answer_export(const replica& area, const http_request& request) {
    const auto state = area.freeze();
    if (!state) return refusal(state.error());
    http_response out{.body = {}, .type = "application/x-ndjson"};
    out.more = [rest = std::make_shared<running_export>(*state, request)](
                   const api::reply_function& reply) { reply({.body = rest->next_piece()}); };
    return out;
}

} // namespace weft
