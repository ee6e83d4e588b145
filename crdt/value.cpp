#include "crdt/value.hpp"

#include "base/check.hpp"
#include "base/limits.hpp"
#include "crdt/compact_json.hpp"
#include "crdt/sequence/object_name.hpp"

#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>
#include <limits>

namespace weft {
namespace {

std::string quoted(std::string_view text) {
    static constexpr char digits[] = "0123456789abcdef";
    std::string out = "\"";
    for (char c : text) {
        auto code = static_cast<unsigned char>(c);
        if (c == '"' || c == '\\') {
            out += '\\';
            out += c;
        } else if (c == '\n') {
            out += "\\n";
        } else if (c == '\t') {
            out += "\\t";
        } else if (code < 0x20) {
            out += "\\u00";
            out += digits[code >> 4U];
            out += digits[code & 15U];
        } else {
            out += c;
        }
    }
    return out + '"';
}

std::string text_of(double number) {
    if (std::isnan(number)) return R"({"real":"nan"})";
    if (std::isinf(number)) return number > 0 ? R"({"real":"inf"})" : R"({"real":"-inf"})";
    char buffer[32];
    auto done = std::to_chars(buffer, buffer + sizeof buffer, number);
    std::string out(buffer, done.ptr);
    // A double stays a double when it is read back.
    if (out.find_first_of(".e") == std::string::npos) out += ".0";
    return out;
}

} // namespace

std::string_view to_string(value_kind kind) {
    switch (kind) {
        case value_kind::null: return "null";
        case value_kind::boolean: return "bool";
        case value_kind::integer: return "int";
        case value_kind::real: return "double";
        case value_kind::text: return "string";
        case value_kind::binary: return "bytes";
        case value_kind::timestamp: return "timestamp";
        case value_kind::absent: return "absent";
        case value_kind::uinteger: return "uint";
        case value_kind::json: return "json";
        case value_kind::object: return "object";
    }
    return "unknown";
}

value::value(bool b) : value(value_kind::boolean, bytes_of(b)) {}

value::value(double number)
    : value(value_kind::real,
            bytes_of(std::isnan(number) ? std::numeric_limits<double>::quiet_NaN() : number)) {}

value::value(std::u8string_view text)
    : value(std::string_view(reinterpret_cast<const char*>(text.data()), text.size())) {}
value::value(std::string_view text) : value(value_kind::text, short_bytes(as_bytes(text))) {}

value value::of_bytes(byte_view data) { return {value_kind::binary, short_bytes(data)}; }

value value::of_time_ms(std::int64_t unix_ms) { return {value_kind::timestamp, bytes_of(unix_ms)}; }

value value::absent() { return {value_kind::absent, {}}; }

result<value> value::of_json(std::string_view text) {
    auto compact = compact_json(text);
    if (!compact) return fail(compact.error());
    return value(value_kind::json, short_bytes(as_bytes(*compact)));
}

value value::of_object(std::string_view name) {
    WEFT_CHECK(is_object_name(name));
    return {value_kind::object, short_bytes(as_bytes(name))};
}

std::optional<bool> value::as_bool() const {
    if (kind_ != value_kind::boolean) return std::nullopt;
    return content_.load<bool>();
}

std::optional<std::uint64_t> value::as_uint() const {
    bool natural = kind_ == value_kind::integer && content_.load<std::int64_t>() >= 0;
    if (!natural && kind_ != value_kind::uinteger) return std::nullopt;
    return content_.load<std::uint64_t>();
}

std::optional<double> value::as_double() const {
    if (kind_ != value_kind::real) return std::nullopt;
    return content_.load<double>();
}

std::optional<std::int64_t> value::as_time_ms() const {
    if (kind_ != value_kind::timestamp) return std::nullopt;
    return content_.load<std::int64_t>();
}

bool value::operator==(const value& other) const { return (*this <=> other) == 0; }

std::strong_ordering value::operator<=>(const value& other) const {
    if (kind_ != other.kind_) return kind_ <=> other.kind_;
    switch (kind_) {
        case value_kind::null:
        case value_kind::absent: return std::strong_ordering::equal;
        case value_kind::boolean: return content_.load<bool>() <=> other.content_.load<bool>();
        case value_kind::integer:
        case value_kind::timestamp:
            return content_.load<std::int64_t>() <=> other.content_.load<std::int64_t>();
        case value_kind::real:
            return std::strong_order(content_.load<double>(), other.content_.load<double>());
        case value_kind::uinteger:
            return content_.load<std::uint64_t>() <=> other.content_.load<std::uint64_t>();
        case value_kind::text:
        case value_kind::binary:
        case value_kind::json:
        case value_kind::object:
            return weft::as_text(content()).compare(weft::as_text(other.content())) <=> 0;
    }
    return std::strong_ordering::equal;
}

std::string to_string(const value& v) {
    switch (v.kind()) {
        case value_kind::null:
        case value_kind::absent: return "null";
        case value_kind::boolean: return *v.as_bool() ? "true" : "false";
        case value_kind::integer: return std::to_string(*v.as_int());
        case value_kind::real: return text_of(*v.as_double());
        case value_kind::text: return quoted(*v.as_text());
        case value_kind::binary: return R"({"bytes":")" + to_hex(*v.as_binary()) + "\"}";
        case value_kind::timestamp: return R"({"time":)" + std::to_string(*v.as_time_ms()) + "}";
        case value_kind::uinteger: return std::to_string(*v.as_uint());
        case value_kind::json: return std::string(*v.as_json());
        case value_kind::object: return R"({"object":)" + quoted(*v.as_object()) + "}";
    }
    return "null";
}

