#include "recovery/archive/new_cluster.hpp"

#include "base/reserved_key.hpp"
#include "recovery/archive/restored_rules.hpp"
#include "recovery/archive/revert_record.hpp"

#include <array>

namespace weft {

void begin_new_cluster(run_encoder& run, const state_image& image, const repository_about& from,
                       const revoked_tokens& revoked) {
    auto remove = [&](std::span<const std::string_view> path, type_kind kind) {
        if (image.objects.find(path, {kind}) != nullptr)
            run.add(operation_at(path, kind, action::remove));
    };
    for (std::string_view key : {reserved_prefix, primary_key, holders_key, bundle_facts_key})
        remove(std::array{key}, type_kind::map);
    remove(std::array{archive_key, places_field}, type_kind::map);
    for (std::string_view field : revert_fields) // one that was in progress there ends there
        remove(std::array{archive_key, field}, type_kind::lww_register);
    for (std::string_view hash : revoked.hashes)
        remove(std::array{access_key, access_tokens_field, hash}, type_kind::lww_register);
    for (const listed_device& device : revoked.devices) {
        for (const catalogue_write& one : writes_of_revocation(device)) {
            std::vector<std::string_view> path{access_key};
            path.insert(path.end(), one.fields.begin(), one.fields.end());
            run.add(operation_at(path, type_kind::lww_register,
                                 one.content ? action::write : action::remove,
                                 one.content.value_or(value())));
        }
    }
    std::string id = to_hex(from.id);
    std::array<std::string_view, 3> origin{archive_key, restored_field, id};
    operation note;
    note.path = origin;
    note.type = {type_kind::lww_register};
    note.what = action::write;
    note.argument = value(true);
    run.add(note);
}

} // namespace weft
