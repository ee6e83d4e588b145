#include "find/last_write.hpp"

#include "base/unreadable_block.hpp"
#include "replica/api/touch_feed.hpp"

namespace weft {
namespace {

// Of concurrent writes it takes the one that readers see, or the latest if a rule merges them.
write_stamp stamp_of_register(const child_entry& field, std::span<const std::string_view> path,
                              const conflict_index& rules) {
    const register_store<value>& writes = *field.value.writes();
    const std::optional<reading> ruled = rules.read(path, field.key.type(), writes);
    auto precedence = [&](const auto& one) {
        const value& content = one.payload.content;
        return std::tuple(ruled && ruled->taken == one.at,
                          ruled && std::ranges::count(ruled->values, content) > 0,
                          &one == latest(writes), one.payload.at);
    };
    const auto seen = std::ranges::max_element(writes, {}, precedence);
    std::pair newest(seen->payload.at, seen->at);
    if (const summed_register* sums = field.value.summed()) {
        for (const sum_row& row : sums->rows()) {
            if (row.live()) newest = std::max(newest, {row.at, {row.replica, row.last_op}});
        }
    }
    return {rules.written_by(newest.second).member,
            decltype(write_stamp::time)(std::chrono::milliseconds(newest.first.ms()))};
}

result<std::optional<write_stamp>> last_write_in(const stored_fields& map,
                                                 std::span<const stored_member> path,
                                                 const conflict_index& rules) {
    const stored_member& member = path.front();
    const field_view field =
        member.is_value ? map.field_of_value(member.name, member.former)
                        : map.find(map.name_in_use(member.name, member.former),
                                   {member.is_whole ? type_kind::lww_register : type_kind::map});
    if (!field) return std::nullopt;
    const bool is_map = field.type().kind == type_kind::map;
    if (is_map && path.size() > 1)
        return last_write_in(map.below(field.name(), field.map()), path.subspan(1), rules);
    return map.with_place(
        field,
        [&](const map_store&, std::span<const std::string_view> place,
            const conflict_index&) -> result<std::optional<write_stamp>> {
            // All members of a struct that is stored as one value are written together.
            if (field.writes() > 0) return stamp_of_register(field.entry(), place, rules);
            return fail(errc::wrong_type,
                        shown(place) + " has the type " + to_string(field.type()) +
                            ", which does not record who changed it last, or when. " +
                            (is_map ? "Ask for one of its fields"
                                    : "Write a plain field in the same change, and ask for that"));
        });
}

} // namespace

result<std::optional<write_stamp>> last_write_of(const weak_replica& in, std::string_view key,
                                                 std::span<const stored_member> path) try {
    auto open = in.lock();
    if (!open) return fail(open.error());
    bool is_complete = true;
    const auto state = touch_feed::freeze(**open, is_complete);
    if (!state) return fail(state.error());
    const auto record = state->find_map(key);
    if (!record && !is_complete)
        return fail(errc::not_here_yet,
                    shown({&key, 1}) +
                        " is not here yet: this replica awaits the state of its peers");
    if (!record) return fail(errc::not_found, shown({&key, 1}) + " is not there, or was deleted");
    result<std::optional<write_stamp>> out;
    record->with_fields(
        [&](const stored_fields& all) { out = last_write_in(all, path, state->view().conflicts); });
    return out;
} catch (const unreadable_block& why) {
    return fail(why.error());
}

} // namespace weft
