#include "recovery/archive/revoked_tokens.hpp"

#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "recovery/archive/rebuild.hpp"
#include "replica/types/access.hpp"

#include <array>

namespace weft {

revoked_tokens find_revoked_tokens(archive_reader& archive, const keyspace& then) {
    revoked_tokens out;
    const object* all = then.find(std::array{access_key, access_tokens_field}, {type_kind::map});
    const std::vector<listed_device> devices = devices_in(then, {});
    if (all == nullptr && devices.empty()) return out;
    auto newest = archive.latest();
    auto only_access = [](std::string_view key) { return key == access_key; };
    auto now = newest ? rebuild(archive, *newest, true, only_access) : fail(newest.error());
    for (const listed_device& one : devices) {
        if (now && is_revoked_device(now->image.objects, one.token_hash))
            out.devices.push_back(one);
    }
    if (all == nullptr) return out;
    std::string names;
    for (const auto& one : all->as<map_store>().children()) {
        if (!one.value.live()) continue;
        std::string_view hash = one.key.name();
        if (!now) {
            if (auto token = find_access_token(then, hash)) add_quoted(names, token->name);
        } else if (!now->image.objects.find(std::array{access_key, access_tokens_field, hash},
                                            {type_kind::lww_register})) {
            out.hashes.emplace_back(hash);
        }
    }
    if (!names.empty()) {
        out.unknown = "the access tokens " + names +
                      ": they are restored, and may have been revoked since; see 'weft token "
                      "list'. The latest state cannot be read: " +
                      now.error().detail;
    }
    return out;
}

} // namespace weft
