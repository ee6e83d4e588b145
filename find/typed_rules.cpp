#include "find/typed_rules.hpp"

#include <algorithm>

namespace weft {

rule rule_for_member(std::string prefix, const stored_member& member, bool may_be_absent,
                     std::vector<strategy> chain) {
    auto refuse = [&member](const std::string& why) {
        throw std::invalid_argument("rule_for: the member '" + member.name + "' " + why);
    };
    if (member.kind != type_kind::lww_register)
        refuse("is a " + to_string(type_id{member.kind}) + ", which merges without conflicts");
    if (!member.is_value && !member.is_whole)
        refuse("merges field by field: store it with as_whole(), or give its fields rules");
    const bool is_typed = std::ranges::any_of(chain, &strategy::is_typed);
    if (!prefix.ends_with('*')) prefix += '*';
    rule out{.key = std::move(prefix),
             .field = member.name,
             .how = resolver(std::move(chain)),
             .keeps_removes = may_be_absent};
    for (const former_field* former : member.former) {
        if (is_typed && former->read != nullptr)
            refuse("had another type as '" + std::string(former->name) +
                   "', which a typed resolver cannot read: use a strategy of weft");
        if (former->name != member.name) out.former_fields.emplace_back(former->name);
    }
    return out;
}

} // namespace weft
