#pragma once
#include "replica/structs/members.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

// Finds the members of a struct that an update has changed. Describing a member as a tree costs many times as
// much as copying and comparing it, and most updates change one member.
//
// Both steps go by weft::fields, and use no constructor or operator of the application but the default
// constructor. A struct may not be copyable, and its == may ignore a member.
namespace weft::struct_codec {

// Whether T is a value whose copy weft can make and compare itself.
template <class T>
consteval bool is_plain_value() {
    if constexpr (is_optional<T> || array_member<T>) {
        return struct_codec::is_plain_value<typename T::value_type>();
    } else {
        return std::is_arithmetic_v<T> || std::is_enum_v<T> || std::same_as<T, std::string> ||
               std::same_as<T, bytes> || requires { typename value_traits<T>::moment; };
    }
}

// Copies what is stored of a member into an empty one. False if it meets a variant, or a type with the
// application's value_traits.
template <class T>
[[nodiscard]] bool copy_stored(const T& from, T& to) {
    if constexpr (value_member<T>) {
        if constexpr (struct_codec::is_plain_value<T>()) to = from;
        return struct_codec::is_plain_value<T>();
    } else if constexpr (is_optional<T>) {
        to.reset();
        // Clang has no `emplace()` for a nested struct with a default member initializer.
        return !from || struct_codec::copy_stored(*from, to.emplace(typename T::value_type()));
    } else if constexpr (has_fields<T>) {
        return std::apply(
            [&](const auto&... line) {
                return (struct_codec::copy_stored(from.*line.member, to.*line.member) && ...);
            },
            fields<T>::list);
    } else if constexpr (dictionary_member<T>) {
        to.clear();
        return std::ranges::all_of(from, [&to](const auto& one) {
            return struct_codec::copy_stored(one.second, to[one.first]);
        });
    } else if constexpr (set_member<T>) {
        constexpr bool is_plain = struct_codec::is_plain_value<typename T::key_type>();
        if constexpr (is_plain) to = from;
        return is_plain;
    } else if constexpr (list_member<T>) {
        to.clear();
        to.reserve(from.size());
        return std::ranges::all_of(from, [&to](const auto& one) {
            return struct_codec::copy_stored(one, to.emplace_back());
        });
    } else {
        return false;
    }
}

// True only if both are stored alike. It may be false for equal ones, such as NaN, whose trees then decide.
template <class T>
[[nodiscard]] bool is_stored_alike(const T& a, const T& b) {
    [[maybe_unused]] auto alike = [](const auto& one, const auto& other) {
        return struct_codec::is_stored_alike(one, other);
    };
    if constexpr (is_optional<T>) {
        return a && b ? alike(*a, *b) : !a && !b;
    } else if constexpr (has_fields<T>) {
        return std::apply(
            [&](const auto&... line) { return (alike(a.*line.member, b.*line.member) && ...); },
            fields<T>::list);
    } else if constexpr (std::is_floating_point_v<T>) {
        return a == b && std::signbit(a) == std::signbit(b);
    } else if constexpr (array_member<T> ||
                         (!value_member<T> && (set_member<T> || list_member<T>))) {
        return std::equal(a.begin(), a.end(), b.begin(), b.end(), alike);
    } else if constexpr (!value_member<T> && dictionary_member<T>) {
        return std::ranges::equal(a, b, [&](const auto& one, const auto& other) {
            return alike(one.first, other.first) && alike(one.second, other.second);
        });
    } else if constexpr (std::is_enum_v<T>) {
        using number = std::underlying_type_t<T>;
        return static_cast<number>(a) == static_cast<number>(b);
    } else if constexpr (struct_codec::is_plain_value<T>()) {
        return a == b;
    } else {
        return false;
    }
}

// Copies the entries of a dictionary that `other` lacks, or has otherwise. False as in copy_stored.
template <class T>
[[nodiscard]] bool copy_differing(const T& from, const T& other, T& to) {
    auto beside = other.begin(); // mostly both have the same keys in the same order
    for (const auto& [key, one] : from) {
        if (beside == other.end() || !struct_codec::is_stored_alike(beside->first, key))
            beside = other.find(key);
        const bool is_there = beside != other.end();
        if ((!is_there || !struct_codec::is_stored_alike(one, beside->second)) &&
            !struct_codec::copy_stored(one, to[key]))
            return false;
        if (is_there) ++beside;
    }
    return true;
}

// Describes two versions of a member. Of a long dictionary or list it describes only what differs, if it can.
template <class Line, class T>
void describe_change(const store_access& all, const object_path& map, const Line& line,
                     former_fields former, const T& was, const T& is, member_tree& before,
                     member_tree& after) {
    auto describe = [&](const T& old, const T& fresh) {
        struct_codec::describe_line(line, former, old, before = {});
        struct_codec::describe_line(line, former, fresh, after = {});
    };
    if constexpr (!value_member<T> && dictionary_member<T>) {
        T old;
        T fresh;
        if (!line.is_whole && former.empty() && struct_codec::copy_differing(was, is, old) &&
            struct_codec::copy_differing(is, was, fresh))
            return describe(old, fresh);
    } else if constexpr (!value_member<T> && list_member<T>) {
        if constexpr (has_fields<typename T::value_type>) {
            auto alike = [](const auto& a, const auto& b) {
                return struct_codec::is_stored_alike(a, b);
            };
            const auto [old, fresh] = std::ranges::mismatch(was, is, alike);
            if (was.size() == is.size() && old != was.end() &&
                std::equal(old + 1, was.end(), fresh + 1, alike)) {
                describe(T(), T());
                before.parts.push_back(struct_codec::tree_of(*old));
                after.parts.push_back(struct_codec::tree_of(*fresh));
                if (narrow_to_element(all, map, was.size(),
                                      static_cast<std::size_t>(old - was.begin()), before, after))
                    return;
            }
        }
    }
    describe(was, is);
}

// The members of a struct before an update.
template <class Struct>
class changed_members {
public:
    // Keeps a copy of each member, or else its tree.
    explicit changed_members(const Struct& content) {
        each_line([&](const auto& line, former_fields former, auto& kept) {
            if constexpr (std::remove_cvref_t<decltype(kept)>::has_copy) {
                if (struct_codec::copy_stored(content.*line.member, kept.copy)) return;
            }
            struct_codec::describe_line(line, former, content.*line.member, kept.tree.emplace());
        });
    }

