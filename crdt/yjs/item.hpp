#pragma once
#include "base/codec.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The items of Yjs' updates of format 1: docs/internals/formats.md, "Documents of editors".
namespace weft::yjs {

// JavaScript counts exactly up to here.
inline constexpr std::uint64_t number_max = (std::uint64_t{1} << 53U) - 1;
// Arrays and objects in one value. Yjs reads them recursively, so much deeper ones would end its clients.
inline constexpr std::size_t value_depth_max = 1'000;

// Each client numbers the units that it inserts.
struct unit_id {
    std::uint64_t client = 0;
    std::uint64_t clock = 0;
    bool operator==(const unit_id&) const = default;
};

// These two have the numbers of the format.
enum class content : std::uint8_t {
    collected,
    deleted,
    json,
    binary,
    string,
    embed,
    mark,
    type,
    any,
    subdocument,
    skip
};
enum class type_ref : std::uint8_t { array, map, text, element, fragment, hook, xml_text };

// The first byte of a value in the content `any`.
enum class any_tag : std::uint8_t {
    bytes = 116,
    array,
    object,
    string,
    yes,
    no,
    big_integer,
    real64,
    real32,
    integer,
    null,
    undefined
};

// Units of one client with consecutive clocks, each behind the one before.
struct item {
    std::uint64_t clock = 0;
    std::uint64_t length = 1; // a string counts in UTF-16
    content kind = content::collected;
    bool has_key = false;
    // Its neighbours when it was inserted.
    std::optional<unit_id> left = {};
    std::optional<unit_id> right = {};
    std::string home = {}; // without neighbours: the parent and the key, as they are encoded
    std::string body = {}; // encoded, without the number that a string or a list begins with

    [[nodiscard]] std::uint64_t end() const { return clock + length; }
    [[nodiscard]] bool is_gone() const {
        return kind == content::collected || kind == content::deleted;
    }
    // Takes `next` in, if that only continues this item.
    [[nodiscard]] bool join(std::uint64_t client, const item& next);
    void encode_to(byte_writer& out) const;
    // Rejects all that would make Yjs throw.
    [[nodiscard]] static item decode_from(byte_reader& in, byte_view all, unit_id at);
};

// `home` of an item, which must outlive this. All is empty for an item with a neighbour.
struct item_home {
    explicit item_home(const item& of);
    std::optional<std::string_view> root;
    std::optional<unit_id> parent;
    std::string_view key;
};

[[nodiscard]] std::uint64_t read_number(byte_reader& in);
[[nodiscard]] inline std::string_view read_text(byte_reader& in) { return in.text(SIZE_MAX); }
[[nodiscard]] inline unit_id read_id(byte_reader& in) { return {read_number(in), read_number(in)}; }
// A text that must be one JSON value.
std::string_view read_json(byte_reader& in);
// Behind any_tag::integer.
[[nodiscard]] std::int64_t read_integer(byte_reader& in);

// Gives parts of one item, from left to right, in linear time for all. Half of a surrogate pair becomes
// U+FFFD, as in Yjs.
class item_cutter {
public:
    item_cutter(std::uint64_t client, const item& whole)
        : client_(client), whole_(whole), clock_(whole.clock) {}
    [[nodiscard]] item part(std::uint64_t from, std::uint64_t to);
    [[nodiscard]] item deleted_part(std::uint64_t from, std::uint64_t to) const;
    // Where a part from `from` ends that has about so many bytes, and at least one whole character or value.
    [[nodiscard]] std::uint64_t end_of_part(std::uint64_t from, std::size_t body_bytes) const;

private:
    void advance(std::uint64_t to); // stops before a surrogate pair that `to` divides

    std::uint64_t client_;
    const item& whole_;
    std::uint64_t clock_;
    std::size_t at_ = 0; // where the unit `clock_` begins in the body
};

} // namespace weft::yjs
