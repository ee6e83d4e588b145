#include "base/limits.hpp"
#include "base/random.hpp"
#include "transport/conformance.hpp"
#include "transport/conformance/link_rig.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>

// What every transport must do.
namespace weft::conformance {
namespace {

void expect(const char* text, int line, bool holds, const std::string& why = {}) {
    if (holds) return;
    throw std::runtime_error((why.empty() ? std::string("expected ") + text : why) +
                             " (transport/conformance/claims.cpp:" + std::to_string(line) + ")");
}
#define WEFT_EXPECT(...) expect(#__VA_ARGS__, __LINE__, __VA_ARGS__)

} // namespace

void turn_until(link_rig& rig, const std::function<bool()>& reached) {
    using clock = std::chrono::steady_clock;
    auto deadline = clock::now() + std::chrono::minutes(5);
    while (!reached()) {
        WEFT_EXPECT(rig.turn(), "nothing happens any more");
        WEFT_EXPECT(clock::now() < deadline, "it never came");
    }
}

void recorded_link::start() {
    own->start({.on_frame = [this](bytes body) { frames.push_back(std::move(body)); },
                .on_drained = [this] { ++drained; },
                .on_closed = [this](error why) { closed.push_back(std::move(why)); },
                .on_progress = [this] { ++parts; }});
}

linked_pair::linked_pair(link_rig& rig, transport& how, const std::string& listen_url) {
    auto listening = how.listen(listen_url, [this](std::unique_ptr<link> fresh) {
        if (!accepted) accepted = std::make_unique<recorded_link>(std::move(fresh));
    });
    WEFT_EXPECT(listening.has_value(), problem_of(listening));
    accepting = std::move(*listening);
    how.dial(accepting->url(), patient_ms, [this](result<std::unique_ptr<link>> outcome) {
        WEFT_EXPECT(outcome.has_value(), problem_of(outcome));
        dialed = std::make_unique<recorded_link>(std::move(*outcome));
    });
    turn_until(rig, [&] { return dialed && accepted; });
}

namespace {

constexpr std::size_t mib = 1U << 20U;

bytes patterned(std::size_t size, std::uint64_t seed) {
    random_generator random(seed);
    bytes out(size);
    for (std::size_t i = 0; i < size; i += 61) out[i] = static_cast<std::byte>(random.next());
    return out;
}

// A rig, a transport and the two ends of a link, not started yet.
struct scene {
    explicit scene(link_rig& on)
        : rig(on), how(on.make_transport()), pair(on, *how, on.free_url()) {}

    void start() {
        pair.dialed->start();
        pair.accepted->start();
    }
    void until(const std::function<bool()>& reached) { turn_until(rig, reached); }

    // All that was posted or sent before this has arrived where it goes.
    void settle() {
        linked_pair other(rig, *how, rig.free_url());
        other.dialed->start();
        other.accepted->start();
        for (std::size_t round = 1; round <= 8; ++round) {
            other.dialed->own->send(bytes(1));
            until([&] { return other.accepted->frames.size() == round; });
            other.accepted->own->send(bytes(1));
            until([&] { return other.dialed->frames.size() == round; });
        }
    }

