#include "replica/api/attachments.hpp"
#include "tests/sim/area_world.hpp"

#include <algorithm>

// All members of a world with areas fail. One office comes back from an older state, long before the others.
namespace weft::sim {
namespace {

constexpr std::int64_t outage_lease_ms = 20 * std::int64_t{60'000};
constexpr std::int64_t outage_step_ms_max = 240'000;

bool is_linked_with(host& device, const host& office) {
    return std::ranges::any_of(device->status().value().peers, [&](const peer_status& one) {
        return one.name == office.name() && one.state == peer_state::active;
    });
}

// The device's next change depends on the offices' notes of the file. If those are lost, it has to heal.
void attach_photo(simulation& in, host& device, const std::string& area) {
    auto upload = attachment_upload::begin(device->area(area), "photo", {});
    if (!upload) return;
    (void)awaited_in<void>(in, [&](const auto& done) { upload->append(as_bytes("a pump"), done); });
    (void)awaited_in<attached>(in, [&](const auto& done) { upload->finish(done); });
    in.run_ms(5'000);
}

} // namespace

// The areas are new ones, which the model does not know. An absent gateway that held them would make the
// office wait anyway.
void area_world::check_outage() {
    if (!options_.has(feature::outage) || !store_ || is_archive_foreign_ || drawn_.full < 2 ||
        std::ranges::any_of(members_, &member_state::gone))
        return;
    const std::string area = model_.name(1).substr(0, model_.name(1).find(':')) + ":outage";
    std::size_t index = random_.below(drawn_.full);
    host* device = nullptr;
    for (host* one : devices_ ? devices_->holders(model_.name(1)) : std::vector<host*>()) {
        for (std::size_t office = 0; office < drawn_.full; ++office) {
            if (is_linked_with(*one, at(office))) std::tie(device, index) = std::pair(one, office);
        }
    }
    host& other = at((index + 1) % drawn_.full);
    auto sales_at = [&](host& one) { return one->area(area).counter("sales").read().value_or(-1); };
    auto await_sales = [&](std::int64_t least) {
        auto has_them = [&](host* one) { return one == nullptr || sales_at(*one) >= least; };
        for (std::int64_t ms = 0; ms < outage_step_ms_max && problems_.empty(); ms += 2'000) {
            run_ms(2'000);
            if (std::ranges::all_of(setting_.offices, has_them) && has_them(device)) return true;
        }
        problem("around an outage, not all holders get " + std::to_string(least) + " sales");
        return false;
    };

    if (device != nullptr) (void)(*device)->hold(area);
    // A device that had the office's renewal would not heal by itself, so the lease has another area.
    (void)at(index)->area(area).counter("sales").increment(100);
    (void)at(index)->area("leases").transact([&](transaction& t) {
        (void)t.map("lease").put("by", "office");
        return t.untyped("lease").expire_at(wall_ms() + outage_lease_ms);
    });
    if (!await_sales(100)) return;
    run_ms(at(index).options().archive.interval_ms + 5'000);
    auto older = std::make_unique<sim_directory>(fresh_facts(random_.next()), at(index).name());
    const auto restored =
        restore_into(*older, {.replace = at(index).name(), .dir_key = options_.key_of(index)});
    if (!restored) return problem("no restore for an outage: " + to_string(restored.error()));

    store_->unreachable = true;
    (void)other->area("leases").untyped("lease").persist();
    if (device != nullptr) attach_photo(cluster_, *device, area);
    (void)(device != nullptr ? *device : other)->area(area).counter("sales").increment(5);
    if (!await_sales(105)) return;
    for (std::size_t i = 0; i < members_.size(); ++i) stop(i);
    store_->unreachable = false;
    setting_.losses.push_back({at(index).name(), cluster_.now_ms(), true});
    at(index).replace_directory(std::move(older));
    run_alone(index, area);

    for (const member_state& one : members_) {
        if (!one.gone && !one.machine->up() && !one.machine->start())
            return problem(one.machine->name() + " does not start after an outage");
    }
    ++counts_["outages"];
    // The checks go on after a problem, so that a failure shows all its effects.
    (void)cluster_.run_until([&] { return sales_at(other) >= 1'105; }, outage_step_ms_max);
    cluster_.run_ms(10'000);
    if (sales_at(other) != 1'105)
        problem("after an outage 1105 sales count as " + std::to_string(sales_at(other)));
    if (other->area("leases").map("lease").names().value().empty())
        problem("after an outage a lease is gone that an absent office had made permanent");
}

void area_world::run_alone(std::size_t index, const std::string& area) {
    host& office = at(index);
    note(office.name() + " is restored, and runs alone");
    office.options().join.clear(); // it would wait for that member in any case
    if (auto started = office.start(); !started)
        return problem(office.name() + " does not start: " + to_string(started.error()));
    // Devices wait for absent gateways in any case. So in some worlds those are lost for good.
    const bool loses_gateways = drawn_.plan && random_.chance(0.7);
    for (std::size_t i = drawn_.full; i < members_.size() && loses_gateways; ++i)
        members_[i].gone = office->remove_member(at(i).name()).has_value();
    (void)office->resume_devices();
    run_ms(60'000);
    sleep_ms(outage_lease_ms + limits::expired_kept_ms); // a lone holder doubts its clock so long
    run_ms(20'000);
    const auto made = office->area(area).transact(
        [](transaction& t) { return t.counter("sales").increment(1'000); });
    if (!made) return problem("a restored office takes no write: " + to_string(made.error()));
    const auto confirmed = awaited_in<void>(
        cluster_, [&](const auto& done) { made->when(ack_level::majority(), 3'000, done); });
    if (confirmed) return problem("a restored office alone is a majority");
    if (confirmed.error().detail.find("not confirmed by") == std::string::npos)
        problem("a restored office waits, and names nobody: " + to_string(confirmed.error()));
}

} // namespace weft::sim
