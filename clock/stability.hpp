#pragma once
#include "clock/version_vector.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace weft {

// What each member has durably seen. From that follows the stable frontier: the dots that every current
// member is known to have. Members are counted by name, because a member may have had several replica ids.
class stability {
public:
    void add_member(const std::string& name);              // it has seen nothing until it says so
    void remove_member(const std::string& name);           // it no longer holds the frontier back
    void keep_members(const std::set<std::string>& names); // those and no others
    // Vectors of one member grow; an older one that arrives late changes nothing.
    void seen_by(const std::string& name, const version_vector& durable);

    // Lowers what a member is known to have. A member that comes back without its disk reports what it still
    // has.
    void has_at_most(const std::string& name, const version_vector& applied);

    void forget_seen() { // of all members
        for (auto& [name, has] : seen_) has = {};
    }

    // Empty for a name that is no member.
    [[nodiscard]] const version_vector& seen_by(const std::string& name) const;
    // The entry-wise minimum over the members; empty if there are none.
    [[nodiscard]] version_vector frontier() const;
    // How many members durably have `d`. Unless `among` is empty, only those members count.
    [[nodiscard]] std::size_t members_with(dot d, const std::vector<std::string>& among = {}) const;
    // The members that are not known to have `d` durably, in order.
    [[nodiscard]] std::vector<std::string> members_without(dot d) const;
    [[nodiscard]] bool has_member(const std::string& name) const { return seen_.contains(name); }
    // How many members there are.
    [[nodiscard]] std::size_t members() const { return seen_.size(); }

private:
    std::map<std::string, version_vector> seen_;
};

} // namespace weft
