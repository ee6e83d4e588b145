#include "replica/state/start_marks.hpp"

#include "base/reserved_key.hpp"

#include <algorithm>
#include <array>

namespace weft {

std::vector<start_mark> start_marks_of(const keyspace& state, replica_id origin) {
    std::vector<start_mark> out;
    std::string id = to_string(origin);
    const object* all =
        state.find(std::array<std::string_view, 2>{starts_key, id}, {type_kind::map});
    if (all == nullptr) return out;
    for (const auto& one : all->as<map_store>().children()) {
        const auto* writes = one.value.writes();
        const auto* write = writes == nullptr ? nullptr : latest(*writes);
        if (write == nullptr) continue;
        out.push_back(
            {write->at.counter, write->payload.at, write->payload.content.as_int().value_or(0)});
    }
    return out;
}

std::vector<std::string> fields_of_start_mark(dot first) {
    return {to_string(first.replica), to_hex(first.counter)};
}

std::vector<std::string> fields_of_surplus_mark(const keyspace& state, replica_id of) {
    std::vector<start_mark> all = start_marks_of(state, of);
    if (all.size() <= start_marks_max) return {};
    return fields_of_start_mark({of, all.front().counter});
}

bool has_start_mark(const keyspace& state, replica_id of, std::int64_t start) {
    return std::ranges::count(start_marks_of(state, of), start, &start_mark::start) > 0;
}

std::optional<start_mark> first_missing_start_mark(const keyspace& state, dot seen,
                                                   const keyspace& other) {
    std::vector<start_mark> here = start_marks_of(state, seen.replica);
    std::uint64_t kept_from = here.size() < start_marks_max ? 0 : here.front().counter;
    for (const start_mark& one : start_marks_of(other, seen.replica)) {
        if (kept_from <= one.counter && one.counter <= seen.counter &&
            std::ranges::find(here, one) == here.end())
            return one;
    }
    return std::nullopt;
}

std::optional<replica_id> forked_by_start_marks(const state_image& a, const state_image& b) {
    version_vector seen_by_b = b.header.vector();
    for (const image_origin& one : a.header.origins) {
        if (first_missing_start_mark(a.objects, {one.id, one.counter}, b.objects) ||
            first_missing_start_mark(b.objects, {one.id, seen_by_b.at(one.id)}, a.objects))
            return one.id;
    }
    return std::nullopt;
}

} // namespace weft
