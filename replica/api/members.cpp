#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/member/area_host.hpp"
#include "replica/runtime/driver.hpp" // IWYU pragma: keep
#include "replica/types/engine_options.hpp"
#include "topology/cost.hpp"

#include <algorithm>

// The list of members and the plan that links them, as an application sees and changes them.
namespace weft {

void replica::network_changed() {
    if (auto common = member(); !common->closed()) common->post(network_change{});
}

result<cluster_status> replica::cluster() const {
    if (auto common = member(); common != driver_) return view_of(common)->cluster();
    return driver_->with_open_core([&](core& c) -> result<cluster_status> {
        (void)c.common->map_exchange.ask_if_outdated(driver_->now());
        return c.cluster(driver_->now());
    });
}

void replica::ask_cluster(std::function<void(result<cluster_status>)> done) const {
    if (auto common = member(); common != driver_)
        return view_of(common)->ask_cluster(std::move(done));
    auto answer = [weak = std::weak_ptr(driver_),
                   done = driver_->outward(done)](const result<void>& how) {
        auto self = weak.lock();
        if (!how || !self)
            return done(fail(how ? error{errc::closed, "the replica is closed"} : how.error()));
        done(self->with_open_core(
            [&](core& c) -> result<cluster_status> { return c.cluster(self->now()); }));
    };
    auto waits = driver_->with_open_core([&](core& c) -> result<bool> {
        if (!c.common->map_exchange.ask_if_outdated(driver_->now())) return false;
        c.common->map_exchange.wait_for_answers(driver_->now(), std::move(answer));
        return true;
    });
    if (!waits || !*waits) done(cluster());
}

result<commit> replica::change_members(
    const std::function<result<std::vector<catalogue_write>>(const core&)>& how) {
    if (auto common = member(); common != driver_) return view_of(common)->change_members(how);
    return transact_erased([&](transaction&) -> result<void> {
        core& open = driver_->unlocked_core();
        auto writes = how(open);
        if (!writes) return fail(writes.error());
        // The command may name members that are not listed yet, so their entries go into the same change.
        std::vector<catalogue_write> all = open.common->member_registration.missing_entries(true);
        all.insert(all.end(), writes->begin(), writes->end());
        return open.common->member_registration.write_catalogue(all);
    });
}

result<commit> replica::set_topology(const plan_shape& shape) {
    return change_members([&](const core& c) -> result<std::vector<catalogue_write>> {
        if (auto good = check_possible(c.common->member_registration.members_to_be(), shape); !good)
            return fail(good.error());
        return writes_of(shape);
    });
}

result<void> engine_options::check_public(std::string_view url) const {
    if (std::ranges::count(private_schemes, url_scheme(url)) == 0) return {};
    return fail(errc::invalid_argument,
                std::string(url) +
                    ": a member takes such an address only from its own options, as a peer");
}

result<commit> replica::set_member(const std::string& name, const member_settings& what) {
    return change_members([&](const core& c) -> result<std::vector<catalogue_write>> {
        if (auto known = check_name(c.common->member_registration.members_to_be(), name); !known)
            return fail(known.error());
        if (what.partial) {
            return fail(errc::invalid_argument,
                        "'partial' cannot be set: it follows from the areas that the member holds");
        }
        if (what.observer == false) {
            const listed_member* one = c.links.membership.listed().find(name);
            if (one != nullptr && one->what.partial)
                return fail(errc::invalid_argument,
                            "'" + name + "' is a partial member, and so always an observer");
        }
        if (what.cost && *what.cost == 0)
            return fail(errc::invalid_argument, "the cost must be at least 1");
        if (what.url && !what.url->empty()) {
            if (auto good = driver_->options().check_public(*what.url); !good)
                return fail(good.error());
            if (auto good = host_of(*driver_).transports().check(*what.url); !good)
                return fail(good.error());
        }
        return writes_of(name, what, false);
    });
}

void replica::advertise_http(const std::string& url) {
    if (auto common = member(); common != driver_) return view_of(common)->advertise_http(url);
    (void)driver_->with_open_core([&](core& c) -> result<void> {
        c.common->member_registration.is_served_at(url);
        return {};
    });
}

result<commit> replica::remove_member(const std::string& name) {
    if (auto common = member(); common != driver_) return view_of(common)->remove_member(name);
    auto done = driver_->with_open_core([&](core& c) -> result<bool> {
        // A linked member is removed through the list, also if it is not listed yet.
        bool through_list =
            check_name(c.common->member_registration.members_to_be(), name).has_value();
        return c.links.format_exchange.leave_out(name) && !through_list &&
               c.links.membership.listed().find(name) == nullptr;
    });
    if (!done) return fail(done.error());
    if (*done) return transact_erased([](transaction&) -> result<void> { return {}; });
    return change_members([&](const core& c) -> result<std::vector<catalogue_write>> {
        if (auto known = check_name(c.common->member_registration.members_to_be(), name); !known)
            return fail(known.error());
        if (name == c.name()) {
            return fail(errc::invalid_argument,
                        "a member cannot remove itself: stop it, then remove it at another member");
        }
        return removal_of(name, c.data.history.known_of(name));
    });
}

} // namespace weft
