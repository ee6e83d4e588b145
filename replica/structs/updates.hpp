#pragma once
#include "replica/structs/changed_members.hpp"

#include <functional>

// Reads a struct, lets a function change it, and writes what has changed. Handles use this.
namespace weft::struct_codec {

// Only declared, for takes_copy.
template <class Struct, class Result>
void by_value(std::function<Result(Struct)>);
// The same for the call operator of a generic lambda.
template <class Struct, class Result, class Lambda>
void by_value(Result (Lambda::*)(Struct) const);
// And of a mutable one.
template <class Struct, class Result, class Lambda>
void by_value(Result (Lambda::*)(Struct));
// A function that takes a Struct by value, so that its caller never sees its changes.
template <class Change, class Struct>
concept takes_copy = requires(Change change) {
    struct_codec::by_value<Struct>(std::function{std::move(change)});
} || requires(Change change, Struct& content) {
    change.template operator()<Struct>(content); // fails for auto&&, before its body sees an rvalue
    struct_codec::by_value<Struct>(&Change::template operator()<Struct>);
};

// Reads the struct at `path`, and calls `write` with it, in one transaction. If it is not there, the result
// is that of `if_absent`.
template <class Struct, class Write, class Absent>
[[nodiscard]] result<void> with_struct(store_access& in, const object_path& path, Write write,
                                       Absent if_absent) {
    return in.together([&](store_access& all) -> result<void> {
        result<std::optional<Struct>> found;
        std::optional<element_fragment> left_out;
        auto done = all.read([&](const state_view& now) {
            found = struct_codec::read_struct<Struct>(now, path, &left_out);
        });
        struct_codec::report(all, left_out);
        if (!done || !found) return fail(done ? found.error() : done.error());
        if (*found) return write(all, **found);
        if (auto known = all.check_known(path); !known) return known;
        return if_absent(all);
    });
}
// The same; not_found if it is not there.
template <class Struct, class Write>
[[nodiscard]] result<void> with_struct(store_access& in, const object_path& path, Write write) {
    return struct_codec::with_struct<Struct>(in, path, write, [&](store_access&) -> result<void> {
        return fail(errc::not_found, shown(object_path::parts(path)) +
                                         " is not there, or was deleted; `put` makes it");
    });
}

// Calls the function of an update, which may return a result.
template <class Struct, class Change>
[[nodiscard]] result<void> call_change(Change& change, Struct& content) {
    if constexpr (std::is_void_v<std::invoke_result_t<Change, Struct&>>) {
        change(content);
        return {};
    } else {
        return change(content);
    }
}

// Lets `change` edit the struct that is stored at `path`, and writes the members that changed.
template <class Struct, class Change>
[[nodiscard]] result<void> change_struct(store_access& all, const object_path& path, Change& change,
                                         Struct& content) {
    changed_members<Struct> members(content);
    if (auto changed = struct_codec::call_change(change, content); !changed) return changed;
    const auto [before, after] = std::move(members).compare(all, path, content);
    return write_members(all, path, &before, after, true);
}

// As map_handle::upsert. `create` is called before the first write of a new struct.
template <class Struct, class Change, class Create>
[[nodiscard]] result<void> upsert(store_access& in, const object_path& path, Change& change,
                                  Create create) {
    static_assert(!takes_copy<Change, Struct>, "the function takes a copy of the record: add an &");
    auto if_there = [&](store_access& all, Struct& content) {
        return struct_codec::change_struct(all, path, change, content);
    };
    auto if_absent = [&](store_access& all) -> result<void> {
        const object_path::parts parts(path);
        std::optional<unreadable_object> failure;
        // A default that was written would compete with what another member wrote into the same new struct.
        // But one that differs each time, such as an id, must be written.
        Struct content{};
        Struct second{};
        for (Struct* one : {&content, &second})
            struct_codec::read_map({nullptr, parts, nullptr, failure}, *one);
        const member_tree defaults = struct_codec::tree_of(second);
        if (auto changed = struct_codec::call_change(change, content); !changed) return changed;
        if (auto made = create(all); !made) return made;
        return write_members(all, path, &defaults, struct_codec::tree_of(content), true);
    };
    return struct_codec::with_struct<Struct>(in, path, if_there, if_absent);
}

} // namespace weft::struct_codec
