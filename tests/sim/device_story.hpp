#pragma once
#include "replica/areas/area_frame.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/device_text.hpp"
#include "tests/sim/story.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <map>

namespace weft::sim {

// The members "hub" and "other". Both serve devices.
struct device_story : story {
    explicit device_story(const std::function<void(replica_options&)>& adjust = {})
        : hub(add("hub", {"other"})), other(add("other", {"hub"})) {
        for (host* one : {&hub, &other}) {
            one->options().listen_devices = {"sim:" + one->name() + "-door"};
            if (adjust) adjust(one->options());
            start(*one);
        }
        wait_until(
            [this] { return !hub->status()->awaits_state && !other->status()->awaits_state; });
        run_ms(2'000);
    }

    std::string invite(const std::string& name, device_settings allowed,
                       std::vector<std::string> addresses = {}) {
        auto added = hub->add_device(name, std::move(allowed), std::move(addresses));
        BOOST_REQUIRE_MESSAGE(added.has_value(),
                              (added ? std::string() : to_string(added.error())));
        run_ms(100);
        return added->invitation;
    }
    // A machine for that device. It is not started.
    host& machine_for(const std::string& name, const std::string& invitation) {
        host& fresh = simulation::add({.name = name}, false);
        fresh.options().invitation = invitation;
        return fresh;
    }
    host& open_device(const std::string& name, device_grants grants,
                      std::vector<std::string> addresses = {}) {
        host& fresh = machine_for(name, invite(name, {std::move(grants)}, std::move(addresses)));
        start(fresh);
        return fresh;
    }
    void grant(const std::string& name, const device_grants& grants) {
        BOOST_REQUIRE(hub->change_device(name, [&](device_settings& to) { to.grants = grants; }));
    }

    // -1 where it cannot be read.
    static std::int64_t count_in(host& at, std::string_view area, std::string_view counter = "n") {
        return at->area(area).counter(counter).read().value_or(-1);
    }
    static void add_in(host& at, std::string_view area, std::int64_t by = 1) {
        auto done = at->area(area).counter("n").increment(by);
        BOOST_REQUIRE_MESSAGE(done.has_value(), (done ? std::string() : to_string(done.error())));
    }
    void expect_count(host& at, std::string_view area, std::int64_t count,
                      std::int64_t ms_max = 30'000) {
        wait_until([&] { return count_in(at, area) == count; }, ms_max);
    }
    [[nodiscard]] static replica_status status_in(host& at, std::string_view area) {
        return at->area(area).status().value();
    }
    [[nodiscard]] device_status listed(const std::string& name) {
        return hub->devices(name).value().front();
    }

    host& hub;
    host& other;
};

// A device that says whatever the test wants. It reads frames only whole and plain.
class lying_device {
public:
    lying_device(device_story& s, const std::string& invitation_text,
                 std::string address = "sim:hub-door")
        : story_(s), time_(s.timeline(), 0, 0, 0), run_(s.timeline(), time_),
          transport_(s.network().make_transport("liar", run_)), address_(std::move(address)),
          invited_(read_invitation(invitation_text).value()) {}

    [[nodiscard]] hello_message hello(const std::string& area = "") const {
        hello_message out;
        out.cluster = area.empty() ? invited_.cluster : cluster_of_area(invited_.cluster, area);
        out.id = replica_id{77};
        out.name = std::string(device_name_prefix) + invited_.name;
        out.process_nonce = 5;
        out.features = feature_areas | feature_forks | feature_differences;
        out.formats = {{out.name, format_level, 1}};
        if (area.empty()) out.token = invited_.token;
        return out;
    }
    void dial() {
        wire_.reset();
        closed = false;
        transport_->dial(address_, 1'000, [this](result<std::unique_ptr<link>> made) {
            wire_ = std::move(made.value());
            wire_->start({.on_frame = [this](bytes body) { take(std::move(body)); },
                          .on_drained = {},
                          .on_closed = [this](const error&) { closed = true; }});
        });
        story_.wait_until([this] { return wire_ != nullptr; });
    }
    void link_up() {
        dial();
        say(hello());
        BOOST_REQUIRE(!closed);
    }
    void open(const std::string& area, const std::optional<hello_message>& greeting = {}) {
        say_frame(channel_open{{area, 12'345}});
        say_in(area, greeting.value_or(hello(area)));
    }

    // Each lets the member answer.
    void say(const message& what) {
        say_at_once(what);
        story_.run_ms(50);
    }
    void say_frame(const area_frame& what) {
        say(area_message{shared_bytes(encode_area_frame(what))});
    }
    void say_in(const std::string& area, const message& what) {
        say_frame(channel_data{area, encode_message(what)});
    }
    void say_at_once(const message& what) { wire_->send(encode_message(what)); }
    void say_raw(bytes body) {
        wire_->send(std::move(body));
        story_.run_ms(50);
    }
    void say_at_once_in(const std::string& area, const message& what) {
        say_at_once(area_message{
            shared_bytes(encode_area_frame(channel_data{area, encode_message(what)}))});
    }

    template <class Message>
    [[nodiscard]] std::vector<Message> heard_in(const std::string& area) {
        std::vector<Message> out;
        for (const message& one : heard[area]) {
            if (const auto* wanted = std::get_if<Message>(&one)) out.push_back(*wanted);
        }
        return out;
    }

    bool closed = false;
    std::map<std::string, std::vector<message>> heard; // by area; "" is the link itself
    std::vector<area_frame> frames;                    // but for the data of channels

private:
    void take(bytes body) {
        if (is_piece_frame(body)) return;
        message what = decode_message(shared_bytes(std::move(body))).value();
        const auto* carried = std::get_if<area_message>(&what);
        if (carried == nullptr) return heard[""].push_back(std::move(what));
        area_frame frame = decode_area_frame(carried->content.view).value();
        auto* data = std::get_if<channel_data>(&frame);
        if (data == nullptr) return frames.push_back(std::move(frame));
        heard[data->area].push_back(decode_message(shared_bytes(std::move(data->body))).value());
    }

    device_story& story_;
    sim_time time_;
    sim_loop run_;
    std::unique_ptr<transport> transport_;
    std::string address_;
    invitation invited_;
    std::unique_ptr<link> wire_;
};

} // namespace weft::sim
