#include "replica/state/hidden_counters.hpp"

#include "base/codec.hpp"
#include "base/reserved_key.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace weft {
namespace {

// Programs create their counters at each start. One that nobody has filled loses nothing.
bool holds_something(const bounded_store::instance& one, const bounded_spec& shown) {
    return one.spec.bound != shown.bound || one.spec.at_most != shown.at_most ||
           one.spec.initial_rights() > 0 ||
           std::ranges::any_of(one.rows, [](const auto& row) { return row.gained > 0; });
}

} // namespace

value mark_of_hidden(const bounded_store& all) {
    byte_writer out;
    for (const bounded_store::instance& one : std::span(all.instances()).subspan(1)) {
        if (!holds_something(one, all.chosen()->spec)) continue;
        encode(out, one.spec);
        out.zigzag(one.read());
    }
    return value::of_bytes(out.view());
}

bool hides_unsettled(const keyspace& state, std::string_view key, const bounded_store& all) {
    if (all.instances().size() < 2) return false;
    const value mark = mark_of_hidden(all);
    if (mark == value::of_bytes({})) return false;
    const std::array path{settled_counters_key, key};
    const object* settled = state.find(path, {type_kind::lww_register});
    return settled == nullptr ||
           std::none_of(settled->writes()->begin(), settled->writes()->end(),
                        [&](const auto& write) { return write.payload.content == mark; });
}

} // namespace weft
