#include "tests/records/members.hpp"

#include "json/values.hpp"

namespace weft::records {

std::vector<audit_entry> audited_at(sim::story& world, replica& member, audit_query asked) {
    std::vector<audit_entry> out;
    for (std::optional<std::uint64_t> next = 0; next;) {
        asked.from = *next;
        std::optional<result<audit_page>> answer;
        member.audit(asked, [&](result<audit_page> page) { answer = std::move(page); });
        world.wait_until([&] { return answer.has_value(); });
        audit_page page = must(answer.value());
        out.insert(out.end(), page.entries.begin(), page.entries.end());
        next = page.next;
    }
    return out;
}

std::string two_members::shown_at(sim::host& member, std::string_view key) {
    json::value out;
    must(member->read([&](const state_view& now) {
        const map_store& root = now.objects.root_of(key);
        if (const child_entry* one = first_live(root, key))
            out =
                json_of(root, one->value, one->key.type(), {key}, now.conflicts).value_or(nullptr);
    }));
    return to_text(out);
}

} // namespace weft::records
