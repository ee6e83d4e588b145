#include "replica/api/attachment_commits.hpp"

#include "replica/api/weak_replica.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/waited_for.hpp"

#include <algorithm>

namespace weft {
namespace {

// Partial members write no notes of attachments, so only full members can be waited for.
std::uint32_t keepers_for(driver& engine, driver& member, ack_level level) {
    const std::size_t disks = engine.with_core([&](core& c) -> std::size_t {
        if (level.what != ack_level::kind::majority) return std::max(level.members, 1U);
        return c.data.durability.of_members().members() / 2 + 1;
    });
    std::vector<std::string> others = host_of(member).port().other_full_members();
    member.with_core([&](core& c) {
        for (const peer_entry& p : c.links.peers) {
            if (p.is_partial) std::erase(others, p.name);
        }
    });
    return static_cast<std::uint32_t>(std::min(disks - 1, others.size()));
}

// Waits again for as long as a full member that lacks the attachment gets bytes, also of other files.
struct upload_wait : std::enable_shared_from_this<upload_wait> {
    std::shared_ptr<replica> area;
    attachment what;
    std::uint32_t members = 0;
    std::int64_t timeout_ms = 0;
    std::function<void(result<void>)> done;
    std::uint64_t given_bytes = 0;

    // On the loop. The sum also changes when a member notes the attachment.
    [[nodiscard]] std::uint64_t given_so_far() const {
        const auto status = find_attachment(*area, what.sha256);
        if (!status) return given_bytes;
        return local_member_of(driver_of(*area))
            .attachments()
            .giver()
            .given_to_full_members(status->kept_by);
    }
    void wait(std::int64_t silent_ms) {
        const std::int64_t step_ms = std::min(timeout_ms - silent_ms, progress_poll_ms);
        const bool outer = std::exchange(caller_waits(), true); // so the answer comes on the loop
        when_kept(*area, what, members, step_ms,
                  [self = shared_from_this(), waited_ms = silent_ms + step_ms](
                      const result<void>& kept) { self->go_on(kept, waited_ms); });
        caller_waits() = outer;
    }
    void go_on(const result<void>& kept, std::int64_t silent_ms) {
        if (kept || kept.error().code != errc::timed_out) return done(kept);
        if (const std::uint64_t now = given_so_far(); std::exchange(given_bytes, now) != now)
            return wait(0);
        silent_ms < timeout_ms ? wait(silent_ms) : done(kept);
    }

    static constexpr std::int64_t progress_poll_ms = 1'000;
};

} // namespace

void when_kept(const replica& area, const attachment& what, ack_level level,
               std::int64_t timeout_ms, std::function<void(result<void>)> done) {
    const auto kept = weak_replica(area).lock();
    if (!kept) return done(fail(kept.error()));
    driver_of(**kept).post_while_open(std::move(done), [of = *kept, what, level, timeout_ms](
                                                           const auto& engine, const auto& answer) {
        const std::shared_ptr<driver> member = common_driver_of(*engine);
        if (!member) return answer(fail(engine->why_closed()));
        const auto waits = std::make_shared<upload_wait>();
        waits->area = of;
        waits->what = what;
        waits->members = keepers_for(*engine, *member, level);
        waits->timeout_ms = timeout_ms;
        waits->done = answer;
        waits->given_bytes = waits->given_so_far();
        waits->wait(0);
    });
}

commit attachment_commits::covering(const replica& area, const attachment& what, commit made) {
    made.beyond_ = std::make_shared<commit::further_wait>(
        [of = weak_replica(area), what](ack_level level, std::int64_t timeout_ms,
                                        std::function<void(result<void>)> done) {
            const auto open = of.lock();
            if (!open) return done(fail(open.error()));
            when_kept(**open, what, level, timeout_ms, std::move(done));
        });
    return made;
}

} // namespace weft
