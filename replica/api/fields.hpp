#pragma once
#include "crdt/object.hpp"
#include "crdt/value_types.hpp"

#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace weft {

// How a struct of yours maps to the fields of a map: specialise with one line per member.
//
//   template <> struct weft::fields<place> {
//       static constexpr auto list = std::tuple(weft::field("name", &place::name),
//                                               weft::field("population", &place::population));
//   };
//
// Every member becomes a field of its own, so concurrent edits of two members merge: docs/structs.md.
template <class Struct>
struct fields;

// Whether Pointer points to a member that Struct itself declares.
template <class Struct, class Pointer>
inline constexpr bool is_member_of = false;
template <class Struct, class T>
inline constexpr bool is_member_of<Struct, T Struct::*> = true;

// A struct can instead list its fields itself. Names are then looked up in your namespace, not in weft's.
//
//   struct place {
//       std::string name;
//       static constexpr auto weft_fields = std::tuple(weft::field("name", &place::name));
//   };
template <class Struct>
    requires requires { Struct::weft_fields; }
struct fields<Struct> {
    static constexpr auto list = Struct::weft_fields;
    static_assert(std::is_empty_v<Struct> ||
                      std::apply(
                          [](auto... one) {
                              return (is_member_of<Struct, decltype(one.member)> || ...);
                          },
                          list),
                  "weft_fields names only members of a base class: list this struct's own, or "
                  "specialise weft::fields");
};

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

// Whether T has value_traits, and so has all that it wraps.
template <class T>
consteval bool is_one_value() {
    if constexpr (requires { typename value_traits<T>::wrapped_type; }) {
        return is_one_value<typename value_traits<T>::wrapped_type>();
    } else {
        return keepable<T>;
    }
}
// Whether T is a std::variant.
template <class T>
inline constexpr bool is_variant = false;
template <class... T>
inline constexpr bool is_variant<std::variant<T...>> = true;

// A member that is stored as one value.
template <class T>
concept value_member = !has_fields<T> && !is_optional_struct<T> && is_one_value<T>();
// A std::map or std::unordered_map.
template <class T>
concept dictionary_member = requires(T all, typename T::key_type key) { all.try_emplace(key); };
// A member that is stored as a map.
template <class T>
concept map_member = has_fields<T> || is_variant<T> || dictionary_member<T>;
// A std::set or std::unordered_set of values.
template <class T>
concept set_member = requires(T all, typename T::key_type key) { all.insert(key).second; } &&
                     value_member<typename T::key_type>;
// A member that is stored as a list of maps.
template <class T>
concept list_member =
    std::same_as<T, std::vector<typename T::value_type>> && map_member<typename T::value_type>;

// A std::vector of values.
template <class T>
concept array_member =
    value_member<T> && std::same_as<T, std::vector<typename value_traits<T>::wrapped_type>>;

// Makes the compiler explain what is wrong with a type that no field can hold.
template <class T>
consteval bool check_field() {
    if constexpr (value_member<T> || map_member<T> || set_member<T> || list_member<T> ||
                  std::same_as<T, std::monostate>) {
        return true;
    } else if constexpr (is_optional<T>) {
        return check_field<typename T::value_type>();
    } else {
        static_assert(
            check_keepable<T>() && !keepable<T>,
            "a std::vector holds values, or structs with weft::fields. A std::set holds values");
        return true;
    }
}

// A field that a member had in an earlier version of the program. field_of::formerly makes it.
struct former_field {
    std::string_view name;
    // These convert from and to the former type. Both are null if only the name has changed.
    std::optional<value> (*read)(const former_field&, const value&) = nullptr;
    value (*write)(const former_field&, const value&) = nullptr;
    bool (*is_default)(const value&) = nullptr;  // of the former type
    bool (*is_new_type)(const value&) = nullptr; // and is not just readable as that

    // Whether the field is read, and never written.
    [[nodiscard]] bool is_one_way() const { return read != nullptr && write == nullptr; }
};

// A former_field with its converters.
template <class T, class Former, class From, class Back>
struct retyped_field : former_field {
    From from;
    Back back;

    // `to_former` may be nullptr.
    constexpr retyped_field(std::string_view former_name, From from_former, Back to_former)
        : former_field{former_name, &read_former, nullptr, &is_former_default, &is_current},
          from(from_former), back(to_former) {
        if constexpr (!std::is_null_pointer_v<Back>) write = &write_former;
    }

private:
    static std::optional<value> read_former(const former_field& self, const value& stored) {
        auto old = value_traits<Former>::unwrap(stored);
        if (!old) return std::nullopt;
        std::optional<T> now = static_cast<const retyped_field&>(self).from(*old);
        return now ? std::optional<value>(value_traits<T>::wrap(*now)) : std::nullopt;
    }
    static value write_former(const former_field& self, const value& now) {
        return value_traits<Former>::wrap(
            static_cast<const retyped_field&>(self).back(value_traits<T>::unwrap(now).value()));
    }
    static bool is_former_default(const value& stored) {
        return stored == value_traits<Former>::wrap(Former{});
    }
    static bool is_current(const value& stored) {
        auto now = value_traits<T>::unwrap(stored);
        return now && value(value_traits<T>::wrap(*now)).kind() == stored.kind();
    }
};

