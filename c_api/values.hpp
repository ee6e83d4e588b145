#pragma once
#include "c_api/handles.hpp"
#include "crdt/value.hpp"
#include "include/weft/weft.h"

#include <boost/json.hpp>

#include <array>
#include <memory_resource>
#include <string_view>

namespace weft::c {

// The `data` and `size` of an argument.
[[nodiscard]] std::string_view data_of(const weft_value& from);
// An argument as a value, which borrows its text or bytes.
[[nodiscard]] value lent_value(const weft_value& from);

// A weft_value for the application, with the memory of all its parts.
class value_tree final : public owned {
public:
    [[nodiscard]] weft_value text(std::string_view content, std::int32_t kind = WEFT_TEXT);
    [[nodiscard]] weft_value scalar(const value& content);
    [[nodiscard]] weft_value plain(const boost::json::value& content);
    // `item` makes the weft_value of each of `all`.
    template <class All, class Item>
    [[nodiscard]] weft_value array(const All& all, Item item) {
        weft_value out = text({}, WEFT_ARRAY);
        auto* items =
            std::pmr::polymorphic_allocator<weft_value>(&memory_).allocate(all.size() + 1);
        for (const auto& one : all) items[out.count++] = item(one);
        out.items = items;
        return out;
    }
    // `item` gets the name and the content of each field.
    template <class All, class Item>
    [[nodiscard]] weft_value fields(const All& all, Item item) {
        weft_value out =
            array(all, [&](const auto& one) { return item(get<0>(one), get<1>(one)); });
        out.kind = WEFT_OBJECT;
        out.names = array(all, [&](const auto& one) { return text(get<0>(one)); }).items;
        return out;
    }

    weft_value root{};

private:
    std::array<std::byte, 128> first_{};
    std::pmr::monotonic_buffer_resource memory_{first_.data(), first_.size()};
};

// Hands out what `make` builds in a new tree.
template <class Make>
[[nodiscard]] const weft_value* hand_out_value(Make make) {
    auto tree = std::make_shared<value_tree>();
    tree->root = make(*tree);
    return static_cast<const weft_value*>(hand_out(tree, &tree->root));
}
// Hands out a JSON object, parsed and with its text.
[[nodiscard]] const weft_value* hand_out_json(std::string_view json_text);

} // namespace weft::c
