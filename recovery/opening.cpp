#include "recovery/opening.hpp"

#include "base/limits.hpp"
#include "base/loopback.hpp"
#include "base/plain_text.hpp"
#include "base/secret_path.hpp"
#include "base/system/files.hpp"
#include "base/system/machine.hpp"
#include "base/system/paths.hpp"
#include "base/whole_characters.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/open_replica.hpp"
#include "replica/devices/own_device.hpp"
#include "transport/asio_loop.hpp"

#include <algorithm>

namespace weft {
namespace {

// An address that other machines reach needs TLS.
result<void> check_listen(const std::string& url) {
    std::string scheme(url_scheme(url));
    if ((scheme != "tcp" && scheme != "ws") || names_loopback(url_rest(url))) return {};
    return fail(
        errc::invalid_argument,
        "--listen " + url + " can be reached from other machines, and " + scheme +
            ": neither encrypts nor authenticates; listen at " +
            (scheme == "tcp" ? "tls:" : "wss:") +
            "//… with --secret FILE ('weft secret new FILE' makes one), or on 127.0.0.1, or "
            "add --insecure-listen if the network is private");
}

// `given` is the text, or names a file with it.
result<std::string> invitation_text(const std::string& given) {
    constexpr std::size_t invitation_file_bytes_max = 1U << 20U;
    if (given.empty() || trimmed(given).starts_with("weft-invitation-") || read_invitation(given))
        return given;
    auto text = read_small_file(given, invitation_file_bytes_max);
    if (!text) {
        return fail(errc::not_found,
                    may_be_secret(given)
                        ? "the invitation is neither the whole line that 'weft "
                          "device add' made, nor the name of a file"
                        : path_text(given) + ": cannot be read: " + text.error().detail);
    }
    if (auto good = read_invitation(*text); !good)
        return fail(good.error().code, given + ": " + good.error().detail);
    return text;
}

} // namespace

result<replica_options> completed_options(const std::string& directory, replica_options options) {
    for (const auto* urls : {&options.peers, &options.join}) {
        if (std::ranges::any_of(*urls, [](const std::string& url) {
                return url.starts_with("weft-invitation-") || url.starts_with("weft-secret-");
            }))
            return fail(errc::invalid_argument,
                        "--peer and --join take an address. Give an invitation with --invitation, "
                        "and a secret's file with --secret");
    }
    auto key = load_key(options.dir_key);
    if (!key) return fail(key.error());
    options.dir_key = *key;
    auto text = invitation_text(options.invitation);
    if (!text) return fail(text.error());
    options.invitation = std::move(*text);
    if (options.cluster.empty()) options.cluster = cluster_of(directory, *key);
    if (options.cluster.empty()) options.cluster = replica_options().cluster;
    if (options.name.empty()) options.name = member_name_in(directory, *key);
    if (options.name.empty()) { // after an error, opening the directory says what is wrong
        auto invited = find_invitation(directory, *key, options.invitation);
        if (invited && !*invited) options.name = default_member_name(directory);
    }
    return options;
}

result<void> check_listeners(const replica_options& options) {
    for (const std::string& url : options.listen) {
        if (auto safe = check_listen(url); !safe && !options.insecure_listen) return safe;
    }
    return {};
}

result<std::optional<invitation>>
find_invitation(const std::string& directory, const encryption_key& key, const std::string& given) {
    if (!given.empty()) return read_invitation(given);
    if (!check_replica_in(directory)) return std::nullopt;
    asio_loop run; // nothing here waits for it
    silent_events nobody;
    auto files = open_with_key(directory, key, nobody, run);
    return files ? stored_invitation(**files) : fail(files.error());
}

std::string default_member_name(const std::string& dir) {
    // A folder's name may be no UTF-8.
    std::string whole = host_name() + "-" + folder_name(dir);
    std::string out;
    for (std::string_view rest = whole; !rest.empty();) {
        std::size_t size = std::max<std::size_t>(first_character(rest).size, 1);
        std::string_view one = rest.substr(0, size);
        out += is_utf8(one) ? one : "_";
        rest.remove_prefix(size);
    }
    return std::string(whole_characters(out, limits::name_bytes_max));
}

} // namespace weft
