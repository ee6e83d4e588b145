// The calls of `replica` about devices.
#include "base/sha256.hpp"
#include "base/system/machine.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/api/replica.hpp"
#include "replica/areas/area_release.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/links/own_address.hpp"
#include "replica/member/local_member.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/runtime/waited_for.hpp"
#include "replica/state/device_list.hpp"
#include "replica/state/device_pause.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>

namespace weft {
namespace {

using access_writes = result<std::vector<catalogue_write>>;

result<void> check_not_device(const driver& member) {
    if (!member.options().is_device()) return {};
    return fail(errc::forbidden,
                "a device knows no other devices, and cannot change any: do that at a member");
}

result<std::vector<listed_device>> existing_devices(const keyspace& state, std::string_view given) {
    auto name = plain_device_name(given);
    if (!name) return fail(name.error());
    std::vector<listed_device> out = devices_named(state, *name);
    if (!out.empty()) return out;
    return fail(errc::not_found, "no device '" + *name + "'; 'weft devices' lists them");
}

std::string new_device_token(random_source& random) {
    constexpr int words = 4;
    byte_writer out;
    for (int i = 0; i < words; ++i) out.u64(random.draw());
    return to_hex(out.view());
}

// A listener at all addresses of the machine is named by the host at which members reach this one, or else by
// the machine's name.
std::vector<std::string> addresses_of_listeners(const device_door& door, const own_address& own) {
    std::vector<std::string> out;
    for (const std::string& url : door.listening()) {
        std::string reached = own.beside(url);
        bool is_local = reached != url && (reached.find("//127.") != reached.npos ||
                                           reached.find("//[::1]") != reached.npos);
        out.push_back(reached.empty() || is_local ? with_host_of(url, "tls://" + host_name())
                                                  : reached);
    }
    return out;
}

result<void> check_addresses(const device_door& door, const std::vector<std::string>& addresses) {
    if (addresses.size() > limits::invitation_addresses_max)
        return fail(errc::over_limit, "an invitation has at most " +
                                          std::to_string(limits::invitation_addresses_max) +
                                          " addresses");
    for (const std::string& url : addresses) {
        if (url.size() > limits::url_bytes_max)
            return fail(errc::over_limit, "an address of the invitation is too long");
        if (auto good = door.check_address(url); !good) return good;
    }
    return {};
}

// Changes of such a member would count as a device's.
result<void> check_member_names(const core& c) {
    std::vector<std::string> names = c.links.peers.other_members();
    names.push_back(c.name());
    auto found =
        std::ranges::find_if(names, [](const std::string& name) { return is_device_name(name); });
    if (found == names.end()) return {};
    return fail(errc::invalid_argument, "the member '" + *found +
                                            "' has a name that is reserved for devices: no "
                                            "device can be added until it is renamed or removed");
}

access_writes writes_of_decision(core& c, resume_options scope, std::uint64_t wall_ms) {
    if (c.data.initial_sync.awaits())
        return fail(errc::not_here_yet, why_awaited(c.basics.options));
    for (std::string& entry : scope.devices) {
        if (is_device_name(entry)) entry.erase(0, device_name_prefix.size());
        const auto found = entry.ends_with('*')
                               ? devices_in(c.state(), {entry.substr(0, entry.size() - 1), {}, 1})
                               : devices_named(c.state(), entry);
        if (found.empty())
            return fail(errc::not_found, "no device '" + entry + "'; 'weft devices' lists them");
    }
    const catalogue& list = c.links.membership.listed();
    for (const std::string& name : scope.gone) {
        if (name.empty() || name.find('\n') != name.npos)
            return fail(errc::invalid_argument, "--gone needs a member's name");
        if (list.find(name) != nullptr)
            return fail(errc::invalid_argument,
                        "'" + name + "' is a known member: take it out with 'weft member remove'");
    }
    std::vector<replica_id> ids{c.data.ids.id()};
    for (const auto& e : c.applied().entries()) ids.push_back(e.replica);
    const auto now_ms =
        std::max(wall_ms, static_cast<std::uint64_t>(c.basics.clocks.median_ms(wall_ms)));
    return writes_of_accepted_loss(c.state(), {std::move(scope), now_ms, std::move(ids)});
}

result<std::vector<device_status>> described_devices(
    driver& common,
    const std::function<result<std::vector<listed_device>>(const keyspace&)>& choose) {
    if (auto may = check_not_device(common); !may) return fail(may.error());
    if (holds_an_area_lock(common))
        return fail(errc::nested_transaction,
                    "devices cannot be listed inside a transaction: list them outside of it");
    auto listed = common.with_open_core([&](core& c) { return choose(c.state()); });
    if (!listed) return fail(listed.error());
    std::vector<device_status> out;
    for (listed_device& one : *listed)
        out.push_back(
            {std::move(one.name), std::move(one.settings), one.made_ms, std::move(one.made_at)});
    auto described = on_loop_of<void>(common, [&](area_set& all) {
        if (device_door* door = local_member_of(all).door()) door->describe(out);
        return result<void>();
    });
    if (!described) return fail(described.error());
    return out;
}

} // namespace

result<replica::invited> replica::add_device(std::string_view name, device_settings allowed,
                                             std::vector<std::string> addresses) {
    std::shared_ptr<driver> common = member();
    if (common->closed()) return fail(common->why_closed());
    if (auto may = check_not_device(*common); !may) return fail(may.error());
    const device_door* door = local_member_of(*common).door();
    if (door == nullptr) {
        return fail(errc::invalid_argument,
                    "'" + common->options().name +
                        "' serves no devices. Add the device at a member "
                        "that was started with --listen-devices URL and --device-key FILE");
    }
    auto plain = plain_device_name(name);
    if (!plain) return fail(plain.error());
    auto settings = checked_settings(std::move(allowed));
    if (!settings) return fail(settings.error());
    if (addresses.empty()) addresses = common->options().advertise_devices;
    invitation out{*plain,   common->options().cluster, std::move(addresses), door->pin(), {},
                   *settings};
    auto made = change_access([&](core& c) -> access_writes {
        if (c.data.initial_sync.awaits())
            return fail(errc::not_here_yet, why_awaited(c.basics.options));
        if (auto good = check_member_names(c); !good) return fail(good.error());
        if (!devices_named(c.state(), out.name).empty()) {
            return fail(errc::invalid_argument,
                        "there is a device '" + out.name +
                            "' already. Choose another name; or "
                            "revoke it and add it again, to give it a new invitation");
        }
        if (out.addresses.empty())
            out.addresses = addresses_of_listeners(*door, c.links.addresses.own());
        if (auto good = check_addresses(*door, out.addresses); !good) return fail(good.error());
        out.token = new_device_token(common->environment().random);
        const std::string token_hash = sha256_hex(out.token);
        std::vector writes{
            write_of_device({out.name, token_hash, out.settings, common->wall_ms(), c.name()})};
        // A member of 0.6.0 would not record that the device is old.
        if (c.common->old_readers.current()->members.empty())
            writes.push_back(write_of_device_level(token_hash, format_level));
        return writes;
    });
    if (!made) return fail(made.error());
    return invited{text_of_invitation(out), out.addresses, *made};
}

result<commit> replica::change_device(std::string_view name,
                                      const std::function<void(device_settings&)>& edit) {
    if (auto may = check_not_device(*driver_); !may) return fail(may.error());
    return change_access([&](core& c) -> access_writes {
        auto found = existing_devices(c.state(), name);
        if (!found) return fail(found.error());
        std::vector<catalogue_write> out;
        for (listed_device& one : *found) {
            const device_grants before = one.settings.grants;
            device_quota& quota = one.settings.quota;
            const device_quota old = quota;
            edit(one.settings);
            // More room for the state must not take the attachments' own quota away.
            if (!old.attachment_bytes && !quota.attachment_bytes &&
                quota.area_bytes > old.area_bytes && old.attachment_bytes_or_default() > 0)
                quota.attachment_bytes = old.attachment_bytes_or_default();
            auto settings = checked_settings(one.settings);
            if (!settings) return fail(settings.error());
            one.settings = std::move(*settings);
            out.push_back(write_of_device(one));
        }
        return out;
    });
}

result<commit> replica::revoke_device(std::string_view name) {
    if (auto may = check_not_device(*driver_); !may) return fail(may.error());
    return change_access([&](core& c) -> access_writes {
        auto found = existing_devices(c.state(), name);
        if (!found) return fail(found.error());
        std::vector<catalogue_write> out;
        for (const listed_device& one : *found)
            std::ranges::move(writes_of_revocation(one), std::back_inserter(out));
        return out;
    });
}

result<commit> replica::resume_devices() { return resume_devices({}); }

result<commit> replica::resume_devices(const resume_options& decided) {
    if (auto may = check_not_device(*driver_); !may) return fail(may.error());
    if (!decided.accept_loss && !(decided.devices.empty() && decided.gone.empty()))
        return fail(errc::invalid_argument,
                    "devices and members can be named only with --accept-loss");
    return change_access([&](core& c) -> access_writes {
        auto writes = decided.accept_loss ? writes_of_decision(c, decided, member()->wall_ms())
                                          : access_writes();
        if (!writes) return writes;
        std::vector<catalogue_write> out = writes_of_resume(c.state(), paused_devices_field);
        std::ranges::move(*writes, std::back_inserter(out));
        if (!out.empty()) return out;
        return fail(errc::not_found, "devices are not paused: only a restore pauses them");
    });
}

result<std::vector<device_status>> replica::devices(std::string_view name) const {
    if (name.empty()) return list_devices({});
    return described_devices(*member(),
                             [&](const keyspace& state) { return existing_devices(state, name); });
}

result<std::vector<device_status>> replica::list_devices(const device_range& range) const {
    return described_devices(*member(),
                             [&](const keyspace& state) { return devices_in(state, range); });
}

void replica::discard(std::string_view area, std::function<void(result<void>)> done) {
    member()->post_while_open(
        std::move(done), [name = std::string(area)](const auto& self, const auto& answer) {
            if (auto good = check_area_name(name); !good) return answer(good);
            if (!self->options().is_device())
                return answer(fail(errc::invalid_argument,
                                   "only a device can erase changes that nobody has confirmed"));
            constexpr std::int64_t snapshot_ms_max = 30'000; // one that is being written ends first
            release_area(*ties_of(*self).all, name, snapshot_ms_max, answer,
                         unconfirmed_work::is_erased);
        });
}

result<void> replica::discard(std::string_view area) {
    return blocking_call<void>(*member(), [&](auto answer) { discard(area, std::move(answer)); });
}

} // namespace weft
