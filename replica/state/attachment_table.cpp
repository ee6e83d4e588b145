#include "replica/state/attachment_table.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"
#include "replica/state/object_path.hpp"
#include "replica/types/attachment.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

constexpr std::string_view attachment_parts_field = "parts";
constexpr std::string_view attached_by_field = "by";
constexpr std::string_view attached_keys_field = "keys";
constexpr std::string_view kept_by_field = "kept";
constexpr std::string_view unused_field = "unused";
constexpr std::string_view collected_field = "collected";

value note_about(byte_view parts) { return static_cast<std::int64_t>(hash_of(as_text(parts))); }

const map_store* attachment_table_in(const keyspace& state) {
    const object* all = state.find({&attachments_key, 1}, {type_kind::map});
    return all == nullptr ? nullptr : &all->as<map_store>();
}

std::optional<byte_view> stored_parts(const object* entry) {
    if (entry == nullptr) return std::nullopt;
    return newest_bytes_in(
        entry->as<map_store>().find({attachment_parts_field, {type_kind::lww_register}}));
}

// `entry` must have parts.
std::uint64_t attachings_of(const object& entry) {
    std::uint64_t out = 0;
    for (const auto& one :
         *entry.as<map_store>().find({attachment_parts_field, {type_kind::lww_register}})->writes())
        out += hash_of(to_string(one.at));
    return out;
}

// The time in `unused` or `collected`, unless that is void.
std::optional<std::uint64_t> marked_ms(const object& entry, std::string_view field) {
    auto mark = newest_bytes_in(entry.as<map_store>().find({field, {type_kind::lww_register}}));
    if (!mark) return std::nullopt;
    byte_reader in(*mark);
    bool holds = in.u64() == attachings_of(entry);
    std::uint64_t ms = in.varint();
    return holds && in.good() ? std::optional(ms) : std::nullopt;
}

catalogue_write write_of_mark(const attachment_entry& entry, std::string_view field,
                              std::uint64_t ms) {
    byte_writer mark;
    mark.u64(entry.attachings);
    mark.varint(ms);
    return {{entry.sha256, std::string(field)}, value::of_bytes(mark.view())};
}

// Nothing for an entry that is collected, too.
std::optional<byte_view> current_parts(const object* entry) {
    auto out = stored_parts(entry);
    return out && marked_ms(*entry, collected_field) ? std::nullopt : out;
}

// The names in one map of an entry whose registers hold `content`.
std::vector<std::string> names_holding(const object& entry, std::string_view field,
                                       const value& content) {
    std::vector<std::string> out;
    const object* all = entry.as<map_store>().find({field, {type_kind::map}});
    if (all == nullptr) return out;
    for (const auto& one : all->as<map_store>().children()) {
        const auto* newest = one.value.writes() == nullptr ? nullptr : latest(*one.value.writes());
        if (newest != nullptr && newest->payload.content == content)
            out.emplace_back(one.key.name());
    }
    return out;
}

std::optional<attachment_entry> read_attachment_entry(std::string_view sha256, const object* entry,
                                                      collected_entries which) {
    auto parts = which == collected_entries::included ? stored_parts(entry) : current_parts(entry);
    auto out = decode_parts(sha256, parts);
    if (!out) return out;
    out->attached_by = names_holding(*entry, attached_by_field, true);
    out->keys = names_holding(*entry, attached_keys_field, true);
    out->kept_by = names_holding(*entry, kept_by_field, note_about(*parts));
    out->attachings = attachings_of(*entry);
    out->unused_ms = marked_ms(*entry, unused_field);
    out->collected_ms = marked_ms(*entry, collected_field);
    return out;
}

const object* stored_entry(const keyspace& state, std::string_view sha256) {
    const map_store* all = attachment_table_in(state);
    return all == nullptr ? nullptr : all->find({sha256, {type_kind::map}});
}

bool writes_parts(const operation& op) {
    return op.what == action::write && op.path.size() == 3 && op.path[0] == attachments_key &&
           op.path[2] == attachment_parts_field;
}

