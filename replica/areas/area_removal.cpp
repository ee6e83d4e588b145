#include "replica/areas/area_removal.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t removed_at_once = 1'000;

bool can_be_deleted(const child_entry& one) {
    return one.value.live() && !is_reserved(one.key.name()) &&
           one.key.type().kind != type_kind::bounded_counter;
}

// Deletes some objects from `next` on, and advances it. Nothing is left if it ends up empty.
result<void> delete_some(const replica& area, transaction& t, std::optional<std::string>& next) {
    std::vector<child_key> some;
    auto read = area.read([&](const keyspace& state) {
        key_cursor at(state, *next);
        for (; at && some.size() < removed_at_once; ++at) {
            if (can_be_deleted(*at)) some.push_back(at->key);
        }
        next = !at ? std::nullopt : std::optional(std::string(at->key.name()));
    });
    if (!read) return read;
    for (const child_key& one : some) {
        std::string_view key = one.name();
        if (t.is_full()) {
            next = key;
            break;
        }
        auto done = t.apply({{&key, 1}, one.type(), action::remove, false, {}, 0, nullptr});
        if (!done) return done;
    }
    return {};
}

// A hash of the bounded counters' keys and values.
value counters_of(const keyspace& state) {
    std::uint64_t sum = 0;
    for (const child_entry& one : state.resident().children()) {
        const auto* counter = std::get_if<bounded_store>(&one.value.data());
        if (counter == nullptr || counter->chosen() == nullptr) continue;
        sum +=
            hash_of(std::to_string(counter->chosen()->read()) + " " + std::string(one.key.name()));
    }
    return static_cast<std::int64_t>(sum);
}

const object* mark_of_removal(const keyspace& state) {
    const std::array<std::string_view, 2> path{removed_area_key, "counters"};
    return state.find(path, {type_kind::lww_register});
}

} // namespace

dot last_removal_of_area(const keyspace& state) {
    const object* mark = mark_of_removal(state);
    return mark == nullptr ? dot() : latest(*mark->writes())->at;
}

bool is_removed_area(const keyspace& state) {
    const object* left = mark_of_removal(state);
    if (left == nullptr) return false;
    // Each live object that is packed can be deleted.
    if (state.objects() != state.resident().live_children()) return false;
    for (const child_entry& one : state.resident().children()) {
        if (can_be_deleted(one)) return false;
    }
    value now = counters_of(state);
    return std::ranges::any_of(left->as<register_store<value>>(),
                               [&](const auto& one) { return one.payload.content == now; });
}

bool is_asked_to_release(const keyspace& state, std::string_view member) {
    const std::array<std::string_view, 3> path{removed_area_key, "release", member};
    return state.find(path, {type_kind::lww_register}) != nullptr;
}

result<void> end_release_request(core& of, std::uint64_t wall_ms) {
    return of.data.changes.make(wall_ms, [&] {
        return of.data.changes.write_reserved(removed_area_key,
                                              {{"release", of.name()}, std::nullopt});
    });
}

result<commit> replica::remove_area(std::string_view name) {
    if (auto good = check_area_name(name); !good) return fail(good.error());
    if (driver_->options().is_device())
        return fail(errc::forbidden, "a device cannot remove an area: do that at a member. 'weft "
                                     "release' erases its own copy");
    auto listed = areas();
    if (!listed) return fail(listed.error());
    auto opened = open_area(name);
    if (!opened) return fail(opened.error());
    replica& area = **opened;
    if (auto whole = area.check_synced(); !whole) return fail(whole.error());
    if (std::ranges::count(*listed, name, &area_status::name) == 0)
        return fail(errc::not_found, "there is no area '" + std::string(name) + "'");
    for (std::optional<std::string> next = ""; next;) {
        auto done = area.transact([&](transaction& t) { return delete_some(area, t, next); });
        if (!done) return done;
    }
    return area.transact_erased([&](transaction&) {
        core& open = area.driver_->unlocked_core();
        auto done = open.data.changes.write_reserved(removed_area_key, {{"by"}, open.name()});
        if (done)
            done = open.data.changes.write_reserved(removed_area_key,
                                                    {{"counters"}, counters_of(open.state())});
        for (const std::string& holder : std::vector(open.area->area_holders.partial())) {
            if (!done) break;
            done = open.data.changes.write_reserved(removed_area_key, {{"release", holder}, true});
        }
        return done;
    });
}

} // namespace weft
