#include "replica/links/device_gate.hpp"

#include <algorithm>

namespace weft {
namespace {

// The features that count between a member and a device.
constexpr std::uint64_t features_of_devices =
    feature_bare_runs | feature_areas | feature_forks | feature_pieces | feature_differences |
    feature_metered | feature_wants_log | feature_wants_difference | feature_quiet |
    feature_attachments | feature_many_parts | feature_rare_pings | feature_comparisons |
    feature_stored_rules;

// Of all that the sender knows of formats, only its own.
std::vector<member_format> own_format_in(const hello_message& hello) {
    auto own = std::ranges::find(hello.formats, hello.name, &member_format::member);
    if (own == hello.formats.end()) return {};
    return {{hello.name, own->level, own->version}};
}

// What both directions keep of a Hello.
hello_message plain_hello(const hello_message& hello) {
    hello_message out;
    out.protocol_min = hello.protocol_min;
    out.protocol_max = hello.protocol_max;
    out.cluster = hello.cluster;
    out.id = hello.id;
    out.name = hello.name;
    out.process_nonce = hello.process_nonce;
    out.features = hello.features & features_of_devices;
    out.formats = own_format_in(hello);
    out.keep_alive_ms = hello.keep_alive_ms;
    return out;
}

// One function for each kind of message, and none for all others.
class inward_gate {
public:
    using verdict = result<std::optional<message>>;
    explicit inward_gate(gate_place where) : at_door_(where == gate_place::door) {}

    verdict operator()(const hello_message& hello) const {
        hello_message out = plain_hello(hello);
        if (at_door_) {
            out.token = hello.token;
            out.url = hello.url;
            out.region = hello.region;
            out.rules_version = hello.rules_version;
            out.rules_revision = hello.rules_revision;
        } else {
            out.applied = hello.applied;
        }
        return out;
    }
    verdict operator()(const heartbeat_message& beat) const {
        heartbeat_message out;
        out.ping = beat.ping;
        out.pong = beat.pong; // shows only how recent the word of the device is
        if (!at_door_) out.applied = beat.applied;
        return out;
    }
    verdict operator()(const notice_message& notice) const {
        return notice_message{notice.code, notice.detail, notice.fatal};
    }
    verdict operator()(const area_message& frame) const {
        return at_door_ ? verdict(area_message{frame.content}) : closes("a frame about an area");
    }
    // A device's own common area is empty, and says these two as any area does.
    verdict operator()(const interest_message& interest) const {
        if (at_door_) return std::nullopt;
        return interest_message{interest.only_own, interest.except, interest.applied,
                                interest.resend};
    }
    verdict operator()(const ack_message& ack) const {
        if (at_door_) return std::nullopt;
        return ack_message{ack.applied, {}, ack.taken_bytes, ack.waiting};
    }
    // Each run has yet to be admitted.
    verdict operator()(const runs_message& runs) const {
        return at_door_ ? closes("changes of the common area") : verdict(runs_message{runs.runs});
    }
    verdict operator()(const state_request& asked) const {
        if (at_door_) return closes("a request for a state");
        return state_request{asked.snapshot, asked.from, asked.until};
    }
    verdict operator()(const fork_message& said) const {
        using step = fork_message::step;
        if (at_door_) return closes("a message about a fork");
        switch (said.what) {
            case step::found: return fork_message{.what = said.what, .verdicts = said.verdicts};
            case step::ask:
                return fork_message{.what = said.what,
                                    .verdicts = said.verdicts,
                                    .points = said.points,
                                    .number = said.number,
                                    .writers = said.writers};
            case step::wants_state:
            case step::takes_state: return fork_message{step::wants_state}; // it cannot insist
            case step::cannot_heal: return fork_message{.what = said.what, .number = said.number};
            case step::answer:
            case step::void_runs: break;
        }
        return closes("findings about a fork");
    }
    verdict operator()(const difference_message& said) const {
        using step = difference_message::step;
        if (at_door_) return closes("a message about a difference");
        switch (said.what) {
            case step::ask:
                return difference_message{said.what,   said.number, said.round,
                                          said.offset, 0,           said.data};
            case step::done:
            case step::declined: return difference_message{said.what, said.number};
            case step::offer:
            case step::part:
            case step::too_large:
            case step::lost: break;
        }
        return closes("a difference");
    }
    verdict operator()(const state_chunk&) const { return closes("a state"); }
    verdict operator()(const check_message&) const { return closes("a check of states"); }
    verdict operator()(const digests_message&) const { return closes("digests"); }
    verdict operator()(const relay_message&) const { return closes("acknowledgements of others"); }
    verdict operator()(const removals_message&) const { return closes("removals of members"); }
    verdict operator()(const raft_message&) const { return closes("a message of the election"); }
    verdict operator()(const address_message&) const {
        return closes("a question for its address");
    }
    verdict operator()(const presence_message&) const { return closes("presence"); }
    verdict operator()(const link_map_message&) const { return closes("the map of links"); }
    verdict operator()(const detour_message&) const { return closes("a detour"); }
    verdict operator()(const preface_message&) const { return closes("a preface"); }
    verdict operator()(const unknown_message&) const {
        return closes("a message of an unknown kind");
    }

private:
    static verdict closes(const std::string& what) {
        return fail(errc::forbidden, "it sent " + what + ", which a device may not send");
    }

