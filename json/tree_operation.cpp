#include "json/tree_operation.hpp"

#include "json/text.hpp"
#include "replica/trees/tree_editor.hpp"

#include <array>
#include <string>
#include <utility>

namespace weft {
namespace {

result<tree_target> target_in(const boost::json::object& operation) {
    using kind = tree_target::kind;
    tree_target out;
    std::size_t named = 0;
    for (const auto& [name, what] :
         std::array{std::pair("below", kind::below), std::pair("before", kind::before),
                    std::pair("after", kind::after)}) {
        const boost::json::value* given = operation.if_contains(name);
        if (given == nullptr) continue;
        const auto key = given->is_null() && what == kind::below ? "" : string_in(*given);
        if (!key)
            return fail(errc::invalid_argument,
                        "\"" + std::string(name) + "\" must be the key of a node");
        out = {what, std::string(*key)};
        ++named;
    }
    const boost::json::value* index = operation.if_contains("index");
    if (named > 1 || (index != nullptr && out.what != kind::below)) {
        return fail(errc::invalid_argument,
                    R"("place" takes one of "below", "before" and "after"; )"
                    R"("index" goes with "below", or alone for the top)");
    }
    if (index == nullptr) return out;
    if (!index->is_int64() || index->get_int64() < 0)
        return fail(errc::invalid_argument, R"("index" must be a whole number of 0 or more)");
    out.index = static_cast<std::size_t>(index->get_int64());
    return out;
}

} // namespace

bool is_tree_operation(std::string_view name) {
    return name == "place" || name == "trash" || name == "restore";
}

result<void> apply_tree_operation(transaction& change, std::string_view name, std::string_view key,
                                  const boost::json::object& operation,
                                  const std::function<result<void>()>& fill) {
    const boost::json::value* given = operation.if_contains("prefix");
    const auto prefix = given == nullptr ? std::nullopt : string_in(*given);
    if (!prefix) {
        return fail(errc::invalid_argument,
                    "\"" + std::string(name) +
                        R"(" needs "prefix", with which the keys of the tree's nodes begin)");
    }
    auto editor = tree_editor::open(change, std::string(*prefix));
    if (!editor) return fail(editor.error());
    if (name == "trash") return editor->remove(key);
    if (name == "restore") return editor->restore(key);
    const auto target = target_in(operation);
    if (!target) return fail(target.error());
    if (!operation.contains("value")) return editor->move(key, *target);
    return editor->insert(key, *target, [&](const document_handle&) { return fill(); });
}

} // namespace weft
