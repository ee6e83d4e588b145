#pragma once
#include "base/bytes.hpp"
#include "base/codec.hpp"
#include "base/result.hpp"
#include "base/short_bytes.hpp"

#include <compare>
#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace weft {

// The numbers are part of every format.
enum class value_kind : std::uint8_t {
    null = 0,
    boolean = 1,
    integer = 2, // 64 bits, signed
    real = 3,    // IEEE 754 double
    text = 4,    // UTF-8
    binary = 5,
    timestamp = 6, // Unix milliseconds, signed
    // No value. A kept remove leaves this in a register. It is not read or accepted anywhere else.
    absent = 7,
    uinteger = 8, // 64 bits, unsigned, above all that `integer` holds; format level 2
    json = 9,     // an array or object, as it was written; format level 2
    object = 10,  // in a list: an object of its own, by its name; format level 3
};
[[nodiscard]] std::string_view to_string(value_kind kind);

// Whether every value of I fits into a signed integer of 64 bits.
template <class I>
inline constexpr bool fits_integer = sizeof(I) < sizeof(std::int64_t) ||
                                     (sizeof(I) == sizeof(std::int64_t) && std::signed_integral<I>);

// A copy of the content of a temporary value. It is used like the std::optional<View> that a named value
// gives.
template <class Owner, class View>
class kept_content {
public:
    kept_content(std::nullopt_t /*none*/ = std::nullopt) {}
    explicit kept_content(const std::optional<View>& lent) {
        if (lent) copy_.emplace(lent->begin(), lent->end());
    }
    operator std::optional<View>() const WEFT_BORROWED { return copy_; }
    operator std::optional<Owner>() const { return copy_; }

    // `has_value`, `value` and `value_or` are as those of std::optional.
    [[nodiscard]] bool has_value() const { return copy_.has_value(); }
    explicit operator bool() const { return copy_.has_value(); }
    const Owner& operator*() const& WEFT_BORROWED { return *copy_; }
    Owner operator*() && { return *std::move(copy_); }
    const Owner* operator->() const WEFT_BORROWED { return &*copy_; }
    // Throws std::bad_optional_access if there is no content.
    [[nodiscard]] const Owner& value() const& WEFT_BORROWED { return copy_.value(); }
    [[nodiscard]] Owner value() && { return std::move(copy_).value(); }
    // A copy of the content, or of `otherwise`.
    [[nodiscard]] Owner value_or(const View& otherwise) const {
        return copy_ ? *copy_ : Owner(otherwise.begin(), otherwise.end());
    }

    auto operator<=>(const kept_content&) const = default;
    bool operator==(const kept_content&) const = default;
    template <class Other>
    friend auto operator<=>(const kept_content& one, const std::optional<Other>& other) {
        return one.copy_ <=> other;
    }
    template <class Other>
    friend bool operator==(const kept_content& one, const std::optional<Other>& other) {
        return one.copy_ == other;
    }
    // GCC does not reverse the two above. It takes the operators of std::optional, for which this is a value.
    template <class Other>
    friend auto operator<=>(const std::optional<Other>& other, const kept_content& one) {
        return other <=> one.copy_;
    }
    template <class Other>
    friend bool operator==(const std::optional<Other>& other, const kept_content& one) {
        return other == one.copy_;
    }
    template <std::convertible_to<View> Other>
    friend auto operator<=>(const kept_content& one, const Other& other) {
        return one.copy_ <=> View(other);
    }
    template <std::convertible_to<View> Other>
    friend bool operator==(const kept_content& one, const Other& other) {
        return one.copy_ == View(other);
    }

private:
    std::optional<Owner> copy_;
};
// What value::as_text and value::as_json give of a temporary.
using kept_text = kept_content<std::string, std::string_view>;
// What value::as_binary gives of a temporary.
using kept_bytes = kept_content<bytes, byte_view>;