// Gets the hash of a reference, and the text from the beginning of that reference on.
using reference_visitor = std::function<void(std::string_view sha256, std::string_view text)>;

void find_references_in(std::string_view text, const reference_visitor& visit) {
    for (std::size_t at = 0; (at = text.find(attachment_reference_prefix, at)) != text.npos;) {
        std::string_view rest = text.substr(at);
        at += attachment_reference_prefix.size();
        if (auto hash = text.substr(at, 2 * sizeof(sha256_digest)); is_sha256_hex(hash))
            visit(hash, rest);
    }
}

void find_references_in(const value& content, const reference_visitor& visit) {
    if (auto text = content.as_text()) find_references_in(*text, visit);
    if (auto text = content.as_json()) find_references_in(*text, visit);
    if (auto data = content.as_binary()) find_references_in(as_text(*data), visit);
}

void find_references_in(const child_entry& child, const reference_visitor& visit) {
    const object& here = child.value.unhidden();
    find_references_in(child.key.name(), visit);
    if (const auto* writes = here.writes()) {
        for (const auto& one : *writes) find_references_in(one.payload.content, visit);
    } else if (const auto* map = std::get_if<map_store>(&here.data())) {
        for (const child_entry& one : map->children()) find_references_in(one, visit);
    } else if (is_set(child.key.type().kind)) {
        for_each_set_element(
            &here, [&](const value& one, const auto&) { find_references_in(one, visit); });
    } else if (const auto* all = std::get_if<sequence_store>(&here.data())) {
        std::string text;
        all->items().for_each_shown(0, [&](item_id, std::string_view character, const value* one) {
            text += character;
            if (one != nullptr) find_references_in(*one, visit);
            return true;
        });
        find_references_in(std::string_view(text), visit);
    }
}

void find_references_under(const keyspace& state, std::string_view key,
                           const reference_visitor& visit) {
    const auto& all = state.root_of(key).children();
    for (auto at = all.lower_bound(child_ref{key, before_all_types});
         at != all.end() && at->key.name() == key; ++at)
        find_references_in(*at, visit);
}

} // namespace

bytes encode_parts(const attachment_entry& entry) {
    byte_writer out;
    out.varint(entry.size);
    for (const sha256_digest& one : entry.parts) out.raw(one);
    return out.take();
}

std::optional<attachment_entry> decode_parts(std::string_view sha256,
                                             std::optional<byte_view> content) {
    if (!content || !is_sha256_hex(sha256)) return std::nullopt;
    byte_reader in(*content);
    attachment_entry out{std::string(sha256), in.varint()};
    if (!in.good() || out.size > limits::attachment_bytes_max) return std::nullopt;
    out.parts.resize((out.size + limits::attachment_part_bytes - 1) /
                     limits::attachment_part_bytes);
    if (in.left() != out.parts.size() * sizeof(sha256_digest)) return std::nullopt;
    for (sha256_digest& one : out.parts) std::ranges::copy(in.raw(one.size()), one.begin());
    if (out.parts.size() == 1 && to_hex(out.parts.front()) != sha256) return std::nullopt;
    if (out.parts.empty() && sha256_hex("") != sha256) return std::nullopt;
    return out;
}

std::string shown_attachment(const std::string& area, const attachment_entry& entry) {
    constexpr std::size_t digits_shown = 12;
    return "the attachment" + (entry.keys.empty() ? "" : " of '" + entry.keys.front() + "'") +
           (area.empty() ? "" : " in area '" + area + "'") + " (" +
           entry.sha256.substr(0, digits_shown) + ")";
}

part_id attachment_entry::part(const std::string& area, std::size_t index) const {
    std::uint64_t left = size - std::uint64_t{index} * limits::attachment_part_bytes;
    return {
        area, parts.at(index),
        static_cast<std::uint32_t>(std::min<std::uint64_t>(left, limits::attachment_part_bytes))};
}

std::optional<attachment_entry>
find_attachment_entry(const keyspace& state, std::string_view sha256, collected_entries which) {
    return read_attachment_entry(sha256, stored_entry(state, sha256), which);
}

