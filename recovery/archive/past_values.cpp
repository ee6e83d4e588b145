#include "recovery/archive/past_values.hpp"

#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"
#include "replica/state/stored_rules.hpp"
#include "resolve/rule_codec.hpp"

#include <algorithm>

namespace weft {
namespace {

auto refuse_values(std::span<const std::string_view> path, const register_store<value>& writes,
                   const char* why) {
    constexpr std::size_t value_shown_max = 200;
    std::string values;
    for (const auto& one : writes) {
        const value& content = one.payload.content;
        values += values.empty() ? "" : " and ";
        values += !is_present(content)                        ? "a removal"
                  : content.content_bytes() > value_shown_max ? "a long value"
                                                              : to_string(content);
    }
    return fail(errc::wrong_type, shown(path) + " (it held " + values + ", " + why + ")");
}

struct past_rules {
    conflict_index rules;
    // If set, the rules were stored at that time, which may lie behind the moment.
    std::optional<std::uint64_t> stored_ms = {};
    // There were no other stored rules, so readers had these in their options, or none.
    bool are_first = false;

    result<std::optional<value>> operator()(std::span<const std::string_view> path, type_id type,
                                            const object& there) const {
        const auto& writes = *there.writes();
        if (auto known = rules.check_decidable(path, type, writes); !known)
            return fail(known.error());
        if (rules.waits(path, type, writes))
            return refuse_values(path, writes, "which waited for a person");
        auto out = one_value_in(there, path, type, rules);
        const bool are_newer = stored_ms && std::ranges::all_of(writes, [&](const auto& one) {
                                   return one.payload.at.ms() <= *stored_ms;
                               });
        const bool is_plain = std::ranges::all_of(
            writes, [&](const auto& one) { return one.payload.content == out; });
        if (!are_newer || is_plain) return out;
        const conflict_index without;
        if (are_first && !without.waits(path, type, writes) &&
            out == one_value_in(there, path, type, without))
            return out;
        return refuse_values(path, writes, "and the conflict rules have changed since");
    }
};

} // namespace

past_reader reader_of_past(engine_port& area, const moment& when, const keyspace& then) {
    past_rules out{area.conflict_rules()};
    const std::uint64_t revision = out.rules.rules().revision();
    const stored_rules older = area.is_common() ? stored_rules_in(then) : stored_rules();
    const auto common = area.member();
    if (revision == 0 || !common || older.version == out.rules.rules().version()) return out;
    if (auto decoded = decode_rules(older.content, {}); older.revision > 0 && decoded)
        return past_rules{out.rules.of_other_rules(std::move(*decoded))};
    const std::uint64_t stored_ms = common->with_state(
        [](locked_state& locked) { return rules_stored_at(locked.objects()).ms(); });
    const time_mark* mark = when.widest();
    if (area.is_common()) {
        out.stored_ms = UINT64_MAX;
    } else if (mark == nullptr || mark->wall_ms <= stored_ms) {
        out.stored_ms = stored_ms;
    }
    out.are_first = revision == 1;
    return out;
}

} // namespace weft
