#pragma once
#include "crdt/value_types.hpp"

#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace weft {

// How a struct of yours maps to the fields of a map: specialise with one line per member.
//
//   template <> struct weft::fields<place> {
//       static constexpr auto list = std::tuple(weft::field("name", &place::name),
//                                               weft::field("population", &place::population));
//   };
//
// Every member becomes a last-writer-wins register of its own, so concurrent edits of two members merge. A
// member that is such a struct itself becomes a map below.
template <class Struct>
struct fields;

// What `field` gives.
template <class Struct, class T>
struct field_of {
    std::string_view name;
    T Struct::* member;
};
// One line of weft::fields: `member` is stored in the field `name`. The name is borrowed: give a literal.
template <class Struct, class T>
[[nodiscard]] constexpr field_of<Struct, T> field(std::string_view name, T Struct::* member) {
    return {name, member};
}
// A struct for which weft::fields is specialised.
template <class Struct>
concept has_fields = requires { fields<Struct>::list; };

// Whether T is a std::optional.
template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;
// Whether T is a std::optional of a struct with weft::fields.
template <class T>
inline constexpr bool is_optional_struct = false;
template <has_fields T>
inline constexpr bool is_optional_struct<std::optional<T>> = true;

// What a field of a map can hold: one value, or a struct, which is a map below.
template <class T>
consteval bool check_field() {
    if constexpr (!has_fields<T> && !is_optional_struct<T>) static_assert(check_keepable<T>());
    return true;
}

// Fills the members of a struct with what `read` finds in the fields of these names. A member without a field
// keeps its default; an optional one is then empty.
template <has_fields Struct, class Read>
void fill_members(Struct& into, Read read) {
    auto fill = [&](const auto& m) {
        using member_type = std::decay_t<decltype(into.*(m.member))>;
        static_assert(check_field<member_type>());
        if constexpr (is_optional_struct<member_type>) {
            using content_type = typename member_type::value_type;
            into.*(m.member) = read(m.name, std::type_identity<content_type>());
        } else {
            std::optional<member_type> content = read(m.name, std::type_identity<member_type>());
            if (content) {
                into.*(m.member) = std::move(*content);
            } else if constexpr (is_optional<member_type>) {
                into.*(m.member) = std::nullopt;
            }
        }
    };
    std::apply([&](const auto&... member) { (fill(member), ...); }, fields<Struct>::list);
}

} // namespace weft