void for_each_attachment_entry(const keyspace& state, std::string_view after,
                               const std::function<bool(attachment_entry)>& visit,
                               collected_entries which) {
    const map_store* table = attachment_table_in(state);
    if (table == nullptr) return;
    const auto& all = table->children();
    for (auto at = all.lower_bound(child_ref{after, before_all_types}); at != all.end(); ++at) {
        if (at->key.name() == after || at->key.type().kind != type_kind::map) continue;
        auto entry = read_attachment_entry(at->key.name(), &at->value, which);
        if (entry && !visit(std::move(*entry))) return;
    }
}

bool has_attachment_table(const keyspace& state) { return attachment_table_in(state) != nullptr; }

std::vector<catalogue_write> writes_of_attaching(const attachment_entry& entry,
                                                 const std::string& member,
                                                 const std::string& key) {
    std::vector<catalogue_write> out{write_of_parts(entry)};
    if (!key.empty())
        out.push_back({{entry.sha256, std::string(attached_keys_field), key}, value(true)});
    if (!member.empty())
        out.push_back({{entry.sha256, std::string(attached_by_field), member}, value(true)});
    return out;
}

catalogue_write write_of_note(const attachment_entry& entry, const std::string& member,
                              bool keeps) {
    catalogue_write out{{entry.sha256, std::string(kept_by_field), member}, {}};
    if (keeps) out.content = note_about(encode_parts(entry));
    return out;
}

catalogue_write write_of_unused(const attachment_entry& entry,
                                std::optional<std::uint64_t> since_ms) {
    catalogue_write out = write_of_mark(entry, unused_field, since_ms.value_or(0));
    if (!since_ms) out.content.reset();
    return out;
}

catalogue_write write_of_collected(const attachment_entry& entry, std::uint64_t now_ms) {
    return write_of_mark(entry, collected_field, now_ms);
}

catalogue_write write_of_parts(const attachment_entry& entry) {
    return {{entry.sha256, std::string(attachment_parts_field)},
            value::of_bytes(encode_parts(entry))};
}

std::vector<catalogue_write> writes_of_forgetting(const keyspace& state,
                                                  const std::string& sha256) {
    std::vector<catalogue_write> out;
    const object* entry = stored_entry(state, sha256);
    if (entry == nullptr) return out;
    for (const child_entry& field : entry->as<map_store>().children()) {
        const std::string name(field.key.name());
        const auto* names = std::get_if<map_store>(&field.value.data());
        if (names == nullptr) {
            out.push_back({{sha256, name}, {}});
            continue;
        }
        for (const child_entry& one : names->children())
            out.push_back({{sha256, name, std::string(one.key.name())}, {}});
    }
    return out;
}

bool covers_note(const version_vector& seen, const keyspace& state, std::string_view sha256,
                 std::string_view member) {
    const object* note = state.find(std::array{attachments_key, sha256, kept_by_field, member},
                                    {type_kind::lww_register});
    return note != nullptr && note->writes() != nullptr &&
           std::ranges::any_of(*note->writes(),
                               [&](const auto& one) { return seen.covers(one.at); });
}

bool is_attachment_note(const operation& op) {
    return op.path.size() == 4 && op.path[0] == attachments_key && op.path[2] == kept_by_field;
}

std::optional<attachment_entry> entry_written_by(const operation& op) {
    return writes_parts(op) ? decode_parts(op.path[1], op.argument.as_binary()) : std::nullopt;
}

bool is_attaching(const operation& op) {
    return writes_parts(op) || (op.what == action::write && op.path.size() == 4 &&
                                op.path[0] == attachments_key && !is_attachment_note(op));
}

bool is_attaching_of_device(const operation& op, std::string_view device, const keyspace& state) {
    if (writes_parts(op)) {
        auto stated = op.argument.as_binary();
        auto there = stored_parts(stored_entry(state, op.path[1]));
        return decode_parts(op.path[1], stated) && (!there || equal(*there, *stated));
    }
    if (op.what != action::write || op.path.size() != 4 || op.path[0] != attachments_key)
        return false;
    bool is_known = op.path[2] == attached_keys_field ||
                    (op.path[2] == attached_by_field && op.path[3] == device);
    return is_known && is_sha256_hex(op.path[1]) && op.argument == value(true) &&
           container_of(op.path[3]).kind == type_kind::map;
}

