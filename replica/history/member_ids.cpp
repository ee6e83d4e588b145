#include "replica/history/member_ids.hpp"

#include "base/reserved_key.hpp"

#include <array>
#include <utility>

namespace weft {

std::optional<replica_id> announced_id(const history& all, std::string_view member) {
    const std::array path{member_ids_key, member};
    const object* there = all.objects().find(path, {type_kind::lww_register});
    if (there == nullptr || there->writes()->size() != 1) return std::nullopt;
    return there->writes()->begin()->at.replica;
}

// The writer of the register is the id.
catalogue_write announcement_of(const std::string& member) { return {{member}, value(true)}; }

std::set<replica_id> newest_ids(const history& all, std::string_view member) {
    const auto announced = announced_id(all, member);
    std::set<replica_id> chains;
    if (announced) chains.insert(*announced);
    for (std::size_t before = SIZE_MAX; std::exchange(before, chains.size()) != chains.size();) {
        for (const auto& [id, known] : all.origins()) {
            if (known.who.member == member &&
                (!announced || chains.contains(known.who.predecessor)))
                chains.insert(id);
        }
    }
    // A successor under another name may be a copy. Then the member that lives on announces its id.
    for (const auto& [id, known] : all.origins()) {
        if (!announced || known.who.member == member) chains.erase(known.who.predecessor);
    }
    return chains;
}

} // namespace weft
