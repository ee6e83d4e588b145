#pragma once
#include "tests/sim/story.hpp"
#include "topology/plan.hpp"

namespace weft::sim {

// Members that join by one address.
struct member_story : story {
    using story::story;

    // Starts a member that knows one address, or none.
    host& join(const std::string& name, const std::string& by) {
        host& fresh = add(name, {});
        if (!by.empty()) fresh.options().join = {"sim:" + by};
        start(fresh);
        return fresh;
    }
    // The same for a partial member, which holds the common area alone.
    host& join_partial(const std::string& name, const std::string& by) {
        host& fresh = add(name, {});
        fresh.options().join = {"sim:" + by};
        fresh.options().hold = {""};
        start(fresh);
        return fresh;
    }
    void join_all(const std::vector<std::string>& names) {
        for (const std::string& name : names)
            join(name, name == names.front() ? "" : names.front());
        wait_until([&] { return lists_all(names.size()); }, 20'000);
    }
    bool lists_all(std::size_t count) {
        return std::all_of(all().begin(), all().end(), [&](const auto& one) {
            return !one->up() || (*one)->cluster()->members.size() == count;
        });
    }
    // With whom a member is linked, in order.
    static std::string linked(host& at) {
        std::string out;
        cluster_status now = *at->cluster();
        for (const member_status& m : now.members) {
            if (m.state == member_state::linked) out += (out.empty() ? "" : " ") + m.name;
        }
        return out;
    }
    // Whether all who are up have just the links that the plan gives them.
    bool follows(const plan_shape& shape) {
        std::vector<member> planned;
        cluster_status now = *all().front()->operator*().cluster();
        for (const member_status& m : now.members)
            planned.push_back({m.name, m.url, m.region, m.cost, false, false, m.partial});
        auto made = plan(planned, shape, 0);
        return std::all_of(all().begin(), all().end(), [&](const auto& one) {
            std::string wanted;
            for (const std::string& name : made->neighbours(one->name()))
                wanted += (wanted.empty() ? "" : " ") + name;
            return !one->up() || linked(*one) == wanted;
        });
    }
    void set_plan(host& at, const plan_shape& shape) {
        auto done = at->set_topology(shape);
        BOOST_REQUIRE_MESSAGE(done, to_string(done ? error{} : done.error()));
    }
};

} // namespace weft::sim
