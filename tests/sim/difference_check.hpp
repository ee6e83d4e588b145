#pragma once
#include "replica/core.hpp"
#include "replica/difference/taker.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/paging/key_cache.hpp"
#include "simulator/host.hpp"

#include <string>

namespace weft::sim {

inline state_image frozen_at(host& one) {
    return driver_of(*one).with_core([](core& c) {
        (void)c.state();
        c.data.history.seal();
        return c.data.history.image();
    });
}

inline void finish(sliced_work& work) {
    while (work.is_busy()) work.step();
}

// A difference between two states, without a link. If the own state is packed, so is all that it builds.
struct difference_trial {
    difference_trial(const state_image& mine, const state_image& theirs,
                     const version_vector& stated, std::uint64_t salt)
        : pages{mine.objects.is_paged() ? std::make_shared<key_cache>(0) : nullptr},
          taker(mine, salt, false, pages) {
        difference_giver giver(theirs, stated, salt, SIZE_MAX);
        do {
            finish(giver);
            taker.take(bytes(giver.answer().view.begin(), giver.answer().view.end()));
            finish(taker);
            size += giver.answer().view.size() + taker.question().size();
            ++round_trips;
        } while (!taker.question().empty() && giver.ask(taker.question()));
    }

    // Empty if taking it gives exactly what joining the whole state gives.
    [[nodiscard]] std::string problem(const state_image& theirs) {
        if (const auto& why = taker.failure()) return why->detail;
        const state_difference& found = taker.found();
        if (stored(found.theirs.objects) != stored(theirs.objects))
            return "another state was rebuilt";
        state_join whole({found.mine.objects, found.mine.header.vector()},
                         {theirs.objects, theirs.header.vector()});
        whole.step(SIZE_MAX);
        difference_join partial(found, pages);
        finish(partial);
        keyspace wanted = whole.take();
        keyspace got = partial.take();
        got.check_invariants();
        if (stored(got) != stored(wanted) || got.objects() != wanted.objects())
            return "the joins differ";
        return partial.changed() == whole.changed() ? "" : "other keys are said to have changed";
    }

    [[nodiscard]] static bytes stored(const keyspace& state) {
        byte_writer out;
        for (image_chunks chunks(state, 1U << 20U); !chunks.done();) out.raw(chunks.next());
        return out.take();
    }

    paging pages;
    difference_taker taker;
    std::size_t size = 0; // in bytes
    std::size_t round_trips = 0;
};

} // namespace weft::sim
