#include "replica/runtime/driver.hpp"

#include "base/check.hpp"
#include "base/reused.hpp"
#include "replica/core.hpp"
#include "replica/runtime/area_paging.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>

namespace weft {
namespace {

constexpr std::size_t events_at_once = 16; // in one call of the application

template <class Performer, class Effect>
constexpr bool is_performed_by = requires(Performer& one, Effect& what) { one.perform(what); };

template <class Effect, class... Kinds>
constexpr bool is_effect_among = (std::is_same_v<Effect, Kinds> || ...);

bool orders_runs(const effect& what) {
    return std::holds_alternative<append_log>(what) ||
           std::holds_alternative<persist_identity>(what) ||
           std::holds_alternative<end_log_segment>(what);
}

} // namespace

driver::driver(std::unique_ptr<core> decisions, driver_parts parts,
               std::unique_ptr<driver_host> host, std::unique_ptr<area_paging> paging,
               engine_options options)
    : core_(std::move(decisions)), parts_(std::move(parts)), options_(std::move(options)),
      host_(std::move(host)),
      writes_(*parts_.log, *parts_.identities, parts_.environment.run, parts_.environment.time),
      paging_(std::move(paging)) {
    // A device is told nothing of the other parts of a change.
    if (!options_.is_device()) core_->data.history.parts().close();
    if (paging_) paging_->start(*this, *core_, [this] { on_failed_read(); });
}

driver*& driver::entered_area() {
    thread_local driver* entered = nullptr;
    return entered;
}

driver::~driver() {
    WEFT_CHECK(shutdown_.closed() || links_.table().empty());
    host_->abandon(std::nullopt);
    if (paging_) paging_->close();
}

result<void> driver::start() {
    struct until_started {
        bool& starts;
        bool of_area; // the member's start goes on with its areas
        ~until_started() { starts = of_area; }
    } in_this_call{is_starting_, !is_common()};
    std::weak_ptr<driver> weak = weak_from_this();
    pacer_.start(run(), weak);
    links_.start();
    writes_.start({.owner = weak,
                   .happened = [this](decltype(event::what) what) { happened(std::move(what)); },
                   .perform = [this](effect& waited) { perform(waited); },
                   .tried = [this](bool runs) { on_writes_tried(runs); },
                   .failed = [this](const error& why) { fatal(why); },
                   .before_runs = [this] { return host_->before_runs(); }});
    if (auto listens = host_->listen(); !listens) return listens;
    if (parts_.disk_full) writes_.start_full(core_->identity());
    host_->start();
    happened(woken{});
    bundles_.start();
    return {};
}

// The gate is shut before the exception of a failed read opens it over a half-applied change.
void driver::on_failed_read() {
    core_->basics.readers.shut();
    shutdown_.mark_failed();
    run().post([weak = weak_from_this()] {
        if (auto self = weak.lock()) self->fatal(self->why_closed());
    });
}

// Each write asks twice, so the usual answer must not pay for the messages.
[[gnu::flatten]] result<void> driver::takes_writes() const {
    bool is_plain = !finishing() && !host_->is_member_finishing() && !options_.is_device() &&
                    !options_.read_only && !host_->releasing && !host_->awaits_restore();
    return is_plain ? result<void>() : check_writes();
}

[[gnu::noinline]] result<void> driver::check_writes() const {
    if (finishing() || host_->is_member_finishing()) return fail(why_closed());
    if (options_.is_device()) [[unlikely]] {
        if (auto granted = host_->check_grant_to_write(); !granted) return granted;
    }
    if (options_.read_only) {
        return fail(errc::read_only,
                    "'" + options_.name +
                        "' takes no local writes (read_only): write at another member");
    }
    if (host_->awaits_restore())
        return fail(errc::not_here_yet, why_restore_is_awaited(options_.name));
    if (!host_->releasing) return {};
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
    // A later task closes, because callers go on.
    if (has_failed() && !shutdown_.closed()) host_->on_unreadable();
}

void driver::step(decltype(event::what)& what) {
    if (auto* got = std::get_if<received>(&what)) {
        if (host_->take(*got)) return;
        if (std::holds_alternative<raft_message>(got->what) &&
            !links_.table().is_of_device(got->session)) // areas elect nobody
            return on_loop([&] { core_->links.sessions.count_heard(got->session, now()); });
    }
    auto [effects, deadline] = on_loop([&] {
        if (has_failed()) throw_unreadable();
        if (paging_) paging_->before_step(*core_);
        instant began = pacer_.begin_step();
        links_.table().report_to(*core_, began);
        core_->basics.subscribers.count_waiting(calls().event_bytes(),
                                                limits::buffer_share(options_.buffer_bytes_max));
        auto asked = core_->step(
            {began, parts_.environment.time.wall_ms(), std::move(what), parts_.log->end()},
            std::exchange(spare_, {}));
        if (std::ranges::any_of(asked, orders_runs)) loop_writes_ = true;
        writers_.set_unlogged_bytes(core_->unlogged_bytes());
        unlogged_.take_over(core_->data.durability.claims());
        drain_bytes_ = core_->basics.subscribers.waits_for_drain();
        host_->in_step(*core_);
        if (options_.checks_steps) [[unlikely]] {
            core_->check_invariants();
            links_.table().check_invariants();
        }
        return std::pair(std::move(asked), core_->deadline());
    });
    // A function of the application may have caught the exception.
    if (has_failed()) return refuse_waiters(effects, why_closed());
    host_->after_step();
    pacer_.set_deadline(deadline);
    perform(std::move(effects));
    log_bytes_ = parts_.log->size_bytes();
    writers_.wake_writers();
    if (drain_bytes_) calls().notify_when_drained(*drain_bytes_);
    if (performing_ || shutdown_.closed())
        return; // an event inside another leaves the rest to the outer one
    loop_writes_ = !writes_.is_idle();
    if (paging_) paging_->after_step();
    if (options_.disk && !writes_.runs_wait()) options_.disk->poll(now(), unlogged_);
    pacer_.end_step();
    host_->after_effects();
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
        [&]<class Effect>(Effect& one) {
            if constexpr (is_effect_among<Effect, append_log, send_message>) host_->on_effect(what);
            if constexpr (is_performed_by<storage_effects, Effect>) {
                storage_.perform(one);
            } else if constexpr (is_performed_by<link_effects, Effect>) {
                links_.perform(one);
            } else if constexpr (is_effect_among<Effect, notify, notify_conflict>) {
                held_events_.emplace_back(
                    std::move(one)); // until the runs before it are in the log
            } else if constexpr (std::is_same_v<Effect, answer>) {
                one.callback(std::move(one.outcome));
            } else if constexpr (std::is_same_v<Effect, report>) {
                parts_.environment.events.on(one.what);
            } else {
                static_assert(
                    is_effect_among<Effect, dial, open_detour, part_ready, compare_log, mend>);
                host_->on_effect(what);
            }
        },
        what);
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

void driver::pass_events_on() {
    if (held_events_.empty()) return;
    bool inside = std::exchange(performing_, true);
    auto all = std::exchange(held_events_, {});
    std::size_t most = options_.callbacks ? 1 : events_at_once;
    for (auto from = all.begin(); from != all.end();) {
        auto until =
            from + std::min<std::ptrdiff_t>(static_cast<std::ptrdiff_t>(most), all.end() - from);
        calls().add_events({std::make_move_iterator(from), std::make_move_iterator(until)});
        from = until;
    }
    performing_ = inside;
    if (inside || shutdown_.closed()) return;
    perform(std::exchange(queued_, {}));
    pacer_.arm();
}

void driver::wait_for_callbacks(instant last) {
    std::shared_ptr<callbacks> calls = parts_.calls;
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

} // namespace weft
