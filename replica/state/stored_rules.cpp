#include "replica/state/stored_rules.hpp"

#include "base/reserved_key.hpp"
#include "resolve/rule_codec.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <set>

namespace weft {
namespace {

std::string name_of_rule_set(const stored_rules& one) {
    return to_hex(one.revision) + '-' + to_hex(one.version);
}

// Calls `visit` with each set that is there, without its content, and with its register.
template <class Visit>
void for_each_rule_set(const keyspace& state, Visit visit) {
    const object* all = state.resident().find({rules_key, {type_kind::map}});
    if (all == nullptr) return;
    for (const auto& child : all->as<map_store>().children()) {
        const std::string_view name = child.key.name();
        const char* end = std::to_address(name.end());
        stored_rules one;
        const char* dash =
            std::from_chars(std::to_address(name.begin()), end, one.revision, 16).ptr;
        if (dash != end) (void)std::from_chars(dash + 1, end, one.version, 16);
        if (child.value.live() && child.value.writes() != nullptr && name_of_rule_set(one) == name)
            visit(one, *child.value.writes());
    }
}

} // namespace

stored_rules to_stored(const rules& all) {
    if (all.revision() == 0) return {};
    return {all.revision(), all.version(), encode_rules(all)};
}

// The names sort as the ranks do, so the last set holds.
stored_rules stored_rules_in(const keyspace& state, std::size_t* rivals) {
    stored_rules out;
    const register_store<value>* holder = nullptr;
    std::set<std::uint64_t> versions;
    for_each_rule_set(state, [&](const stored_rules& one, const register_store<value>& writes) {
        versions.insert(one.version);
        out = one;
        holder = &writes;
    });
    versions.erase(out.version);
    if (rivals != nullptr) *rivals = versions.size();
    if (holder == nullptr) return out;
    const byte_view content = latest(*holder)->payload.content.as_binary().value_or(byte_view());
    out.content.assign(content.begin(), content.end());
    return out;
}

hlc rules_stored_at(const keyspace& state) {
    hlc out;
    for_each_rule_set(state, [&](const stored_rules&, const register_store<value>& writes) {
        out = std::max(out, latest(writes)->payload.at);
    });
    return out;
}

std::vector<catalogue_write> writes_of(const stored_rules& fresh, const keyspace& state) {
    std::vector<catalogue_write> out;
    for_each_rule_set(state, [&](const stored_rules& one, const register_store<value>&) {
        out.push_back({{name_of_rule_set(one)}, std::nullopt});
    });
    out.push_back({{name_of_rule_set(fresh)}, value::of_bytes(fresh.content)});
    return out;
}

} // namespace weft
