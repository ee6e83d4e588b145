#include "c_api/node_write.hpp"

#include "c_api/calls.hpp"
#include "replica/trees/tree_editor.hpp"

#include <algorithm>

namespace weft::c {
namespace {

tree_target target_of(const weft_target& to) {
    const auto index = static_cast<std::size_t>(std::min<std::uint64_t>(to.index, SIZE_MAX));
    switch (to.kind) {
        case WEFT_BELOW: return below(to.key == nullptr ? "" : to.key, index);
        case WEFT_BEFORE: return before(given(to.key, "the sibling"));
        case WEFT_AFTER: return after(given(to.key, "the sibling"));
        default: misuse("the target has the unknown kind " + std::to_string(to.kind));
    }
}

} // namespace

node_write::node_write(kind asked, const char* of_prefix, const char* of_key, const weft_target& to)
    : what(asked), prefix(given(of_prefix, "the prefix")), key(given(of_key, "the key")),
      target(target_of(to)) {}

void node_write::apply(transaction& in) const {
    tree_editor editor = must(tree_editor::open(in, prefix));
    auto fill = [&](const document_handle&) {
        if (content) content->apply(in.untyped(key));
        return result<void>();
    };
    switch (what) {
        case kind::insert: return must(editor.insert(key, target, fill));
        case kind::move: return must(editor.move(key, target));
        case kind::remove: return must(editor.remove(key));
        case kind::restore: return must(editor.restore(key));
    }
}

} // namespace weft::c
