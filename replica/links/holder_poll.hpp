#pragma once
#include "replica/links/detours.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace weft {

// The one answer to "have all these members answered?". It keeps a session with each of them, over a link or
// a detour, for as long as it lives. A member that nothing is known of has not answered.
class holder_poll {
public:
    holder_poll(detours& all, detour_purpose purpose, instant began)
        : detours_(&all), purpose_(purpose), began_(began) {}

    // The members that have no session of which `has_answered` holds. Call it in each step.
    [[nodiscard]] std::vector<std::string>
    unanswered(std::vector<std::string> members, const std::function<bool(session&)>& has_answered);
    // The same, but it opens no detour.
    [[nodiscard]] std::vector<std::string>
    unanswered_so_far(std::vector<std::string> members,
                      const std::function<bool(session&)>& has_answered) const;
    // The usual question: whether the member has said what it has since the poll began. If not, it is asked.
    [[nodiscard]] bool has_stated(session& s) const;

    // As in `detours`.
    [[nodiscard]] session* session_with(const std::string& member) const {
        return detours_->session_with({member, purpose_});
    }
    // Why it is no use to wait for that member now; null while it may answer.
    [[nodiscard]] const error* refusal(const std::string& member) const;
    [[nodiscard]] bool is_refused_as(const std::string& member, errc code) const {
        const error* why = refusal(member);
        return why != nullptr && why->code == code;
    }
    [[nodiscard]] instant began() const { return began_; }
    // For whoever goes on using the sessions.
    [[nodiscard]] detour_lease lease() const { return leases_; }

private:
    using leases = std::map<std::string, detour_lease>;

    detours* detours_;
    detour_purpose purpose_;
    instant began_;
    std::shared_ptr<leases> leases_ = std::make_shared<leases>();
};

} // namespace weft
