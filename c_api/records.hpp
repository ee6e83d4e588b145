#pragma once
#include "c_api/handles.hpp"
#include "c_api/values.hpp"
#include "include/weft/weft.h"
#include "replica/api/untyped.hpp"
#include "replica/structs/record_shape.hpp"

namespace weft::c {

struct shape_handle final : owned {
    static constexpr const char* noun = "shape";
    [[nodiscard]] bool is_plain_data() const override { return true; }

    std::shared_ptr<const whole_shape> shape;
};

// An object with these fields, for the application.
[[nodiscard]] weft_value
object_of(value_tree& tree, const std::vector<std::pair<std::string_view, weft_value>>& parts);
// A map as its shape reads it.
[[nodiscard]] weft_value record_of(value_tree& into, const stored_fields& from,
                                   const whole_shape& shape);
// An argument as fit_to_shape takes it.
[[nodiscard]] member_tree plain_data_of(const weft_value& from, std::size_t depth = 0);
// What read_by_shape gave, for the application.
[[nodiscard]] weft_value value_of_member(value_tree& into, const member_tree& member);

// One call of weft_write, until its commit.
struct record_write {
    // The arguments of weft_write. Throws wrong_type if a record does not fit the shape.
    record_write(std::string_view key, weft_shape* of, const weft_value* as_read,
                 const weft_value* edited, weft_names named, std::uint32_t flags);
    [[nodiscard]] result<void> check(const untyped_handle& at) const;
    void apply(const untyped_handle& at) const;

    std::shared_ptr<const whole_shape> shape;
    std::optional<member_tree> before;
    member_tree after;
    bool is_document;
    bool is_current;
    bool is_checked_first;
    bool may_create;
};

} // namespace weft::c
