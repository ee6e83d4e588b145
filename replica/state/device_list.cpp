#include "replica/state/device_list.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/area_level.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace weft {
namespace {

const map_store* devices_by_name(const keyspace& state) {
    const object* all = state.find(std::array{access_key, devices_field}, {type_kind::map});
    return all == nullptr ? nullptr : &all->as<map_store>();
}

std::optional<listed_device> read_device(const object& entry, std::string_view name,
                                         std::string_view hash) {
    std::optional<listed_device> out;
    for (const auto& sibling : entry.as<register_store<value>>()) {
        std::string_view text = sibling.payload.content.as_text().value_or("");
        if (out) {
            out->settings = common_settings(out->settings, read_settings(text));
            continue;
        }
        out = {std::string(name), std::string(hash), read_settings(text), 0, {}};
        for (const std::string& made : values_in_lines(text, "made"))
            std::from_chars(made.data(), made.data() + made.size(), out->made_ms);
        for (std::string& member : values_in_lines(text, "at")) out->made_at = std::move(member);
    }
    return out;
}

} // namespace

bool is_revoked_device(const keyspace& state, std::string_view token_hash) {
    return state.find(std::array{access_key, revoked_devices_field, token_hash},
                      {type_kind::lww_register}) != nullptr;
}

std::optional<listed_device> find_device(const keyspace& state, std::string_view name,
                                         std::string_view token_hash) {
    const object* entry = state.find(std::array{access_key, devices_field, name, token_hash},
                                     {type_kind::lww_register});
    if (entry == nullptr || is_revoked_device(state, token_hash)) return std::nullopt;
    return read_device(*entry, name, token_hash);
}

std::vector<listed_device> devices_named(const keyspace& state, std::string_view name) {
    std::vector<listed_device> out;
    const object* tokens =
        state.find(std::array{access_key, devices_field, name}, {type_kind::map});
    if (tokens == nullptr) return out;
    for (const auto& one : tokens->as<map_store>().children()) {
        if (auto found = find_device(state, name, one.key.name())) out.push_back(std::move(*found));
    }
    return out;
}

std::vector<listed_device> devices_in(const keyspace& state, const device_range& range) {
    std::vector<listed_device> out;
    const map_store* all = devices_by_name(state);
    if (all == nullptr) return out;
    for (const auto& one : all->children()) {
        if (out.size() >= range.limit) break;
        if (std::string_view name = one.key.name();
            name > range.after && name.starts_with(range.prefix))
            std::ranges::move(devices_named(state, name), std::back_inserter(out));
    }
    return out;
}

std::uint64_t count_devices(const keyspace& state) {
    const map_store* all = devices_by_name(state);
    if (all == nullptr) return 0;
    std::uint64_t out = 0;
    for (const auto& name : all->children()) {
        const auto* tokens = std::get_if<map_store>(&name.value.data());
        if (tokens == nullptr) continue;
        for (const auto& one : tokens->children())
            out += one.value.live() && !is_revoked_device(state, one.key.name()) ? 1 : 0;
    }
    return out;
}

bool is_old_device(const keyspace& state, std::string_view token_hash) {
    return stored_level(state, std::array{access_key, device_levels_field, token_hash}) <
           format_level;
}

catalogue_write write_of_device_level(const std::string& token_hash, std::uint32_t level) {
    return {{std::string(device_levels_field), token_hash}, value(std::int64_t{level})};
}

catalogue_write write_of_device(const listed_device& what) {
    std::string member = what.made_at.substr(0, what.made_at.find('\n'));
    return {{std::string(devices_field), what.name, what.token_hash},
            value("made " + std::to_string(what.made_ms) + "\nat " + member + "\n" +
                  text_of_settings(what.settings))};
}

std::vector<catalogue_write> writes_of_revocation(const listed_device& what) {
    return {{{std::string(revoked_devices_field), what.token_hash}, value(what.name)},
            {{std::string(devices_field), what.name, what.token_hash}, std::nullopt}};
}

} // namespace weft
