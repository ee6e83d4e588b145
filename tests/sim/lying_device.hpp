#pragma once
#include "replica/areas/area_frame.hpp"
#include "replica/state/device_text.hpp"
#include "simulator/simulation.hpp"
#include "transport/message.hpp"
#include "transport/pieces/piece_frame.hpp"

#include <map>
#include <stdexcept>

namespace weft::sim {

// A device that says whatever the test wants. It reads frames only whole and plain.
class lying_device {
public:
    lying_device(simulation& s, const std::string& invitation_text,
                 std::string address = "sim:hub-door")
        : world_(s), time_(s.timeline(), 0, 0, 0), run_(s.timeline(), time_),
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
            closed = !made;
            if (closed) return;
            wire_ = std::move(*made);
            wire_->start({.on_frame = [this](bytes body) { take(std::move(body)); },
                          .on_drained = {},
                          .on_closed = [this](const error&) { closed = true; }});
        });
        (void)world_.run_until([this] { return closed || wire_ != nullptr; });
    }
    void link_up() {
        dial();
        say(hello());
        if (closed) throw std::runtime_error("the member does not let the device in");
    }
    void open(const std::string& area, const std::optional<hello_message>& greeting = {}) {
        say_frame(channel_open{{area, 12'345}});
        say_in(area, greeting.value_or(hello(area)));
    }

    // Each lets the member answer.
    void say(const message& what) {
        say_at_once(what);
        world_.run_ms(50);
    }
    void say_frame(const area_frame& what) {
        say(area_message{shared_bytes(encode_area_frame(what))});
    }
    void say_in(const std::string& area, const message& what) {
        say_frame(channel_data{area, encode_message(what)});
    }
    void say_at_once(const message& what) {
        if (wire_) wire_->send(encode_message(what));
    }
    void say_raw(bytes body) {
        if (wire_) wire_->send(std::move(body));
        world_.run_ms(50);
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

    simulation& world_;
    sim_time time_;
    sim_loop run_;
    std::unique_ptr<transport> transport_;
    std::string address_;
    invitation invited_;
    std::unique_ptr<link> wire_;
};

} // namespace weft::sim
