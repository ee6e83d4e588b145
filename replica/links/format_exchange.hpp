#pragma once
#include "replica/links/membership.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"

#include <span>
#include <string>

namespace weft {

// Takes in which format levels the members read, and decides when peers are next told the news.
class format_exchange {
public:
    format_exchange(step_context& step, member_formats& formats, membership& membership,
                    sessions& sessions)
        : step_(step), formats_(formats), membership_(membership), sessions_(sessions) {}

    // What a Hello says. The peer counts as met from now on.
    void learn(session& s, const hello_message& hello);
    // What a heartbeat or a bundle says.
    void hear(std::span<const member_format> stated);
    // As member_formats::remove, and tells the peers.
    bool leave_out(const std::string& name);

private:
    void formats_changed();

    step_context& step_;
    member_formats& formats_;
    membership& membership_;
    sessions& sessions_;

    // Formats that are learned before this time are told together, at this time.
    instant next_formats_at_;
};

} // namespace weft
