#include "tests/sim/roaming_liar.hpp"

#include "replica/areas/area_summary.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "tests/fuzz/made_up_operations.hpp"

#include <algorithm>

namespace weft::sim {
namespace {

constexpr std::size_t overheard_max = 200;

std::vector<origin_state> heads_at(host& member, const std::string& area) {
    auto opened = member.up() ? member->open_area(area) : fail(errc::closed, "");
    if (!opened) return {};
    return driver_of(**opened).with_core([](core& c) { return c.data.history.heads(); });
}

bool liar_may_read(std::string_view area) {
    return std::ranges::count(roaming_liar::readable, area) > 0;
}

} // namespace

roaming_liar::roaming_liar(simulation& world, const std::string& invitation,
                           const std::vector<host*>& members, std::vector<std::string> secrets)
    : world_(world), secrets_(std::move(secrets)) {
    for (host* one : members) {
        lines_.push_back({one, std::make_unique<lying_device>(world, invitation,
                                                              "sim:" + one->name() + "-door")});
        lines_.back().voice->closed = true;
    }
}

// ---- what it hears

bool roaming_liar::has_secret(byte_view data) const {
    return std::ranges::any_of(secrets_, [&](const std::string& one) {
        return as_text(data).find(one) != std::string_view::npos;
    });
}

void roaming_liar::on_frame(const std::string& to, byte_view body) {
    if (to == "liar") {
        if (has_secret(body)) leaks_.emplace_back("leak: a frame to the liar has a secret");
    } else if (!has_secret(body) && below(8) == 0) {
        if (overheard_.size() == overheard_max) overheard_.erase(overheard_.begin());
        overheard_.emplace_back(body.begin(), body.end());
    }
}

// Of an area that it may not read, it hears only that the channel is closed.
void roaming_liar::check_heard(line& from) {
    for (const auto& [area, all] : std::exchange(from.voice->heard, {})) {
        if (!area.empty() && !liar_may_read(area))
            leaks_.push_back("leak: the liar heard of '" + area + "'");
        for (const message& one : all) {
            const auto* runs = std::get_if<runs_message>(&one);
            if (runs != nullptr && area.empty())
                leaks_.emplace_back("leak: the liar got runs of the common area");
        }
    }
    for (const area_frame& frame : std::exchange(from.voice->frames, {})) {
        const auto* closes = std::get_if<channel_close>(&frame);
        const auto* opens = std::get_if<channel_open>(&frame);
        if (closes != nullptr) {
            if (!liar_may_read(closes->of.area) && closes->of.hash != unknown_area_hash)
                leaks_.push_back("leak: the liar got the hash of '" + closes->of.area + "'");
            if (from.open.erase(closes->of.area) > 0)
                from.voice->say_frame(channel_close{{closes->of.area, 1}});
        } else if (opens != nullptr ? !liar_may_read(opens->of.area)
                                    : !std::holds_alternative<device_terms>(frame)) {
            leaks_.push_back("leak: the liar got a frame of kind " + std::to_string(frame.index()));
        }
    }
}

// ---- what it says

std::string roaming_liar::any_area() {
    const std::array<std::string_view, 8> all{own_area, own_area, own_area, own_area,
                                              "prices", "shared", "own:0",  "new"};
    return std::string(all[below(all.size())]);
}

bytes roaming_liar::bent(bytes data) {
    for (std::uint64_t left = below(3); left > 0 && !data.empty(); --left)
        data[below(data.size())] ^= static_cast<std::byte>(1U << below(8));
    return data;
}

std::vector<origin_state> roaming_liar::claimed_heads(line& to, const std::string& area) {
    std::vector<origin_state> out = heads_at(*to.member, liar_may_read(area) ? area : "shared");
    for (origin_state& one : out) {
        if (below(3) == 0) one.counter = 1 + below(2 * one.counter);
        if (below(4) == 0) one.last = run_hash{below(1'000)};
    }
    return out;
}

bool roaming_liar::enter(line& to, const std::string& area) {
    lying_device& voice = *to.voice;
    if (voice.closed || below(100) == 0) {
        to.open.clear();
        voice.dial();
        voice.say(voice.hello());
    }
    if (voice.closed || !to.open.insert(area).second) return !voice.closed;
    hello_message greeting = voice.hello(area);
    if (area != own_area || below(8) == 0) greeting.applied = claimed_heads(to, area);
    if (!greeting.applied.empty() && below(2) == 0) greeting.id = greeting.applied.front().origin;
    voice.open(area, greeting);
    return !voice.closed;
}

// Two members get two runs under one id whenever the first has not reached the second member.
void roaming_liar::send_run(line& to, const std::string& area) {
    const std::vector<origin_state> heads =
        heads_at(*to.member, liar_may_read(area) ? area : "shared");
    if (below(30) == 0) id_ = replica_id{world_.random().next() | 1U};
    tests::run_forger run(heads.empty() || below(20) > 0 ? id_ : heads[below(heads.size())].origin,
                          "device/liar");
    std::vector<replica_id> ids{run.id};
    version_vector causes;
    for (const origin_state& one : heads) {
        ids.push_back(one.origin);
        if (below(4) > 0) causes.advance(one.origin, one.counter);
        if (one.origin != run.id) continue;
        run.next = one.counter + 1;
        run.last = one.last;
    }
    bytes chance(200);
    for (std::byte& one : chance) one = static_cast<std::byte>(below(256));
    byte_reader in(chance);
    const std::uint64_t wall_ms = sim_time(world_.timeline(), 0, 0).wall_ms();
    tests::operation_maker(in, ids, static_cast<std::int64_t>(wall_ms)).add_to(run);
    const std::array stamps{hlc::at_ms(wall_ms), hlc{}, hlc{UINT64_MAX},
                            hlc::at_ms(wall_ms + 50'000)};
    shared_bytes made = run.draft(stamps.at(below(stamps.size())), causes);
    if (below(20) == 0) made = shared_bytes(bent({made.view.begin(), made.view.end()}));
    to.voice->say_in(area, runs_message{{made}});
    // A member takes no more runs in a channel after one that it will never admit.
    if (vector_of(heads_at(*to.member, std::string(own_area))).at(run.id) < run.next &&
        to.open.erase(area) > 0)
        to.voice->say_frame(channel_close{{area, 1}});
}

void roaming_liar::send_claim(line& to, const std::string& area) {
    const std::vector<origin_state> heads = claimed_heads(to, area);
    const version_vector claimed = vector_of(heads);
    const std::uint64_t number = below(1'000'000);
    const std::array<message, 8> all{
        interest_message{below(2) == 0, {}, claimed, below(2) == 0},
        ack_message{claimed.above({}), claimed.above({}), number, true},
        heartbeat_message{1,
                          0,
                          {4'000'000'000'000, hlc{UINT64_MAX}, 0, 0, {}},
                          claimed,
                          hash_of_vector(claimed),
                          {1, 2}},
        state_request{{}, 0, number},
        fork_message{fork_message::step::found, claimed, heads},
        fork_message{.what = fork_message::step::ask, .points = heads, .number = 1},
        fork_message{fork_message::step::takes_state},
        notice_message{errc::dot_reused, "two histories", false}};
    to.voice->say_in(area, all.at(below(all.size())));
}

// It may be a frame of members, or of an honest device. But a Hello could have that device's token.
void roaming_liar::send_overheard(line& to, const std::string& area) {
    if (overheard_.empty()) return;
    bytes body = overheard_[below(overheard_.size())];
    if (auto what = decode_message(shared_bytes(bytes(body)));
        what && std::holds_alternative<hello_message>(*what))
        return;
    if (below(2) == 0) return to.voice->say_raw(bent(std::move(body)));
    to.voice->say_frame(channel_data{area, bent(std::move(body))});
}

void roaming_liar::lie() {
    line& to = lines_[below(lines_.size())];
    const std::string area = any_area();
    if (enter(to, area)) {
        std::uint64_t choice = below(30);
        if (choice < 20) {
            for (std::uint64_t left = 1 + below(4); left > 0 && enter(to, area); --left)
                send_run(to, area);
        } else if (choice < 29) {
            send_claim(to, area);
        } else {
            send_overheard(to, area);
        }
    }
    for (line& one : lines_) check_heard(one);
}

} // namespace weft::sim
