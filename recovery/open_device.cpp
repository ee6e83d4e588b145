#include "recovery/open_device.hpp"

#include "recovery/disk/identity.hpp"
#include "replica/devices/own_device.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

// Empty if the directory has no replica yet.
std::string name_in_identity(disk& files) {
    auto known = load_identity(files);
    return known && *known ? (*known)->member : "";
}

result<void> check_member_options(disk& files, const engine_options& options) {
    if (is_device_name(options.name) && name_in_identity(files) != options.name) {
        return fail(errc::invalid_argument,
                    "names that begin with 'device/' are for devices: give the member another "
                    "name, or start a device with --invitation");
    }
    if (options.listen_devices.empty() && !options.advertise_devices.empty())
        return fail(errc::invalid_argument, "--advertise-devices needs --listen-devices");
    return {};
}

result<void> check_device_options(const engine_options& options, const invitation& given) {
    const std::array<std::pair<bool, const char*>, 7> of_members{
        {{!options.listen.empty() || !options.advertise.empty() || !options.advertise_also.empty(),
          "listens for members (--listen)"},
         {!options.join.empty() || options.rejoin || options.new_cluster,
          "joins or begins a cluster (--join, --new-cluster)"},
         {!options.listen_devices.empty(), "serves devices (--listen-devices)"},
         {options.tls.given(), "has the cluster's secret or a certificate (--secret, --tls-cert)"},
         {std::ranges::count(options.hold, "*") > 0, "holds all areas (--hold '*')"},
         {!options.archive.url.empty() || options.backups.every_ms != 0,
          "archives or makes backups"},
         {options.stands_in, "is opened in the place of its program"}}};
    for (const auto& [is_asked, what] : of_members) {
        if (is_asked)
            return fail(errc::invalid_argument,
                        "this is the device '" + given.name + "', and only a member " + what);
    }
    if (options.name.empty() || plain_device_name(options.name) == given.name) return {};
    return fail(errc::invalid_argument, "the invitation is for the device '" + given.name +
                                            "', not for '" + options.name +
                                            "': leave the name out");
}

// The invitation that holds from now on. The directory's has the newer grants, unless the token is another.
result<std::optional<invitation>> choose_invitation(disk& files, const std::string& text) {
    auto stored = stored_invitation(files);
    if (text.empty()) return stored;
    auto given = read_invitation(text);
    if (!given) return fail(given.error());
    std::string name = name_in_identity(files);
    if (!name.empty() && name != std::string(device_name_prefix) + given->name) {
        return fail(errc::invalid_argument, files.place() + " is the directory of '" + name +
                                                "', and the invitation is for '" + given->name +
                                                "': give the device a directory of its own");
    }
    if (stored && *stored && (*stored)->token == given->token) {
        given->settings = (*stored)->settings;
        given->notes_copies = (*stored)->notes_copies;
    }
    // Members with the same key are the same cluster, which a restore may have renamed.
    if (stored && *stored && (*stored)->pin == given->pin) given->cluster = (*stored)->cluster;
    return std::move(*given);
}

} // namespace

result<void> settle_device_options(disk& files, engine_options& options) {
    options.device_token.clear();
    auto chosen = choose_invitation(files, options.invitation);
    if (!chosen) return fail(chosen.error());
    if (!*chosen) return check_member_options(files, options);
    const invitation& given = **chosen;
    if (auto good = check_device_options(options, given); !good) return good;
    options.name = std::string(device_name_prefix) + given.name;
    options.cluster = given.cluster;
    options.invitation = text_of_invitation(given);
    options.device_token = given.token;
    options.hold.emplace_back();
    if (!options.peers.empty()) return {};
    options.peers = given.addresses;
    for (const std::string& url : options.peers) { // an invitation must not start a program
        if (auto good = options.check_public(url); !good) return good;
    }
    return {};
}

} // namespace weft