    // Two records for write_members, before and after. They lack the members that have stayed the same.
    [[nodiscard]] std::pair<member_tree, member_tree>
    compare(const store_access& all, const object_path& map, const Struct& now) && {
        std::pair<member_tree, member_tree> out;
        out.first.what = out.second.what = member_tree::form::record;
        each_line([&](const auto& line, former_fields former, auto& kept) {
            if (kept.tree) {
                out.first.parts.push_back(std::move(*kept.tree));
            } else if constexpr (std::remove_cvref_t<decltype(kept)>::has_copy) {
                if (struct_codec::is_stored_alike(kept.copy, now.*line.member)) return;
                return struct_codec::describe_change(
                    all, map, line, former, kept.copy, now.*line.member,
                    out.first.parts.emplace_back(), out.second.parts.emplace_back());
            }
            struct_codec::describe_line(line, former, now.*line.member,
                                        out.second.parts.emplace_back());
        });
        return out;
    }

private:
    template <class T>
    struct kept_member {
        // NOLINTNEXTLINE(modernize-use-equals-default): a tuple would then fill all of `tree` with zeros
        kept_member() {}

        // The application's own type may lack a default constructor.
        static constexpr bool has_copy =
            value_member<T> ? struct_codec::is_plain_value<T>() : !is_variant<T>;
        std::conditional_t<has_copy, T, std::monostate> copy{};
        std::optional<member_tree> tree;
    };
    template <std::size_t I>
    using member_type = std::remove_cvref_t<decltype(std::declval<Struct&>().*
                                                     std::get<I>(fields<Struct>::list).member)>;
    template <std::size_t... I>
    static std::tuple<kept_member<member_type<I>>...> kept_type(std::index_sequence<I...>);
    using lines = std::make_index_sequence<field_count<Struct>>;

    template <class Visit>
    void each_line(Visit visit) {
        [&]<std::size_t... I>(std::index_sequence<I...>) {
            (visit(std::get<I>(fields<Struct>::list), former_of<Struct, I>(), std::get<I>(kept_)),
             ...);
        }(lines());
    }

    decltype(kept_type(lines())) kept_;
};

} // namespace weft::struct_codec