// What `field` gives.
template <class Struct, class T, class... Formers>
struct field_of {
    std::string_view name;
    T Struct::* member;
    type_kind kind = type_kind::lww_register;
    bool is_key = false;
    std::tuple<Formers...> former; // no initializer: a retyped_field has no default
    bool is_whole = false;

    // For an integer, or a std::map of them: concurrent changes add up.
    [[nodiscard]] constexpr field_of as_counter() const {
        static_assert((std::is_integral_v<T> && !std::same_as<T, bool>) || requires {
            requires std::is_integral_v<typename T::mapped_type>;
        }, "as_counter is for an integer, or a std::map of integers");
        return {name, member, type_kind::counter, is_key, former, is_whole};
    }
    // For a std::string: concurrent edits merge.
    [[nodiscard]] constexpr field_of as_text() const {
        static_assert(std::same_as<T, std::string>, "as_text is for a std::string");
        return {name, member, type_kind::text, is_key, former};
    }
    // For a std::vector of values: concurrent insertions and removals merge.
    [[nodiscard]] constexpr field_of as_list() const {
        static_assert(array_member<T> || list_member<T>, "as_list is for a std::vector");
        return {name, member, type_kind::list, is_key, former};
    }
    // For a struct whose members belong together, or a std::optional of it: it is stored as one value, so
    // concurrent changes never mix. A std::map or std::variant can be whole, too.
    [[nodiscard]] constexpr field_of as_whole() const {
        static_assert(map_member<T> || (is_optional<T> &&
                                        requires { requires map_member<typename T::value_type>; }),
                      "as_whole is for a struct with weft::fields, a std::map or a std::variant");
        return {name, member, kind, is_key, former, true};
    }
    // This member tells the elements of a std::vector apart.
    [[nodiscard]] constexpr field_of as_key() const {
        return {name, member, kind, true, former, is_whole};
    }

    // Earlier versions of the program call the field so. Give several names newest first.
    [[nodiscard]] constexpr auto formerly(std::string_view former_name) const {
        return with(former_field{former_name});
    }
    // The same where they have another type. `from` takes a Former, and gives a T, or an empty optional if it
    // cannot. With `back`, the earlier versions also see what this one writes.
    template <class Former, class From, class Back = std::nullptr_t>
    [[nodiscard]] constexpr auto formerly(std::string_view former_name, From from,
                                          Back back = nullptr) const {
        static_assert(value_member<T> && value_member<Former>,
                      "only single values are converted; give a struct or a container a new field");
        if (std::is_arithmetic_v<T> && std::is_arithmetic_v<Former> &&
            std::is_null_pointer_v<Back> && former_name == name)
            throw_invalid_argument(
                "old and new numbers cannot be told apart: give the field a new name");
        return with(retyped_field<T, Former, From, Back>(former_name, from, back));
    }

    // For `auto [name, member] = line`.
    template <std::size_t I>
    [[nodiscard]] constexpr auto get() const {
        return std::get<I>(std::pair(name, member));
    }

private:
    template <class One>
    [[nodiscard]] constexpr field_of<Struct, T, Formers..., One> with(One more) const {
        return {name,    member, kind, is_key, std::tuple_cat(former, std::tuple<One>(more)),
                is_whole};
    }
};
// One line of weft::fields: `member` is stored in the field `name`. The name is borrowed: give a literal.
template <class Struct, class T>
[[nodiscard]] constexpr field_of<Struct, T> field(std::string_view name, T Struct::* member) {
    return {.name = name, .member = member, .former = {}};
}

} // namespace weft

// NOLINTBEGIN(bugprone-std-namespace-modification): these two are meant to be specialized
// A field_of unpacks into its name and its member.
template <class Struct, class T, class... Formers>
struct std::tuple_size<weft::field_of<Struct, T, Formers...>>
    : std::integral_constant<std::size_t, 2> {};
// The types of these two.
template <std::size_t I, class Struct, class T, class... Formers>
struct std::tuple_element<I, weft::field_of<Struct, T, Formers...>>
    : std::tuple_element<I, std::pair<std::string_view, T Struct::*>> {};
// NOLINTEND(bugprone-std-namespace-modification)
