#include "replica/areas/area_set.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/shell_word.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_expiry.hpp"
#include "replica/areas/area_messages.hpp"
#include "replica/areas/area_release.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/deferred_directory.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/paging/limits.hpp"
#include "replica/storage/block_store.hpp"

#include <xxhash.h>

#include <algorithm>

namespace weft {
namespace {

constexpr std::int64_t waiters_poll_ms = 50;
constexpr std::size_t opened_at_once = 8; // in one task of the loop

std::string quoted(const std::vector<std::string>& names, std::size_t count) {
    std::string out;
    for (const std::string& name : names) add_quoted(out, name);
    if (count > names.size()) out += " and " + std::to_string(count - names.size()) + " more";
    return out;
}

error not_held_error(area_set& areas, const std::string& name) {
    if (areas.hooks().is_device()) {
        if (auto granted = areas.hooks().check_read(name); !granted) return granted.error();
        return {errc::not_held, "this device may read area '" + name +
                                    "', and does not hold it yet: take it with 'weft hold " +
                                    word_for_shell(name) + "'"};
    }
    constexpr std::size_t named_max = 5;
    std::vector<std::string> own;
    for (auto at = areas.held().begin(); at != areas.held().end() && own.size() < named_max; ++at)
        own.push_back(at->first);
    std::vector<std::string> full(areas.circle()->full.begin(), areas.circle()->full.end());
    full.resize(std::min(full.size(), named_max));
    std::string who = full.empty() ? "full members hold"
                                   : quoted(full, areas.circle()->full.size()) +
                                         (areas.circle()->full.size() == 1 ? " holds" : " hold");
    return {errc::not_held,
            "'" + areas.member_name() + "' holds " +
                (own.empty() ? "the common area alone" : quoted(own, areas.held().size())) + "; " +
                who + " '" + name + "'. Ask there, or take it with 'weft hold " +
                word_for_shell(name) + "'"};
}

} // namespace

area_set::area_set(std::unique_ptr<area_store> store, opener open_area, area_hooks& hooks)
    : store_(std::move(store)), open_area_(std::move(open_area)), joints_(*this, *store_),
      hooks_(&hooks) {}

std::shared_ptr<replica> area_set::view_of(std::shared_ptr<driver> engine) {
    return replica::view_of(std::move(engine));
}

instant area_set::now() const { return member_->now(); }

result<void> area_set::start(const std::shared_ptr<driver>& member) {
    member_ = member.get();
    const engine_options& options = member->options();
    failure_ = options.failure;
    partial_ = options.is_partial();
    in_use_ = partial_;
    member_name_ = options.name;
    const bool had_other_rules = member->with_core([this](core& c) {
        rules_ = {c.conflicts().rules(), c.common->rule_keeper.news(), {}};
        return c.data.arbiter.had_other_rules(); // summaries before 0.6.0 do not name their rules
    });
    read_confirmations(*member, false);
    if (const std::string& url = options.archive.url; !url.empty())
        archive_.hash = XXH3_64bits(url.data(), url.size()) | 1U;
    links_.start();
    pace_.next = member->run().make_timer([this] { tick(); });
    store_->set_listener({.before_record = [this] { joints_.before_record_ends(); },
                          .disk_full =
                              [this](bool full) {
                                  disk_.full = full;
                                  tick_soon();
                              },
                          .failed = [this](const error& why) { member_->fatal(why); }});
    member->before_close([this](std::function<void()> over) { finish(std::move(over)); });

    for (const std::string& name : store_->names()) {
        if (name.empty()) continue;
        held_area& area = held_[name];
        area.name = name;
        area.summary = read_summary(*store_->directory(name)).value_or(area_summary{});
        count_closed(area, area.summary.state_bytes);
        in_use_ = true;
    }
    if (auto started = hooks_->start(); !started) return started;
    if (auto damage = store_->found_damage()) return fail(*damage); // in a summary
    links_.resume_discovery();
    if (!in_use_) return {};
    resume_scrubbing(*this);
    links_.follow_member();
    for (const std::string& name : names()) {
        if (open_.size() > limits::areas_open_max || excess_bytes() > 0) // as after a restore
            close_idle(now(), true);
        held_area& area = *find(name);
        if (!area.summary.closed ||
            (area.summary.state_bytes > limits::area_stays_bytes &&
             (rules_.in_force.bounds_many_keys() || area.summary.conflicts > 0 ||
              !has_checkpoint(options, name)))) {
            auto opened = open_area(area); // a damaged area stops alone
            if (member_ == nullptr) return opened;
        } else if (area.summary.archived_at != archive_.hash && archive_.hash != 0) {
            archive_.lacks.push_back(name);
        } else if (had_other_rules ||
                   area.summary.rules_version != rules_.in_force.effect_version()) {
            rules_.outdated.push_back(name);
        }
    }
    hooks_->on_started();
    for (const std::string& name : options.hold) {
        if (name.empty() || held_.contains(name) || hooks_->is_device()) continue;
        if (auto taken = hold(name); !taken) return taken;
    }
    tick_soon();
    return {};
}

// ---- opening

held_area* area_set::find(std::string_view name) {
    auto found = held_.find(name);
    return found == held_.end() ? nullptr : &found->second;
}

bool area_set::holds(const std::string& name) const {
    return name.empty() || !partial_ || held_.contains(name);
}

std::vector<std::string> area_set::names() const {
    std::vector<std::string> out;
    for (const auto& [name, area] : held_) out.push_back(name);
    return out;
}

std::vector<held_area*> area_set::all_held() {
    std::vector<held_area*> out;
    out.reserve(held_.size());
    for (auto& [name, area] : held_) out.push_back(&area);
    return out;
}

std::shared_ptr<replica> area_set::find_open(std::string_view name) {
    std::lock_guard hold(mutex_);
    held_area* area = find(name);
    if (area == nullptr || !area->open || area->open->closing) return nullptr;
    area->asked_for = true;
    return area->open->shown;
}

std::shared_ptr<driver> area_set::engine_of(const std::string& name) {
    if (member_ == nullptr) return nullptr;
    if (name.empty()) return member_->shared_from_this();
    held_area* area = find(name);
    return area != nullptr && area->open ? area->open->engine : nullptr;
}

result<std::shared_ptr<driver>> area_set::open_engine(const std::string& name) {
    if (name.empty()) return engine_of(name);
    auto area = open_area(name);
    if (!area) return fail(area.error());
    return (*area)->open->engine;
}

result<std::shared_ptr<replica>> area_set::open(const std::string& name) {
    auto area = open_area(name);
    if (!area) return fail(area.error());
    return (*area)->open->shown;
}

result<held_area*> area_set::add(const std::string& name) {
    if (held_area* there = find(name)) return there;
    if (held_.size() >= limits::areas_max) {
        return fail(errc::over_limit, "area '" + name +
                                          "' is one too many: a member holds at most " +
                                          std::to_string(limits::areas_max));
    }
    in_use_ = true;
    std::lock_guard hold(mutex_);
    held_area& fresh = held_[name];
    fresh.name = name;
    fresh.summary.closed = true;
    fresh.summary.doubted = store_->doubted();
    return &fresh;
}

result<held_area*> area_set::open_area(const std::string& name) {
    if (member_ == nullptr) return fail(why_closed());
    if (!holds(name)) return fail(not_held_error(*this, name));
    auto area = add(name);
    if (!area) return area;
    if (auto opened = open_area(**area); !opened) return fail(opened.error());
    return area;
}

result<void> area_set::open_area(held_area& area) {
    if (area.open) {
        area.open->used = now();
        return {};
    }
    if (area.stopped) return fail(*area.stopped);
    if (finishing_) return fail(why_closed());
    if (view_.is_stale()) links_.follow_member();

    area_opening how{area.name, shared_from_this(), store_->directory(area.name),
                     expects_state(area)};
    std::shared_ptr<deferred_files> deferred;
    if (!how.expects_state && how.files->list().value_or(std::vector<std::string>()).empty()) {
        deferred = std::make_shared<deferred_files>(std::move(how.files));
        how.files = deferred->directory();
    }
    area_store::doubts doubted = store_->doubted();
    how.conflict_rules = rules_.in_force;
    how.copied = doubted.copies != area.summary.doubted.copies;
    how.cut = doubted.cuts != area.summary.doubted.cuts;
    auto engine = open_area_(std::move(how));
    if (!engine) {
        if (member_ == nullptr) return fail(engine.error());
        std::unique_lock hold(mutex_);
        area.stopped =
            error{engine.error().code, "area '" + area.name + "': " + engine.error().detail};
        hold.unlock();
        member_->environment().events.on(
            {severity::error, "area.stopped", to_string(*area.stopped)});
        announce(area, area_state::stopped);
        return fail(*area.stopped);
    }

    const bool was_confirmed = area.summary.closed && area.summary.only_here == 0;
    auto open = std::make_unique<held_area::in_memory>();
    open->engine = *engine;
    open->deferred = deferred;
    open->shown = replica::view_of(*engine);
    open->used = now();
    (*engine)->with_core([&](core& c) {
        c.basics.clocks.follow_offset(view_.published_offset_ms());
        if (const device_clock* clock = view_.clock_of_device()) {
            c.basics.clocks.follow_doubt([clock, &time = member_->environment().time] {
                auto [earliest_ms, latest_ms] = clock->bounds_ms(time);
                return latest_ms - earliest_ms;
            });
        }
        open->last = glance_at(c);
        if (was_confirmed && !hooks_->is_device()) open->confirmed = c.applied();
    });
    ties_of(*(*engine)).awaits = open->last.awaits;
    ties_of(*(*engine)).held = &area;
    {
        std::lock_guard hold(mutex_);
        area.open = std::move(open);
        area.summary.closed = false;
        area.summary.doubted = doubted;
    }
    open_.insert(area.name);
    count_closed(area, 0);
    hooks_->on_opened(**engine);
    read_confirmations(**engine, was_confirmed && hooks_->is_device());
    // The store reports a failure to its listener.
    (void)write_summary(*(deferred ? deferred->directory() : store_->directory(area.name)),
                        area.summary);
    if (deferred) deferred->store_at_next_write(true);
    if (disk_.published) (*engine)->happened(disk_state{true});
    links_.publish_circle(area);
    if (area.open->last.awaits) links_.link(area, false);
    if (area.open->last.has_attachment_news) hooks_->on_attachment_news(area.name);
    pace_.next_idle_check = std::min(
        pace_.next_idle_check, now().after_ms(excess_bytes() > 0 ? limits::crowded_area_idle_ms
                                                                 : limits::area_idle_ms_min));
    tick_soon();
    return {};
}

// A member that was partial or empty cannot tell which areas there are until another full member has given
// them, or all partial ones have named theirs.
bool area_set::expects_state(const held_area& area) const {
    if (partial_ || area.expected || view_.awaits() || links_.discovery().knows_giver())
        return true;
    return links_.discovery().is_active() && (circle_->full.size() > 1 || view_.lacks_offers());
}

void area_set::count_closed(held_area& area, std::uint64_t state_bytes) {
    if (member_ == nullptr || !member_->options().memory) return;
    if (member_->options().cache) return; // the summary does not say what it takes when packed
    member_->options().memory->count_closed(std::exchange(area.closed_bytes, state_bytes),
                                            state_bytes);
}

void area_set::set_expected(held_area& area, bool expected) {
    std::lock_guard hold(mutex_);
    area.expected = expected;
}

void area_set::set_circle(std::shared_ptr<const member_circle> circle) {
    std::lock_guard hold(mutex_);
    circle_ = std::move(circle);
}

result<void> area_set::hold(const std::string& name) {
    if (member_ == nullptr) return fail(why_closed());
    if (!partial_) return {};
    if (held_area* there = find(name)) {
        if (!there->open || !ties_of(*there->open->engine).releasing) return {};
        return fail(errc::outdated,
                    "area '" + name + "' is being released: take it again afterwards");
    }
    if (auto may = hooks_->check_hold(name); !may) return may;
    if (view_.is_stale()) links_.follow_member();
    auto area = add(name);
    if (!area) return fail(area.error());
    if (auto opened = open_area(**area); !opened) {
        // Or it would be offered to peers, and a second call would succeed without holding it. A device keeps
        // it as stopped, because its grants name it.
        if (member_ != nullptr && !hooks_->is_device()) erase(name);
        return opened;
    }
    for (const auto& [id, peer] : links_.peers()) links_.offer(id, {*area}, false);
    store_->sync_later([](const result<void>&) {}); // so that it is still held after a power cut
    return {};
}

void area_set::follow_rules() {
    if (member_ == nullptr) return;
    const bool has_news = member_->with_core([this](core& c) {
        const std::uint64_t news = c.common->rule_keeper.news();
        if (news == rules_.news) return false;
        rules_ = {c.conflicts().rules(), news, {}};
        return true;
    });
    if (!has_news) return;
    hooks_->on_rules_changed();
    auto adopt_in = [this](driver& engine) {
        const std::uint64_t wall_ms = engine.wall_ms();
        return engine.with_open_core([&](core& c) -> result<void> {
            c.adopt_rules(rules_.in_force, wall_ms);
            return {};
        });
    };
    for (const auto& [name, area] : held_) {
        if (area.open && !area.open->closing && adopt_in(*area.open->engine)) continue;
        if (area.summary.hash != 0 &&
            area.summary.rules_version != rules_.in_force.effect_version())
            rules_.outdated.push_back(name);
    }
    tick_soon();
}

bool area_set::may_open_now(const std::string& name) const {
    return name.empty() || open_.contains(name) || open_.size() < limits::areas_open_max * 7 / 8;
}

// A later task calls back, because a callback may do anything with areas.
void area_set::announce(const held_area& area, area_state state) {
    member_->run().post([self = shared_from_this(), what = area_event{area.name, state}] {
        for (const auto& one : self->subscribers_.all()) {
            if (self->member_ == nullptr) return;
            self->member_->calls().add([callback = one, what] { callback(what); });
        }
    });
}

// ---- turns

void area_set::stepped(driver& engine, const core_glance& glance) {
    if (member_ == nullptr) return;
    if (glance.has_attachment_news) [[unlikely]]
        hooks_->on_attachment_news(engine.area());
    if (&engine == member_) {
        hooks_->on_step(false);
        if (glance.has_confirmation_news) confirmations_.on_news(engine, glance);
        if (joints_.depends())
            joints_.confirm(engine.with_core([](core& c) { return c.data.durability.durable(); }));
        if (view_.glance().awaited_writes != glance.awaited_writes) awaiting_writes_.emplace();
        bool changed = view_.on_step(glance, engine.environment().time);
        hooks_->after_member_step(changed);
        if (glance.rule_news != rules_.news) tick_soon();
        bool discovers = links_.discovery().is_active() || links_.discovery().has_news(glance);
        if (!awaiting_writes_.empty() || (changed && (in_use() || discovers || !waiters_.empty())))
            tick_soon();
        return;
    }
    held_area* area = ties_of(engine).held;
    if (area == nullptr || area->open->closing) return;
    held_area::in_memory& open = *area->open;
    core_glance before = std::exchange(open.last, glance);
    hooks_->on_step(glance.operations != before.operations);
    if (glance.has_confirmation_news) confirmations_.on_news(engine, glance);
    if (glance.operations != before.operations) {
        open.used = now();
        area->changed_ns.store(open.used.ns, std::memory_order_relaxed);
        hooks_->on_operations(area->name);
        if (!open.linked || partial_) links_.link(*area, false);
    }
    if (glance.awaited_writes != before.awaited_writes) awaiting_writes_.insert(area->name);
    hooks_->after_area_step(engine, before, glance);
    if (glance.wants_archive_listing) hooks_->list_archive(area->name);
    if (glance.wants_links && !open.linked) links_.link(*area, false);
    if (before.awaits && !glance.awaits) {
        ties_of(engine).awaits = false;
        announce(*area, area_state::here);
        member_->run().post([weak = weak_from_this(), name = area->name] {
            auto self = weak.lock();
            if (!self || self->member_ == nullptr) return;
            // Or a power cut would leave the area waiting for its state, perhaps offline.
            if (self->partial_) self->store_->sync_later([](const result<void>&) {});
            self->links_.strike_holders_of(name);
        });
    }
    if (area->expected && !glance.awaits) {
        set_expected(*area, false);
        links_.on_arrived(area->name);
    }
    if (glance.expires && pace_.next_expiry_check == instant::never()) {
        pace_.next_expiry_check = now();
        tick_soon();
    }
    if (glance.has_lag && pace_.next_lag_report == instant::never()) {
        pace_.next_lag_report = now().after_ms(limits::heartbeat_ms);
        tick_soon();
    }
    if (glance.is_to_be_released && partial_ && !glance.awaits) {
        removed_.insert(area->name);
        tick_soon();
    }
    if (glance.stopped && !before.stopped) announce(*area, area_state::stopped);
    if (open.catching_up && glance.caught_up && open.channels_to_come == 0) {
        open.catching_up = false;
        links_.on_caught_up(area->name);
        tick_soon();
    }
    if (!waiters_.empty() || joints_.waits() || !awaiting_writes_.empty()) tick_soon();
}

void area_set::on_part_ready(driver& engine, const part_ready& ready) {
    if (member_ == nullptr) return;
    joints_.on_ready(engine.area(), ready, now());
    in_use_ = true;
    tick_soon();
}

void area_set::wake_areas() {
    for (const std::string& name : open_) {
        driver& engine = *find(name)->open->engine;
        if (engine.waits_for_drain()) engine.post(woken{});
    }
}

void area_set::wait(waiter one) {
    waiters_.push_back(std::move(one));
    tick_soon();
}

void area_set::tick_soon() {
    if (member_ == nullptr || std::exchange(pace_.posted, true)) return;
    member_->run().post([weak = weak_from_this()] {
        auto self = weak.lock();
        if (!self) return;
        self->pace_.posted = false;
        self->tick();
    });
}

// Each opening asks for another tick.
void area_set::open_some(std::vector<std::string>& names) {
    for (std::size_t opened = 0; opened < opened_at_once && !names.empty() && member_ != nullptr;) {
        if (open_.size() >= limits::areas_open_max * 7 / 8) break;
        if (excess_bytes() > 0 && (opened > 0 || now() < pace_.next_idle_check)) break;
        held_area* area = find(names.back());
        names.pop_back();
        if (area == nullptr) continue;
        const bool was_closed = !area->open;
        if (open_area(*area) && was_closed) ++opened;
    }
}

// Whatever is called here may close the member.
void area_set::tick() {
    auto keep = shared_from_this();
    auto member = engine_of("");
    if (!member) return;
    if (view_.glance().rule_news != rules_.news) follow_rules();
    if (view_.is_stale()) links_.follow_member();
    if (member_ != nullptr) links_.tick_discovery();
    if (std::exchange(disk_.published, disk_.full) != disk_.full) {
        member->environment().events.on(
            {disk_.full ? severity::error : severity::info, "disk.space",
             disk_.full ? "the disk is full: writes in areas are refused until there is space"
                        : "the disk has space for areas again"});
        for (const std::string& name : std::set(open_)) {
            if (auto engine = engine_of(name)) engine->happened(disk_state{disk_.published});
        }
    }
    if (member_ != nullptr && now() >= pace_.next_expiry_check)
        check_expiries(*this, pace_.next_expiry_check);
    if (member_ != nullptr && now() >= pace_.next_lag_report)
        pace_.next_lag_report = report_lags(*this);
    if (member_ != nullptr && now() >= confirmations_.due()) confirmations_.store_all();
    if (member_ != nullptr) hooks_->on_tick();
    if (member_ != nullptr) links_.open_channels();
    if (member_ != nullptr) joints_.tick(now());
    if (member_ != nullptr) check_awaited_writes(*this, awaiting_writes_);
    for (const std::string& name : std::exchange(removed_, {})) release_removed(*this, name);
    for (auto at = waiters_.begin(); member_ != nullptr && at != waiters_.end();) {
        bool over = at->is_over();
        if (!over && now() < at->until) {
            ++at;
            continue;
        }
        auto then = std::move(at->then);
        at = waiters_.erase(at);
        then(over);
    }
    if (member_ == nullptr) return;
    open_some(archive_.lacks);
    open_some(rules_.outdated);
    if (member_ != nullptr && now() >= pace_.next_idle_check) hooks_->before_idle_check();
    if (member_ == nullptr) return;
    if (now() >= pace_.next_idle_check || open_.size() > limits::areas_open_max) close_idle(now());
    if (member_ == nullptr) return;
    if (member_->options().checks_steps) check_invariants();

    instant due = std::min({pace_.next_idle_check, confirmations_.due(), pace_.next_expiry_check,
                            pace_.next_lag_report, links_.due()});
    if (!waiters_.empty() || joints_.waits() || !awaiting_writes_.empty())
        due = std::min(due, now().after_ms(waiters_poll_ms));
    if (due == instant::never()) return pace_.next->cancel();
    pace_.next->set(due);
}

// ---- closing

// The member finishes: each open area waits for its peers and its archive, as the common one does.
void area_set::finish(std::function<void()> over) {
    std::shared_ptr<void> all(nullptr, [over = std::move(over)](void*) { over(); });
    finishing_ = true;
    for (const std::string& name : std::set(open_)) {
        std::shared_ptr<driver> engine = engine_of(name);
        if (!engine) continue;
        engine->happened(woken{}); // what was written last asks for channels
        auto is_linked = [this, name] {
            return std::none_of(links_.peers().begin(), links_.peers().end(), [&](const auto& e) {
                return links_.offers().is_coming(e.first, name);
            });
        };
        wait({is_linked, now().after_ms(limits::handshake_ms_max),
              [engine, all](bool) { engine->finish([all](const result<void>&) {}); }});
    }
}

bool area_set::performs() {
    return std::any_of(open_.begin(), open_.end(), [this](const std::string& name) {
        return find(name)->open->engine->performs();
    });
}

void area_set::before_close(driver& engine) {
    if (member_ == nullptr) return;
    if (&engine == member_) {
        finishing_ = true;
        confirmations_.store(engine);
        hooks_->before_member_closes();
        for (const std::string& name : std::set(open_)) {
            if (auto one = engine_of(name)) (void)one->close();
        }
        return;
    }
    held_area* area = ties_of(engine).held;
    if (area == nullptr) return;
    area_summary summary = engine.with_core([&](core& c) {
        c.data.history.seal();
        return summary_of(c, area->open->confirmed, archive_.hash);
    });
    confirmations_.store(engine);
    summary.doubted = area->summary.doubted;
    hooks_->complete_summary(engine, summary);
    if (area->open->deferred && summary.hash == 0) area->open->deferred->store_at_next_write(false);
    const bool lists_void = hooks_->has_set_aside(engine) || engine.with_core([](core& c) {
        return c.links.forks.void_changes() > 0;
    });
    summary.closed = !ties_of(engine).opens_at_start && !lists_void;
    std::lock_guard hold(mutex_);
    area->open->closing = true;
    area->summary = std::move(summary);
}

void area_set::after_close(driver& engine, result<void>& outcome) {
    if (member_ == nullptr) return;
    if (&engine == member_) {
        joints_.before_record();
        if (outcome) joints_.confirm(engine.unlocked_core().applied());
        if (auto closed = store_->close(); outcome) outcome = closed;
        return stop();
    }
    held_area* area = std::exchange(ties_of(engine).held, nullptr);
    if (area == nullptr) return;
    std::string name = area->name;
    retired_.push_back(area->open->engine);
    open_.erase(name);
    std::unique_ptr<held_area::in_memory> open; // is destroyed without the lock
    std::unique_lock hold(mutex_);
    open = std::move(area->open);
    area->summary.disk_bytes = store_->size_bytes(name);
    bool is_void = !partial_ && area->summary.hash == 0; // somebody only looked into it
    bool expected = area->expected;
    if (is_void && !expected) held_.erase(name);
    hold.unlock();
    if (is_void) return store_->remove(name);
    count_closed(*area, area->summary.state_bytes);
    if (outcome) outcome = write_summary(*store_->directory(name), area->summary);
    if (area->summary.archived_at != archive_.hash && archive_.hash != 0)
        archive_.lacks.insert(archive_.lacks.begin(), name);
}

void area_set::erase(const std::string& name) {
    joints_.forget(name);
    store_->remove(name);
    if (const auto& blocks = member_->options().blocks)
        warn_of_kept_blocks(blocks->folder()->erase_area(name), member_->environment().events);
    count_closed(*find(name), 0);
    announce(*find(name), area_state::released);
    std::lock_guard hold(mutex_);
    held_.erase(name);
}

void area_set::abandon(const std::optional<error>& why) {
    if (member_ == nullptr) return;
    finishing_ = true;
    store_->abandon();
    std::vector<std::shared_ptr<driver>> all;
    for (const std::string& name : open_) all.push_back(find(name)->open->engine);
    stop();
    for (const auto& engine : all) {
        if (why) {
            engine->fatal(*why);
        } else {
            engine->abandon();
        }
    }
}

void area_set::end() {
    abandon(std::nullopt);
    store_.reset();
}

// The drivers of areas and this set hold each other. So the set releases them here.
void area_set::stop() {
    auto keep = shared_from_this();
    member_ = nullptr;
    hooks_->stop();
    pace_.next.reset();
    links_.stop();
    std::vector<std::unique_ptr<held_area::in_memory>> were_open;
    std::unique_lock hold(mutex_);
    for (const std::string& name : std::exchange(open_, {})) {
        were_open.push_back(std::move(find(name)->open));
        ties_of(*were_open.back()->engine).held = nullptr;
    }
    hold.unlock();
    subscribers_.clear();
    retired_.clear();
    for (waiter& one : std::exchange(waiters_, {})) one.then(false);
}

void area_set::check_invariants() const {
    for (const std::string& name : open_) {
        const auto found = held_.find(name);
        WEFT_CHECK(found != held_.end());
        const held_area& area = found->second;
        WEFT_CHECK(area.open && !area.stopped && area.closed_bytes == 0);
        WEFT_CHECK(area.name == name && ties_of(*area.open->engine).held == &area);
    }
    auto is_open = [](const auto& e) { return e.second.open != nullptr; };
    WEFT_CHECK(std::ranges::count_if(held_, is_open) == std::ssize(open_));
    WEFT_CHECK(held_.empty() || in_use());
    links_.check_invariants();
}

} // namespace weft
