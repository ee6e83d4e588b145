#include "server/http/object_pages.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "crdt/sequence/sequence_target.hpp"
#include "json/exported_object.hpp"
#include "json/values.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;

void describe_items(json::object& out, const object& there, type_id type) {
    const sequence& all = there.as<sequence_store>().items();
    out["items"] = shown_items(all);
    if (type.kind != type_kind::text) return;
    if (const auto starts = text_part_starts(all); !starts.empty())
        out["part_starts"] = json::array(starts.begin(), starts.end());
}

void describe_bound(json::object& out, const object& there, const own_rights& rights) {
    const auto& chosen = *there.as<bounded_store>().chosen();
    out[chosen.spec.at_most ? "at_most" : "at_least"] = chosen.spec.bound;
    out["rights"] = chosen.rights_of(rights.spendable());
    if (std::uint64_t unclaimed = chosen.rights_of(rights.unclaimed()); unclaimed > 0)
        out["unclaimed_rights"] = unclaimed;
}

std::optional<json::object> list_object(const state_view& state, const keyspace& holder,
                                        std::string_view key, type_id type, const object& there,
                                        listed_as how) {
    json::object out{{"key", key}, {"type", to_string(type)}};
    const map_store& all = holder.root_of(key);
    constexpr std::size_t most = limits::http_answer_bytes_max;
    if (text_bytes(all, {key, type}, most) +
            (how == listed_as::exported ? parts_bytes(there, most) : 0) >
        most) {
        out["error"] = json_of(too_large(key, type, there)).at("error");
        return out;
    }
    if (how == listed_as::exported) {
        auto known = state.conflicts.check_decidable(state.objects, key);
        if (known) return exported(all, there, type, key, state.conflicts);
        out["error"] = json_of(known.error()).at("error");
        return out;
    }
    auto content = json_of(all, there, type, {key}, state.conflicts);
    if (!content) return std::nullopt;
    out["value"] = std::move(*content);
    if (type.kind == type_kind::map) add_creation(out, holder, key);
    add_expiry(out, all, key, type);
    if (type.kind == type_kind::bounded_counter) describe_bound(out, there, state.rights);
    if (auto names = object_names(all, there, type, {&key, 1}, state.conflicts))
        out["objects"] = std::move(*names);
    return out;
}

bool holds_bounded_counter(const keyspace& state, std::string_view key) {
    const object* there = state.resident().find({key, {type_kind::bounded_counter}});
    return there != nullptr && there->live();
}

error too_large(std::string_view key, type_id type, const object& there) {
    std::size_t parts = 1;
    if (const auto* map = std::get_if<map_store>(&there.data())) {
        parts = map->live_children();
    } else if (const auto* set = std::get_if<add_wins_store<value>>(&there.data())) {
        parts = set->size();
    } else if (const auto* marks = std::get_if<remove_wins_elements>(&there.data())) {
        parts = marks->present();
    }
    return {errc::over_limit, "the " + to_string(type) + " '" + std::string(key) + "'" +
                                  (parts > 1 ? ", of " + std::to_string(parts) + " parts," : "") +
                                  " is more than " + std::to_string(limits::http_answer_bytes_max) +
                                  " bytes as JSON, and no answer holds more: read it through the "
                                  "library, or spread it over several keys"};
}

std::optional<std::string> walk_objects(const state_view& state, std::string_view prefix,
                                        std::string_view after,
                                        const std::function<bool(const key_cursor& at)>& visit) {
    std::optional<std::string> last;
    for (auto at = key_cursor::with_prefix(state.objects, prefix, after); at; ++at) {
        const std::string_view key = at->key.name();
        if (!at->value.live() || is_reserved(key) || (!after.empty() && key <= after)) continue;
        if (last && key != *last) return last;
        if (!visit(at)) last = key;
    }
    return std::nullopt;
}

object_page list_objects(const state_view& state, std::string_view prefix, std::string_view after,
                         std::size_t most, listed_as how) {
    object_page out;
    std::size_t size = 0;
    out.next = walk_objects(state, prefix, after, [&](const key_cursor& at) {
        const std::string_view key = at->key.name();
        const type_id type = at->key.type();
        if (auto one = list_object(state, at.holder(), key, type, at->value, how))
            out.objects.push_back(std::move(*one));
        size += key.size() + text_bytes(at.around(), {key, type}, limits::http_page_bytes);
        if (how == listed_as::exported) size += parts_bytes(at->value, limits::http_page_bytes);
        return out.objects.size() < most && size < limits::http_page_bytes;
    });
    return out;
}

} // namespace weft
