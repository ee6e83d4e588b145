#include "replica/runtime/driver.hpp"

#include "base/check.hpp"
#include "base/reused.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/member/elector.hpp"
#include "replica/member/member_services.hpp"
#include "replica/resets/log_search.hpp"
#include "replica/resets/mender.hpp"
#include "replica/runtime/checkpointer.hpp"
#include "replica/state/state_release.hpp"
#include "transport/pieces/packed_link.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>

namespace weft {
namespace {

constexpr std::uint32_t dial_timeout_ms = 5'000;

constexpr std::size_t events_at_once = 16; // in one call of the application

template <class Effect>
constexpr bool is_storage_effect =
    requires(storage_effects& storage, Effect& what) { storage.perform(what); };

} // namespace

driver::driver(std::unique_ptr<core> decisions, driver_parts parts, replica_options options)
    : core_(std::move(decisions)), parts_(std::move(parts)), options_(std::move(options)),
      calls_(options_.is_common()
                 ? std::make_shared<callbacks>(parts_.environment.run, options_.callbacks)
                 : ties().member.lock()->calls_),
      connections_(options_.buffer_bytes_max),
      writes_(*parts_.log, *parts_.identities, parts_.environment.run, parts_.environment.time) {
    if (area().empty()) {
        common_ = std::make_unique<member_services>(*this, std::move(parts_.votes),
                                                    std::move(parts_.voted));
    } else {
        // The elector draws one number. Every driver does, so that a simulation's seed keeps its meaning.
        (void)parts_.environment.random.draw();
    }
    // A device is told nothing of the other parts of a change.
    if (!options_.is_device()) core_->data.history.parts().close();
}

driver*& driver::entered_area() {
    thread_local driver* entered = nullptr;
    return entered;
}

driver::~driver() {
    WEFT_CHECK(shutdown_.closed() || connections_.empty());
    if (common_) common_->areas().end();
    close_blocks();
}

result<void> driver::start() {
    struct until_started {
        bool& starts;
        bool of_area; // the member's start goes on with its areas
        ~until_started() { starts = of_area; }
    } in_this_call{is_starting_, !is_common()};
    std::weak_ptr<driver> weak = weak_from_this();
    pacer_.start(run(), weak);
    auto event_happened = [this](decltype(event::what) what) { happened(std::move(what)); };
    auto drained = [this](session_id id) {
        if (on_loop([&] { return core_->waits_for_room(id); }))
            connections_.is_of_device(id) ? happened(link_drained{id}) : happened(woken{});
        if (common_) common_->areas().links().on_drained();
    };
    if (common_) common_->start_callbacks();
    connections_.use_pieces(parts_.environment, options_);
    connections_.set_listener({.owner = weak, .happened = event_happened, .drained = drained});
    writes_.start({.owner = weak,
                   .happened = event_happened,
                   .perform = [this](effect& waited) { perform(waited); },
                   .tried = [this](bool runs) { on_writes_tried(runs); },
                   .failed = [this](const error& why) { fatal(why); },
                   .before_runs = [this]() -> result<void> {
                       if (!common_) return {};
                       return common_->areas().joints().before_common_runs();
                   }});
    for (const auto* urls : {&options_.peers, &options_.join}) {
        for (const std::string& url : *urls) {
            if (auto known = check_url(url); !known) return fail(known.error());
        }
    }
    if (!options_.advertise.empty()) {
        if (auto good = options_.check_public(options_.advertise); !good) return good;
        if (auto good = check_url(options_.advertise); !good) return fail(good.error());
    }
    for (const std::string& url : options_.listen) {
        auto made = parts_.transports.listen(url, [weak](std::unique_ptr<link> fresh) {
            auto self = weak.lock();
            if (self && !self->shutdown_.closed()) self->adopt(std::move(fresh), std::nullopt);
        });
        if (!made) return fail(made.error());
        listening_.push_back((*made)->url());
        listeners_.push_back(std::move(*made));
    }
    std::vector<std::string> reached = listening_;
    std::erase_if(reached, [this](const std::string& url) { return !options_.check_public(url); });
    on_loop([&] { core_->links.addresses.is_reached_at({options_.advertise, reached}); });
    if (parts_.disk_full) writes_.start_full(core_->identity());
    if (common_) common_->contacts().start();
    if (common_) common_->election().start();
    happened(woken{});
    bundles_.start();
    return {};
}

// The gate is shut before the exception of a failed read opens it over a half-applied change.
void driver::start_blocks() {
    block_store& store = *options_.blocks;
    checkpoints_ = std::make_unique<checkpointer>(*this, *core_);
    store.end_start();
    store.folder()->on_failure(store.prefix(), [this] {
        core_->basics.readers.shut();
        shutdown_.mark_failed();
        run().post([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->fatal(self->why_closed());
        });
    });
}

void driver::unsubscribe(core& locked, subscription_id id) {
    locked.unsubscribe(id);
    if (common_) common_->unsubscribe(id);
}

elector& driver::election() {
    WEFT_CHECK(common_ != nullptr);
    return common_->election();
}

// Each write asks twice, so the usual answer must not pay for the messages.
[[gnu::flatten]] result<void> driver::takes_writes() const {
    bool is_plain = !finishing() && !ties().all->finishing() && !options_.is_device() &&
                    !options_.read_only && !ties().releasing;
    return is_plain ? result<void>() : check_writes();
}

[[gnu::noinline]] result<void> driver::check_writes() const {
    if (finishing() || ties().all->finishing()) return fail(why_closed());
    if (options_.is_device()) [[unlikely]] {
        if (auto granted = ties().all->hooks().check_write(area()); !granted) return granted;
    }
    if (options_.read_only) {
        return fail(errc::read_only,
                    "'" + options_.name +
                        "' takes no local writes (read_only): write at another member");
    }
    if (!ties().releasing) return {};
    return fail(errc::not_held,
                "area '" + area() + "' is being released by '" + options_.name + "'");
}

error driver::refuse_inside(error why) {
    if (left_inside* outer = left(); outer != nullptr && !outer->refused) outer->refused = why;
    return why;
}

result<loop*> driver::may_wait() {
    bool within = inside();
    // The loop is asked only while the replica is open: another thread may destroy both.
    auto looping = with_open_core([this](core&) -> result<bool> { return run().in_loop_thread(); });
    if (!looping) return fail(looping.error());
    if (!within && !*looping) return nullptr;
    if (!within && run().can_run_for_caller()) return &run();
    error why{
        errc::invalid_argument,
        "waiting in a transaction or on the event loop would deadlock; pass a callback instead"};
    return fail(within ? refuse_inside(std::move(why)) : why);
}

void driver::leave_core() {
    if (core_->data.pager.wants_tick() && !closed()) [[unlikely]]
        run_replica_task([this] { core_->data.pager.tick(); });
    writers_.set_unlogged_bytes(core_->unlogged_bytes());
    // Closing waits for the lock, so the loop is still there.
    if (!closed() && core_->wants_step() && pacer_.request_step()) wake();
    lock_.leave();
}

void driver::apply_pending() {
    history& kept = core_->data.history;
    if (kept.own().has_pending() && !has_failed()) run_replica_task([&] { kept.apply_pending(); });
}

std::uint64_t driver::wall_ms() {
    return core_->basics.clocks.read_wall_ms(parts_.environment.time);
}

void driver::see_time() {
    history& kept = core_->data.history;
    if (kept.objects().may_hold_expiries()) kept.see_time(wall_ms());
}

void driver::wake() {
    run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->pacer_.on_wake();
    });
}

