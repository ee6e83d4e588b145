#include "replica/member/member_host.hpp"

#include "replica/core.hpp"
#include "replica/member/elector.hpp"

#include <utility>

namespace weft {
namespace {

void report_thrown(const std::shared_ptr<driver>& common, const std::string& what) {
    log_event thrown{severity::error, "callback.threw",
                     "a callback of the application threw an exception: " + what +
                         ". The replica goes on; the callback is not called again for that"};
    if (common->run().in_loop_thread()) return common->environment().events.on(thrown);
    common->run().post([common, thrown] { common->environment().events.on(thrown); });
}

} // namespace

member_host::member_host(const std::shared_ptr<local_member>& of, transport_registry& transports,
                         std::shared_ptr<const archive_environment> archive,
                         std::unique_ptr<vote_store> votes, hard_state voted)
    : area_host(of->areas().shared_from_this(), transports, std::move(archive)), member_(*of),
      votes_(std::move(votes)), voted_(std::move(voted)) {}

member_host::~member_host() { member_.detach(); }

void member_host::attach(driver& engine) {
    area_host::attach(engine);
    member_.attach(engine, std::move(votes_), std::move(voted_));
}

result<void> member_host::listen() {
    start_callbacks();
    return member_.network().listen(engine());
}

void member_host::start_callbacks() {
    std::weak_ptr<driver> weak = engine().weak_from_this();
    auto threw = [weak](const std::string& what) {
        if (auto common = weak.lock()) report_thrown(common, what);
    };
    auto drained = [weak] {
        auto common = weak.lock();
        if (!common) return;
        common->post(woken{});
        const std::shared_ptr<area_set>& areas = ties_of(*common).all;
        if (areas->in_use()) common->run().post([areas] { areas->wake_areas(); });
    };
    engine().calls().start({.threw = threw, .drained = drained});
}

void member_host::start() {
    member_.contacts().start();
    member_.election().start();
}

bool member_host::take(const received& frame) {
    driver& common = engine();
    auto& links = common.unlocked_core().links.sessions;
    if (const auto* vote = std::get_if<raft_message>(&frame.what)) {
        common.on_loop([&] { links.count_heard(frame.session, common.now()); });
        member_.election().take(frame.session, *vote);
        return true;
    }
    if (const auto* carried = std::get_if<area_message>(&frame.what)) {
        common.on_loop([&] { links.count_came(frame.session, frame.frame_bytes, common.now()); });
        all->links().on_frame(frame.session, *carried);
        return true;
    }
    if (const auto* relayed = std::get_if<detour_message>(&frame.what)) {
        common.on_loop([&] { links.count_came(frame.session, frame.frame_bytes, common.now()); });
        member_.detours().on_message(frame.session, *relayed);
        return true;
    }
    return false;
}

// Detours and the elector poll the core if links or members have changed.
void member_host::after_effects() {
    const std::uint64_t news = last_glance().member_news;
    if (std::exchange(polled_news_, news) != news) {
        member_.detours().on_links_changed();
        member_.election().refresh_cluster();
    }
    if (const bool takes = last_glance().takes_changes;
        std::exchange(took_changes_, takes) != takes)
        member_.election().note_fitness(elector::judge::disk,
                                        takes ? own_fitness{}
                                              : own_fitness{fitness::unfit, "its disk is full"});
    if (engine().options().checks_steps) member_.check_invariants();
}

void member_host::on_effect(effect& what) {
    if (const auto* asked = std::get_if<dial>(&what))
        return member_.network().connect(engine(), *asked);
    if (std::holds_alternative<append_log>(what)) return all->joints().before_record();
    area_host::on_effect(what);
}

// The jobs may still write while they end. The end of the election answers all who wait for the handover.
void member_host::hand_over(std::function<void()> then) {
    elector& election = member_.election();
    const primary_status status = election.now();
    if (!status.enabled || engine().options().close_ms_max == 0) return then();
    if (!handover_limit_) {
        handover_limit_ = engine().run().make_timer([this] { resign(true); });
        handover_limit_->set(engine().now().after_ms(
            status.settings.stop_ms + static_cast<std::int64_t>(engine().options().close_ms_max)));
    }
    election.leave(
        [&run = engine().run(), then = std::move(then)](const result<void>&) { run.post(then); },
        true);
}

void member_host::resign(bool cleanly) { member_.election().stop(cleanly); }

bool member_host::before_close() {
    if (all->performs()) return false;
    all->before_close(engine());
    if (!engine().closed()) member_.contacts().save();
    return true;
}

void member_host::stop() {
    handover_limit_.reset();
    member_.contacts().stop();
    member_.network().stop();
    area_host::stop();
}

} // namespace weft
