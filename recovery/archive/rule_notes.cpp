#include "recovery/archive/rule_notes.hpp"

#include "base/codec.hpp"
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "recovery/disk/envelope.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>

namespace weft {
namespace {

constexpr std::string_view rule_note_magic = "weft-ru\n";
constexpr std::uint32_t rule_note_format = 1;
constexpr std::size_t hex_number_size = 16;

using listed_note = rule_history::listed_note;

std::string folder_of_notes(const note_series& series) {
    return std::string(rule_notes_prefix) +
           (series.of == note_series::use::backups ? "backups/" : "archive/") +
           as_name(series.member, capitals::escaped) + '/';
}

std::string name_of_note(const listed_note& note) {
    return folder_of_notes(note.series) + to_hex(note.from_ms) + '-' + to_hex(note.revision) + '-' +
           to_hex(note.version);
}

std::optional<listed_note> parse_note_name(std::string_view name) {
    constexpr std::size_t before_member = rule_notes_prefix.size() + 8;
    constexpr std::size_t behind_member = 3 * (1 + hex_number_size);
    if (name.size() <= before_member + behind_member) return std::nullopt;
    listed_note out;
    if (name[rule_notes_prefix.size()] == 'a') out.series.of = note_series::use::archive;
    out.series.member =
        from_name(name.substr(before_member, name.size() - before_member - behind_member))
            .value_or("");
    const char* end = name.data() + name.size();
    (void)std::from_chars(end - behind_member + 1, end, out.from_ms, 16);
    (void)std::from_chars(end - 2 * hex_number_size - 1, end, out.revision, 16);
    (void)std::from_chars(end - hex_number_size, end, out.version, 16);
    return name_of_note(out) == name ? std::optional(std::move(out)) : std::nullopt;
}

// Oldest first.
result<std::vector<listed_note>> list_notes(object_store& whole, std::string_view prefix) {
    auto all = whole.list(prefix);
    if (!all) return fail(all.error());
    std::vector<listed_note> out;
    for (const stored_object& one : *all) {
        if (auto found = parse_note_name(one.name)) out.push_back(std::move(*found));
    }
    std::ranges::stable_sort(out, {}, &listed_note::from_ms);
    return out;
}

result<rule_note> decode_note(const listed_note& listed, byte_view content) {
    const auto opened = unwrap(rule_note_magic, content);
    if (!opened) return fail(errc::log_damaged, opened.error().detail);
    if (opened->version != rule_note_format)
        return fail(errc::incompatible, "it was written by a later release");
    rule_note out{listed.version};
    byte_reader in(opened->body);
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.rules.emplace_back(in.text(limits::value_bytes_max));
    const byte_view set = in.raw(in.varint());
    if (!in.good()) return fail(errc::log_damaged, in.problem());
    if (listed.revision > 0)
        out.stored = {listed.revision, listed.version, {set.begin(), set.end()}};
    return out;
}

// The name says that there were rules, so a damaged note must not stop a restore.
result<rule_note> read_note(object_store& whole, const listed_note& listed) {
    if (listed.version == 0) return rule_note();
    auto content = whole.get(name_of_note(listed), 0, UINT32_MAX);
    if (!content && (is_transient(content.error()) || content.error().code == errc::forbidden))
        return fail(content.error());
    return decode_note(listed, content.value_or(bytes())).value_or(rule_note{listed.version});
}

} // namespace

result<void> check_rule_note(std::string_view name, byte_view content) {
    const auto listed = parse_note_name(name);
    auto note = listed ? decode_note(*listed, content) : rule_note();
    return note ? result<void>() : fail(note.error());
}

rule_note note_of(const rules& all) {
    rule_note out{.version = all.version(), .stored = to_stored(all)};
    for (const rule& one : all.all()) out.rules.push_back(to_string(one));
    return out;
}

result<void> put_rule_note(object_store& whole, const note_series& series, const rule_note& note,
                           std::uint64_t now_ms, bool is_first) {
    auto all = list_notes(whole, folder_of_notes(series));
    if (!all) return fail(all.error());
    const listed_note newest = all->empty() ? listed_note() : all->back();
    if (newest.version == note.version && newest.revision == note.stored.revision) return {};
    listed_note fresh{series, now_ms, note.version, note.stored.revision};
    if (all->empty() && is_first) fresh.from_ms = 0;
    if (!all->empty()) // the clock may have been set back
        fresh.from_ms = std::max(now_ms, all->back().from_ms + 1);
    byte_writer body;
    body.varint(note.rules.size());
    for (const std::string& one : note.rules) body.text(one);
    body.text(as_text(note.stored.content));
    auto stored =
        whole.put(name_of_note(fresh), wrap(rule_note_magic, rule_note_format, body.view()));
    return stored ? result<void>() : fail(stored.error());
}

result<rule_history> rule_history::of(object_store& whole) {
    auto all = list_notes(whole, rule_notes_prefix);
    if (!all) return fail(all.error());
    rule_history out;
    out.notes_ = std::move(*all);
    return out;
}

void rule_history::add_backups(const std::vector<listed_backup>& all) {
    if (notes_.empty()) return;
    for (const auto& [name, what] : all)
        backups_.push_back({name, what.member, what.moment.wall_ms, what.made_ms});
}

listed_note rule_history::note_at(const note_series& series, std::uint64_t wall_ms) const {
    listed_note out;
    for (const listed_note& one : notes_) {
        if (one.series == series && one.from_ms <= wall_ms) out = one;
    }
    return out;
}

result<rule_note> rule_history::at(object_store& whole, const restored_moment& when) const {
    const std::uint64_t wall_ms = when.wall_ms;
    auto of_backup = [this](const dated_backup& one) {
        return note_at({note_series::use::backups, one.member}, one.made_ms);
    };
    const dated_backup* newest = nullptr;
    for (const dated_backup& one : backups_) {
        if (one.name == when.asked) return read_note(whole, of_backup(one));
        if ((one.moment_ms <= wall_ms || one.name == when.base) &&
            (newest == nullptr || one.made_ms > newest->made_ms))
            newest = &one;
    }
    listed_note found = newest != nullptr ? of_backup(*newest) : listed_note();
    for (const listed_note& one : notes_) {
        const bool holds = one.series.of == note_series::use::archive && one.from_ms <= wall_ms &&
                           note_at(one.series, wall_ms).from_ms == one.from_ms;
        auto weight = [](const listed_note& of) {
            return std::tuple(of.revision, of.version != 0, of.from_ms);
        };
        if (holds && weight(one) >= weight(found)) found = one;
    }
    return read_note(whole, found);
}

} // namespace weft
