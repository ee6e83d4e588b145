#include "replica/state/field_value.hpp"

#include "replica/state/map_view.hpp"

#include <bit>
#include <cmath>

namespace weft {
namespace {

enum class sql_class : std::uint8_t { absent, null, number, text, binary };

sql_class class_of(const value& content) {
    switch (content.kind()) {
        case value_kind::absent: return sql_class::absent;
        case value_kind::integer:
        case value_kind::real: return sql_class::number;
        case value_kind::text: return sql_class::text;
        case value_kind::binary: return sql_class::binary;
        default: return sql_class::null;
    }
}

std::string_view characters_of(const value& content) {
    if (auto text = content.as_text()) return *text;
    return as_text(content.as_binary().value_or(byte_view()));
}

// A number as the nearest double, and what an integer has beyond that double.
std::pair<double, std::int64_t> split_number(const value& number) {
    auto whole = number.as_int();
    if (!whole) return {number.as_double().value_or(0) + 0.0, 0}; // the sum makes 0 of -0
    auto nearest = static_cast<double>(*whole);
    return {nearest, static_cast<std::int64_t>(*whole - static_cast<__int128>(nearest))};
}

std::uint64_t ordered_bits(double number) {
    auto bits = std::bit_cast<std::uint64_t>(number);
    return number < 0 ? ~bits : bits | std::uint64_t{1} << 63U;
}

constexpr std::size_t ordered_number_bytes = 10;
constexpr std::int64_t ordered_beyond_zero = 0x8000;

std::optional<value> take_ordered_number(std::string_view& from) {
    if (from.size() < ordered_number_bytes) return std::nullopt;
    auto take = [&from](std::size_t size) {
        std::uint64_t bits = 0;
        for (char c : from.substr(0, size)) bits = bits << 8U | static_cast<unsigned char>(c);
        from.remove_prefix(size);
        return bits;
    };
    const std::uint64_t bits = take(8);
    const auto nearest =
        std::bit_cast<double>(bits >> 63U == 0 ? ~bits : bits ^ std::uint64_t{1} << 63U);
    const std::int64_t beyond = static_cast<std::int64_t>(take(2)) - ordered_beyond_zero;
    if (std::isnan(nearest)) return std::nullopt;
    if (std::abs(nearest) > 0x1p63 || nearest != std::trunc(nearest)) return value(nearest);
    const __int128 whole = static_cast<__int128>(nearest) + beyond;
    if (whole < INT64_MIN || whole > INT64_MAX) return value(nearest);
    return value(static_cast<std::int64_t>(whole));
}

std::optional<std::string> take_ordered_characters(std::string_view& from) {
    for (std::string out;; out += '\0') {
        const std::size_t zero = from.find('\0');
        if (zero == from.npos || zero + 1 == from.size()) return std::nullopt;
        out += from.substr(0, zero);
        const bool ends = from[zero + 1] == '\0';
        from.remove_prefix(zero + 2);
        if (ends) return out;
    }
}

} // namespace

const child_entry* first_live(const map_store& in, std::string_view name) {
    const auto& all = in.children();
    const child_entry* usual = all.find_entry(child_ref{name, {type_kind::lww_register}});
    if (usual != nullptr && usual->value.live()) return usual;
    if (in.holds_only(type_kind::lww_register)) return nullptr;
    for (auto at = all.lower_bound(child_ref{name, before_all_types});
         at != all.end() && at->key.name() == name; ++at) {
        if (at->value.live()) return &*at;
    }
    return nullptr;
}

const value* single_value(const object& there, type_id type, value& made) {
    switch (type.kind) {
        case type_kind::lww_register: return &latest(*there.writes())->payload.content;
        case type_kind::counter:
        case type_kind::grow_counter: made = there.as<counter_store>().read(); break;
        case type_kind::bounded_counter: made = there.as<bounded_store>().chosen()->read(); break;
        case type_kind::enable_wins_flag: made = any_enabled(there.as<flag_store>()); break;
        case type_kind::disable_wins_flag: made = all_enabled(there.as<flag_store>()); break;
        case type_kind::text: made = there.as<sequence_store>().items().text(); break;
        default: return nullptr;
    }
    return &made;
}

const value* single_value(const field_view& field, value& made) {
    if (!field.is_flat_write()) return single_value(field.entry().value, field.type(), made);
    return field.type().kind == type_kind::lww_register ? &(made = field.written()) : nullptr;
}

value comparable(const value& content) {
    switch (content.kind()) {
        case value_kind::integer:
        case value_kind::text:
        case value_kind::binary: return content;
        case value_kind::real:
            return std::isnan(content.as_double().value_or(0)) ? value() : content;
        case value_kind::boolean: return content.as_bool().value_or(false) ? 1 : 0;
        case value_kind::timestamp: return content.as_time_ms().value_or(0);
        case value_kind::uinteger: return static_cast<double>(content.as_uint().value_or(0));
        case value_kind::json: return content.as_json().value_or("");
        default: return {};
    }
}

std::weak_ordering compare_as_sql(const value& a, const value& b) {
    if (a.kind() == value_kind::text && b.kind() == value_kind::text)
        return characters_of(a) <=> characters_of(b);
    sql_class mine = class_of(a);
    if (sql_class theirs = class_of(b); mine != theirs) return mine <=> theirs;
    if (mine != sql_class::number) return characters_of(a) <=> characters_of(b);
    if (a.kind() == value_kind::integer && b.kind() == value_kind::integer)
        return a.as_int() <=> b.as_int();
    auto one = split_number(a);
    auto other = split_number(b);
    if (one == other) return std::weak_ordering::equivalent;
    return one < other ? std::weak_ordering::less : std::weak_ordering::greater;
}

std::uint64_t head_as_sql(const value& of) {
    sql_class kind = class_of(of);
    std::uint64_t bits = kind == sql_class::number ? ordered_bits(split_number(of).first)
                                                   : first_bytes(characters_of(of));
    return static_cast<std::uint64_t>(kind) << 61U | bits >> 3U;
}

void append_in_order(std::string& to, const value& content) {
    auto append = [&to](std::uint64_t bits, unsigned size) {
        for (; size > 0; --size) to += static_cast<char>(bits >> (8 * size - 8));
    };
    sql_class kind = class_of(content);
    to += static_cast<char>(kind);
    if (kind == sql_class::number) {
        auto [nearest, beyond] = split_number(content);
        append(ordered_bits(nearest), 8);
        append(static_cast<std::uint64_t>(beyond + ordered_beyond_zero), 2);
    } else if (kind > sql_class::number) {
        for (char c : characters_of(content)) {
            to += c;
            if (c == '\0') to += '\xFF';
        }
        append(0, 2);
    }
}

std::optional<value> take_in_order(std::string_view& from) {
    if (from.empty()) return std::nullopt;
    const auto kind = static_cast<sql_class>(from.front());
    from.remove_prefix(1);
    if (kind == sql_class::absent) return value::absent();
    if (kind == sql_class::null) return value();
    if (kind == sql_class::number) return take_ordered_number(from);
    const auto characters =
        kind <= sql_class::binary ? take_ordered_characters(from) : std::nullopt;
    if (!characters) return std::nullopt;
    return kind == sql_class::text ? value(*characters) : value::of_bytes(as_bytes(*characters));
}

} // namespace weft