void driver::post(decltype(event::what) what) {
    auto boxed = std::make_shared<decltype(event::what)>(std::move(what));
    parts_.environment.run.post([weak = weak_from_this(), boxed] {
        if (auto self = weak.lock()) self->happened(std::move(*boxed));
    });
}

void driver::happened(decltype(event::what) what) {
    if (!shutdown_.refuses_calls()) run_replica_task([&] { step(what); });
    // The areas' next record may lack a part of a change. A later task closes, because callers go on.
    if (has_failed() && !shutdown_.closed()) ties().all->store().abandon();
}

void driver::step(decltype(event::what)& what) {
    if (auto* got = std::get_if<received>(&what)) {
        if (common_ && common_->take(*got)) return;
        if (std::holds_alternative<raft_message>(got->what) &&
            !connections_.is_of_device(got->session)) // areas elect nobody
            return on_loop([&] { core_->links.sessions.count_heard(got->session, now()); });
    }
    core_glance glance;
    auto [effects, deadline] = on_loop([&] {
        if (has_failed()) throw_unreadable();
        if (checkpoints_) checkpoints_->before_step(*core_);
        instant began = pacer_.begin_step();
        connections_.report_to(*core_, began);
        core_->basics.subscribers.count_waiting(calls_->event_bytes(),
                                                limits::buffer_share(options_.buffer_bytes_max));
        auto asked = core_->step(
            {began, parts_.environment.time.wall_ms(), std::move(what), parts_.log->end()},
            std::exchange(spare_, {}));
        writers_.set_unlogged_bytes(core_->unlogged_bytes());
        if (common_) common_->note_news(core_->links.membership.news());
        drain_bytes_ = core_->basics.subscribers.waits_for_drain();
        glance = glance_at(*core_);
        if (options_.checks_steps) [[unlikely]] {
            core_->check_invariants();
            connections_.check_invariants();
        }
        return std::pair(std::move(asked), core_->deadline());
    });
    // A function of the application may have caught the exception.
    if (has_failed()) return refuse_waiters(effects, why_closed());
    ties().all->stepped(*this, glance);
    pacer_.set_deadline(deadline);
    perform(std::move(effects));
    log_bytes_ = parts_.log->size_bytes();
    writers_.wake_writers();
    if (drain_bytes_) calls_->notify_when_drained(*drain_bytes_);
    if (performing_ || shutdown_.closed())
        return; // an event inside another leaves the rest to the outer one
    if (checkpoints_) checkpoints_->after_step();
    pacer_.end_step();
    if (common_) common_->notify_elector();
}

