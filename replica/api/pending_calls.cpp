// The calls of `replica` about work that is not uploaded.
#include "replica/api/member_loop.hpp"
#include "replica/api/replica.hpp"
#include "replica/api/subscribing.hpp"
#include "replica/areas/area_report.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/areas/pending_changes.hpp"
#include "replica/member/local_member.hpp"

namespace weft {
namespace {

result<void> check_outside_of_areas(const driver& member) {
    if (!holds_an_area_lock(member)) return {};
    return fail(
        errc::nested_transaction,
        "this call looks at all areas, so it cannot be inside a transaction: make it outside");
}

} // namespace

result<commit> replica::last_commit() const {
    auto out = driver_->with_open_core([&](core& c) -> result<commit> {
        dot last = c.data.history.last_operation();
        return commit_of(last, last.counter == 0 ? 0 : last.counter + 1, {});
    });
    if (!out || !driver_->is_common() || !driver_->options().is_device()) return out;
    if (auto outside = check_outside_of_areas(*driver_); !outside) return fail(outside.error());
    // With one address, a confirmation is all that any level of acknowledgement can ask for.
    const bool may_need_more = driver_->options().peers.size() > 1;
    std::vector<commit> parts;
    for (const area_status& one : statuses_of(*ties_of(*driver_).all, false)) {
        if (one.only_here == 0 && !(one.open && may_need_more)) continue;
        auto part = area(one.name).last_commit();
        if (!part) return part;
        parts.push_back(std::move(*part));
    }
    out->others_ = std::make_shared<const std::vector<commit>>(std::move(parts));
    return out;
}

// Each task of the loop reads only a part of a long log.
result<pending_status> replica::pending() const {
    const std::shared_ptr<driver> common = member();
    if (auto outside = check_outside_of_areas(*common); !outside) return fail(outside.error());
    for (;;) {
        auto counted = on_loop_of<std::optional<pending_status>>(
            *common, [](area_set& all) { return local_member_of(all).work().pending(); });
        if (!counted) return fail(counted.error());
        if (*counted) return std::move(**counted);
    }
}

void replica::pending(std::function<void(result<pending_status>)> done) const {
    member()->post_while_open(std::move(done), [](const auto& self, const auto& answer) {
        local_member_of(*self).watch_of_pending().ask(std::nullopt, answer);
    });
}

result<scoped_subscription> replica::on_pending(pending_callback callback) {
    if (!driver_->is_common())
        return fail(
            errc::invalid_argument,
            "pending work is that of all areas: subscribe at the replica, and not at an area");
    auto made = subscribe(
        std::move(callback), [&](core&, pending_callback pass) -> result<subscription_id> {
            return local_member_of(*driver_).watch_of_pending().subscribe(
                newest_only<pending_status>(
                    *driver_, std::move(pass), [](const pending_status&) { return std::string(); },
                    [](pending_status& waiting, const pending_status& fresh) { waiting = fresh; }));
        });
    if (!made) return fail(made.error());
    return scoped_subscription(*this, *made);
}

void replica::when_uploaded(std::int64_t timeout_ms,
                            std::function<void(result<pending_status>)> done) const {
    member()->post_while_open(std::move(done), [timeout_ms](const auto& self, const auto& answer) {
        local_member_of(*self).watch_of_pending().ask(self->now().after_ms(timeout_ms), answer);
    });
}

result<void> replica::wait_until_uploaded(std::int64_t timeout_ms) const {
    if (auto possible = member()->may_wait(); !possible) return fail(possible.error());
    if (auto outside = check_outside_of_areas(*member()); !outside) return outside;
    auto outcome = blocking_call<pending_status>(
        *member(), [&](auto answer) { when_uploaded(timeout_ms, std::move(answer)); });
    return outcome ? result<void>() : fail(outcome.error());
}

result<pending_page> replica::pending_keys(const pending_range& range) const {
    if (driver_->closed()) return fail(driver_->why_closed());
    const std::shared_ptr<driver> common = member();
    if (auto outside = check_outside_of_areas(*common); !outside) return fail(outside.error());
    if (driver_->is_common() && driver_->options().is_device()) {
        if (auto held = check_synced(); !held) return fail(held.error());
    }
    for (pending_key_search search(range);;) {
        auto is_over = on_loop_of<bool>(*common, [&](area_set& all) -> result<bool> {
            if (driver_->closed()) return fail(driver_->why_closed());
            if (!search.read_some(*driver_)) return false;
            local_member_of(all).attachments().for_each_only_here(
                *driver_, [&](const attachment_entry& one) {
                    for (const std::string& key : one.keys) search.add(key);
                });
            return true;
        });
        if (!is_over) return fail(is_over.error());
        if (*is_over) return search.page();
    }
}

} // namespace weft
