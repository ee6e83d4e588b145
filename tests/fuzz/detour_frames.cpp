#include "base/check.hpp"
#include "base/codec.hpp"
#include "replica/detours/area_survey.hpp"
#include "replica/detours/detour_router.hpp"
#include "simulator/time.hpp"
#include "tests/fuzz/targets.hpp"

#include <array>

namespace weft::fuzz {
namespace {

// The member "b" between "a" and "c". It sends back all that a detour brings it.
struct echoing_relay final : detour_router::surroundings {
    void send(session_id, const detour_frame& frame, bool) override {
        WEFT_CHECK(decode_detour_frame(encode_detour_frame(frame)).has_value());
    }
    result<neighbour_link> route(const detour_open& asked, const neighbour_link*) override {
        for (const neighbour_link& one : neighbours) {
            if (one.name == asked.to) return one;
        }
        return fail(errc::unreachable, "no way");
    }
    result<void> admit(const detour_open&) override { return {}; }
    void adopt(const std::string&, detour_up, std::unique_ptr<link> end) override {
        link& kept = *ends.emplace_back(std::move(end));
        kept.start({[&kept](bytes body) { kept.send(std::move(body)); }, {}, [](const error&) {}});
    }

    std::array<neighbour_link, 2> neighbours{{{session_id{1}, "a"}, {session_id{2}, "c"}}};
    std::vector<std::unique_ptr<link>> ends;
};

} // namespace

// The input is a list of frames, each behind a byte that chooses the neighbour, and its length.
void detour_frames(byte_view data) {
    sim_timeline timeline;
    sim_time clock(timeline, 0, 0);
    sim_loop run(timeline, clock);
    echoing_relay around;
    detour_router router("b", run, around);
    const area_hashes areas{{"x", 6}, {"y", 0}};
    for (byte_reader in(data); in.left() > 0;) {
        const neighbour_link& from = around.neighbours.at(in.u8() % 2);
        const auto frame = decode_detour_frame(as_bytes(in.text(data.size())));
        if (frame) {
            WEFT_CHECK(decode_detour_frame(encode_detour_frame(*frame)).value() == *frame);
            if (const auto* asked = std::get_if<survey_question>(&frame->what))
                (void)answer_to(*asked, areas);
            if (const auto* given = std::get_if<survey_answer>(&frame->what))
                WEFT_CHECK(read_survey(*given, areas, {true, true}).size() >= areas.size());
            router.on_frame(from, *frame);
        } else {
            router.keep_only([&](session_id id) { return id != from.id; });
        }
        timeline.run_until(timeline.now().after_ms(1));
        router.check_invariants();
    }
}

} // namespace weft::fuzz