// A JSON scalar made precise, or a JSON array or object kept whole. An immutable regular type of 16 bytes;
// content of up to 14 bytes lies inside it, longer one on the heap, where all copies share it.
//
//   cost    copy and move: O(1); a copy of a lent one: its content
//   threads each value belongs to one thread at a time; copies are independent
//   order   by kind, then by content; doubles by IEEE total order, with one NaN, so that every
//           replica sorts alike; 1 and 1.0 are two values
class alignas(std::uint64_t) value {
public:
    static constexpr bool trivially_relocatable = true; // see ordered_map
    value() = default;                                  // null
    value(bool b);
    template <std::integral I>
        requires(!std::same_as<I, bool> && sizeof(I) <= sizeof(std::int64_t))
    value(I number) : value(integer_tag{}, static_cast<std::int64_t>(number)) {
        if constexpr (!fits_integer<I>) {
            if (number > I{INT64_MAX}) kind_ = value_kind::uinteger;
        }
    }
    value(double number);
    value(std::string_view text);
    // A null pointer is null, so that nullptr and getenv() may be given.
    value(const char* text) : value(text == nullptr ? value() : value(std::string_view(text))) {}
    value(const std::string& text) : value(std::string_view(text)) {}
    value(std::u8string_view text);
    value(std::nullptr_t) {}
    value(const char8_t* text) : value(std::u8string_view(text)) {}
    // Other pointers would become `true`.
    template <class T>
        requires(!std::same_as<std::remove_const_t<T>, char> && !std::same_as<T, char8_t>)
    value(T* pointer) = delete;
    // A binary value with a copy of `data`.
    [[nodiscard]] static value of_bytes(byte_view data);
    // A timestamp.
    [[nodiscard]] static value of_time_ms(std::int64_t unix_ms);
    // What a kept remove leaves in a register. It is not null, and cannot be written.
    [[nodiscard]] static value absent();
    // A JSON array or object, kept as it is written but for white space between its parts: the order, names
    // that appear twice, and how numbers and texts are spelled. Errors as compact_json.
    [[nodiscard]] static result<value> of_json(std::string_view text);
    // What stands in a list for an object: see crdt/sequence/object_name.hpp.
    [[nodiscard]] static value of_object(std::string_view name);
    // A value that borrows its text, binary or JSON. `content` must outlive this value and every value that
    // it is moved to. A copy owns its content.
    [[nodiscard]] static value lent(value_kind kind, byte_view content) {
        return {kind, short_bytes::lent(content)};
    }
    // Whether the content is borrowed: see `lent`.
    [[nodiscard]] bool is_lent() const { return content_.is_lent(); }
    // An equal value that is valid as long as this one is unchanged. It allocates nothing: short content is
    // borrowed, and long content is shared.
    [[nodiscard]] value borrowed() const {
        return heap_bytes() > short_bytes::copied_max ? *this : lent(kind_, content());
    }
    // Assigns `from`, and reuses the memory of this value if it can: see short_bytes::take.
    void take(value&& from) {
        kind_ = from.kind_;
        content_.take(std::move(from.content_));
    }

    value(const value& other) = default;
    value(value&& other) noexcept
        : kind_(std::exchange(other.kind_, value_kind::null)), content_(std::move(other.content_)) {
    }
    value& operator=(const value& other) = default;
    value& operator=(value&& other) noexcept {
        content_ = std::move(other.content_);
        kind_ = std::exchange(other.kind_, value_kind::null);
        return *this;
    }
    ~value() = default;

    // Which of the as_ functions has the content.
    [[nodiscard]] value_kind kind() const { return kind_; }
    // True for the result of `absent`, and false for null.
    [[nodiscard]] bool is_absent() const { return kind_ == value_kind::absent; }

