// How a batch finds the writes that make one new record, such as those of a Python dict.
#include "c_api/batch.hpp"
#include "replica/state/flat/limits.hpp"

#include <algorithm>

namespace weft::c {
namespace {

using untyped_fields = std::vector<untyped_field>;

// Writes keep their order. So only the newest field can be the map of a further one.
void add_field(untyped_fields& to, std::span<const std::string_view> below, value content) {
    if (below.size() == 1) return to.push_back({below[0], std::move(content)});
    if (to.empty() || to.back().name != below[0] ||
        !std::holds_alternative<untyped_fields>(to.back().content))
        to.push_back({below[0], untyped_fields()});
    add_field(std::get<untyped_fields>(to.back().content), below.subspan(1), std::move(content));
}

// Whether one of the fields lies at that path, above it, or below it.
bool meets_field(const untyped_fields& all, std::span<const std::string_view> below) {
    return std::ranges::any_of(all, [&](const untyped_field& one) {
        if (below.empty()) return true;
        const auto* inner = std::get_if<untyped_fields>(&one.content);
        return one.name == below[0] && (inner == nullptr || meets_field(*inner, below.subspan(1)));
    });
}

} // namespace

write_list::record_run write_list::record_from(position at, std::string_view key) const {
    record_run out{.end = at};
    std::vector<std::string_view> path;
    bool has_type = false; // for the next `retain`
    // Each field of a dict is also named as kept.
    for (const std::size_t end = at.write + (2 * limits::flat_cells_max);
         at.write < writes_.size();) {
        if (at.write == end) return {.end = at};
        const kind what = writes_[at.write].what;
        value content = read(at, path);
        if (!path.empty() && path[0] != key) break;
        const auto below = std::span(path).subspan(path.empty() ? 0 : 1);
        if (what == kind::set && !below.empty() && !has_type) {
            add_field(out.fields, below, std::move(content));
            out.end = at;
        } else if (what == kind::retain && !meets_field(out.fields, below)) {
            has_type = false; // it finds nothing to remove
        } else if (what == kind::type && content == value("map")) {
            has_type = true;
        } else if (what == kind::area || what == kind::type) {
            break;
        } else if (what != kind::kept) {
            return {.end = at}; // it would thaw the record
        }
    }
    return out;
}

} // namespace weft::c
