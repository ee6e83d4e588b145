#include "replica/state/accepted_losses.hpp"

#include "replica/state/change_codec.hpp"
#include "replica/state/device_pause.hpp"
#include "replica/state/device_text.hpp"

#include <algorithm>
#include <charconv>

namespace weft {
namespace {

constexpr std::string_view accepted_losses_field = "losses";

bool is_about_last_restore(const keyspace& state, const std::string& text) {
    return values_in_lines(text, "restored") == std::vector{std::to_string(last_restore_ms(state))};
}

} // namespace

std::vector<accepted_loss> accepted_losses_in(const keyspace& state,
                                              const std::function<bool(replica_id)>& had) {
    auto is_own = [&](const std::string& id) {
        return had(parse_replica_id(id).value_or(replica_id{}));
    };
    std::vector<accepted_loss> out;
    for (const auto& [name, text] : access_texts_in(state, accepted_losses_field)) {
        if (!is_about_last_restore(state, text) ||
            std::ranges::none_of(values_in_lines(text, "at"), is_own))
            continue;
        out.push_back({{true, values_in_lines(text, "device"), values_in_lines(text, "gone")}});
        for (const std::string& id : values_in_lines(text, "at"))
            out.back().ids.push_back(parse_replica_id(id).value_or(replica_id{}));
        for (const std::string& made : values_in_lines(text, "made"))
            std::from_chars(made.data(), made.data() + made.size(), out.back().made_ms);
    }
    return out;
}

std::uint64_t accepted_loss_ms(const std::vector<accepted_loss>& all, std::string_view device) {
    auto names_it = [&](std::string_view entry) {
        return entry.ends_with('*') ? device.starts_with(entry.substr(0, entry.size() - 1))
                                    : device == entry;
    };
    std::uint64_t out = 0;
    for (const accepted_loss& one : all) {
        if (one.scope.devices.empty() || std::ranges::any_of(one.scope.devices, names_it))
            out = std::max(out, one.made_ms);
    }
    return out;
}

std::vector<catalogue_write> writes_of_accepted_loss(const keyspace& state,
                                                     const accepted_loss& what) {
    const std::string field(accepted_losses_field);
    std::vector<catalogue_write> out;
    for (const auto& [name, text] : access_texts_in(state, field)) {
        if (!is_about_last_restore(state, text)) out.push_back({{field, name}, std::nullopt});
    }
    std::string text = "restored " + std::to_string(last_restore_ms(state)) + "\n";
    for (const std::string& one : what.scope.devices) text += "device " + one + "\n";
    for (const std::string& one : what.scope.gone) text += "gone " + one + "\n";
    const std::string name = to_hex(static_cast<std::uint64_t>(hash_of(as_bytes(text))));
    text += "made " + std::to_string(what.made_ms) + "\n";
    for (replica_id id : what.ids) text += "at " + to_string(id) + "\n";
    out.push_back({{field, name}, value(text)});
    return out;
}

} // namespace weft