    // The content, if the kind is that one; else nothing. Views live as long as this value.
    [[nodiscard]] std::optional<bool> as_bool() const;
    // Nothing for a double, also if it is whole: see whole_number.
    [[nodiscard]] std::optional<std::int64_t> as_int() const {
        if (kind_ != value_kind::integer) return std::nullopt;
        return content_.load<std::int64_t>();
    }
    // An integer or uinteger that is not negative.
    [[nodiscard]] std::optional<std::uint64_t> as_uint() const;
    [[nodiscard]] std::optional<double> as_double() const; // nothing for an integer
    // UTF-8. The view lives as long as this value. A temporary gives a copy.
    [[nodiscard]] std::optional<std::string_view> as_text() const& WEFT_BORROWED {
        if (kind_ != value_kind::text) return std::nullopt;
        return weft::as_text(content());
    }
    [[nodiscard]] kept_text as_text() && { return kept_text(std::as_const(*this).as_text()); }
    // The view lives as long as this value. A temporary gives a copy.
    [[nodiscard]] std::optional<byte_view> as_binary() const& WEFT_BORROWED {
        if (kind_ != value_kind::binary) return std::nullopt;
        return content();
    }
    [[nodiscard]] kept_bytes as_binary() && { return kept_bytes(std::as_const(*this).as_binary()); }
    // A timestamp, in Unix milliseconds.
    [[nodiscard]] std::optional<std::int64_t> as_time_ms() const;
    // The text of a JSON array or object. The view lives as long as this value. A temporary gives a copy.
    [[nodiscard]] std::optional<std::string_view> as_json() const& WEFT_BORROWED {
        if (kind_ != value_kind::json) return std::nullopt;
        return weft::as_text(content());
    }
    [[nodiscard]] kept_text as_json() && { return kept_text(std::as_const(*this).as_json()); }

    // The name of an object that stands in a list.
    [[nodiscard]] std::optional<std::string_view> as_object() const WEFT_BORROWED {
        if (kind_ != value_kind::object) return std::nullopt;
        return weft::as_text(content());
    }

    // Brings the content into the cache, if it is on the heap.
    [[gnu::always_inline]] void fetch() const { content_.fetch(); }

    // Bytes of text, binary or JSON; 0 for the others.
    [[nodiscard]] std::size_t content_bytes() const {
        bool has_content = kind_ == value_kind::text || kind_ == value_kind::binary ||
                           kind_ == value_kind::json || kind_ == value_kind::object;
        return has_content ? content().size() : 0;
    }
    // The content bytes that lie on the heap.
    [[nodiscard]] std::size_t heap_bytes() const { return heap_bytes_of_text(content_bytes()); }
    // What heap_bytes would be for a text of that size.
    [[nodiscard]] static std::size_t heap_bytes_of_text(std::size_t size) {
        return size > short_bytes::inside_max ? size : 0;
    }
    // What the heap bytes take from an allocator, with its header and the unused rest of a block.
    [[nodiscard]] std::size_t allocated_bytes() const {
        return allocated_bytes_of_text(content_bytes());
    }
    // What allocated_bytes would be for a text of that size.
    [[nodiscard]] static std::size_t allocated_bytes_of_text(std::size_t size) {
        std::size_t heap = heap_bytes_of_text(size);
        return heap == 0 ? 0 : heap + 8 + heap / 16;
    }

    bool operator==(const value& other) const;
    std::strong_ordering operator<=>(const value& other) const;

private:
    friend struct value_less;
    struct integer_tag {};

    value(value_kind kind, short_bytes content) : kind_(kind), content_(std::move(content)) {}
    value(integer_tag, std::int64_t number) : value(value_kind::integer, bytes_of(number)) {}
    template <class T>
    [[nodiscard]] static short_bytes bytes_of(const T& number) {
        return short_bytes({reinterpret_cast<const std::byte*>(&number), sizeof number});
    }
    [[nodiscard]] byte_view content() const { return content_.view(); }

    value_kind kind_ = value_kind::null;
    short_bytes content_; // the bytes of a text, of a number, ...
};
static_assert(sizeof(value) == 16);