std::uint64_t newly_attached_bytes(const operation& op, const keyspace& state) {
    if (!writes_parts(op) || current_parts(stored_entry(state, op.path[1]))) return 0;
    auto entry = decode_parts(op.path[1], op.argument.as_binary());
    return entry ? entry->size : 0;
}

std::set<std::string> all_referenced_hashes(const keyspace& state) {
    std::set<std::string> out;
    // The parts of a key have its names and values as they are, and each text in one piece. So most packed
    // keys need not be decoded.
    auto has_none = [](byte_view parts) {
        return as_text(parts).find(attachment_reference_prefix) == std::string_view::npos;
    };
    std::string next;
    do {
        key_window some = state.window(next, has_none);
        for (; some.at != some.end; ++some.at) {
            if (is_reserved(some.at->key.name())) continue;
            find_references_in(
                *some.at, [&](std::string_view sha256, std::string_view) { out.emplace(sha256); });
        }
        next = std::move(some.next);
    } while (!next.empty());
    return out;
}

void add_referenced_hashes(const key_cursor& at, std::set<std::string>& into) {
    const std::string_view key = at->key.name();
    if (is_reserved(key)) return;
    for (auto one = at.place(); one != key_window::place() && one->key.name() == key; ++one)
        find_references_in(
            *one, [&](std::string_view sha256, std::string_view) { into.emplace(sha256); });
}

void add_referenced_hashes(const keyspace& state, std::string_view key,
                           std::set<std::string>& into) {
    find_references_under(state, key,
                          [&](std::string_view sha256, std::string_view) { into.emplace(sha256); });
}

void add_referenced_hashes(const value& content, std::set<std::string>& into) {
    find_references_in(content,
                       [&](std::string_view sha256, std::string_view) { into.emplace(sha256); });
}

void add_referenced_hashes(const child_entry& child, std::set<std::string>& into) {
    find_references_in(child,
                       [&](std::string_view sha256, std::string_view) { into.emplace(sha256); });
}

std::optional<attachment> reference_under(const keyspace& state, std::string_view key,
                                          std::string_view sha256) {
    constexpr std::string_view characters = "abcdefghijklmnopqrstuvwxyz0123456789:/.+-_";
    std::optional<attachment> out;
    find_references_under(state, key, [&](std::string_view hash, std::string_view text) {
        if (hash == sha256 && (!out || out->media_type.empty()))
            out = attachment::parse(text.substr(0, text.find_first_not_of(characters)))
                      .value_or(attachment{std::string(hash)});
    });
    return out;
}

object table_of_only(const object& table, const std::set<std::string>& hashes) {
    object out = table;
    out.as<map_store>().change_children([&](const child_key& which, object& entry) {
        if (!hashes.contains(std::string(which.name()))) entry = object(map_store());
    });
    return out;
}

std::optional<std::string> lost_reference(const value& lost, std::span<const value> kept) {
    std::optional<std::string> out;
    if (!lost.as_json().value_or("").starts_with('[')) return out;
    std::set<std::string_view> named;
    for (const value& one : kept)
        find_references_in(one,
                           [&](std::string_view hash, std::string_view) { named.insert(hash); });
    find_references_in(lost, [&](std::string_view hash, std::string_view text) {
        constexpr std::size_t text_bytes_max = 4'000;
        if (!named.insert(hash).second || (out && out->ends_with(" and more"))) return;
        if (out && out->size() > text_bytes_max) return (void)out->append(" and more");
        (out ? out->append(", ") : out.emplace()).append(text.substr(0, text.find('"')));
    });
    return out;
}

std::string why_reference_lost(std::span<const std::string_view> path,
                               const std::string& reference) {
    return shown(path) + " is one register, and a concurrent write has left out " + reference +
           ". Unless that was meant, add it again. To keep the files of all writers, store the "
           "field as a list";
}

} // namespace weft