std::optional<std::int64_t> whole_number(const value& v) {
    if (auto number = v.as_int()) return number;
    auto real = v.as_double();
    if (!real || std::abs(*real) > 0x1p53 || std::trunc(*real) != *real) return std::nullopt;
    return static_cast<std::int64_t>(*real);
}

void encode(byte_writer& out, const value& v) {
    out.u8(static_cast<std::uint8_t>(v.kind()));
    switch (v.kind()) {
        case value_kind::null:
        case value_kind::absent: break;
        case value_kind::boolean: out.u8(*v.as_bool() ? 1 : 0); break;
        case value_kind::integer: out.zigzag(*v.as_int()); break;
        case value_kind::real: out.u64(std::bit_cast<std::uint64_t>(*v.as_double())); break;
        case value_kind::text: out.text(*v.as_text()); break;
        case value_kind::binary: out.text(as_text(*v.as_binary())); break;
        case value_kind::timestamp: out.zigzag(*v.as_time_ms()); break;
        case value_kind::uinteger: out.varint(*v.as_uint()); break;
        case value_kind::json: out.text(*v.as_json()); break;
        case value_kind::object: out.text(*v.as_object()); break;
    }
}

namespace {

byte_view decode_text(byte_reader& in) { return as_bytes(in.text(limits::value_bytes_max)); }

byte_view decode_json(byte_reader& in) {
    std::string_view text = in.text(limits::value_bytes_max);
    if (in.good() && !is_compact_json(text))
        in.reject("a value that is not a JSON array or object");
    return as_bytes(text);
}

byte_view decode_binary(byte_reader& in) {
    std::uint64_t size = in.varint();
    if (size > limits::value_bytes_max) in.reject("bytes over their limit");
    return in.raw(size);
}

value decode_content(byte_reader& in, value_kind kind) {
    switch (kind) {
        case value_kind::null: return {};
        case value_kind::boolean: {
            std::uint8_t b = in.u8();
            if (b > 1) in.reject("bool that is neither 0 nor 1");
            return b == 1;
        }
        case value_kind::integer: return in.zigzag();
        case value_kind::real: {
            auto number = std::bit_cast<double>(in.u64());
            // One NaN only: a second bit pattern would be a second encoding of an equal value.
            if (std::isnan(number) &&
                std::bit_cast<std::uint64_t>(number) !=
                    std::bit_cast<std::uint64_t>(std::numeric_limits<double>::quiet_NaN())) {
                in.reject("NaN with a payload");
            }
            return number;
        }
        case value_kind::text: return as_text(decode_text(in));
        case value_kind::binary: return value::of_bytes(decode_binary(in));
        case value_kind::timestamp: return value::of_time_ms(in.zigzag());
        case value_kind::uinteger: {
            std::uint64_t number = in.varint();
            if (number <= INT64_MAX) in.reject("an integer of 63 bits as unsigned");
            return number;
        }
        case value_kind::json: {
            value out = value::lent(kind, decode_json(in));
            return value(std::as_const(out)); // with its own content
        }
        case value_kind::object: {
            std::string_view name = in.text(limits::field_bytes_max);
            if (is_object_name(name)) return value::of_object(name);
            in.reject("invalid name of an object in a list");
            return {};
        }
        case value_kind::absent: break;
    }
    in.reject("unknown kind of value");
    return {};
}

} // namespace

value decode_value(byte_reader& in) { return decode_content(in, static_cast<value_kind>(in.u8())); }

value lend_value(byte_reader& in) {
    auto kind = static_cast<value_kind>(in.u8());
    if (kind == value_kind::text) return value::lent(kind, decode_text(in));
    if (kind == value_kind::binary) return value::lent(kind, decode_binary(in));
    if (kind == value_kind::json) return value::lent(kind, decode_json(in));
    return decode_content(in, kind);
}

value decode_value_or_absent(byte_reader& in) {
    auto kind = static_cast<value_kind>(in.u8());
    return kind == value_kind::absent ? value::absent() : decode_content(in, kind);
}

} // namespace weft
