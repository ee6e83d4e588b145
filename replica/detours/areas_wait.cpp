#include "replica/detours/areas_wait.hpp"

#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <memory>

namespace weft {
namespace {

// Without a link, a survey finds the areas that differ. Each of these then waits over a detour of its own.
// The callbacks that are outstanding keep the wait alive.
class areas_wait : public std::enable_shared_from_this<areas_wait> {
public:
    areas_wait(area_set& areas, member_detours& detours, const std::string& peer, peer_wait what,
               instant until, area_answer done)
        : areas_(&areas), detours_(detours), with_{peer, detour_purpose::call}, what_(what),
          until_(until), done_(std::move(done)) {}

    void try_link() {
        areas_->links().when_peer(with_.member, what_, until_, done_,
                                  [self = shared_from_this()] { self->await_session(); });
    }

private:
    [[nodiscard]] std::optional<session_id> find_session() const {
        return areas_->member().with_core([this](core& c) {
            const session* s = c.links.detours.session_with(with_);
            return s != nullptr ? std::optional(s->id) : std::nullopt;
        });
    }

    void await_session() {
        if (what_ == peer_wait::until_it_has_all && !areas_->in_use()) return end({});
        areas_->member().with_core([this](core& c) {
            lease_ = c.links.detours.need(with_);
            c.basics.step.again();
        });
        areas_->wait({[this] { return find_session().has_value(); }, until_,
                      [self = shared_from_this()](bool in_time) { self->survey(in_time); }});
    }

    void survey(bool in_time) {
        const auto over = in_time ? find_session() : std::nullopt;
        if (!over) return end(fail(errc::timed_out, "the peer's areas did not catch up in time"));
        if (!areas_->member().with_core([&](core& c) { return c.links.sessions.is_detour(*over); }))
            return try_link();
        detours_.survey(*over, until_,
                        [self = shared_from_this()](const auto& all) { self->on_survey(all); });
    }

    void on_survey(const result<std::vector<surveyed_area>>& all) {
        if (!all && all.error().code == errc::link_lost && areas_->is_running())
            return await_session();
        if (!all) return end(fail(all.error()));
        for (const surveyed_area& one : *all) {
            const std::uint64_t giver =
                what_ == peer_wait::until_it_has_all ? one.ours : one.theirs;
            if (!one.is_equal() && giver != 0) unequal_.push_back(one.name);
        }
        go_on();
    }

    void go_on() {
        while (done_ && !unequal_.empty() && under_way_ < limits::detour_areas_at_once) {
            const std::string area = std::move(unequal_.back());
            unequal_.pop_back();
            note(area, wait_in(area));
        }
        if (under_way_ == 0) end({});
    }

    result<void> wait_in(const std::string& area) {
        const auto engine = areas_->open_engine(area);
        if (!engine) return fail(engine.error());
        ++under_way_;
        auto then = [self = shared_from_this(), area,
                     &run = (*engine)->run()](const result<void>& outcome) {
            --self->under_way_;
            self->note(area, outcome);
            // No area opens inside of a step.
            if (self->done_)
                run.post([self, keep = self->areas_->shared_from_this()] { self->go_on(); });
        };
        (*engine)->with_core([&](core& c) {
            c.wait_for_peer({.member = with_.member}, what_, areas_->now(), until_, then);
        });
        return {};
    }

    // An area that either side has released meanwhile does not count.
    void note(const std::string& area, const result<void>& outcome) {
        if (!outcome && outcome.error().code != errc::not_held && areas_->holds(area))
            end(fail(outcome.error().code, "area '" + area + "': " + outcome.error().detail));
    }

    void end(result<void> outcome) {
        if (!areas_->is_running()) outcome = fail(errc::closed, "the replica is closed");
        if (done_) std::exchange(done_, nullptr)(std::move(outcome));
    }

    area_set* areas_; // whose waiters and cores keep this wait, so it must not keep them
    member_detours& detours_;
    detour_end with_;
    peer_wait what_;
    instant until_;
    area_answer done_; // until it is called here

    detour_lease lease_;
    std::vector<std::string> unequal_; // whose waits have not begun
    std::size_t under_way_ = 0;
};

} // namespace

void when_peer_in_areas(area_set& areas, member_detours& detours, const std::string& peer,
                        peer_wait what, instant until, area_answer done) {
    if (areas.hooks().is_device())
        return areas.links().when_peer(peer, what, until, std::move(done));
    std::make_shared<areas_wait>(areas, detours, peer, what, until, std::move(done))->try_link();
}

} // namespace weft
