#include "replica/runtime/driver.hpp"

#include "base/check.hpp"
#include "base/reused.hpp"
#include "replica/afresh/log_search.hpp"
#include "replica/afresh/mender.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/primary/elector.hpp"
#include "replica/state/state_release.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <iterator>

namespace weft {
namespace {

constexpr std::uint32_t dial_timeout_ms = 5'000;
// For gather_us.
constexpr std::int64_t gather_us_max = 1'000;
constexpr std::int64_t load_bytes_per_us = 10;
constexpr std::int64_t bytes_per_wake = 1'000;
constexpr std::int64_t gather_us_per_load = 25; // for each byte in a microsecond
constexpr std::size_t events_at_once = 16;      // in one call of the application

} // namespace

driver::driver(std::unique_ptr<core> decisions, driver_parts parts, replica_options options)
    : core_(std::move(decisions)), parts_(std::move(parts)), options_(std::move(options)),
      calls_(area().empty()
                 ? std::make_shared<callbacks>(parts_.environment.run, options_.callbacks)
                 : member()->calls_),
      connections_(options_.buffer_bytes_max),
      writes_(*parts_.log, *parts_.identities, parts_.environment.run, parts_.environment.time),
      elector_(std::make_shared<elector>(*this, std::move(parts_.votes), std::move(parts_.voted))) {
    core_->data.history.parts().close();
}

driver*& driver::entered_area() {
    thread_local driver* entered = nullptr;
    return entered;
}

driver::~driver() {
    WEFT_CHECK(closing_.closed || connections_.empty());
    if (area().empty()) ties().all->end();
}

result<void> driver::start() {
    struct until_started {
        bool& starts;
        bool of_area; // the member's start goes on with its areas
        ~until_started() { starts = of_area; }
    } in_this_call{is_starting_, !area().empty()};
    std::weak_ptr<driver> weak = weak_from_this();
    pace_.at_deadline = parts_.environment.run.make_timer([weak] {
        auto self = weak.lock();
        if (!self || self->closing_.closed) return;
        self->pace_.timer_at = instant::never();
        if (self->pace_.deadline > self->now()) return self->set_timer(self->pace_.deadline);
        self->happened(woken{});
    });
    pace_.after_gathering = parts_.environment.run.make_timer([weak] {
        if (auto self = weak.lock()) self->woken_up();
    });
    auto event_happened = [this](decltype(event::what) what) { happened(std::move(what)); };
    auto drained = [this] {
        if (on_loop([this] { return core_->links.sessions.waits_for_room(); })) happened(woken{});
        if (area().empty()) ties().all->on_drained();
    };
    // All areas share the member's callbacks.
    if (area().empty())
        calls_->start({.threw =
                           [weak](const std::string& what) {
                               if (auto self = weak.lock()) self->report_thrown(what);
                           },
                       .calm =
                           [weak] {
                               auto self = weak.lock();
                               if (!self) return;
                               self->post(woken{});
                               if (!self->ties().all->in_use()) return;
                               self->run().post([all = self->ties().all] { all->wake_areas(); });
                           }});
    connections_.tell({.owner = weak, .happened = event_happened, .drained = drained});
    writes_.start({.owner = weak,
                   .happened = event_happened,
                   .perform = [this](effect& waited) { perform(waited); },
                   .tried = [this](bool runs) { on_writes_tried(runs); },
                   .failed = [this](const error& why) { fatal(why); },
                   .before_runs = [this]() -> result<void> {
                       if (!area().empty()) return {};
                       return ties().all->joints().before_common_runs();
                   }});
    for (const auto* urls : {&options_.peers, &options_.join}) {
        for (const std::string& url : *urls) {
            if (auto known = check_url(url); !known) return fail(known.error());
        }
    }
    if (!options_.advertise.empty()) {
        if (auto good = check_url(options_.advertise); !good) return fail(good.error());
    }
    for (const std::string& url : options_.listen) {
        auto made = parts_.transports.listen(url, [weak](std::unique_ptr<link> fresh) {
            auto self = weak.lock();
            if (self && !self->closing_.closed) self->adopt(std::move(fresh), std::nullopt);
        });
        if (!made) return fail(made.error());
        listening_.push_back((*made)->url());
        listeners_.push_back(std::move(*made));
    }
    on_loop([&] { core_->links.addresses.is_reached_at({options_.advertise, listening_}); });
    if (parts_.disk_full) writes_.start_full(core_->identity());
    if (area().empty()) elector_->start();
    happened(woken{});
    bundles_.start();
    return {};
}

void driver::report_thrown(const std::string& what) {
    log_event told{severity::error, "callback.threw",
                   "a callback of the application threw an exception: " + what +
                       ". The replica goes on; the callback is not called again for that"};
    if (run().in_loop_thread()) return parts_.environment.events.on(told);
    run().post([self = shared_from_this(), told] { self->parts_.environment.events.on(told); });
}

void driver::unsubscribe(core& locked, subscription_id id) {
    locked.unsubscribe(id);
    if (!area().empty()) return;
    elector_->unsubscribe(static_cast<std::uint64_t>(id));
    ties().all->unsubscribe(id);
}

result<void> driver::takes_writes() const {
    if (finishing() || ties().all->finishing()) return fail(why_closed());
    if (options_.read_only) {
        return fail(errc::read_only,
                    "'" + options_.name +
                        "' takes no local writes (read_only): write at another member");
    }
    if (!ties().releasing) return {};
    return fail(errc::not_held,
                "area '" + area() + "' is being released by '" + options_.name + "'");
}

result<void> driver::wait_for_room() {
    auto room = [this](std::size_t most) {
        return closing_.closed || writers_.unlogged_bytes + writes_.waiting_bytes() < most;
    };
    if (room(limits::unlogged_bytes_max)) return {};
    if (run().in_loop_thread()) {
        if (room(limits::unlogged_on_loop_bytes_max)) return {};
        return fail(errc::over_budget,
                    "callbacks on the loop wrote more than waits for the log at most; return from "
                    "them, and go on in a later one");
    }
    std::unique_lock hold(writers_.mutex);
    ++writers_.waiting;
    writers_.room.wait(hold, [&] { return room(limits::unlogged_bytes_max); });
    --writers_.waiting;
    return {};
}

error driver::refuse_inside(error why) {
    if (left_ != nullptr && !left_->refused) left_->refused = why;
    return why;
}

result<void> driver::may_wait() {
    bool within = inside();
    // The loop is asked only while the replica is open: another thread may destroy both.
    auto looping = with_open_core([this](core&) -> result<bool> { return run().in_loop_thread(); });
    if (!looping) return fail(looping.error());
    if (!within && !*looping) return {};
    error why{
        errc::invalid_argument,
        "waiting here would stop what is waited for: neither in a transaction nor on the loop; "
        "give a function to call back"};
    return fail(within ? refuse_inside(std::move(why)) : why);
}

void driver::wake_writers() {
    if (writers_.waiting == 0) return;
    std::lock_guard hold(writers_.mutex); // a writer that saw no room is waiting by now
    writers_.room.notify_all();
}

void driver::wake() {
    if (pace_.is_patient) pace_.wakes.fetch_add(1, std::memory_order_relaxed);
    if (pace_.wake_posted || pace_.wake_posted.exchange(true)) return; // reading alone costs less
    parts_.environment.run.post([weak = weak_from_this()] {
        auto self = weak.lock();
        if (!self) return;
        instant due{self->pace_.gathered.ns + self->gather_us() * 1'000};
        if (due > self->now() && self->pace_.after_gathering) {
            self->pace_.after_gathering->set(due);
        } else {
            self->woken_up();
        }
    });
}

// Under load the next step comes by itself, and callers do not wake the loop.
void driver::woken_up() {
    std::int64_t wait_us = gather_us();
    if (wait_us == 0) pace_.wake_posted = false;
    happened(woken{});
    if (wait_us > 0 && pace_.after_gathering)
        pace_.after_gathering->set({pace_.gathered.ns + wait_us * 1'000});
}

// How long the loop waits after a step with changes, so that more changes gather in one run. Each run costs
// system calls and wake-ups, here and at the peers. The wait grows with the bytes written per microsecond
// since that step. So a lone change waits only right after many others. With sync policy `commit` there is no
// wait, because changes gather during the previous sync. After prefer_throughput the driver waits under that
// policy, too, and each wake-up counts as bytes_per_wake bytes.
std::int64_t driver::gather_us() const {
    if (options_.sync == sync_policy::commit && !pace_.is_patient) return 0;
    std::int64_t since_us = (parts_.environment.time.now().ns - pace_.gathered.ns) / 1'000;
    std::int64_t weight = static_cast<std::int64_t>(writers_.unlogged_bytes) +
                          std::max<std::int64_t>(pace_.wakes - 1, 0) * bytes_per_wake;
    std::int64_t load = weight / std::max<std::int64_t>(since_us, 1);
    return load > load_bytes_per_us ? std::min(load * gather_us_per_load, gather_us_max) : 0;
}

void driver::post(decltype(event::what) what) {
    auto boxed = std::make_shared<decltype(event::what)>(std::move(what));
    parts_.environment.run.post([weak = weak_from_this(), boxed] {
        if (auto self = weak.lock()) self->happened(std::move(*boxed));
    });
}

void driver::happened(decltype(event::what) what) {
    if (closing_.closed) return;
    if (auto* got = std::get_if<received>(&what)) {
        if (auto* said = std::get_if<raft_message>(&got->what)) {
            on_loop([&] {
                core_->links.sessions.count_heard(got->session, parts_.environment.time.now());
            });
            return elector_->take(got->session, *said);
        }
        if (auto* said = std::get_if<area_message>(&got->what); said != nullptr && area().empty()) {
            on_loop(
                [&] { core_->links.sessions.count_came(got->session, got->frame_bytes, now()); });
            return ties().all->on_frame(got->session, *said);
        }
    }
    core_glance glance;
    auto [effects, deadline] = on_loop([&] {
        pace_.stepped = parts_.environment.time.now();
        if (writers_.unlogged_bytes > 0) pace_.gathered = pace_.stepped;
        pace_.wakes.store(0, std::memory_order_relaxed);
        connections_.report_to(*core_, pace_.stepped);
        core_->basics.subscribers.count_waiting(calls_->event_bytes(),
                                                limits::buffer_share(options_.buffer_bytes_max));
        auto asked = core_->step(
            {pace_.stepped, parts_.environment.time.wall_ms(), std::move(what), parts_.log->end()},
            std::exchange(spare_, {}));
        writers_.unlogged_bytes = core_->unlogged_bytes();
        election_news_.newest = core_->links.membership.news();
        calm_bytes_ = core_->basics.subscribers.waits_for_calm();
        glance = glance_at(*core_);
        return std::pair(std::move(asked), core_->deadline());
    });
    ties().all->stepped(*this, glance);
    pace_.deadline = deadline;
    perform(std::move(effects));
    log_bytes_ = parts_.log->size_bytes();
    wake_writers();
    if (calm_bytes_) calls_->ask_for_calm(*calm_bytes_);
    if (performing_ || closing_.closed)
        return; // an event inside another leaves the rest to the outer one
    set_timer(pace_.deadline);
    pace_.busy_ns += parts_.environment.time.now().ns - pace_.stepped.ns;
    if (area().empty() &&
        std::exchange(election_news_.told, election_news_.newest) != election_news_.newest)
        elector_->look();
}

// Almost every step moves the deadline, mostly to a later time. Then the timer stays as it is, and is set
// again when it fires.
void driver::set_timer(instant when) {
    if (when >= pace_.timer_at) return;
    pace_.timer_at = when;
    pace_.at_deadline->set(when);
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
    std::visit([this](auto& one) { perform(one); }, what);
}

void driver::adopt(std::unique_ptr<link> fresh, std::optional<peer_id> peer) {
    link_up up{{}, peer, fresh->peer(), fresh->certified()};
    session_id id = up.session = connections_.add(std::move(fresh));
    happened(std::move(up));
    connections_.start(id);
}

void driver::perform(persist_identity& what) { writes_.store(what); }

void driver::perform(append_log& what) {
    if (area().empty()) ties().all->joints().before_record();
    writes_.append(what);
}

void driver::perform(sync_log&) { writes_.sync(); }

void driver::on_writes_tried(bool runs) {
    if (runs) {
        wake_writers();
        write_audits();
    }
    pass_events_on();
}

void driver::perform(read_log& what) {
    log_index first = std::max(what.first, parts_.log->seek(what.known));
    auto runs = parts_.log->read(first, what.bytes_max);
    if (runs) {
        post(log_read{what.session, first, std::move(*runs), what.for_check});
    } else {
        fatal(runs.error());
    }
}

// The runs before a snapshot are not replayed again. So the decisions about them are in the audit trail
// first.
void driver::perform(write_snapshot& what) {
    if (writes_.has_deferred() && writes_.defers(what)) return;
    auto image = std::make_shared<state_image>(std::move(what.image));
    once_audits_are_durable([this, image] {
        parts_.snapshots->write_later(std::move(*image),
                                      [weak = weak_from_this()](result<snapshot_info> written) {
                                          auto self = weak.lock();
                                          if (!self || self->closing_.closed) return;
                                          if (written) {
                                              self->happened(snapshot_written{*written, {}});
                                          } else {
                                              self->happened(snapshot_written{{}, written.error()});
                                          }
                                      });
    });
}

void driver::perform(remove_snapshot& what) {
    if (writes_.defers(what)) return;
    auto removed = parts_.snapshots->remove(what.at);
    if (removed) return;
    parts_.environment.events.on(
        {severity::warning, "snapshot.not_removed", to_string(removed.error())});
}

void driver::perform(verify_snapshot& what) {
    parts_.snapshots->verify_later(
        what.at, options_.cluster,
        [weak = weak_from_this(), at = what.at](const result<void>& good) {
            auto self = weak.lock();
            if (!self || self->closing_.closed) return;
            std::optional<error> failed;
            if (!good) failed = good.error();
            self->happened(snapshot_verified{at, std::move(failed)});
        });
}

void driver::perform(set_aside_snapshot& what) {
    if (writes_.defers(what)) return;
    auto aside = parts_.snapshots->put_aside(what.at);
    parts_.environment.events.on(
        {severity::warning, "snapshot.damaged",
         what.why.detail + ". " +
             (aside ? "The file is kept as " + *aside
                    : "It cannot be put aside: " + to_string(aside.error())) +
             "; another snapshot is written, at the latest with the next change"});
}

void driver::perform(find_log_cut& what) {
    std::uint64_t most = log_bytes_allowed();
    if (what.disk_full) most = std::min(most, parts_.log->size_bytes() / 2);
    happened(log_cut_found{parts_.log->find_cut(what.before, what.seen, most)});
}

// The limit of the log's size. It is lower if the disk has little space left, so that the log drops what it
// keeps for others before any write is refused.
std::uint64_t driver::log_bytes_allowed() const {
    disk_space disk = parts_.environment.files.space();
    std::uint64_t reserve = std::min<std::uint64_t>(disk.size / 16, limits::disk_reserve_bytes);
    if (disk.free >= reserve) return options_.log_bytes_max;
    std::uint64_t log = parts_.log->size_bytes();
    return std::min(options_.log_bytes_max, log - std::min(log, reserve - disk.free));
}

void driver::perform(drop_log& what) {
    if (writes_.defers(what)) return;
    parts_.log->drop_later(what.before);
    parts_.marks->drop_before(what.before);
}

void driver::perform(read_state& what) {
    auto data =
        parts_.snapshots->read({what.snapshot.at, what.snapshot.size}, what.offset, what.size);
    result<shared_bytes> got;
    if (data) {
        got = shared_bytes(std::move(*data));
    } else {
        got = fail(data.error());
    }
    post(state_read{what.session, what.snapshot, what.offset, std::move(got)});
}

void driver::perform(stage_state& what) {
    auto staged = parts_.transfers->append(what.what, what.offset, what.data.view);
    if (!staged) happened(staging_failed{staged.error()});
}

void driver::perform(join_state& what) {
    auto mine = std::make_shared<state_image>(std::move(what.mine));
    once_audits_are_durable([this, mine] {
        parts_.transfers->join_later(std::move(*mine),
                                     [weak = weak_from_this()](result<joined_state> outcome) {
                                         auto self = weak.lock();
                                         if (self && !self->closing_.closed)
                                             self->happened(state_joined{std::move(outcome)});
                                     });
    });
}

void driver::perform(discard_staged&) {
    auto removed = parts_.transfers->discard();
    if (removed) return;
    parts_.environment.events.on(
        {severity::warning, "transfer.not_removed", to_string(removed.error())});
}

void driver::perform(note_mark& what) {
    parts_.marks->add(what.what);
    for (const auto& waiter : std::exchange(mark_waiters_, {})) waiter(what.what);
}

void driver::mark(std::function<void(const time_mark&)> then) {
    mark_waiters_.push_back(std::move(then));
    with_core([](core& c) { c.data.marks.mark_now(); });
}

void driver::let_go(const void* work) {
    run().post([weak = weak_from_this(), work] {
        if (auto self = weak.lock())
            std::erase_if(self->kept_, [&](const auto& one) { return one.get() == work; });
    });
}

void driver::tell_backup(backup_status now) {
    std::lock_guard hold(backup_status_.mutex);
    backup_status_.now = std::move(now);
}

std::optional<backup_status> driver::backup() const {
    std::lock_guard hold(backup_status_.mutex);
    return backup_status_.now;
}

void driver::perform(release_state& what) {
    release_later(parts_.environment.run, std::move(what.old));
}

void driver::perform(dial& what) {
    parts_.transports.dial(
        what.url, dial_timeout_ms,
        [weak = weak_from_this(), peer = what.peer](result<std::unique_ptr<link>> made) {
            auto self = weak.lock();
            if (!self || self->closing_.closed) return;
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
    if (const auto* runs = std::get_if<runs_message>(&what.what))
        ties().all->sends(*this, what.session, *runs);
    if (writes_.may_send(what)) connections_.send(what.session, what.what);
}

void driver::perform(close_link& what) { connections_.close(what.session, what.instead); }

// Events wait here until the runs before them are in the log: see pass_events_on.
void driver::perform(notify& what) { untold_.emplace_back(std::move(what)); }

void driver::perform(notify_conflict& what) { untold_.emplace_back(std::move(what)); }

void driver::pass_events_on() {
    if (untold_.empty()) return;
    bool inside = std::exchange(performing_, true);
    auto all = std::exchange(untold_, {});
    std::size_t most = options_.callbacks ? 1 : events_at_once;
    for (auto from = all.begin(); from != all.end();) {
        auto until =
            from + std::min<std::ptrdiff_t>(static_cast<std::ptrdiff_t>(most), all.end() - from);
        calls_->add_events({std::make_move_iterator(from), std::make_move_iterator(until)});
        from = until;
    }
    performing_ = inside;
    if (inside || closing_.closed) return;
    perform(std::exchange(queued_, {}));
    set_timer(pace_.deadline);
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

void driver::perform(record_audit& what) {
    audits_.waiting.insert(audits_.waiting.end(), std::make_move_iterator(what.entries.begin()),
                           std::make_move_iterator(what.entries.end()));
    if (!writes_.runs_wait()) write_audits();
}

// If the audit trail cannot be written, everything else goes on. It is tried again with the next decision or
// run.
void driver::write_audits() {
    if (audits_.waiting.empty()) return;
    auto done = parts_.audits->append(audits_.waiting);
    if (done) {
        audits_.failed = false;
        return;
    }
    if (!std::exchange(audits_.failed, true)) {
        parts_.environment.events.on(
            {severity::warning, "audit.not_written",
             "decisions about conflicts wait in memory for the audit trail: " +
                 to_string(done.error())});
    }
    if (audits_.waiting.size() > limits::audit_waiting_max) {
        std::size_t lost = audits_.waiting.size() - limits::audit_waiting_max;
        audits_.waiting.erase(audits_.waiting.begin(),
                              audits_.waiting.begin() + static_cast<std::ptrdiff_t>(lost));
        parts_.environment.events.on(
            {severity::error, "audit.lost",
             std::to_string(lost) + " decisions never came to the audit trail"});
    }
}

void driver::once_audits_are_durable(std::function<void()> then) {
    write_audits();
    parts_.audits->sync_later([weak = weak_from_this(), then = std::move(then)](result<void> done) {
        auto self = weak.lock();
        if (!self || self->closing_.closed) return;
        if (!done) {
            self->parts_.environment.events.on(
                {severity::warning, "audit.not_synced",
                 "a power cut may lose decisions about conflicts: " + to_string(done.error())});
        }
        then();
    });
}

void driver::find_audits(audit_query asked, std::function<void(result<audit_page>)> done) {
    if (closed()) return done(fail(why_closed()));
    run().post([weak = weak_from_this(), asked = std::move(asked), done = std::move(done)] {
        auto self = weak.lock();
        if (!self || self->closing_.closed)
            return done(fail(errc::closed, "the replica is closed"));
        // Decisions that readers see may wait with their runs for the identity.
        answer again{[weak, asked, done](const result<void>&) {
                         if (auto still = weak.lock()) still->find_audits(asked, done);
                     },
                     {}};
        if (!self->audits_.waiting.empty() && self->writes_.defers(again)) return;
        done(self->parts_.audits->find(asked));
    });
}

void driver::perform(answer& what) { what.callback(std::move(what.outcome)); }

void driver::perform(report& what) { parts_.environment.events.on(what.what); }

} // namespace weft
