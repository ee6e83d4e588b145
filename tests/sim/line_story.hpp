#pragma once
#include "replica/core.hpp"
#include "replica/member/local_member.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/workload_setting.hpp"

namespace weft::sim {

// Members in a line, each of which can reach only its two neighbours. Calls may block. The member "a" calls,
// and "z", the only one in the east, is called.
struct line_story : member_story {
    using adjustment = std::function<void(replica_options&)>;

    explicit line_story(const std::vector<std::string>& names = {"a", "b", "c", "z"},
                        plan_kind kind = plan_kind::mesh, const adjustment& adjust = {})
        : member_story({.latency_us_min = 2'000, .latency_us_max = 2'000}, true) {
        plan_shape shape{.kind = kind, .hub = "b", .fan_out = 2};
        std::vector<planned_link> dials;
        for (std::size_t place = 0; place < names.size(); ++place) {
            replica_options& its = add(names[place], {}).options();
            its.region = names[place] == "z" ? "east" : "west";
            its.ack = ack_level::memory(); // no time passes in a write
            if (adjust) adjust(its);
            if (place == 0) continue;
            its.join = {"sim:" + names[place - 1]};
            dials.push_back({names[place], names[place - 1]});
            if (kind == plan_kind::links) shape.links.push_back(dials.back());
            dials.push_back({names[place - 1], names[place]});
        }
        set_reach(dials, sim_reach::refused);
        for (std::size_t place = 0; place < names.size(); ++place) {
            start(at(names[place]));
            if (place > 0) wait_until([&] { return lists_all(place + 1); });
        }
        set_plan(at("b"), shape);
        run_ms(20'000);
    }

    [[nodiscard]] host& a() const { return at("a"); }
    [[nodiscard]] host& z() const { return at("z"); }
    static void add_in(host& where, std::string_view area, std::int64_t by = 1) {
        archiving_office::add_in(where, area, by);
    }
    static std::int64_t count_in(host& where, std::string_view area) {
        return archiving_office::count_in(where, area);
    }
    static std::size_t detours_at(host& one) {
        return local_member_of(driver_of(*one)).detours().size();
    }
    result<void> enable_primary() {
        return awaited_in<void>(*this,
                                [&](const auto& done) { a()->enable_primary({}, false, done); });
    }
    result<void> transfer_primary(const std::string& to) {
        return awaited_in<void>(*this,
                                [&](const auto& done) { a()->transfer_primary(to, 1'000, done); });
    }
    // The member goes on with a copy of its directory, and so under a new replica id.
    void restart_as_copy(host& one) {
        must_be(one.stop());
        one.replace_directory(one.directory().copy(fresh_facts(random().next())));
        start(one);
    }
    // How many rows of increments the register "sum" keeps.
    static std::size_t sum_rows(host& where, std::string_view area) {
        return driver_of(where->area(area)).with_core([](core& c) -> std::size_t {
            const std::string_view key = "sum";
            const object* there = c.state().find({&key, 1}, {type_kind::lww_register});
            return there->summed() == nullptr ? 0 : there->summed()->rows().size();
        });
    }
};

template <class T>
std::string code_text(const result<T>& outcome) {
    return outcome ? "done" : std::string(to_string(outcome.error().code));
}

} // namespace weft::sim
