#include "find/yjs_fields.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/state/object_content.hpp"

#include <array>

namespace weft {

std::string_view yjs_update_name(std::string_view field) {
    if (!field.starts_with(yjs_field_prefix)) return {};
    return field.substr(0, field.find('.', yjs_field_prefix.size()));
}

byte_view yjs_bytes_in(const value& content) {
    return content.as_binary().value_or(as_bytes(content.as_text().value_or("")));
}

bytes yjs_fields::joined() const {
    bytes out;
    for (byte_view one : parts) out.insert(out.end(), one.begin(), one.end());
    return out;
}

result<std::map<std::string_view, yjs_fields>> yjs_updates_at(const keyspace& state,
                                                              std::string_view key) {
    std::map<std::string_view, yjs_fields> out;
    const object* document = state.find({&key, 1}, {type_kind::map});
    if (document == nullptr) {
        std::vector<type_id> types = state.types_at({&key, 1});
        if (types.empty()) return out;
        return fail(errc::wrong_type, "'" + std::string(key) + "' holds a " +
                                          std::string(to_string(types.front())) +
                                          ", and no document of an editor");
    }
    for (const child_entry& field : document->as<map_store>().children()) {
        std::string_view name = yjs_update_name(field.key.name());
        const auto* newest = name.empty() || field.value.writes() == nullptr
                                 ? nullptr
                                 : latest(*field.value.writes());
        if (newest == nullptr) continue;
        yjs_fields& update = out.try_emplace(out.end(), name)->second;
        update.names.push_back(field.key.name());
        update.parts.push_back(yjs_bytes_in(newest->payload.content));
        update.written += static_cast<std::uint64_t>(newest->at.replica) + newest->at.counter;
        update.last_write = newest->at;
        update.stamp = newest->payload.at;
    }
    return out;
}

bool has_yjs_history(const keyspace& state, std::string_view key) {
    const std::array path{key, yjs_history_field};
    return !state.types_at(path).empty();
}

result<memory_claim> claim_yjs_memory(std::span<const byte_view> updates, yjs_work work) {
    constexpr std::size_t counted_bytes_min = 4U << 10U; // less is always a small claim
    const std::size_t item_bytes = work == yjs_work::store ? 280 : 800;
    const std::size_t copies = work == yjs_work::store ? 6 : 10;
    std::size_t size = 0;
    for (byte_view one : updates) size += one.size();
    if (size < counted_bytes_min) return memory_claim();
    std::size_t items = 0;
    for (byte_view one : updates) items += yjs::store::items_at_most(one);
    return claim_memory((copies * size) + (item_bytes * items), "the document");
}

result<memory_claim> claim_yjs_memory(const std::vector<bytes>& updates, yjs_work work) {
    return claim_yjs_memory(std::vector<byte_view>(updates.begin(), updates.end()), work);
}

yjs::store yjs_store_of(const std::vector<bytes>& updates) {
    yjs::store out;
    for (const bytes& one : updates) {
        if (auto parsed = yjs::store::parse(one)) out.add(std::move(*parsed));
    }
    return out;
}

result<std::string> read_yjs(const replica& area, std::string_view key, yjs_form form,
                             std::optional<std::string_view> root, yjs_hidden_edits hidden) {
    if (auto whole = area.check_synced(); !whole) return fail(whole.error());
    std::vector<bytes> updates;
    result<void> found = fail(errc::not_found, "nothing under '" + std::string(key) + "'");
    auto read = area.read([&](const keyspace& state) {
        if (is_reserved(key) || state.types_at({&key, 1}).empty()) return;
        auto all = yjs_updates_at(state, key);
        if (!all || all->empty()) {
            found =
                fail(all ? error{errc::wrong_type, "'" + std::string(key) +
                                                       "' holds a map that no editor has written"}
                         : all.error());
            return;
        }
        found = {};
        for (const auto& [name, one] : *all) updates.push_back(one.joined());
    });
    if (!read || !found) return fail(read ? found.error() : read.error());
    return yjs_content(updates, form, root, hidden);
}

} // namespace weft