void driver::perform(std::vector<effect> effects) {
    // An effect may cause an event at once. The effects of that event are performed after the rest of these.
    if (performing_) {
        queued_.insert(queued_.end(), std::make_move_iterator(effects.begin()),
                       std::make_move_iterator(effects.end()));
        return;
    }
    performing_ = true;
    while (!effects.empty()) {
        for (effect& e : effects) perform(e);
        if (!writes_.runs_wait()) pass_events_on();
        effects.clear();
        std::swap(effects, queued_);
    }
    empty_for_reuse(effects);
    spare_ = std::move(effects);
    performing_ = false;
}

void driver::perform(effect& what) {
    std::visit(
        [this](auto& one) {
            if constexpr (is_storage_effect<std::decay_t<decltype(one)>>) {
                storage_.perform(one);
            } else {
                perform(one);
            }
        },
        what);
}

void driver::adopt(std::unique_ptr<link> fresh, std::optional<peer_id> peer,
                   std::shared_ptr<device_account> device) {
    link_up up{{}, peer, fresh->peer(), fresh->certified(), std::move(device)};
    session_id id = up.session = connections_.add(std::move(fresh), up.device != nullptr);
    happened(std::move(up));
    connections_.start(id);
}

void driver::perform(persist_identity& what) { writes_.store(what); }

void driver::perform(append_log& what) {
    if (common_) common_->areas().joints().before_record();
    if (!has_failed()) writes_.append(what);
}

