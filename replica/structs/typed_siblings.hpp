#pragma once
#include "replica/structs/member_tree.hpp"
#include "resolve/resolver.hpp"

#include <functional>
#include <optional>
#include <string>

// What typed resolvers share in all languages: which siblings they get, and how their result is stored.
namespace weft::struct_codec {

// The one field of the map from which a sibling is read.
inline constexpr std::string_view sibling_field = "value";

// The steps of a typed resolver that depend on its type.
struct typed_steps {
    bool is_optional = false; // it also gets removes and nulls, each as a map without the field
    // Reads a sibling and keeps it for `decide`. Gives the member as it was read.
    std::function<member_tree(const sibling&, const stored_fields&)> read;
    // Gives the result; nothing defers.
    std::function<result<std::optional<member_tree>>()> decide;
};

// A result that equals a sibling gets that sibling's bytes, so fields that the type does not know survive.
// incompatible if a sibling cannot be read as the type.
[[nodiscard]] result<std::optional<reading>> resolve_typed(const conflict& what,
                                                           const typed_steps& steps);

// The member as a register holds it; absent for an empty optional.
[[nodiscard]] result<value> register_value(const member_tree& member);

// The strategy of a typed resolver. invalid_argument if rules could not name it.
[[nodiscard]] result<strategy> make_typed_strategy(std::string name, resolve_function resolve);

} // namespace weft::struct_codec
