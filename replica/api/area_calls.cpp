// The calls of `replica` that are about areas.
#include "base/limits.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_release.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/areas/area_waits.hpp"
#include "replica/core.hpp"
#include "replica/devices/own_device.hpp"
#include "replica/member/area_host.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"

#include <algorithm>

namespace weft {
namespace {

// A device's common area counts as an area whose state never comes.
error not_here_yet(const driver& engine) {
    if (engine.is_common()) return ties_of(engine).all->hooks().check_read("").error();
    return {errc::not_here_yet, "the state of area '" + engine.area() + "' has not come to '" +
                                    engine.options().name +
                                    "' yet. Try again once it is here: 'weft areas' says when"};
}

// One area of a transaction.
struct change_part {
    std::shared_ptr<replica> of;
    core* locked = nullptr; // while its change is open
    std::optional<transaction> open;
};

// This thread is inside a transaction or a read of `outer`. That may belong to another member.
[[gnu::cold]] result<void> refuse_other_area(driver& outer, const area_set* of_member) {
    if (ties_of(outer).all.get() != of_member) return {};
    return fail(outer.refuse_inside(
        {errc::nested_transaction,
         "another area inside a transaction or a read: name the areas first, as in "
         "r.transact({\"a\", \"b\"}, ...), and use t.area(\"a\")"}));
}

} // namespace

// ---- views

replica::replica(const std::shared_ptr<replica>& kept, const access_ref& objects)
    : object_scope(objects, {}), driver_(kept->driver_), kept_(kept), owns_(false) {}

std::shared_ptr<replica> replica::view_of(std::shared_ptr<driver> engine) {
    auto out = std::make_shared<replica>(std::move(engine));
    out->owns_ = false;
    return out;
}

std::shared_ptr<driver> replica::member() const {
    auto common = driver_->is_common() ? nullptr : ties_of(*driver_).member.lock();
    return common ? common : driver_;
}

const std::string& replica::area_name() const { return driver_->area(); }

result<void> replica::check_known(const object_path& where) const {
    if (!ties_of(*driver_).awaits || driver_->closed()) return {};
    if (driver_->is_common()) return check_synced();
    bool is_missing = false;
    auto done = read([&](const state_view& now) {
        is_missing = now.awaits_state && now.objects.types_at(object_path::parts(where)).empty();
    });
    return is_missing ? fail(not_here_yet(*driver_)) : done;
}

result<void> replica::check_member() const {
    area_set* all = ties_of(*driver_).all.get();
    if (all == nullptr || !all->view().is_removed()) return {};
    error why = removal_of_member(name());
    return fail(why.code, "no other member will get this write: " + why.detail);
}

result<std::vector<std::string>> replica::holders_without_link() const {
    using names = result<std::vector<std::string>>;
    names all = driver_->with_open_core([](core& c) -> names { return c.links.expiry.holders(); });
    if (!all) return all;
    return member()->with_open_core([&](core& c) -> names {
        std::erase(*all, c.name());
        for (const auto& [id, s] : c.links.sessions) {
            if (s.open && s.caught_up) std::erase(*all, s.name);
        }
        return all;
    });
}

result<void> replica::check_synced() const {
    if (!ties_of(*driver_).awaits || driver_->closed()) return {};
    return fail(not_here_yet(*driver_));
}

// Refuses a call on one area inside a transaction or read of another. Two locks that are taken in any order
// could deadlock. And a write to the other area would not be part of the transaction.
result<void> replica::check_alone() const {
    const area_set* all = ties_of(*driver_).all.get();
    if (all == nullptr || !all->in_use() || driver_->inside()) return {};
    driver* outer = driver::entered_area();
    if (outer != nullptr) return refuse_other_area(*outer, all);
    std::shared_ptr<driver> common = ties_of(*driver_).member.lock(); // null in the common area
    return common && common->inside() ? refuse_other_area(*common, all) : result<void>();
}

result<std::shared_ptr<replica>> replica::open_area(std::string_view name) const {
    std::shared_ptr<driver> common = member();
    if (common->closed()) return fail(common->why_closed());
    if (name.empty()) return view_of(std::move(common));
    if (auto good = check_area_name(name); !good) return fail(good.error());
    driver* outer = common->inside() ? common.get() : driver::entered_area();
    if (outer != nullptr && ties_of(*outer).all == ties_of(*common).all && outer->area() != name) {
        return fail(outer->refuse_inside(
            {errc::nested_transaction, "area '" + std::string(name) +
                                           "' inside a transaction or a read: name it first, as in "
                                           "r.transact({\"" +
                                           std::string(name) + "\"}, ...), and use t.area()"}));
    }
    if (auto open = ties_of(*common).all->find_open(name)) return open;
    return on_loop_of<std::shared_ptr<replica>>(
        *common, [&](area_set& all) { return all.open(std::string(name)); });
}

replica replica::area(std::string_view name) const {
    auto opened = open_area(name);
    if (!opened && opened.error().code == errc::not_held)
        opened.error().detail += ". Handles and live results that were made before `hold` keep "
                                 "failing: call `area` again";
    std::shared_ptr<replica> kept =
        opened ? std::move(*opened) : view_of(area_host::refusing(member(), name, opened.error()));
    // Handles of the common area borrow the replica that was opened, as its own handles do.
    if (opened && name.empty() && driver_->is_common()) return {kept, access_};
    store_access& objects = *kept;
    return {kept, access_ref(objects, kept)};
}

// ---- holding

result<std::vector<area_status>> replica::areas() const {
    std::shared_ptr<driver> common = member();
    if (common->closed()) return fail(common->why_closed());
    if (holds_an_area_lock(*common))
        return fail(
            errc::nested_transaction,
            "areas cannot be listed inside a transaction: list them outside of the transaction");
    return statuses_of(*ties_of(*common).all);
}

result<void> replica::hold(std::string_view area) {
    if (auto good = check_area_name(area); !good) return good;
    std::shared_ptr<driver> common = member();
    if (holds_an_area_lock(*common))
        return fail(
            errc::nested_transaction,
            "areas cannot be held inside a transaction: hold them outside of the transaction");
    return on_loop_of<void>(*common, [&](area_set& all) { return all.hold(std::string(area)); });
}

void replica::when_synced(std::string_view area, std::int64_t timeout_ms,
                          std::function<void(result<void>)> done) {
    member()->post_while_open(std::move(done), [name = std::string(area),
                                                timeout_ms](const auto& self, const auto& answer) {
        if (auto good = check_area_name(name); !good && !name.empty()) return answer(good);
        when_area_is_synced(*ties_of(*self).all, name, timeout_ms, answer);
    });
}

result<void> replica::wait_until_synced(std::string_view area, std::int64_t timeout_ms) {
    return blocking_call<void>(
        *member(), [&](auto answer) { when_synced(area, timeout_ms, std::move(answer)); });
}

void replica::release(std::string_view area, std::int64_t timeout_ms,
                      std::function<void(result<void>)> done) {
    member()->post_while_open(std::move(done), [name = std::string(area),
                                                timeout_ms](const auto& self, const auto& answer) {
        if (auto good = check_area_name(name); !good) return answer(good);
        release_area(*ties_of(*self).all, name, timeout_ms, answer);
    });
}

result<void> replica::release(std::string_view area, std::int64_t timeout_ms) {
    return blocking_call<void>(*member(),
                               [&](auto answer) { release(area, timeout_ms, std::move(answer)); });
}

// The area may have no channels now.
void once_linked(replica& area, std::function<void(replica&)> then) {
    driver& engine = driver_of(area);
    std::shared_ptr<driver> common = common_driver_of(engine);
    if (engine.is_common() || engine.closed() || !common || common->closed()) return then(area);
    common->run().post(
        [view = area_set::view_of(engine.shared_from_this()), then = std::move(then)] {
            if (driver_of(*view).closed()) return then(*view);
            ties_of(driver_of(*view)).all->links().when_linked(view->area_name(), [view, then] {
                then(*view);
            });
        });
}

// ---- changes in several areas

result<commit> replica::transact_jointly(std::vector<std::string> areas,
                                         const std::function<result<void>(transaction&)>& change) {
    areas.push_back(area_name());
    std::sort(areas.begin(), areas.end());
    areas.erase(std::unique(areas.begin(), areas.end()), areas.end());
    if (areas.size() == 1) return transact_erased(change);
    if (areas.size() > limits::change_areas_max) {
        return fail(errc::over_limit, "a transaction may have at most " +
                                          std::to_string(limits::change_areas_max) +
                                          " areas, including its own; split it");
    }
    if (driver_->closed()) return fail(driver_->why_closed());
    // A device needs the grant to write only for the area that the change turns out to write.
    const bool is_device = driver_->options().is_device();
    auto lacks_grant = [&](const result<void>& may) {
        return is_device && !may && may.error().code == errc::forbidden;
    };
    std::vector<change_part> parts(areas.size());
    for (std::size_t i = 0; i < areas.size(); ++i) {
        auto opened = open_area(areas[i]);
        if (!opened) return fail(opened.error());
        parts[i].of = std::move(*opened);
        auto may = parts[i].of->may_write();
        if (lacks_grant(may)) may = parts[i].of->check_alone();
        if (!may) return fail(may.error());
    }

    left_inside left;
    joint_transaction all;
    auto commit_all = [&]() -> result<commit> {
        result<void> done = change(*all.parts.at(area_name()));
        if (driver_->left_by_fork()) return fail(driver_->why_closed());
        for (const change_part& part : parts) {
            if (part.open->failure()) return fail(*part.open->failure());
            if (auto whole = part.locked->data.changes.check_end(); !whole && done) done = whole;
        }
        if (!done) return fail(done.error());
        if (left.refused) return fail(*left.refused);

        std::vector<change_part*> written;
        for (change_part& part : parts) {
            core::committed so_far = part.locked->data.history.own().so_far();
            if (so_far.end > so_far.first.counter) written.push_back(&part);
        }
        for (const change_part* part : written) {
            if (auto possible = part->of->check_own_level(*part->locked); !possible)
                return fail(possible.error());
        }
        if (is_device && !written.empty()) {
            if (auto takes = driver_of(*written.front()->of).takes_writes(); !takes)
                return fail(takes.error());
        }
        if (written.empty()) written.push_back(&parts.front());
        core& first = *written.front()->locked;
        bool is_joint = written.size() > 1;
        if (is_joint && driver_->options().is_device())
            return fail(errc::forbidden, "a device cannot write in several areas in one "
                                         "transaction: make one for each area");
        joint_part joint{first.basics.random.next() | 1U,
                         static_cast<std::uint32_t>(written.size())};
        std::vector<part_place> places;
        std::vector<commit> commits;
        // All read gates close first, and the end of each part opens its gate again. So nobody reads an old
        // part after a new one.
        for (change_part* part : written) part->locked->basics.readers.close();
        for (change_part* part : written) {
            core& c = *std::exchange(part->locked, nullptr);
            core::committed made = is_joint ? c.data.history.end_part(joint) : c.end_change();
            places.push_back({part->of->area_name(), {made.first.replica, made.end - 1}});
            commits.push_back(part->of->commit_of(made.first, made.end, made.stamp));
        }
        if (is_joint) ties_of(*driver_).all->joints().made(joint.number, std::move(places));
        commit out = commits.front();
        commits.erase(commits.begin());
        if (is_joint) out.others_ = std::make_shared<const std::vector<commit>>(std::move(commits));
        return out;
    };

    bool needs_own_record = areas.front().empty();
    bool record_is_taken = false;
    // The locks are taken in the order of the names.
    std::function<result<commit>(std::size_t)> lock_from = [&](std::size_t at) -> result<commit> {
        if (at == parts.size()) return commit_all();
        change_part& part = parts[at];
        driver& engine = driver_of(*part.of);
        return engine.with_core([&](core& c) -> result<commit> {
            if (auto takes = engine.takes_writes(); !takes && !lacks_grant(takes))
                return fail(takes.error());
            if (at == 0 && needs_own_record && ties_of(engine).all->joints().record_is_taken()) {
                record_is_taken = true;
                return fail(errc::outdated,
                            "the log record is in use by an earlier change in several areas");
            }
            c.data.history.seal(); // a part is a run of its own
            if (auto begun = c.begin_change(engine.wall_ms()); !begun) return fail(begun.error());
            struct roll_back {
                change_part& unless_committed;
                ~roll_back() {
                    unless_committed.open.reset();
                    if (unless_committed.locked != nullptr)
                        unless_committed.locked->roll_back_change();
                }
            } at_end{part};
            part.locked = &c;
            all.parts[engine.area()] = &part.open.emplace(c, part.of->change_life_, &all);
            engine.leave_in(left);
            driver::entering inside(engine);
            return lock_from(at + 1);
        });
    };
    for (;;) {
        auto made = lock_from(0);
        if (!std::exchange(record_is_taken, false)) return acknowledged(std::move(made));
        auto ended = on_loop_of<bool>(
            *member(), [](area_set& set) -> result<bool> { return set.joints().end_record(); });
        if (!ended) return fail(ended.error());
        needs_own_record = *ended;
        if (*ended) continue;
        driver_->environment().events.on(
            {severity::warning, "change.not_atomic",
             "a callback made a second change in the common area and another one while the first "
             "was not logged. A crash within the next moments can split the first. Make one change "
             "of both, or give replica_options::callbacks a thread of their own"});
    }
}

} // namespace weft
