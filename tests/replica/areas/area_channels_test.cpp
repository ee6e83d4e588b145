#include "base/limits.hpp"
#include "replica/areas/area_channels.hpp"
#include "replica/areas/area_offers.hpp"
#include "replica/areas/comparison_state.hpp"
#include "replica/types/area_status.hpp"
#include "simulator/time.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::tests {
namespace {

constexpr session_id the_link{1};

// One member's end of a link. Frames wait in `sent` until the test carries them over.
struct channel_side {
    struct used_channel {
        std::unique_ptr<link> wire;
        std::string heard;
        bool ended = false;
    };

    explicit channel_side(loop& run)
        : all(std::make_shared<area_channels>(
              run,
              area_channels::listener{
                  .send = [this](session_id, bytes frame) { sent.push_back(std::move(frame)); },
                  .queued_bytes = [this](session_id) { return queued; },
                  .asked =
                      [this](session_id, const area_standing& of) {
                          if (takes) open(of.area);
                      },
                  .closing = [](const std::string& area) { return channel_close{{area, 5}}; },
                  .ended = [this](session_id, const channel_close&,
                                  const channel_close&) { ++ends; }})) {
        all->add_link(the_link, "there");
    }

    void open(const std::string& area) {
        used_channel& one = used[area] = {all->open(the_link, {area, 0}), {}};
        one.wire->start({.on_frame = [&one](const bytes& body) { one.heard += as_text(body); },
                         .on_drained = {},
                         .on_closed = [&one](const error&) { one.ended = true; }});
    }
    void say(const std::string& area, std::string_view text) {
        used.at(area).wire->send({as_bytes(text).begin(), as_bytes(text).end()});
    }
    void take_from(channel_side& other) {
        for (const bytes& content : std::exchange(other.sent, {})) {
            area_frame frame = decode_area_frame(content).value();
            if (auto* opens = std::get_if<channel_open>(&frame)) all->take(the_link, *opens);
            if (auto* data = std::get_if<channel_data>(&frame)) all->take(the_link, *data);
            if (auto* closes = std::get_if<channel_close>(&frame)) all->take(the_link, *closes);
        }
    }

    std::vector<bytes> sent;
    std::size_t queued = 0;
    bool takes = true;
    int ends = 0;
    std::shared_ptr<area_channels> all;
    std::map<std::string, used_channel> used;
};

struct two_channel_sides {
    sim_timeline timeline;
    sim_time clock{timeline, 0, 0, 0};
    sim_loop run{timeline, clock};
    channel_side a{run};
    channel_side b{run};

