#pragma once
#include "replica/history/history.hpp"
#include "replica/links/membership.hpp"
#include "replica/links/peers.hpp"
#include "replica/links/session_teardown.hpp"
#include "replica/links/sessions.hpp"
#include "replica/step/formats.hpp"
#include "replica/step/step_context.hpp"

#include <span>
#include <string>

namespace weft {

// Decides what happens to members of older releases, and when peers are next told which formats the members
// read.
//
// While all members that count can read what is written, nobody is shut out. A member that was away when the
// others began to write a new format can read neither the log nor a state. That member is told so, and is
// sent nothing that would only block it. Its own changes are taken first.
class old_members {
public:
    old_members(step_context& step, member_formats& formats, const history& history,
                membership& membership, peers& peers, sessions& sessions,
                session_teardown& session_teardown);

    // What a Hello, or a heartbeat, says of the formats that members read.
    void learn(session& s, const hello_message& hello);
    void hear(std::span<const member_format> stated);
    // Takes out a reader that the list of members does not have. True if new types were held back for it.
    bool leave_out(const std::string& name);
    [[nodiscard]] bool reads_our_data(const session& s);
    // The peer cannot read what is here: it gets nothing more.
    void shut_out(session& s);
    void tick();
    [[nodiscard]] instant due() const;

private:
    [[nodiscard]] bool is_stray_old_release(const session& s, const hello_message& hello) const;
    void formats_changed();

    step_context& step_;
    member_formats& formats_;
    const history& history_;
    membership& membership_;
    peers& peers_;
    sessions& sessions_;
    session_teardown& teardown_;

    // Formats that are learned before this time are told together, at this time.
    std::uint64_t seen_news_ = 0; // membership::news
    instant next_formats_at_;
};

} // namespace weft
