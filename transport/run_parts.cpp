#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"
#include "transport/kj_clang.hpp" // NOLINT(misc-include-cleaner): for the headers below
#include "transport/message.hpp"
#include "transport/wire.capnp.h"
#include "transport/words.hpp"

#include <capnp/message.h>

#include <algorithm>
#include <utility>

// Runs on the way to a link, without a copy for each peer.
namespace weft {

std::vector<shared_bytes> encode_area_in_parts(const area_message& what) {
    return {shared_bytes(bytes{area_mark}), what.content};
}

std::vector<shared_bytes> encode_in_parts(const runs_message& what) {
    if (what.bare && what.runs.size() == 1)
        return {shared_bytes(bytes{bare_run_mark}), what.runs.front()};
    constexpr std::size_t worth_no_copy = 4096;
    constexpr std::size_t fixed_words = 32; // of the root and the list
    auto data_of = [](const shared_bytes& run) {
        return capnp::Data::Reader(reinterpret_cast<const capnp::byte*>(run.view.data()),
                                   run.view.size());
    };
    static const auto& zeros = *new shared_bytes(bytes(word_bytes, std::byte{0}));
    std::vector<std::size_t> in_place; // each is a segment of its own, behind the first one
    std::size_t words = fixed_words;
    for (std::size_t i = 0; i < what.runs.size(); ++i) {
        byte_view run = what.runs[i].view;
        bool stays =
            run.size() >= worth_no_copy && in_place.size() + 1 < limits::message_segments_max;
        if (stays) in_place.push_back(i);
        // A run in another segment takes three words: a pointer, and where that leads.
        words += 3 + (stays ? 0 : words_for(run.size()));
    }
    capnp::MallocMessageBuilder builder(static_cast<capnp::uint>(words));
    auto root = builder.initRoot<wire::Message>();
    capnp::Orphanage orphans = builder.getOrphanage();
    bool one = what.runs.size() == 1;
    auto runs = one ? capnp::List<capnp::Data>::Builder()
                    : root.initRuns(static_cast<capnp::uint>(what.runs.size()));
    for (capnp::uint i = 0; i < what.runs.size(); ++i) {
        auto run = data_of(what.runs[i]);
        bool stays = std::binary_search(in_place.begin(), in_place.end(), i);
        // The builder wants a segment to begin at a word, and uses only its size.
        // Runs from the log begin anywhere.
        if (stays)
            run = {run.begin() - reinterpret_cast<std::uintptr_t>(run.begin()) % word_bytes,
                   run.size()};
        auto orphan = stays ? orphans.referenceExternalData(run) : orphans.newOrphanCopy(run);
        if (one) {
            root.adoptRun(std::move(orphan));
        } else {
            runs.adopt(i, std::move(orphan));
        }
    }

    auto segments = builder.getSegmentsForOutput();
    bytes head(word_bytes * words_for(4 * (1 + segments.size())));
    auto put = [&](std::size_t at, std::size_t number) {
        store_u32(head.data() + 4 * at, static_cast<std::uint32_t>(number));
    };
    put(0, segments.size() - 1);
    for (std::size_t i = 0; i < segments.size(); ++i) put(i + 1, segments[i].size());
    auto first = segments[0].asBytes();
    const auto* begin = reinterpret_cast<const std::byte*>(first.begin());
    head.insert(head.end(), begin, begin + first.size());
    std::vector<shared_bytes> out{shared_bytes(std::move(head))};
    WEFT_CHECK(segments.size() == 1 + in_place.size());
    for (std::size_t i : in_place) {
        out.push_back(what.runs[i]);
        std::size_t over = what.runs[i].view.size() % word_bytes;
        if (over > 0) out.push_back(zeros.part(0, word_bytes - over));
    }
    return out;
}

} // namespace weft
