#include "tests/records/members.hpp"

#include "json/values.hpp"

namespace weft::records {

std::string two_members::shown_at(sim::host& member, std::string_view key) {
    json::value out;
    must(member->read([&](const state_view& now) {
        const map_store& root = now.objects.root();
        if (const child_entry* one = first_live(root, key))
            out =
                json_of(root, one->value, one->key.type(), {key}, now.conflicts).value_or(nullptr);
    }));
    return to_text(out);
}

} // namespace weft::records
