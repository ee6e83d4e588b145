#include "replica/state/device_pause.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::string_view last_restore_field = "restored";

} // namespace

std::map<std::string, std::string> access_texts_in(const keyspace& state, std::string_view field) {
    std::map<std::string, std::string> out;
    const object* all = state.find(std::array{access_key, field}, {type_kind::map});
    if (all == nullptr) return out;
    for (const auto& one : all->as<map_store>().children()) {
        const auto* writes = one.value.writes();
        if (const auto* newest = writes == nullptr ? nullptr : latest(*writes))
            out.emplace(one.key.name(), newest->payload.content.as_text().value_or(""));
    }
    return out;
}

std::string text_of_pause(std::uint64_t number,
                          const std::map<std::string, replica_id>& untouched) {
    std::string out = "number " + to_hex(number) + "\n";
    for (const auto& [member, id] : untouched) {
        if (member.find('\n') == member.npos) out += "but " + to_string(id) + " " + member + "\n";
    }
    return out;
}

bool is_untouched(std::string_view pause, std::string_view member,
                  const std::function<bool(replica_id)>& had) {
    return std::ranges::any_of(values_in_lines(pause, "but"), [&](std::string_view line) {
        std::size_t space = line.find(' ');
        auto id = parse_replica_id(line.substr(0, space));
        return id && space != line.npos && line.substr(space + 1) == member && had(*id);
    });
}

bool are_devices_paused(const keyspace& state, std::string_view member,
                        const std::function<bool(replica_id)>& had) {
    return std::ranges::any_of(access_texts_in(state, paused_devices_field),
                               [&](const auto& e) { return !is_untouched(e.second, member, had); });
}

std::uint64_t last_restore_ms(const keyspace& state) {
    const object* there =
        state.find(std::array{access_key, last_restore_field}, {type_kind::lww_register});
    const auto* writes = there == nullptr ? nullptr : there->writes();
    const auto* newest = writes == nullptr ? nullptr : latest(*writes);
    if (newest == nullptr) return 0;
    return static_cast<std::uint64_t>(newest->payload.content.as_time_ms().value_or(0));
}

catalogue_write write_of_restore(std::uint64_t wall_ms) {
    return {{std::string(last_restore_field)},
            value::of_time_ms(static_cast<std::int64_t>(wall_ms))};
}

catalogue_write write_of_pause(std::string_view field, std::string_view text) {
    return {{std::string(field), to_hex(static_cast<std::uint64_t>(hash_of(as_bytes(text))))},
            value(std::string(text))};
}

std::vector<catalogue_write> writes_of_resume(const keyspace& state, std::string_view field) {
    std::vector<catalogue_write> out;
    for (const auto& [name, text] : access_texts_in(state, field))
        out.push_back({{std::string(field), name}, std::nullopt});
    return out;
}

} // namespace weft
