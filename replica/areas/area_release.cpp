// How a partial member gives an area up.
#include "base/file_owner.hpp"
#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/attachment_keeper.hpp"
#include "replica/areas/own_device.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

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
    if (c.data.durability.disk_full()) return "the disk is full";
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

} // namespace

void area_set::release(const std::string& name, std::int64_t timeout_ms, answer done,
                       unconfirmed own) {
    if (member_ != nullptr && !partial_) {
        return done(
            fail(errc::invalid_argument,
                 "'" + member_name_ +
                     "' is a full member, and holds all areas: only a member that was started "
                     "with --hold gives one up"));
    }
    auto is_refused = [this] { // a revoked device keeps its last grants
        return member_ != nullptr &&
               std::ranges::any_of(status_of_device(*member_).waits, [](const device_wait& one) {
                   return one.area.empty() && one.why.code == errc::forbidden;
               });
    };
    if (devices_.own && std::ranges::count(devices_.own->named_areas(), name) > 0 &&
        !is_refused()) {
        return done(fail(errc::invalid_argument,
                         "a grant names area '" + name +
                             "', so this device would take it again: "
                             "first take the grant away at a member, with 'weft device set'. A "
                             "revoked device can release it once a member has refused its link"));
    }
    auto kept = open(name);
    if (!kept) return done(fail(kept.error()));
    std::shared_ptr<driver> engine = engine_of(name);
    const bool keeps_own = own == unconfirmed::is_waited_for;
    if (keeps_own && engine->with_core([](core& c) { return c.links.forks.void_changes() > 0; })) {
        return done(fail(errc::outdated, "area '" + name +
                                             "' has void changes that only this member has: retry "
                                             "or drop them first, with 'weft void --area " +
                                             word_for_shell(name) + "'"));
    }
    // Under the lock, so that no transaction is in progress.
    if (engine->with_core([&](core&) { return engine->ties().releasing.exchange(true); }))
        return done(fail(errc::outdated, "area '" + name + "' is being released already"));

    struct progress {
        std::optional<version_vector> target;
        std::optional<std::string> waits_for;
    };
    auto so_far = std::make_shared<progress>();
    auto is_handed_over = [this, name, engine, so_far, keeps_own] {
        if (engine->closed()) return true;
        link_now(name);
        so_far->waits_for = engine->with_core(
            [&](core& c) { return release_waits_for(c, so_far->target, engine->wall_ms()); });
        if (auto why = devices_.own && keeps_own ? why_not_confirmed(*find(name)) : std::nullopt)
            so_far->waits_for = *why + ". With --accept-loss the changes are erased, too";
        if (!so_far->waits_for)
            so_far->waits_for = attachments_->release_waits_for(*engine, keeps_own);
        return !so_far->waits_for;
    };
    auto end = [this, name, engine, so_far, done = std::move(done)](bool handed_over) {
        attachments_->end_release(name);
        if (engine->closed()) return done(fail(engine->why_closed()));
        if (handed_over) return erase(name, done);
        engine->ties().releasing = false;
        engine->with_core([](core& c) {
            c.area->area_holders.leave(false);
            c.data.durability.confirm_at_most(std::nullopt);
        });
        done(fail(errc::timed_out, "area '" + name + "' is still held" +
                                       (devices_.own ? ": " : ", and takes writes again: ") +
                                       so_far->waits_for.value_or("the replica closes")));
    };
    wait({is_handed_over, now().after_ms(timeout_ms), end});
}

// A file in the member's own directory says that the store still has bytes of a released area.
void area_set::scrub(answer done) {
    std::string name =
        std::string(scrub_prefix) + to_string(replica_id{member_->environment().random.draw()});
    (void)write_whole(*store_->directory(""), name, {});
    store_->scrub_later([this, name, done = std::move(done)](const result<void>& outcome) {
        if (outcome) (void)store_->directory("")->remove(name);
        done(outcome);
    });
}

void area_set::resume_scrubbing() {
    auto own = store_->directory("");
    bool was_cut = false;
    for (const std::string& name : own->list().value_or(std::vector<std::string>())) {
        if (name.starts_with(scrub_prefix)) was_cut = own->remove(name).has_value() || was_cut;
    }
    if (was_cut) scrub([](const result<void>&) {});
}

void area_set::erase(const std::string& name, answer done) {
    std::shared_ptr<driver> engine = engine_of(name);
    engine->ties().why_closed =
        error{errc::not_held, "area '" + name + "' was released by '" + member_name_ + "'"};
    for (auto& [id, peer] : offers_.links()) {
        if (peer.has(name) || peer.offered.contains(name))
            channels_->send(id, area_withdrawal{name});
        peer.holds.erase(name);
        peer.offered.erase(name);
    }
    if (auto closed = engine->close(); !closed) return done(closed);
    joints_.forget(name);
    store_->remove(name);
    count_closed(*find(name), 0);
    announce(*find(name), area_state::released);
    std::unique_lock hold(mutex_);
    held_.erase(name);
    hold.unlock();

    const std::vector<std::string>& named = member_->options().hold;
    if (std::find(named.begin(), named.end(), name) != named.end()) {
        member_->environment().events.on(
            {severity::warning, "area.still_named",
             "area '" + name +
                 "' is released, and --hold names it: take it out there, or "
                 "the next start takes the area again"});
    }
    // The store drops its callbacks when it closes. So the answer comes from a waiter.
    auto scrubbed = std::make_shared<std::optional<result<void>>>();
    scrub([this, scrubbed](const result<void>& outcome) {
        *scrubbed = outcome;
        tick_soon();
    });
    wait({[scrubbed] { return scrubbed->has_value(); }, instant::never(),
          [scrubbed, name, done = std::move(done)](bool) {
              done(scrubbed->value_or(fail(
                  errc::closed, "area '" + name +
                                    "' is released; the replica closed before its bytes left the "
                                    "disk, and the next start removes them")));
          }});
}

} // namespace weft
