#pragma once
#include "crdt/json_array.hpp"
#include "replica/structs/member_tree.hpp"
#include "replica/types/attachment.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <variant>

// Turns stored fields into the members of a struct, and members into a member_tree. Handles use this.
namespace weft::struct_codec {

// The field of a variant's map that holds the number of its alternative.
inline constexpr std::string_view which_field = "which";

// Fills a struct, std::map or std::variant from the fields of its map.
template <class T>
void read_map(const stored_fields& from, T& into);
// The parts of a struct, std::map or std::variant.
template <class T>
void describe_map(const T& content, member_tree& out);

// A struct, std::map or std::variant as a tree.
template <class T>
[[nodiscard]] member_tree tree_of(const T& content) {
    member_tree out;
    struct_codec::describe_map(content, out);
    return out;
}

// The former fields of line I of a struct's list.
template <class Struct, std::size_t I>
[[nodiscard]] former_fields former_of() {
    if constexpr (std::tuple_size_v<decltype(std::get<I>(fields<Struct>::list).former)> == 0) {
        return {};
    } else {
        static const auto all = std::apply(
            [](const auto&... one) {
                return std::array<const former_field*, sizeof...(one)>{&one...};
            },
            std::get<I>(fields<Struct>::list).former);
        return all;
    }
}

// The number of lines in a struct's list.
template <class Struct>
inline constexpr std::size_t field_count =
    std::tuple_size_v<std::remove_cvref_t<decltype(fields<Struct>::list)>>;

// Whether a change of the member writes this former field, too. It goes by the type, because sanitizers make
// a comparison of function pointers no constant.
template <class Former>
[[nodiscard]] constexpr bool is_written(const Former& former) {
    if constexpr (requires { former.back; }) {
        return !std::is_null_pointer_v<decltype(former.back)>;
    } else {
        return true;
    }
}

// Whether no two lines of a list write one field. Several members may read a former field that none writes.
template <class List>
[[nodiscard]] constexpr bool has_distinct_names(const List& list) {
    auto writes = [](const auto& line, std::string_view name) {
        return line.name == name ||
               std::apply(
                   [&](const auto&... former) {
                       return ((former.name == name && struct_codec::is_written(former)) || ...);
                   },
                   line.former);
    };
    auto is_alone = [&](std::string_view name) {
        return std::apply(
            [&](const auto&... line) { return (0 + ... + (writes(line, name) ? 1 : 0)) <= 1; },
            list);
    };
    auto has_own_names = [&](const auto& line) {
        return is_alone(line.name) &&
               std::apply([&](const auto&... former) { return (is_alone(former.name) && ...); },
                          line.former);
    };
    return std::apply([&](const auto&... line) { return (has_own_names(line) && ...); }, list);
}

// Refuses a struct in which two members share a field: at compile time, or else by std::invalid_argument.
template <class Struct>
void check_names() {
    if constexpr (requires {
                      typename std::bool_constant<struct_codec::has_distinct_names(
                          fields<Struct>::list)>;
                  }) {
        static_assert(struct_codec::has_distinct_names(fields<Struct>::list),
                      "two members in weft::fields have the same name, now or formerly");
    } else {
        static const bool is_distinct = struct_codec::has_distinct_names(fields<Struct>::list);
        if (!is_distinct)
            throw_invalid_argument(
                "two members in weft::fields have the same name, now or formerly");
    }
}

// Calls `visit` with each line of a struct's list, and its former fields.
template <class Struct, class Visit>
void each_field(Visit visit) {
    struct_codec::check_names<Struct>();
    [&]<std::size_t... I>(std::index_sequence<I...>) {
        (visit(std::get<I>(fields<Struct>::list), former_of<Struct, I>()), ...);
    }(std::make_index_sequence<field_count<Struct>>());
}

// Whether a T has a key that cannot be empty, and the map holds no part of it.
template <class T>
[[nodiscard]] bool lacks_key(const stored_fields& from) {
    bool has_key = false;
    bool is_stored = false;
    if constexpr (has_fields<T>) {
        struct_codec::each_field<T>([&](const auto& line, former_fields former) {
            using member = std::remove_cvref_t<decltype(std::declval<T>().*line.member)>;
            if (!line.is_key || !value_member<member> || is_optional<member>) return;
            has_key = true;
            is_stored = is_stored || from.find(from.name_in_use(line.name, former));
        });
    }
    return has_key && !is_stored;
}

// A stored element as the tree of a T. It is absent if the element is a fragment.
template <class T>
[[nodiscard]] member_tree read_tree(const stored_fields& from, const member_tree& /*list*/) {
    member_tree out;
    bool lacks = struct_codec::lacks_key<T>(from);
    out.is_absent = lacks && from.was_moved();
    if (out.is_absent) return out;
    T content{};
    struct_codec::read_map(from, content);
    struct_codec::describe_map(content, out);
    out.lacks_key = lacks;
    return out;
}

// A counter, text or list begins empty. Each member that made it would add its default once more.
template <class T>
void clear_if_merged(type_kind kind, T& member) {
    if constexpr (std::is_integral_v<T> || std::same_as<T, std::string> || array_member<T>) {
        if (kind != type_kind::lww_register) member = T{};
    }
}

// Whether a value that T has refused may be, or contain, an enumerator of a newer program.
template <class T>
[[nodiscard]] bool may_be_enumerator(const value& refused) {
    using traits = value_traits<T>;
    if constexpr (is_optional<T>) {
        return struct_codec::may_be_enumerator<typename T::value_type>(refused);
    } else if constexpr (requires { typename traits::wrapped_type; }) {
        return std::ranges::any_of(elements_of_json(refused).value_or(std::vector<value>()),
                                   &struct_codec::may_be_enumerator<typename traits::wrapped_type>);
    } else if constexpr (std::is_enum_v<T> && requires { traits::kind; }) {
        return refused.kind() == traits::kind;
    } else {
        return std::is_enum_v<T>;
    }
}

// Reads one field, and says whether it is there. If not, optionals and containers become empty, and other
// members stay as they are.
template <class T>
bool read_field(const stored_fields& from, std::string_view name, former_fields former, T& into,
                bool is_whole = false) {
    static_assert(check_field<T>());
    if constexpr (!value_member<T>) name = from.name_in_use(name, former);
    if constexpr (value_member<T>) {
        value made;
        const value* there = from.value_of(name, former, made);
        if constexpr (is_optional<T>) into.reset();
        if (there == nullptr) return false;
        auto content = value_traits<T>::unwrap(*there);
        if (content) into = std::move(*content);
        if (!content)
            from.refuse_value(name, former, *there, struct_codec::may_be_enumerator<T>(*there));
        return content.has_value();
    } else if constexpr (is_optional<T>) {
        into = typename T::value_type{};
        if (!struct_codec::read_field(from, name, {}, *into, is_whole)) into.reset();
        return into.has_value();
    } else if constexpr (map_member<T>) {
        auto there = is_whole ? from.whole(name) : from.map(name);
        if (there || dictionary_member<T>) into = T{};
        if (there) struct_codec::read_map(*there, into);
        return there.has_value();
    } else if constexpr (set_member<T>) {
        using element = typename T::key_type;
        into.clear();
        for (const value& one : from.set(name, element_kind_of<element>())) {
            auto content = value_traits<element>::unwrap(one);
            if (content) into.insert(std::move(*content));
            if (!content) from.refuse(name, one, struct_codec::may_be_enumerator<element>(one));
        }
        return !into.empty();
    } else if constexpr (list_member<T>) {
        into.clear();
        const std::vector<stored_fields> all = from.list(name);
        into.reserve(all.size());
        for (const stored_fields& one : all) {
            if (one.was_moved() && struct_codec::lacks_key<typename T::value_type>(one)) {
                one.leave_out();
            } else {
                struct_codec::read_map(one, into.emplace_back());
            }
        }
        return !all.empty() || from.find(name);
    } else {
        return false;
    }
}

// The name of the field for a key of a std::map.
template <class Key>
[[nodiscard]] std::string name_of_key(const Key& key) {
    static_assert(std::same_as<Key, std::string> || std::is_integral_v<Key> || std::is_enum_v<Key>,
                  "the keys of a std::map must be std::string, integers or enums");
    if constexpr (std::is_enum_v<Key>) {
        return std::to_string(static_cast<std::underlying_type_t<Key>>(key));
    } else if constexpr (std::is_integral_v<Key>) {
        return std::to_string(key);
    } else {
        return key;
    }
}

// The reverse of name_of_key.
template <class Key>
[[nodiscard]] std::optional<Key> key_of_name(std::string_view name) {
    if constexpr (std::same_as<Key, std::string>) {
        return std::string(name);
    } else {
        std::conditional_t<std::is_unsigned_v<Key>, std::uint64_t, std::int64_t> number = 0;
        std::from_chars(name.data(), name.data() + name.size(), number);
        auto key = static_cast<Key>(number);
        return struct_codec::name_of_key(key) == name ? std::optional(key) : std::nullopt;
    }
}

// Reads alternative `which` of a variant, if that is I or a later one.
template <std::size_t I, class Variant>
void read_alternative(const stored_fields& from, std::size_t which, Variant& into) {
    if constexpr (I == std::variant_size_v<Variant>) {
        from.refuse_as(which_field, "the unknown alternative " + std::to_string(which), true);
    } else if (which == I) {
        struct_codec::read_field(from, std::to_string(I), {}, into.template emplace<I>());
    } else {
        struct_codec::read_alternative<I + 1>(from, which, into);
    }
}

template <class T>
void read_map(const stored_fields& from, T& into) {
    if constexpr (has_fields<T>) {
        struct_codec::each_field<T>([&](const auto& line, former_fields former) {
            bool is_there =
                struct_codec::read_field(from, line.name, former, into.*line.member, line.is_whole);
            if (!is_there) struct_codec::clear_if_merged(line.kind, into.*line.member);
        });
    } else if constexpr (is_variant<T>) {
        std::size_t which = 0;
        if (!struct_codec::read_field(from, which_field, {}, which)) {
            // It was removed, and a concurrent edit brought a part of it back.
            std::vector<std::string_view> names = from.names();
            auto left = names.empty() ? std::nullopt : key_of_name<std::size_t>(names.front());
            if (!left) from.refuse_as(which_field, "nothing", true);
            which = left.value_or(0);
        }
        struct_codec::read_alternative<0>(from, which, into);
    } else {
        for (std::string_view name : from.names()) {
            auto key = struct_codec::key_of_name<typename T::key_type>(name);
            if (key) struct_codec::read_field(from, name, {}, into[*key]);
            if (!key) from.refuse_as(name, "an entry whose name is no number");
        }
    }
}

// A stored value, after a member of type T has held it.
template <class T>
[[nodiscard]] value reread(const value& stored) {
    auto content = value_traits<T>::unwrap(stored);
    return content ? value(value_traits<T>::wrap(*content)) : stored;
}

// Whether T is a std::vector of attachments. Both may be optional.
template <class T>
inline constexpr bool is_attachment_vector =
    std::same_as<T, std::vector<attachment>> ||
    std::same_as<T, std::vector<std::optional<attachment>>>;
template <class T>
inline constexpr bool is_attachment_vector<std::optional<T>> = is_attachment_vector<T>;

// The tree of a new struct or variant.
template <class T>
[[nodiscard]] member_tree default_tree(const member_tree& /*member*/) {
    return struct_codec::tree_of(T{});
}

// Fills in how a member is stored, and its content.
template <class T>
void describe_field(const T& content, member_tree& out) {
    static_assert(check_field<T>());
    if constexpr (value_member<T>) out.reread = &reread<T>;
    out.has_attachments = is_attachment_vector<T>;
    if constexpr (is_optional<T>) {
        out.is_optional = true;
        out.is_absent = !content;
        if constexpr (value_member<T>) {
            if (content) out.content = value_traits<T>::wrap(content);
        } else if (content) {
            struct_codec::describe_field(*content, out);
        } else if constexpr (has_fields<typename T::value_type> ||
                             is_variant<typename T::value_type>) {
            out.defaults = &default_tree<typename T::value_type>;
        }
    } else if constexpr (value_member<T>) {
        out.content = value_traits<T>::wrap(content);
    } else if constexpr (map_member<T>) {
        struct_codec::describe_map(content, out);
    } else if constexpr (set_member<T>) {
        out.what = member_tree::form::set;
        out.type = {type_kind::add_wins_set, element_kind_of<typename T::key_type>()};
        for (const auto& one : content) struct_codec::describe_field(one, out.parts.emplace_back());
    } else if constexpr (list_member<T>) {
        out.what = member_tree::form::list;
        out.parts.reserve(content.size());
        for (const auto& one : content) struct_codec::describe_map(one, out.parts.emplace_back());
        out.read_element = &read_tree<typename T::value_type>;
    } else {
        out.is_absent = true; // std::monostate
    }
}

// The same for the member of a line of a struct's list.
template <class Line, class T>
void describe_line(const Line& line, former_fields former, const T& content, member_tree& out) {
    out.name = line.name;
    out.type = {line.kind};
    struct_codec::describe_field(content, out);
    out.former = former;
    out.is_key = line.is_key;
    out.is_whole = line.is_whole;
}

template <class T>
void describe_map(const T& content, member_tree& out) {
    [[maybe_unused]] auto add = [&out](std::string_view name, const auto& part,
                                       type_kind kind) -> member_tree& {
        member_tree& added = out.parts.emplace_back();
        added.name = name;
        added.type = {kind};
        struct_codec::describe_field(part, added);
        return added;
    };
    if constexpr (has_fields<T>) {
        out.what = member_tree::form::record;
        if constexpr (requires { T{}; }) out.defaults = &default_tree<T>;
        out.parts.reserve(field_count<T>);
        struct_codec::each_field<T>([&](const auto& line, former_fields former) {
            struct_codec::describe_line(line, former, content.*line.member,
                                        out.parts.emplace_back());
        });
    } else if constexpr (is_variant<T>) {
        out.what = member_tree::form::choice;
        add(which_field, content.index(), type_kind::lww_register);
        std::visit(
            [&](const auto& one) {
                add(std::to_string(content.index()), one, type_kind::lww_register);
            },
            content);
    } else {
        out.what = member_tree::form::dictionary;
        for (const auto& [key, one] : content)
            add(struct_codec::name_of_key(key), one, out.type.kind).is_optional = true;
    }
}

// Reports what a read has left out, if anything. The read must have ended.
inline void report(const store_access& to, const std::optional<element_fragment>& left_out) {
    if (!left_out) return;
    if (!left_out->stale_former.empty())
        return to.warn("struct.versions_differ",
                       "the former field '" + left_out->stale_former + "'", left_out->why());
    to.warn(element_fragment::event, "a struct leaves an element out", left_out->why());
}

// The map at `path` as a struct; nothing if it is absent.
template <class Struct>
[[nodiscard]] result<std::optional<Struct>>
read_struct(const state_view& now, const object_path& path,
            std::optional<element_fragment>* left_out = nullptr) {
    object_path::parts parts(path);
    map_view there = find_shown_map(now, parts);
    if (!there) return std::optional<Struct>();
    std::optional<unreadable_object> failure;
    Struct out{};
    struct_codec::read_map({std::move(there), parts, &now.conflicts, failure, left_out}, out);
    if (failure) return fail(failure->why());
    return std::optional(std::move(out));
}

// One field of the map at `path`; nothing if it is absent.
template <class T>
[[nodiscard]] result<std::optional<T>> read_one(const store_access& from, const object_path& path,
                                                std::string_view name) {
    object_path::parts parts(path);
    std::optional<unreadable_object> failure;
    std::optional<element_fragment> left_out;
    std::optional<T> out;
    auto done = from.read_at(path.child(name), [&](const state_view& now) {
        struct_codec::read_field(
            {now.objects.find_map(parts), parts, &now.conflicts, failure, &left_out}, name, {},
            out);
    });
    struct_codec::report(from, left_out);
    if (!done || failure) return fail(done ? failure->why() : done.error());
    return out;
}

} // namespace weft::struct_codec
