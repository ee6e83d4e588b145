// A call means the same for a member that is three hops away as for a linked one.
#include "replica/api/area_move.hpp"
#include "replica/api/compact.hpp"
#include "tests/sim/attaching.hpp"
#include "tests/sim/line_story.hpp"

#include <sstream>

namespace weft::sim {
namespace {

using area_name = const std::string&;

template <class... Parts>
std::string words_of(const Parts&... parts) {
    std::ostringstream out;
    ((out << parts << ' '), ...);
    return out.str().substr(0, out.str().size() - 1);
}

std::string waits(line_story& s, area_name area) {
    std::string out;
    for (const std::string& peer :
         {std::string("z"), std::string("sim:z"), to_string(s.z()->id())}) {
        for (const std::string& asked_at : {std::string(), area}) {
            s.add_in(s.a(), area);
            must_be(s.a()->area(asked_at).wait_for_peer(peer, peer_wait::until_it_has_all));
            out += std::to_string(s.count_in(s.a(), area) - s.count_in(s.z(), area));
            s.add_in(s.z(), area);
            must_be(s.a()->area(asked_at).wait_for_peer(peer, peer_wait::until_it_gave_all));
            out += std::to_string(s.count_in(s.z(), area) - s.count_in(s.a(), area));
        }
    }
    return words_of(
        out, code_text(s.a()->area(area).wait_for_peer("y", peer_wait::until_it_has_all, 100)));
}

std::string acknowledges(line_story& s, area_name area) {
    const commit made = must_be(
        s.a()->area(area).transact([](transaction& t) { return t.counter("n").increment(); }));
    const std::string confirmed = code_text(made.wait(ack_level::replicated(4)));
    s.run_ms(1'000);
    return words_of(confirmed, s.a()->pending()->uploaded);
}

std::string verifies(line_story& s, area_name area) {
    s.add_in(s.z(), area);
    std::set<std::string> equal;
    for (const peer_verification& one : must_be(s.a()->area(area).verify())) {
        if (must_be(one.outcome).equal) equal.insert(one.peer);
    }
    const auto named = must_be(s.a()->area(area).verify("z"));
    return words_of(equal.size(), named.size(), named.at(0).peer, must_be(named[0].outcome).equal,
                    named[0].id == s.z()->area(area).id());
}

std::string knows_position(line_story& s, area_name area) {
    s.add_in(s.a(), area);
    s.run_ms(2'000);
    return words_of(must_be(s.a()->area(area).known_to("z")) == s.z()->area(area).status()->vector);
}

std::string exposure_of_west(line_story& s) {
    const region_exposure west = must_be(s.a()->exposure()).at(1);
    return words_of(west.region, west.missing.operations, west.unknown.size());
}

std::string counts_exposure(line_story& s, area_name area) {
    s.add_in(s.at("b"), area);
    s.run_ms(2'000);
    const std::string safe = exposure_of_west(s);
    s.z().set_sync_ms(3'000, 3'000);
    s.add_in(s.a(), area);
    s.run_ms(200);
    const std::string exposed = exposure_of_west(s);
    s.z().set_sync_ms(0, 3);
    s.run_ms(7'000);
    return words_of(safe, exposed);
}

result<moved_batch> guarded_move(line_story& s, area_name area) {
    replica from = s.a()->area(area);
    return move_to_area(from, {.prefix = "job" + area, .to = "done", .if_synced = true});
}

std::string moves(line_story& s, area_name area) {
    must_be(s.a()->area(area).map("job" + area).put("by", 1));
    s.run_ms(1'000);
    must_be(s.z()->area(area).map("job" + area).put("note", 2));
    const moved_batch moved = must_be(guarded_move(s, area));
    return words_of(moved.keys, must_be(s.a()->area("done").map("job" + area).names()).size());
}

std::string passes_files_and_expiry(line_story& s, area_name area) {
    const attachment file = attach_in(s, s.a(), area, "photo", noise_of(3'000, 1));
    must_be(s.a()->area(area).map("lease").put("by", 1));
    must_be(s.a()->area(area).untyped("lease").expire_at(
        static_cast<std::int64_t>(s.a()->wall_ms()) + 2'000));
    must_be(s.a()->wait_for_peer("z", peer_wait::until_it_has_all));
    const std::size_t size = must_be(read_in(s, s.z(), area, file, 10'000)).size();
    s.run_ms(10'000);
    return words_of(size, driver_of(s.z()->area(area)).with_core([](core& c) {
        return c.state().expiries().size();
    }));
}

std::string claims(line_story& s, area_name area) {
    must_be(s.z()->area(area).bounded_counter("stock").create_at_least(0, 10));
    must_be(s.z()->area(area).bounded_counter("stock").transfer("a", 4));
    s.expect_equal();
    s.restart_as_copy(s.a());
    replica here = s.a()->area(area);
    const std::uint64_t before = must_be(here.bounded_counter("stock").rights());
    const std::string own = code_text(here.claim_rights());
    const std::string of_living = code_text(here.claim_rights({"z"}));
    s.run_ms(5'000);
    return words_of(before, own, of_living, must_be(here.bounded_counter("stock").rights()));
}

std::string collects_tombstones(line_story& s, area_name area) {
    const replica kept_open = s.a()->area(area);
    must_be(s.z()->area(area).lww_register<std::int64_t>("sum").increment(5));
    s.expect_equal();
    s.restart_as_copy(s.z());
    s.add_in(s.z(), area);
    must_be(s.a()->area(area).lww_register<std::int64_t>("sum").set(1));
    const std::size_t before = s.sum_rows(s.a(), area);
    (void)s.run_until([&] { return s.sum_rows(s.a(), area) == 0; }, 120'000);
    return words_of(before, s.sum_rows(s.a(), area));
}

std::string resets(line_story& s, area_name area) {
    must_be(s.z()->area(area).map("large").put("noise", value::of_bytes(noise_of(300'000, 2))));
    s.expect_equal();
    s.run_ms(2'000);
    const replica_id before = s.a()->area(area).id();
    const reset_summary done = must_be(s.a()->area(area).reset({.from = "z"}));
    s.run_ms(10'000);
    return words_of(done.from, done.listed, s.a()->area(area).id() != before, s.equal());
}

std::string elects(line_story& s, area_name area) {
    if (area.empty()) must_be(s.enable_primary());
    s.run_ms(10'000);
    const std::string handed = code_text(s.transfer_primary("z"));
    s.run_ms(2'000);
    const primary_status seen = s.a()->primary();
    must_be(s.transfer_primary("a"));
    return words_of(handed, seen.name, seen.heard,
                    std::ranges::count_if(seen.voters, &voter_status::linked));
}

std::string misses_a_dead_one(line_story& s, area_name area) {
    if (s.z().up()) s.z().kill(true);
    s.run_ms(15'000);
    replica here = s.a()->area(area);
    must_be(here.map("job" + area + "2").put("by", 1));
    const std::string waited =
        code_text(here.wait_for_peer("z", peer_wait::until_it_has_all, 2'000));
    const std::string compared = code_text(must_be(here.verify("z")).at(0).outcome);
    const std::string moved(to_string(must_be(guarded_move(s, area)).left.at(0).why.code));
    const std::string reset = code_text(here.reset({.from = "z"}));
    const std::string claimed = code_text(here.claim_rights());
    return words_of(to_string(s.a()->cluster()->members.back().state), waited, compared, moved,
                    reset, claimed, must_be(s.a()->exposure()).at(1).unknown.at(0));
}

std::string takes_its_rights(line_story& s, area_name area) {
    replica here = s.a()->area(area);
    must_be(here.claim_rights({"z"}));
    return words_of(must_be(here.bounded_counter("stock").rights()));
}

struct relayed_call {
    const char* name;
    std::string (*make)(line_story&, area_name);
    const char* result;
};

// In this order, on one cluster.
constexpr std::array<relayed_call, 13> all_relayed_calls{{
    {"wait_for_peer", waits, "000000000000 not_found"},
    {"acknowledgements and pending", acknowledges, "done 1"},
    {"verify", verifies, "3 1 z 1 1"},
    {"known_to", knows_position, "1"},
    {"exposure", counts_exposure, "west 0 0 west 1 0"},
    {"a guarded move", moves, "1 2"},
    {"attachments and expiry", passes_files_and_expiry, "3000 0"},
    {"transfer and claim", claims, "0 done invalid_argument 4"},
    {"tombstones", collects_tombstones, "1 0"},
    {"reset", resets, "z 0 1 1"},
    {"elections", elects, "done z 1 3"},
    {"a dead member", misses_a_dead_one,
     "away timed_out unreachable unreachable unreachable timed_out z"},
    {"a claim of its rights", takes_its_rights, "10"},
}};

} // namespace

BOOST_AUTO_TEST_SUITE(relayed_calls)

BOOST_AUTO_TEST_CASE(a_detour_still_compares_after_a_compaction) {
    line_story s;
    for (int round = 0; round < 2; ++round) {
        BOOST_TEST(must_be(must_be(s.a()->verify("z")).at(0).outcome).equal);
        s.add_in(s.a(), "");
        s.run_ms(2'000);
        must_be(compact(*s.z()));
    }
}

BOOST_AUTO_TEST_CASE(each_call_has_the_same_result_at_one_hop_and_at_three_in_each_plan) {
    using line = std::vector<std::string>;
    for (const plan_kind kind : {plan_kind::mesh, plan_kind::star, plan_kind::tree,
                                 plan_kind::regions, plan_kind::links}) {
        for (const auto& [hops, names] :
             {std::pair(1U, line{"z", "a", "b", "c"}), {3U, line{"a", "b", "c", "z"}}}) {
            line_story s(names, kind, [](replica_options& its) { its.observer = its.name == "c"; });
            BOOST_TEST(driver_of(*s.a()).unlocked_core().links.peers.reach.find("z")->way.hops ==
                       hops);
            for (const relayed_call& call : all_relayed_calls) {
                for (const char* area : {"", "site"}) {
                    BOOST_TEST_CONTEXT(call.name << " in '" << area << "', " << to_string(kind)
                                                 << ", " << hops << " hops") {
                        BOOST_TEST(call.make(s, area) == call.result);
                    }
                }
            }
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::sim
