#include "replica/areas/area_release.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "base/shell_word.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_removal.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view scrub_prefix = "scrub-";

bool is_full_holder(const session& s) { return s.caught_up && !s.blocked && s.is_full(); }

// Gives all rights on bounded counters that this replica may spend to another replica.
result<void> give_rights(core& c, replica_id to, std::uint64_t wall_ms) {
    struct held_rights {
        std::string key;
        bounded_spec spec;
        std::uint64_t amount = 0;
    };
    std::vector<held_rights> all;
    for_each_bounded(c.state(), [&](std::string_view key, const bounded_store::instance& one) {
        if (std::uint64_t amount = one.rights_of(c.data.ids.rights().spendable()); amount > 0)
            all.push_back({std::string(key), one.spec, amount});
    });
    for (const held_rights& one : all) {
        auto returned = c.data.changes.make(wall_ms, [&] {
            std::string_view key = one.key;
            operation op;
            op.path = {&key, 1};
            op.type = {type_kind::bounded_counter};
            op.what = action::transfer;
            op.amount = static_cast<std::int64_t>(one.amount);
            op.extra = std::make_unique<operation_extra>();
            op.extra->spec = one.spec;
            op.extra->to = to;
            return c.apply(std::move(op));
        });
        if (!returned) return returned;
    }
    return {};
}

// Advances a release. Returns what it waits for, or nothing if the area may be erased.
//
// This member's disk may be one of those that an acknowledgement counted. So a majority of the remaining
// holders must have all that is here, and a full member must be among them. A holder has that if it has this
// member's last change, which names all the rest as its causes.
std::optional<std::string> release_waits_for(core& c, std::optional<version_vector>& target,
                                             std::uint64_t wall_ms) {
    c.links.session_teardown.drop_those([](const session& s) { return s.open && !s.is_full(); },
                                        {errc::closed, "this member gives the area up"}, false);
    // A snapshot goes on after its core has closed, and would make files in the erased directory.
    const auto& incoming = c.data.transfer.incoming();
    if (c.data.snapshots.in_progress() || (incoming && incoming->at != transfer_phase::receiving))
        return "a snapshot of it is being written";
    if (c.data.history.seen().empty() || c.basics.options.is_device()) return std::nullopt;
    if (auto why = why_stopped(c)) return why->detail;
    auto taker = std::find_if(c.links.sessions.begin(), c.links.sessions.end(),
                              [](const auto& e) { return is_full_holder(e.second); });
    if (taker == c.links.sessions.end()) return "no full member is linked";

    dot wrote_before = c.data.history.last_operation();
    if (auto returned = give_rights(c, taker->second.their_id, wall_ms); !returned)
        return "its rights on bounded counters cannot be given back: " + returned.error().detail;
    c.area->area_holders.leave(true);
    if (c.data.durability.is_stuck()) return "the disk is full";
    if (!target || c.data.history.last_operation() != wrote_before) target = c.data.history.seen();
    c.data.durability.confirm_at_most(target);
    bool full_has_all = false;
    for (auto& [id, s] : c.links.sessions) {
        if (!is_full_holder(s)) continue;
        full_has_all = full_has_all || s.their_durable.covers(*target);
        c.links.acks.ask_for_durable(s); // it asks the holders behind it
    }
    if (!full_has_all)
        return "'" + taker->second.name + "' has not confirmed that it has all of it on its disk";

    const dot last = c.data.history.last_operation();
    const auto& holders = c.links.membership.listed().members;
    std::string lacking;
    std::size_t having = 0;
    for (const listed_member& one : holders) {
        if (one.what.name == c.name()) continue;
        bool has = c.data.durability.of_members().seen_by(one.what.name).covers(last);
        having += has ? 1 : 0;
        if (!has) add_quoted(lacking, one.what.name);
    }
    if (2 * having > holders.size() - 1 && c.links.membership.knows_members()) return std::nullopt;
    return "a majority of the other holders must have all of it on disk, and " + lacking +
           " did not confirm that. 'weft member remove' takes out a member that is gone for good";
}

// A file in the member's own directory says that the store still has bytes of a released area.
void scrub(area_set& areas, area_answer done) {
    std::string name = std::string(scrub_prefix) +
                       to_string(replica_id{areas.member().environment().random.draw()});
    (void)write_whole(*areas.store().directory(""), name, {});
    areas.store().scrub_later([&areas, name, done = std::move(done)](const result<void>& outcome) {
        if (outcome) (void)areas.store().directory("")->remove(name);
        done(outcome);
    });
}