void driver::perform(sync_log&) {
    if (!has_failed()) writes_.sync();
}

void driver::on_writes_tried(bool runs) {
    if (runs) {
        writers_.wake_writers();
        storage_.on_runs_appended();
    }
    pass_events_on();
}

void driver::let_go(const void* work) {
    run().post([weak = weak_from_this(), work] {
        if (auto self = weak.lock())
            std::erase_if(self->kept_, [&](const auto& one) { return one.get() == work; });
    });
}

void driver::perform(release_state& what) {
    release_later(parts_.environment.run, std::move(what.old));
}

void driver::perform(share_dictionaries& what) {
    if (packed_link* wire = connections_.packer(what.session)) wire->know(std::move(what.known));
}

void driver::perform(pack_link& what) {
    packed_link* wire = connections_.packer(what.session);
    if (wire != nullptr && options_.packed != codec::none) wire->begin_packing(what.shared);
}

void driver::perform(dial& what) {
    auto allowed = options_.check_public(what.url);
    if (!allowed && !on_loop([&] { return core_->links.peers.was_given(what.url); }))
        return post(dial_failed{what.peer, allowed.error()});
    parts_.transports.dial(
        what.url, dial_timeout_ms,
        [weak = weak_from_this(), peer = what.peer](result<std::unique_ptr<link>> made) {
            auto self = weak.lock();
            if (!self || self->shutdown_.closed()) return;
            if (made) {
                self->adopt(std::move(*made), peer);
            } else {
                self->happened(dial_failed{peer, made.error()});
            }
        });
}

void driver::perform(part_ready& what) { ties().all->on_part_ready(*this, what); }

void driver::perform(compare_log& what) { search_log(*this, std::move(what)); }

void driver::perform(mend& what) {
    if (parts_.mends) parts_.mends->hear(what);
}

void driver::perform(send_message& what) {
    if (const auto* runs = std::get_if<runs_message>(&what.what);
        runs && !connections_.is_of_device(what.session))
        ties().all->links().sends(*this, what.session, *runs);
    if (!has_failed() && writes_.may_send(what)) connections_.send(what.session, what.what);
}

void driver::perform(close_link& what) { connections_.close(what.session, what.instead); }

// Events wait here until the runs before them are in the log: see pass_events_on.
void driver::perform(notify& what) { held_events_.emplace_back(std::move(what)); }

void driver::perform(notify_conflict& what) { held_events_.emplace_back(std::move(what)); }

void driver::pass_events_on() {
    if (held_events_.empty()) return;
    bool inside = std::exchange(performing_, true);
    auto all = std::exchange(held_events_, {});
    std::size_t most = options_.callbacks ? 1 : events_at_once;
    for (auto from = all.begin(); from != all.end();) {
        auto until =
            from + std::min<std::ptrdiff_t>(static_cast<std::ptrdiff_t>(most), all.end() - from);
        calls_->add_events({std::make_move_iterator(from), std::make_move_iterator(until)});
        from = until;
    }
    performing_ = inside;
    if (inside || shutdown_.closed()) return;
    perform(std::exchange(queued_, {}));
    pacer_.arm();
}

void driver::wait_for_callbacks(instant last) {
    std::shared_ptr<callbacks> calls = calls_;
    if (!calls->all_made()) {
        auto behind = std::make_shared<std::promise<void>>();
        auto all = behind->get_future();
        run().call_application([behind] { behind->set_value(); });
        std::chrono::nanoseconds left(std::max<std::int64_t>(last.ns - now().ns, 0));
        bool over = all.wait_for(left) == std::future_status::ready;
        calls->end_events();
        if (!over) all.wait();
    }
    calls->end_events(); // also those that the application's own loop has
    calls->wait_elsewhere();
}

void driver::perform(answer& what) { what.callback(std::move(what.outcome)); }

void driver::perform(report& what) { parts_.environment.events.on(what.what); }

} // namespace weft
