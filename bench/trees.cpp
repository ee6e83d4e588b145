// A tree of 10,000 records, and the work that bench/peers/tree.js gives to Loro: ./dev bench trees
#include "bench/support/support.hpp"
#include "find/tree.hpp"

#include <functional>
#include <future>
#include <string>
#include <vector>

using namespace weft;

namespace {

struct part {
    std::string name;

    static constexpr auto weft_fields = std::tuple(field("name", &part::name));
};

constexpr std::size_t nodes = 10'000;
constexpr std::size_t parents = 500; // the first nodes; the others are leaves, and move

std::string key_of(std::size_t node) { return "part:n" + std::to_string(node); }

void move_any(const tree_nodes& scene, random_generator& dice) {
    const std::string leaf = key_of(parents + dice.below(nodes - parents));
    scene.move(leaf, below(key_of(dice.below(parents)))).value();
}

double microseconds_each(std::size_t count, const std::function<void(std::size_t)>& work) {
    const auto began = bench::clock::now();
    for (std::size_t at = 0; at < count; ++at) work(at);
    return 1e6 * bench::seconds_since(began) / static_cast<double>(count);
}

bytes bundle_of(replica& away, const version_vector& since) {
    std::promise<bytes> made;
    away.make_bundle(since, [&](const result<bundle_content>& content) {
        made.set_value(encode_bundle(content.value()));
    });
    return made.get_future().get();
}

void take(replica& into, bytes bundle) {
    std::promise<void> taken;
    into.take_bundle(std::move(bundle), [&](const result<bundle_outcome>& outcome) {
        WEFT_CHECK(outcome.value().changes > 0);
        taken.set_value();
    });
    taken.get_future().get();
}

void scene_of_10000_nodes(benchmark::State& state) {
    const bench::scratch place;
    const std::string url = "unix:" + (place.path / "a.sock").string();
    auto member = bench::open(place, "a", bench::plain({url}));
    auto away = bench::open(place, "b", bench::plain({}, {url}));
    const auto scene = member->tree<part>("part:");
    random_generator dice(42);
    for ([[maybe_unused]] auto _ : state) {
        state.counters["insert_us"] = microseconds_each(nodes, [&](std::size_t at) {
            const tree_target to =
                at == 0 ? at_top() : below(key_of(dice.below(std::min(at, parents))));
            scene.insert(key_of(at), {"part " + std::to_string(at)}, to).value();
        });
        away->wait_for_peer(url, peer_wait::until_it_gave_all).value();
        away->pause_peer(url).value();

        state.counters["move_us"] =
            microseconds_each(bench::sized(100'000), [&](std::size_t) { move_any(scene, dice); });
        state.counters["snapshot_kb"] =
            static_cast<double>(member->snapshot().value().size_bytes) / 1e3;

        // No move of `member` has touched this node, so the late one shows.
        const version_vector had = away->freeze()->applied();
        away->tree<part>("part:").move(key_of(parents - 1), at_top()).value();
        bytes late = bundle_of(*away, had);
        state.counters["old_move_us"] = microseconds_each(1, [&](std::size_t) {
            take(*member, std::move(late));
            WEFT_CHECK(scene.view()->roots().size() == 2);
        });

        state.counters["subtree_move_us"] =
            microseconds_each(bench::sized(20'000), [&](std::size_t) {
                const std::size_t node = 1 + dice.below(parents - 1);
                scene.move(key_of(node), below(key_of(dice.below(node)))).value();
            });
        state.counters["first_read_us"] = microseconds_each(1, [&](std::size_t) {
            WEFT_CHECK(tree_view::of(member->freeze().value(), "part:")->size() == nodes);
        });
    }
}

BENCHMARK(scene_of_10000_nodes)->Iterations(1);

} // namespace