    bool at_door_;
};

// The texts of members name paths, addresses and other members.
std::string_view text_for_device(errc code) {
    switch (code) {
        case errc::dot_reused:
            return "the device and the member have two histories of this area; run 'weft reset' on "
                   "the device";
        case errc::outdated: return "the member cannot give this area's state now";
        case errc::over_limit:
            return "the device takes too little of what is sent, or asks for too much";
        case errc::bad_message:
        case errc::forbidden: return "the device sent what a member does not take from devices";
        default: return "the member's log has the details";
    }
}

struct outward_gate {
    using verdict = std::optional<message>;

    verdict operator()(hello_message& hello) const {
        hello_message out = plain_hello(hello);
        out.features |= feature_full | feature_ends_offers;
        out.applied = std::move(hello.applied);
        out.floor = std::move(hello.floor);
        out.codecs = hello.codecs;
        out.clock = hello.clock;
        out.rules_version = hello.rules_version;
        out.rules_revision = hello.rules_revision;
        return out;
    }
    verdict operator()(heartbeat_message& beat) const {
        return heartbeat_message{beat.ping,
                                 beat.pong,
                                 {beat.clocks.wall_ms, beat.clocks.newest, 0, 0, {}},
                                 std::move(beat.applied),
                                 beat.applied_hash,
                                 beat.digest};
    }
    verdict operator()(notice_message& notice) const {
        return notice_message{notice.code, std::string(text_for_device(notice.code)), notice.fatal};
    }
    verdict operator()(interest_message& interest) const { // it names only ids of this area
        return interest_message{interest.only_own, std::move(interest.except),
                                std::move(interest.applied), interest.resend};
    }
    verdict operator()(ack_message& ack) const {
        return ack_message{std::move(ack.applied), std::move(ack.durable), ack.taken_bytes, false};
    }
    // These hold the area's own history, which the device may read.
    verdict operator()(runs_message& runs) const {
        return runs_message{std::move(runs.runs), runs.bare};
    }
    verdict operator()(state_chunk& chunk) const {
        return state_chunk{chunk.snapshot, chunk.offset, chunk.data};
    }
    verdict operator()(difference_message& step) const {
        return difference_message{step.what,   step.number, step.round,
                                  step.offset, step.size,   step.data};
    }
    verdict operator()(fork_message& step) const {
        return fork_message{step.what,
                            std::move(step.verdicts),
                            std::move(step.points),
                            std::move(step.findings),
                            std::move(step.stamps),
                            step.number,
                            step.knows_all_holders};
    }
    verdict operator()(state_request&) const { return {}; }
    verdict operator()(check_message&) const { return {}; }
    verdict operator()(digests_message&) const { return {}; }
    verdict operator()(relay_message&) const { return {}; }
    verdict operator()(removals_message&) const { return {}; }
    verdict operator()(raft_message&) const { return {}; }
    verdict operator()(address_message&) const { return {}; }
    verdict operator()(area_message&) const { return {}; }
    verdict operator()(presence_message&) const { return {}; }
    verdict operator()(link_map_message&) const { return {}; }
    verdict operator()(detour_message&) const { return {}; }
    verdict operator()(preface_message&) const { return {}; }
    verdict operator()(unknown_message&) const { return {}; }
};

} // namespace

result<std::optional<message>> let_in_from_device(const message& what, gate_place where) {
    return std::visit(inward_gate(where), what);
}

std::optional<message> shown_to_device(message what) { return std::visit(outward_gate(), what); }

} // namespace weft
