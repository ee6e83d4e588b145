#include "tests/sim/cluster.hpp"

#include "base/check.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/sim/cache_budgets.hpp"
#include "transport/message.hpp"
#include "transport/pieces/packed_link.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <xxhash.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace weft::sim {

cluster::cluster(cluster_options options) : simulation(options) {
    network().on_frame = [this, traced = network().on_frame](
                             const std::string& from, const std::string& to, byte_view body) {
        traced(from, to, body);
        watch(from, to, body);
    };
}

cluster::~cluster() { network().on_frame = nullptr; }

void cluster::watch_pieces(const std::string& from, const std::string& to, byte_view body) {
    auto frame = decode_piece_frame(body);
    if (!frame) return wrong_frames_.push_back(from + " to " + to + ": " + frame.error().detail);
    if (const auto* begin = std::get_if<frame_begin>(&*frame))
        in_pieces_[begin->name.id()].resize(begin->name.size);
    const auto* piece = std::get_if<frame_piece>(&*frame);
    if (piece == nullptr) return;
    bytes& whole = in_pieces_[piece->id];
    if (piece->offset > whole.size() || piece->content.size() > whole.size() - piece->offset)
        return wrong_frames_.push_back(from + " sent " + to + " a piece outside of its frame");
    std::ranges::copy(piece->content, whole.data() + piece->offset);
    if (piece->offset + piece->content.size() == whole.size() && !is_piece_frame(whole))
        watch(from, to, whole);
}

void cluster::watch(const std::string& from, const std::string& to, byte_view body) {
    if (is_packed_frame(body)) return;
    if (is_piece_frame(body)) return watch_pieces(from, to, body);
    // The same to each peer: what one has said is looked at once, if it is not long ago.
    std::uint64_t hash =
        XXH3_64bits_withSeed(body.data(), body.size(), XXH3_64bits(from.data(), from.size()));
    if (std::exchange(watched_[hash % watched_.size()], hash) == hash) return;
    shared_bytes borrowed;
    borrowed.view = body;
    auto decoded = decode_message(borrowed);
    if (!decoded) {
        wrong_frames_.push_back(from + " sent " + to +
                                " what is no message: " + to_string(decoded.error()));
    } else if (const auto* runs = std::get_if<runs_message>(&*decoded)) {
        for (const auto& run : runs->runs) dots_.on_run({from, " to ", to}, run.view);
    } else if (const auto* ack = std::get_if<ack_message>(&*decoded)) {
        durability_.on_ack(from, ack->durable);
    }
}

host& cluster::add(const std::string& name, const std::vector<std::string>& peers,
                   sync_policy sync) {
    replica_options options;
    options.name = name;
    options.cluster = "sim";
    for (const std::string& peer : peers) options.peers.push_back("sim:" + peer);
    options.sync = sync;
    options.cache_bytes = given_cache_bytes();
    return simulation::add(std::move(options));
}

problems cluster::check() {
    problems out = check_equal(all());
    auto add_all = [&](const problems& more) { out.insert(out.end(), more.begin(), more.end()); };
    bool near_clocks = std::all_of(all().begin(), all().end(),
                                   [](const auto& one) { return one->count("clock.ahead") == 0; });
    for (const auto& one : all()) {
        auto log = one->read_log();
        if (!log) {
            out.push_back(one->name() + "'s log: " + to_string(log.error()));
            return out;
        }
        for (const bytes& run : log->all) dots_.on_run({one->name(), "'s log"}, run);
        version_vector floor;
        if (auto status = (*one)->status()) floor = status->floor;
        add_all(check_log_order(one->name(), log->all, floor, near_clocks));
        add_all(check_subscriptions(*one, *log));
    }
    add_all(check_reference(all(), dots_));
    add_all(dots_.found());
    add_all(wrong_frames_);
    return out;
}

problems cluster::check_trail(host& of) {
    std::vector<audit_entry> trail;
    std::uint64_t from = 0;
    for (bool more = true; more;) {
        std::optional<result<audit_page>> answered;
        of->audit({.from = from}, [&](result<audit_page> read) { answered = std::move(read); });
        if (!run_until([&] { return answered.has_value(); }) || !*answered)
            return {of.name() + "'s audit trail cannot be read"};
        audit_page& page = **answered;
        if (!page.damaged.empty()) return {};
        std::move(page.entries.begin(), page.entries.end(), std::back_inserter(trail));
        more = page.next.has_value();
        from = page.next.value_or(0);
    }
    return check_decisions(of, trail);
}

} // namespace weft::sim
