#include "c_api/values.hpp"

#include "c_api/calls.hpp"
#include "json/text.hpp"

namespace weft::c {

std::string_view data_of(const weft_value& from) {
    if (from.size == 0) return {};
    if (from.size > INT32_MAX)
        throw error{errc::over_limit,
                    "a value of " + std::to_string(from.size) + " bytes is too large"};
    return {given(from.data, "the data of a value"), from.size};
}

value lent_value(const weft_value& from) {
    switch (from.kind) {
        case WEFT_NULL: return {};
        case WEFT_BOOL: return from.integer != 0;
        case WEFT_INT: return from.integer;
        case WEFT_REAL: return from.real;
        case WEFT_TEXT: return value::lent(value_kind::text, as_bytes(data_of(from)));
        case WEFT_BYTES: return value::lent(value_kind::binary, as_bytes(data_of(from)));
        case WEFT_TIME: return value::of_time_ms(from.integer);
        case WEFT_UINT: return static_cast<std::uint64_t>(from.integer);
        case WEFT_JSON: return must(value::of_json(data_of(from)));
        default:
            misuse("a value of kind " + std::to_string(from.kind) +
                   " cannot be given; for an array or object use WEFT_JSON");
    }
}

weft_value value_tree::text(std::string_view content, std::int32_t kind) {
    if (content.empty()) return weft_value_of(kind, 0, 0, "", 0);
    auto* copy = static_cast<char*>(memory_.allocate(content.size() + 1, 1));
    copy[content.copy(copy, content.size())] = 0;
    return weft_value_of(kind, 0, 0, copy, content.size());
}

weft_value value_tree::scalar(const value& content) {
    auto whole = [](std::int32_t kind, auto number) {
        return weft_value_of(kind, static_cast<std::int64_t>(number), static_cast<double>(number),
                             "", 0);
    };
    switch (content.kind()) {
        case value_kind::boolean: return whole(WEFT_BOOL, *content.as_bool());
        case value_kind::integer: return whole(WEFT_INT, *content.as_int());
        case value_kind::uinteger: return whole(WEFT_UINT, *content.as_uint());
        case value_kind::timestamp: return whole(WEFT_TIME, *content.as_time_ms());
        case value_kind::real: return weft_value_of(WEFT_REAL, 0, *content.as_double(), "", 0);
        case value_kind::text: return text(*content.as_text());
        case value_kind::binary: return text(as_text(*content.as_binary()), WEFT_BYTES);
        case value_kind::json: return text(*content.as_json(), WEFT_JSON);
        default: return text({}, WEFT_NULL);
    }
}

weft_value value_tree::plain(const boost::json::value& content) {
    if (const auto* all = content.if_array())
        return array(*all, [this](const auto& one) { return plain(one); });
    if (const auto* all = content.if_object())
        return fields(*all, [this](std::string_view, const auto& one) { return plain(one); });
    if (auto whole = verbatim_text(content)) return text(*whole, WEFT_JSON);
    if (auto words = string_in(content)) return text(*words);
    if (content.is_int64()) return scalar(content.get_int64());
    if (content.is_uint64()) return scalar(content.get_uint64());
    if (content.is_double()) return scalar(content.get_double());
    return scalar(content.is_bool() ? value(content.get_bool()) : value());
}

const weft_value* hand_out_json(std::string_view json_text) {
    if (json_text.ends_with('\n')) json_text.remove_suffix(1);
    return hand_out_value([&](value_tree& tree) {
        weft_value out = tree.plain(must(parse_json(json_text)));
        if (out.kind == WEFT_TEXT) return out;
        out.data = tree.text(json_text).data;
        out.size = json_text.size();
        return out;
    });
}

extern "C" const weft_value* weft_field(const weft_value* object, const char* name) {
    if (object == nullptr || name == nullptr || object->kind != WEFT_OBJECT) return nullptr;
    for (std::size_t at = 0; at < object->count; ++at) {
        if (std::string_view(object->names[at].data, object->names[at].size) == name)
            return &object->items[at];
    }
    return nullptr;
}

} // namespace weft::c