    void settle() {
        do {
            a.take_from(b);
            b.take_from(a);
            while (timeline.run_one()) {
            }
        } while (!a.sent.empty() || !b.sent.empty());
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(channels_of_areas, two_channel_sides)

BOOST_AUTO_TEST_CASE(two_opens_that_cross_are_one_channel) {
    a.open("x");
    b.open("x");
    a.say("x", "from a");
    b.say("x", "from b");
    a.open("y");
    a.say("y", "other");
    settle();
    BOOST_TEST(a.used["x"].heard == "from b");
    BOOST_TEST(b.used["x"].heard == "from a");
    BOOST_TEST(b.used["y"].heard == "other");
}

BOOST_AUTO_TEST_CASE(what_was_under_way_at_a_close_reaches_no_later_channel) {
    a.open("x");
    settle();
    a.say("x", "last");
    a.used["x"].wire->close();
    b.say("x", "late");
    BOOST_TEST(a.all->has(the_link, "x"));
    settle();
    BOOST_TEST(b.used["x"].heard == "last");
    BOOST_TEST(b.used["x"].ended);
    BOOST_TEST(!a.used["x"].ended); // who closes is not told
    BOOST_TEST(a.used["x"].heard == "");
    BOOST_TEST((a.ends == 1 && b.ends == 1));

    b.open("x");
    b.say("x", "anew");
    settle();
    BOOST_TEST(a.used["x"].heard == "anew");
}

BOOST_AUTO_TEST_CASE(a_refused_channel_ends_on_both_sides) {
    b.takes = false;
    a.open("x");
    a.say("x", "hello");
    settle();
    BOOST_TEST(a.used["x"].ended);
    BOOST_TEST((!a.all->has(the_link, "x") && !b.all->has(the_link, "x")));
}

BOOST_AUTO_TEST_CASE(frames_wait_while_the_link_is_busy) {
    a.open("x");
    settle();
    a.queued = limits::credit_bytes;
    a.say("x", "waits");
    settle();
    BOOST_TEST(a.used["x"].wire->queued_bytes() == 5 + limits::frame_header_bytes);
    BOOST_TEST(b.used["x"].heard == "");
    a.queued = 0;
    a.all->pump();
    settle();
    BOOST_TEST(a.used["x"].wire->queued_bytes() == 0U);
    BOOST_TEST(b.used["x"].heard == "waits");
    a.all->remove_link(the_link);
    BOOST_TEST(a.used["x"].ended);
}

BOOST_AUTO_TEST_CASE(frames_read_as_they_were_written_and_no_shorter) {
    const std::vector<area_frame> all = {
        channel_open{{"site:42", 7}},
        channel_close{{"site:42", 7}, true},
        area_offer{{{"a", 0}, {"b", UINT64_MAX}}, offers_end::last},
        area_offer{{}, offers_end::whole},
        area_withdrawal{"a"},
        area_comparison{300, true},
        part_frame{part_frame::step::ask, {"", sha256_of({}), 9}, 3},
        change_parts{9, {{"", {replica_id{1}, 300}}, {"a", {replica_id{2}, 1}}}}};
    for (const area_frame& one : all) {
        bytes written = encode_area_frame(one);
        BOOST_CHECK(decode_area_frame(written).value() == one);
        for (std::size_t size = 0; size < written.size(); ++size)
            BOOST_CHECK(!decode_area_frame(byte_view(written).first(size)));
    }
    BOOST_TEST(as_text(encode_area_frame(channel_data{"ab", {std::byte{'!'}}})) == "\2\2ab!");
    BOOST_CHECK(!decode_area_frame(encode_area_frame(area_withdrawal{"no name"})));
    BOOST_CHECK(!decode_area_frame(
        encode_area_frame(part_frame{part_frame::step::data, {"a", {}, 9}, 3, bytes(7)})));
    BOOST_CHECK(decode_area_frame(as_bytes("\x63later")).value() == area_frame());
}

BOOST_AUTO_TEST_CASE(only_a_few_areas_catch_up_at_once) {
    area_offers offers;
    offers.add_link(the_link, "hub", true);
    for (std::size_t i = 0; i < limits::areas_catching_up_max + 2; ++i)
        BOOST_TEST(offers.want(the_link, std::to_string(i)));
    BOOST_TEST(!offers.want(the_link, "0"));
    const instant start{1};
    for (std::size_t i = 0; i < limits::areas_catching_up_max; ++i)
        BOOST_TEST(offers.next(start).value().area == std::to_string(i));
    BOOST_TEST(!offers.next(start));
    offers.caught_up(the_link, "3");
    BOOST_TEST(offers.next(start).value().area == std::to_string(limits::areas_catching_up_max));
    offers.want(the_link, "urgent", true);
    BOOST_TEST(offers.next(start).value().area == "urgent");
    BOOST_TEST(!offers.next(start));
    BOOST_TEST(offers.next(offers.due()).has_value()); // slow ones hold up nobody for ever
}

BOOST_AUTO_TEST_CASE(a_channel_that_fails_is_tried_less_and_less_often) {
    area_offers offers;
    offers.add_link(the_link, "hub", true);
    instant now{1};
    std::int64_t pause_ms = 0;
    for (int i = 0; i < 5; ++i) {
        offers.want_again(the_link, "x", now);
        BOOST_TEST(!offers.want(the_link, "x", true));
        BOOST_TEST(offers.due().ms_since(now) > pause_ms);
        pause_ms = offers.due().ms_since(now);
        now = offers.due();
        BOOST_TEST(offers.next(now).value().area == "x");
    }
}

BOOST_AUTO_TEST_CASE(long_names_of_areas_give_cluster_names_that_differ) {
    BOOST_TEST(cluster_of_area("weft", "site:42") == "weft/site:42");
    std::string name;
    while (name.size() < limits::name_bytes_max - 2) name += "ü";
    std::string one = cluster_of_area("weft1", name + "a");
    BOOST_TEST(one != cluster_of_area("weft1", name + "b"));
    BOOST_TEST((one.size() <= limits::name_bytes_max && is_utf8(one)));
}

BOOST_AUTO_TEST_CASE(a_peer_has_compared_once_it_answers_the_question_behind_the_offers) {
    comparison_state compared;
    const area_comparison of_offers = compared.ask_about_offers();
    const area_comparison later = compared.ask();
    BOOST_TEST(!compared.is_done());
    compared.on_answer(of_offers.number);
    BOOST_TEST(compared.is_done());
    BOOST_TEST(!compared.is_done(later.number));
    compared.on_answer(later.number);
    BOOST_TEST(compared.is_done(later.number));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::tests
