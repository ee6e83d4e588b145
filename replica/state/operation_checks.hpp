#pragma once
#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/change.hpp"
#include "replica/state/object_path.hpp"

#include <cmath>

// What every operation of an application has to meet, in any state. A replica checks its own operations by
// these, and a member those of devices. They are inline, because each write calls them.
namespace weft {

// Whether a key or field may have that name.
[[nodiscard]] inline bool is_valid_name(std::string_view name) {
    return !name.empty() && name.size() <= limits::key_bytes_max && is_utf8(name);
}

// The largest value of an operation that a caller may give, and text that is text.
[[nodiscard]] inline result<void> check_value(const operation& op) {
    const value& v = op.argument;
    if (v.is_absent() && op.what != action::resolve)
        return fail(errc::invalid_argument, "an absent value cannot be written; remove it instead");
    if (op.what == action::resolve && (op.extra == nullptr || !is_utf8(op.extra->who) ||
                                       op.extra->who.size() > limits::who_bytes_max)) {
        return fail(errc::invalid_argument, "the resolver's name ('who') must be at most " +
                                                std::to_string(limits::who_bytes_max) +
                                                " bytes of UTF-8");
    }
    if (v.content_bytes() > limits::value_bytes_max) {
        return fail(errc::over_limit, "value of " + std::to_string(v.content_bytes()) +
                                          " bytes, limit " +
                                          std::to_string(limits::value_bytes_max));
    }
    if (auto text = v.as_text(); text && !is_utf8(*text)) {
        return fail(errc::invalid_argument, "text that is not UTF-8; store it as bytes");
    }
    if (v.as_object())
        return fail(errc::invalid_argument,
                    "a reference to an object in a list cannot be written as a value");
    return {};
}

[[nodiscard]] inline result<void> check_below_key(const operation& op) {
    if (!may_lie_at(op.type.kind, op.path)) [[unlikely]]
        return check_place(op.type.kind, op.path);
    if (op.what != action::write || !is_member_name(op.path[1])) return {};
    auto score = value_traits<double>::unwrap(op.argument);
    if (score && !std::isnan(*score)) return {};
    return fail(errc::invalid_argument, shown(op.path) + ": a score must be a number");
}

[[nodiscard]] inline bool adds_state(action what) {
    return what != action::remove && what != action::remove_element && what != action::reset &&
           what != action::transfer && what != action::retract && what != action::resolve &&
           what != action::erase;
}

// Whether a device has to be within its quota of bytes for this operation.
[[nodiscard]] inline bool needs_quota(const operation& op) {
    return adds_state(op.what) && op.what != action::forget && op.type.kind != type_kind::expiry &&
           (!is_reserved(op.path.front()) || op.path.front() == attachments_key ||
            op.path.front() == copies_key);
}

} // namespace weft
