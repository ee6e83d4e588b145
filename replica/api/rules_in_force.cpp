#include "replica/api/rules_in_force.hpp"

#include "replica/api/member_loop.hpp"
#include "replica/runtime/slow_strategies.hpp"
#include "replica/state/object_content.hpp"

#include <utility>

namespace weft {
namespace {

std::vector<value> values_read(const conflict_index& by, const keyspace& state,
                               const conflict_index::place& where) {
    const read_scope pins(state);
    if (where.type.kind != type_kind::lww_register) return by.read(state, where).values;
    const std::vector<std::string_view> path = path_views(where.path);
    const auto one = one_value_in(*state.find(path, where.type), path, where.type, by);
    return one ? std::vector{*one} : std::vector<value>();
}

void add_differences(const state_view& state, const rules& next, const std::string& area,
                     rules_preview& to) {
    constexpr std::size_t listed_max = 100;
    conflict_index now = state.conflicts.of_same_rules();
    conflict_index then = state.conflicts.of_other_rules(next);
    now.load(state.objects, 0);
    then.load(state.objects, 0);
    to.waiting_now += now.waiting();
    to.waiting_then += then.waiting();
    conflict_index::for_each_of_both(
        now, then,
        [&](const conflict_index::place& where, const open_conflict* was,
            const open_conflict* will) {
            if ((was == nullptr || was->waits()) && (will == nullptr || will->waits())) return;
            changed_reading one{area, where.path, values_read(now, state.objects, where),
                                values_read(then, state.objects, where)};
            if (one.now != one.then && ++to.changed <= listed_max)
                to.first.push_back(std::move(one));
        });
}

} // namespace

result<void> adopt_rules(replica& any_area, rules fresh) {
    return blocking_call<void>(driver_of(any_area), [&](auto answer) {
        adopt_rules(any_area, std::move(fresh), std::move(answer));
    });
}

void adopt_rules(replica& any_area, rules fresh, std::function<void(result<void>)> done) {
    driver_of(any_area).post_while_open<void>(
        std::move(done), [fresh = std::move(fresh)](const auto& engine, const auto& answer) {
            area_set& areas = *ties_of(*engine).all;
            if (!areas.is_running()) return answer(fail(errc::closed, "the replica is closed"));
            driver& common = areas.member();
            const std::uint64_t wall_ms = common.wall_ms();
            auto outcome = common.with_open_core([&](core& c) -> result<void> {
                c.common->rule_keeper.replace_given(
                    watched(fresh, common.environment()).at_revision(0));
                c.follow_rules(wall_ms);
                return {};
            });
            areas.follow_rules();
            answer(std::move(outcome));
        });
}

result<rules_in_force> rules_of(replica& any_area) {
    return driver_of(any_area.area("")).with_open_core([](core& c) -> result<rules_in_force> {
        const rule_keeper& keeper = c.common->rule_keeper;
        return rules_in_force{c.conflicts().rules(), keeper.overrides_given(), keeper.warnings()};
    });
}

result<commit> set_rules(replica& any_area, const rules& fresh) {
    replica common = any_area.area("");
    driver& engine = driver_of(common);
    const rules timed = watched(fresh, engine.environment());
    const auto may =
        engine.with_open_core([&](core& c) { return c.common->rule_keeper.as_next(fresh); });
    if (!may) return fail(may.error());
    auto made = common.transact(
        [&](transaction&) { return engine.unlocked_core().common->rule_keeper.store_next(timed); });
    if (!made) return made;
    const std::uint64_t wall_ms = engine.wall_ms();
    (void)engine.with_open_core([&](core& c) -> result<void> {
        c.follow_rules(wall_ms);
        return {};
    });
    // Where the caller cannot wait, the loop's next task gives the rules to the areas.
    (void)blocking_call<void>(engine, [&](auto answer) {
        engine.post_while_open<void>(std::move(answer), [](const auto& self, const auto& done) {
            ties_of(*self).all->follow_rules();
            done(result<void>());
        });
    });
    return made;
}

result<rules_preview> preview_rules(replica& any_area, const rules& fresh) try {
    replica common = any_area.area("");
    const auto next = driver_of(common).with_open_core(
        [&](core& c) { return c.common->rule_keeper.as_next(fresh); });
    if (!next) return fail(next.error());
    const auto held = common.areas();
    if (!held) return fail(held.error());
    std::vector<std::string> names{""};
    for (const area_status& one : *held) names.push_back(one.name);
    rules_preview out{.revision = next->revision(), .missing_functions = next->missing_functions()};
    for (const std::string& name : names) {
        const auto state = common.area(name).freeze();
        if (!state && state.error().code == errc::closed) return fail(state.error());
        if (state) {
            add_differences(state->view(), *next, name, out);
        } else {
            out.unread_areas.push_back(name);
        }
    }
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace weft
