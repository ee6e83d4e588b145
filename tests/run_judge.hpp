#pragma once
#include "replica/state/admission.hpp"
#include "replica/state/state_image.hpp"

#include <algorithm>

namespace weft::tests {

// What a member with that state says of a run of `device`.
inline admission judge(state_image& state, const shared_bytes& run, std::string_view device,
                       std::uint64_t ids_max) {
    const run_header header = read_run_header(run.view).value();
    auto origin_of = [&all = state.header.origins](replica_id id) {
        auto found = std::ranges::lower_bound(all, id, {}, &image_origin::id);
        return found != all.end() && found->id == id ? *found : image_origin();
    };
    return admit(header, run.view,
                 {device, ids_max, state.objects, state.header.vector(),
                  [&](replica_id id) { return origin_of(id).who.member; },
                  origin_of(header.origin).last, state.header.dependencies.open(header.origin)});
}

} // namespace weft::tests