// The order of values, with what makes an ordered_map of texts faster.
struct value_less : std::less<> {
    static std::string_view text(const value& of) { // no text has a byte 0xff
        return of.kind() == value_kind::text  ? *of.as_text()
               : of.kind() < value_kind::text ? ""
                                              : "\xff";
    }
    // `hash`, `tag` and `equal` speed up the search: see ordered_map.
    static std::uint64_t hash(const value& of) { return hash_of(as_text(of.content())); }
    static std::uint8_t tag(const value& of) { return tag_of(as_text(of.content())); }
    static bool equal(const value& a, const value& b) {
        return a.kind() == b.kind() && same_name(as_text(a.content()), as_text(b.content()));
    }
};

// JSON text of `v`; binary as {"bytes":"hex"}, timestamp as {"time":Unix milliseconds}, what JSON
// cannot say of doubles as {"real":"nan"}, an object in a list as {"object":"name"}.
[[nodiscard]] std::string to_string(const value& v);

// Appends the kind and the content, in the form that decode_value reads.
void encode(byte_writer& out, const value& v);
// Rejects unknown kinds, bad UTF-8, and content that is too long.
[[nodiscard]] value decode_value(byte_reader& in);
// Like decode_value, but the value borrows its content from the bytes that `in` reads.
[[nodiscard]] value lend_value(byte_reader& in);
// Like decode_value, but accepts `absent`, which registers may hold.
[[nodiscard]] value decode_value_or_absent(byte_reader& in);

// How a C++ type becomes a value and comes back. Specialise for types of your own.
template <class T>
struct value_traits;

template <>
struct value_traits<value> {
    static value wrap(const value& v) { return v; }
    static std::optional<value> unwrap(const value& v) { return v; }
};
template <>
struct value_traits<bool> {
    static constexpr auto kind = value_kind::boolean;
    static value wrap(bool b) { return b; }
    static std::optional<bool> unwrap(const value& v) { return v.as_bool(); }
};
// An integer, or a double that is one: spreadsheets and JavaScript write 299 as 299.0. Not beyond 2^53, where
// doubles have gaps.
[[nodiscard]] std::optional<std::int64_t> whole_number(const value& v);

template <std::integral I>
    requires fits_integer<I>
struct value_traits<I> {
    static constexpr auto kind = value_kind::integer;
    static value wrap(I number) { return number; }
    static std::optional<I> unwrap(const value& v) {
        auto wide = whole_number(v);
        if (!wide || static_cast<std::int64_t>(static_cast<I>(*wide)) != *wide) return std::nullopt;
        return static_cast<I>(*wide);
    }
};
template <std::unsigned_integral I>
    requires(!fits_integer<I>)
struct value_traits<I> { // of two kinds
    static value wrap(I number) { return number; }
    static std::optional<I> unwrap(const value& v) {
        if (auto natural = v.as_uint()) return natural;
        auto wide = whole_number(v);
        return wide && *wide >= 0 ? std::optional(static_cast<I>(*wide)) : std::nullopt;
    }
};
template <>
struct value_traits<double> {
    static constexpr auto kind = value_kind::real;
    static value wrap(double number) { return number; }
    static std::optional<double> unwrap(const value& v) {
        if (auto whole = v.as_int()) return static_cast<double>(*whole);
        if (auto whole = v.as_uint()) return static_cast<double>(*whole);
        return v.as_double();
    }
};
template <>
struct value_traits<std::string> {
    static constexpr auto kind = value_kind::text;
    static value wrap(const std::string& text) { return text; }
    static std::optional<std::string> unwrap(const value& v) {
        auto text = v.as_text();
        return text ? std::optional<std::string>(*text) : std::nullopt;
    }
};
template <>
struct value_traits<bytes> {
    static constexpr auto kind = value_kind::binary;
    static value wrap(const bytes& data) { return value::of_bytes(data); }
    static std::optional<bytes> unwrap(const value& v) {
        auto data = v.as_binary();
        return data ? std::optional<bytes>(std::in_place, data->begin(), data->end())
                    : std::nullopt;
    }
};

} // namespace weft