void erase_released(area_set& areas, const std::string& name, area_answer done) {
    std::shared_ptr<driver> engine = areas.engine_of(name);
    ties_of(*engine).why_closed =
        error{errc::not_held, "area '" + name + "' was released by '" + areas.member_name() + "'"};
    areas.links().withdraw(name);
    if (auto closed = engine->close(); !closed) return done(closed);
    areas.erase(name);

    const std::vector<std::string>& named = areas.member().options().hold;
    if (std::find(named.begin(), named.end(), name) != named.end()) {
        areas.member().environment().events.on(
            {severity::warning, "area.still_named",
             "area '" + name +
                 "' is released, and --hold names it: take it out there, or "
                 "the next start takes the area again"});
    }
    // The store drops its callbacks when it closes. So the answer comes from a waiter.
    auto scrubbed = std::make_shared<std::optional<result<void>>>();
    scrub(areas, [&areas, scrubbed](const result<void>& outcome) {
        *scrubbed = outcome;
        areas.tick_soon();
    });
    areas.wait(
        {[scrubbed] { return scrubbed->has_value(); }, instant::never(),
         [scrubbed, name, done = std::move(done)](bool) {
             done(scrubbed->value_or(fail(
                 errc::closed, "area '" + name +
                                   "' is released; the replica closed before its bytes left the "
                                   "disk, and the next start removes them")));
         }});
}

} // namespace

void release_area(area_set& areas, const std::string& name, std::int64_t timeout_ms,
                  area_answer done, unconfirmed_work own) {
    if (areas.is_running() && !areas.is_partial()) {
        return done(
            fail(errc::invalid_argument,
                 "'" + areas.member_name() +
                     "' is a full member, and holds all areas: only a member that was started "
                     "with --hold gives one up"));
    }
    if (auto may = areas.hooks().check_release(name); !may) return done(may);
    if (auto damage = areas.store().found_damage())
        return done(fail(damage->code, "area '" + name +
                                           "' is still held, because its bytes cannot be erased: " +
                                           damage->detail));
    auto kept = areas.open(name);
    if (!kept) return done(fail(kept.error()));
    std::shared_ptr<driver> engine = areas.engine_of(name);
    const bool keeps_own = own == unconfirmed_work::is_waited_for;
    if (keeps_own && engine->with_core([](core& c) { return c.links.forks.void_changes() > 0; })) {
        return done(fail(errc::outdated, "area '" + name +
                                             "' has void changes that only this member has: retry "
                                             "or drop them first, with 'weft void --area " +
                                             word_for_shell(name) + "'"));
    }
    // Under the lock, so that no transaction is in progress.
    if (engine->with_core([&](core&) { return ties_of(*engine).releasing.exchange(true); }))
        return done(fail(errc::outdated, "area '" + name + "' is being released already"));

    struct progress {
        std::optional<version_vector> target;
        std::optional<std::string> waits_for;
    };
    auto so_far = std::make_shared<progress>();
    auto is_handed_over = [&areas, name, engine, so_far, keeps_own] {
        if (engine->closed()) return true;
        areas.links().link_now(name);
        so_far->waits_for = engine->with_core(
            [&](core& c) { return release_waits_for(c, so_far->target, engine->wall_ms()); });
        if (auto why =
                keeps_own ? areas.hooks().why_not_confirmed(*areas.find(name)) : std::nullopt)
            so_far->waits_for = *why + ". With --accept-loss the changes are erased, too";
        if (!so_far->waits_for)
            so_far->waits_for = areas.hooks().release_waits_for(*engine, keeps_own);
        return !so_far->waits_for;
    };
    auto end = [&areas, name, engine, so_far, done = std::move(done)](bool handed_over) {
        areas.hooks().on_release_ended(name);
        if (engine->closed()) return done(fail(engine->why_closed()));
        if (handed_over) return erase_released(areas, name, done);
        ties_of(*engine).releasing = false;
        engine->with_core([](core& c) {
            c.area->area_holders.leave(false);
            c.data.durability.confirm_at_most(std::nullopt);
        });
        done(fail(errc::timed_out,
                  "area '" + name + "' is still held" +
                      (areas.hooks().is_device() ? ": " : ", and takes writes again: ") +
                      so_far->waits_for.value_or("the replica closes")));
    };
    areas.wait({is_handed_over, areas.now().after_ms(timeout_ms), end});
}

void resume_scrubbing(area_set& areas) {
    auto own = areas.store().directory("");
    bool was_cut = false;
    for (const std::string& name : own->list().value_or(std::vector<std::string>())) {
        if (name.starts_with(scrub_prefix)) was_cut = own->remove(name).has_value() || was_cut;
    }
    if (was_cut) scrub(areas, [](const result<void>&) {});
}

// An area in which somebody has written meanwhile stays.
void release_removed(area_set& areas, const std::string& name) {
    std::shared_ptr<driver> engine = areas.engine_of(name);
    if (!engine || ties_of(*engine).releasing) return;
    bool goes = engine->with_core([&](core& c) {
        return is_asked_to_release(c.state(), c.name()) &&
               end_release_request(c, engine->wall_ms()) && is_removed_area(c.state());
    });
    if (!goes) return;
    constexpr std::int64_t release_ms_max = 30'000;
    release_area(areas, name, release_ms_max, [&areas, name](const result<void>& done) {
        if (!areas.is_running()) return;
        areas.member().environment().events.on(
            {done ? severity::info : severity::warning, "area.removed",
             "area '" + name + "' was removed, " +
                 (done ? "and this member has released it"
                       : "and 'weft release' has to give it up here: " + done.error().detail)});
    });
}

} // namespace weft