    link_rig& rig;
    std::unique_ptr<transport> how;
    linked_pair pair;
};

void frames_arrive_in_order_each_once_both_ways(link_rig& rig) {
    scene s(rig);
    s.start();
    std::vector<bytes> sent;
    sent.reserve(300);
    for (std::uint64_t i = 0; i < 300; ++i) sent.push_back(patterned(i * i % 90'000, i));
    for (const bytes& body : sent) {
        s.pair.dialed->own->send(body);
        shared_bytes whole(body);
        std::size_t middle = body.size() / 3;
        s.pair.accepted->own->send_parts(
            {whole.part(0, middle), whole.part(middle, body.size() - middle)});
    }
    s.until([&] {
        return s.pair.dialed->frames.size() == sent.size() &&
               s.pair.accepted->frames.size() == sent.size();
    });
    s.settle();
    WEFT_EXPECT((s.pair.dialed->frames == sent));
    WEFT_EXPECT((s.pair.accepted->frames == sent));
    WEFT_EXPECT(s.pair.dialed->closed.empty());
}

void frames_from_none_to_the_largest_arrive(link_rig& rig) {
    scene s(rig);
    s.start();
    std::vector<bytes> sent;
    for (std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{65'536}, mib,
                             limits::frame_bytes_max, std::size_t{0}}) {
        sent.push_back(patterned(size, size));
        s.pair.dialed->own->send(sent.back());
    }
    s.until([&] { return s.pair.accepted->frames.size() == sent.size(); });
    WEFT_EXPECT((s.pair.accepted->frames == sent));
}

void many_small_frames_cross_both_ways(link_rig& rig) {
    constexpr std::size_t frames = 20'000;
    scene s(rig);
    s.start();
    for (std::size_t i = 0; i < frames; ++i) {
        s.pair.dialed->own->send(patterned(16, i));
        s.pair.accepted->own->send(patterned(16, i + 1));
    }
    s.until([&] {
        return s.pair.dialed->frames.size() == frames && s.pair.accepted->frames.size() == frames;
    });
    WEFT_EXPECT((s.pair.accepted->frames.back() == patterned(16, frames - 1)));
    WEFT_EXPECT((s.pair.dialed->frames.back() == patterned(16, frames)));
}

void a_handler_may_send(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    auto& far = s.pair.accepted->own;
    far->start({.on_frame = [&](bytes body) { far->send(std::move(body)); },
                .on_drained = [] {},
                .on_closed = [](const error&) {}});
    for (std::size_t i = 1; i <= 200; ++i) {
        s.pair.dialed->own->send(patterned(i, i));
        s.until([&] { return s.pair.dialed->frames.size() == i; });
        WEFT_EXPECT((s.pair.dialed->frames.back() == patterned(i, i)));
    }
}

void frames_wait_for_start(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    for (std::uint64_t i = 0; i < 10; ++i) s.pair.dialed->own->send(patterned(100, i));
    s.settle();
    WEFT_EXPECT(s.pair.accepted->frames.empty());
    s.pair.accepted->start();
    WEFT_EXPECT(s.pair.accepted->frames.empty(), "handlers are never called inside a call");
    s.until([&] { return s.pair.accepted->frames.size() == 10; });
}

void a_peer_that_does_not_read_makes_the_queue_grow(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    constexpr std::size_t frames = 24;
    for (std::size_t i = 0; i < frames; ++i) s.pair.dialed->own->send(bytes(mib));
    s.settle();
    std::size_t stuck = s.pair.dialed->own->queued_bytes();
    WEFT_EXPECT(stuck > mib); // what the operating system buffers is no backpressure
    WEFT_EXPECT(s.pair.dialed->closed.empty());

    std::size_t drained = s.pair.dialed->drained;
    s.pair.accepted->start();
    s.until([&] { return s.pair.accepted->frames.size() == frames; });
    s.until([&] { return s.pair.dialed->own->queued_bytes() == 0; });
    s.settle();
    WEFT_EXPECT(s.pair.dialed->drained > drained);
}

void what_the_peer_took_is_counted(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    link& own = *s.pair.dialed->own;
    constexpr std::size_t frames = 24;
    constexpr std::uint64_t sent = frames * (mib + limits::frame_header_bytes);
    for (std::size_t i = 0; i < frames; ++i) own.send(bytes(mib));
    s.settle();
    WEFT_EXPECT(own.taken_bytes() <= sent - own.queued_bytes());
    s.pair.accepted->start();
    std::uint64_t before = own.taken_bytes();
    s.until([&] {
        WEFT_EXPECT(own.taken_bytes() >= before);
        before = own.taken_bytes();
        return s.pair.accepted->frames.size() == frames;
    });
    own.send(bytes(1)); // what was said of the last one has come back by then
    s.until([&] { return s.pair.accepted->frames.size() == frames + 1; });
    s.settle();
    WEFT_EXPECT(own.taken_bytes() >= sent);
}

void a_queue_may_be_given_up_for_a_last_frame(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    link& own = *s.pair.dialed->own;
    // Only a little more than the sockets hold: an emulator has to write it before the closed link gives up.
    while (own.queued_bytes() < 3 * mib) {
        own.send(bytes(mib));
        s.settle();
    }
    own.close_with(patterned(100, 1));
    s.pair.accepted->start();
    s.until([&] { return !s.pair.accepted->closed.empty(); });
    WEFT_EXPECT(s.pair.dialed->closed.empty());
    WEFT_EXPECT(!s.pair.accepted->frames.empty());
    WEFT_EXPECT((s.pair.accepted->frames.back() == patterned(100, 1)));
    s.pair.accepted->frames.pop_back();
    for (const bytes& whole : s.pair.accepted->frames) WEFT_EXPECT((whole == bytes(mib)));
}

// What is being written must stay where it is, whatever is sent behind it.
void frames_sent_behind_a_stuck_one_arrive(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    std::vector<bytes> sent;
    auto send = [&](std::size_t size) {
        sent.push_back(patterned(size, sent.size()));
        s.pair.dialed->own->send(sent.back());
    };
    while (s.pair.dialed->own->queued_bytes() == 0) {
        for (int i = 0; i < 16; ++i) send(4'000);
        s.settle();
    }
    for (int i = 0; i < 100; ++i)
        send(i % 10 == 5 ? 20'000 : 10); // some too large to be copied together
    s.pair.accepted->start();
    s.until([&] { return s.pair.accepted->frames.size() == sent.size(); });
    WEFT_EXPECT((s.pair.accepted->frames == sent));
}

void an_emptied_queue_is_told(link_rig& rig) {
    scene s(rig);
    s.start();
    for (std::size_t round = 1; round <= 3; ++round) {
        s.pair.dialed->own->send(bytes(10));
        WEFT_EXPECT(s.pair.dialed->own->queued_bytes() == 10 + limits::frame_header_bytes);
        s.until([&] { return s.pair.dialed->drained == round; });
        WEFT_EXPECT(s.pair.dialed->own->queued_bytes() == 0U);
    }
}

void a_queue_over_the_limit_closes_the_link(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    for (std::size_t sent = 0; sent <= limits::link_queue_bytes_max; sent += mib) {
        s.pair.dialed->own->send(bytes(mib));
    }
    WEFT_EXPECT(s.pair.dialed->closed.empty(), "handlers are never called inside a call");
    s.until([&] { return !s.pair.dialed->closed.empty(); });
    WEFT_EXPECT(to_string(s.pair.dialed->closed.front().code) == "over_limit");
    s.pair.dialed->own->send(bytes(1));
    WEFT_EXPECT(s.pair.dialed->own->queued_bytes() == 0U);
    s.settle();
    WEFT_EXPECT(s.pair.dialed->closed.size() == 1U);
}

void close_sends_what_is_queued(link_rig& rig) {
    scene s(rig);
    s.start();
    std::vector<bytes> sent;
    sent.reserve(100);
    for (std::uint64_t i = 0; i < 100; ++i) sent.push_back(patterned(i * 1'000, i));
    for (const bytes& body : sent) s.pair.dialed->own->send(body);
    s.pair.accepted->own->send(bytes(100'000)); // unread by who closes
    s.pair.dialed->own->close();
    s.until([&] { return !s.pair.accepted->closed.empty(); });
    WEFT_EXPECT((s.pair.accepted->frames == sent));
    WEFT_EXPECT(to_string(s.pair.accepted->closed.front().code) == "link_lost");
    s.settle();
    WEFT_EXPECT(s.pair.accepted->closed.size() == 1U);
    WEFT_EXPECT(s.pair.dialed->closed.empty());
}

void destroying_a_link_closes_it(link_rig& rig) {
    scene s(rig);
    s.start();
    s.pair.accepted->own->send(bytes(7));
    s.pair.accepted->own.reset();
    s.until([&] { return !s.pair.dialed->closed.empty(); });
    WEFT_EXPECT(s.pair.dialed->frames.size() == 1U);
    WEFT_EXPECT(to_string(s.pair.dialed->closed.front().code) == "link_lost");
    s.settle();
    WEFT_EXPECT(s.pair.dialed->closed.size() == 1U);
}

void a_close_before_start_is_told_after_the_frames(link_rig& rig) {
    scene s(rig);
    s.pair.dialed->start();
    s.pair.dialed->own->send(bytes(3));
    s.pair.dialed->own->close();
    s.settle();
    s.pair.accepted->start();
    s.until([&] { return !s.pair.accepted->closed.empty(); });
    WEFT_EXPECT(s.pair.accepted->frames.size() == 1U);
}

void no_handler_is_called_after_close(link_rig& rig) {
    scene s(rig);
    s.start();
    for (int i = 0; i < 50; ++i) s.pair.accepted->own->send(bytes(1'000));
    s.until([&] { return !s.pair.dialed->frames.empty(); });
    std::size_t frames = s.pair.dialed->frames.size();
    std::size_t drained = s.pair.dialed->drained;
    s.pair.dialed->own->send(bytes(10));
    s.pair.dialed->own->close();
    s.pair.dialed->own->close();
    s.pair.dialed->own->send(bytes(10));
    s.until([&] { return !s.pair.accepted->closed.empty(); });
    s.settle();
    WEFT_EXPECT(s.pair.dialed->frames.size() == frames);
    WEFT_EXPECT(s.pair.dialed->drained == drained);
    WEFT_EXPECT(s.pair.dialed->closed.empty());
}

// The handler keeps a witness: it must live until the handler returns.
void a_link_may_be_destroyed_in_its_own_handlers(link_rig& rig) {
    for (std::string which : {"on_frame", "on_drained", "on_closed"}) {
        scene s(rig);
        s.pair.accepted->start();
        auto witness = std::make_shared<std::string>(which);
        std::vector<std::string> calls;
        auto end_in = [&, witness](const std::string& here) {
            calls.push_back(here);
            if (here == which) s.pair.dialed->own.reset();
            WEFT_EXPECT(*witness == which);
        };
        s.pair.dialed->own->start({.on_frame = [=](const bytes&) { end_in("on_frame"); },
                                   .on_drained = [=] { end_in("on_drained"); },
                                   .on_closed = [=](const error&) { end_in("on_closed"); }});
        if (which == "on_drained") s.pair.dialed->own->send(bytes(1));
        if (which == "on_frame") {
            for (int i = 0; i < 3; ++i) s.pair.accepted->own->send(bytes(1));
        }
        if (which == "on_closed") s.pair.accepted->own->close();
        s.until([&] { return s.pair.dialed->own == nullptr; });
        s.settle();
        WEFT_EXPECT(calls == std::vector<std::string>{which});
    }
}

void dialing_nobody_is_unreachable(link_rig& rig) {
    auto how = rig.make_transport();
    int calls = 0;
    std::string failure;
    how->dial(rig.deaf_url(), patient_ms, [&](result<std::unique_ptr<link>> outcome) {
        ++calls;
        if (!outcome) failure = to_string(outcome.error());
    });
    WEFT_EXPECT(calls == 0, "never from inside the call");
    turn_until(rig, [&] { return calls > 0; });
    WEFT_EXPECT(failure.starts_with("unreachable: "), failure);
    WEFT_EXPECT(failure.find(rig.deaf_url()) != std::string::npos, failure);
    scene(rig).settle();
    WEFT_EXPECT(calls == 1);
}

void a_malformed_url_is_an_invalid_argument(link_rig& rig) {
    auto how = rig.make_transport();
    for (const std::string& url : rig.malformed_urls()) {
        auto listening = how->listen(url, [](std::unique_ptr<link>) {});
        WEFT_EXPECT(!listening);
        WEFT_EXPECT(to_string(listening.error().code) == "invalid_argument");
        std::string failure;
        how->dial(url, patient_ms, [&](result<std::unique_ptr<link>> outcome) {
            WEFT_EXPECT(!outcome);
            failure = to_string(outcome.error());
        });
        WEFT_EXPECT(failure.empty());
        turn_until(rig, [&] { return !failure.empty(); });
    }
}

void destroying_the_transport_cancels_its_dials(link_rig& rig) {
    scene s(rig);
    auto doomed = rig.make_transport();
    bool called = false;
    auto note = [&](const result<std::unique_ptr<link>>&) { called = true; };
    doomed->dial(s.pair.accepting->url(), patient_ms, note);
    doomed->dial(rig.deaf_url(), patient_ms, note);
    for (const std::string& url : rig.malformed_urls()) doomed->dial(url, patient_ms, note);
    doomed.reset();
    s.settle();
    WEFT_EXPECT(!called);
}

void an_address_has_one_listener(link_rig& rig) {
    auto how = rig.make_transport();
    auto first = how->listen(rig.free_url(), [](std::unique_ptr<link>) {});
    WEFT_EXPECT(first.has_value());
    auto second = how->listen((*first)->url(), [](std::unique_ptr<link>) {});
    WEFT_EXPECT(!second);
    WEFT_EXPECT(to_string(second.error().code) == "io_failed");
    WEFT_EXPECT(second.error().detail.find((*first)->url()) != std::string::npos);

    std::string url = (*first)->url();
    first->reset();
    WEFT_EXPECT(how->listen(url, [](std::unique_ptr<link>) {}).has_value(), "free again");
}

void links_outlive_their_listener(link_rig& rig) {
    scene s(rig);
    s.start();
    std::string url = s.pair.accepting->url();
    s.pair.accepting.reset();
    s.pair.dialed->own->send(bytes(5));
    s.until([&] { return s.pair.accepted->frames.size() == 1; });

    std::string failure;
    s.how->dial(url, patient_ms, [&](result<std::unique_ptr<link>> outcome) {
        WEFT_EXPECT(!outcome);
        failure = to_string(outcome.error());
    });
    s.until([&] { return !failure.empty(); });
    WEFT_EXPECT(failure.starts_with("unreachable: "), failure);
}

void both_ends_know_their_peer(link_rig& rig) {
    scene s(rig);
    std::string url = s.pair.accepting->url();
    std::string scheme = url.substr(0, url.find(':') + 1);
    WEFT_EXPECT(s.pair.dialed->own->peer() == url);
    WEFT_EXPECT(s.pair.accepted->own->peer().starts_with(scheme));
}

void a_listener_keeps_at_most_peers_max_links(link_rig& rig) {
    auto how = rig.make_transport();
    std::vector<std::unique_ptr<link>> accepted;
    std::vector<std::unique_ptr<recorded_link>> dialed;
    std::size_t refused = 0;
    auto accepting = how->listen(
        rig.free_url(), [&](std::unique_ptr<link> fresh) { accepted.push_back(std::move(fresh)); });
    WEFT_EXPECT(accepting.has_value());
    auto dial = [&] {
        bool done = false;
        how->dial((*accepting)->url(), patient_ms, [&](result<std::unique_ptr<link>> outcome) {
            done = true;
            if (outcome) {
                dialed.push_back(std::make_unique<recorded_link>(std::move(*outcome)));
                dialed.back()->start();
            } else {
                ++refused; // where both sides agree on something first
            }
        });
        turn_until(rig, [&] { return done; });
    };
    while (dialed.size() < limits::peers_max) {
        dial();
        WEFT_EXPECT(refused == 0U);
    }
    turn_until(rig, [&] { return accepted.size() == limits::peers_max; });

    dial();
    turn_until(rig, [&] { return refused == 1 || !dialed.back()->closed.empty(); });
    WEFT_EXPECT(accepted.size() == limits::peers_max);

    // A link that is gone makes room for another.
    accepted.pop_back();
    turn_until(rig, [&] {
        std::size_t gone = 0;
        for (const auto& one : dialed) gone += one->closed.size();
        return gone + refused == 2;
    });
    scene(rig).settle();
    dial();
    turn_until(rig, [&] {
        return accepted.size() == limits::peers_max || !dialed.back()->closed.empty();
    });
    WEFT_EXPECT(accepted.size() == limits::peers_max);
}

struct claim {
    const char* name;
    void (*check)(link_rig&);
};

#define CLAIM(function)                                                                            \
    claim { #function, function }
const std::vector<claim>& claims() {
    static const auto& all = *new std::vector<claim>{
        CLAIM(frames_arrive_in_order_each_once_both_ways),
        CLAIM(frames_from_none_to_the_largest_arrive),
        CLAIM(many_small_frames_cross_both_ways),
        CLAIM(a_handler_may_send),
        CLAIM(frames_wait_for_start),
        CLAIM(a_peer_that_does_not_read_makes_the_queue_grow),
        CLAIM(what_the_peer_took_is_counted),
        CLAIM(a_queue_may_be_given_up_for_a_last_frame),
        CLAIM(frames_sent_behind_a_stuck_one_arrive),
        CLAIM(an_emptied_queue_is_told),
        CLAIM(a_queue_over_the_limit_closes_the_link),
        CLAIM(close_sends_what_is_queued),
        CLAIM(destroying_a_link_closes_it),
        CLAIM(a_close_before_start_is_told_after_the_frames),
        CLAIM(no_handler_is_called_after_close),
        CLAIM(a_link_may_be_destroyed_in_its_own_handlers),
        CLAIM(dialing_nobody_is_unreachable),
        CLAIM(a_malformed_url_is_an_invalid_argument),
        CLAIM(destroying_the_transport_cancels_its_dials),
        CLAIM(an_address_has_one_listener),
        CLAIM(links_outlive_their_listener),
        CLAIM(both_ends_know_their_peer),
        CLAIM(a_listener_keeps_at_most_peers_max_links),
    };
    return all;
}
#undef CLAIM

} // namespace

void check_claim(const std::string& name, link_rig& rig) {
    auto found = std::ranges::find(claims(), name, &claim::name);
    WEFT_EXPECT(found != claims().end(), "there is no such claim");
    found->check(rig);
}
#undef WEFT_EXPECT

} // namespace weft::conformance

std::vector<std::string> weft::transport_claims() {
    std::vector<std::string> out;
    for (const auto& one : conformance::claims()) out.emplace_back(one.name);
    return out;
}
