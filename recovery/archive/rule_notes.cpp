#include "recovery/archive/rule_notes.hpp"

#include "base/codec.hpp"
#include "base/ids.hpp"
#include "base/limits.hpp"
#include "recovery/disk/envelope.hpp"

#include <algorithm>
#include <charconv>
#include <optional>

namespace weft {
namespace {

constexpr std::string_view rule_notes_prefix = "rules/";
constexpr std::string_view rule_note_magic = "weft-ru\n";
constexpr std::uint32_t rule_note_format = 1;
constexpr std::size_t hex_number_size = 16;

struct listed_rule_note {
    std::uint64_t from_ms = 0;
    std::uint64_t version = 0;

    [[nodiscard]] std::string name() const {
        return std::string(rule_notes_prefix) + to_hex(from_ms) + '-' + to_hex(version);
    }
};

std::optional<listed_rule_note> parse_rule_note_name(std::string_view name) {
    listed_rule_note out;
    if (name.size() != out.name().size()) return std::nullopt;
    const std::string_view time = name.substr(rule_notes_prefix.size(), hex_number_size);
    const std::string_view version = name.substr(name.size() - hex_number_size);
    (void)std::from_chars(time.data(), time.data() + time.size(), out.from_ms, 16);
    (void)std::from_chars(version.data(), version.data() + version.size(), out.version, 16);
    return out.name() == name ? std::optional(out) : std::nullopt;
}

result<listed_rule_note> newest_rule_note(object_store& whole, std::uint64_t wall_ms) {
    auto all = whole.list(rule_notes_prefix);
    if (!all) return fail(all.error());
    listed_rule_note out;
    for (const stored_object& one : *all) {
        const auto found = parse_rule_note_name(one.name);
        if (found && found->from_ms <= wall_ms && found->from_ms >= out.from_ms) out = *found;
    }
    return out;
}

} // namespace

rule_note note_of(const rules& all) {
    rule_note out{all.version()};
    for (const rule& one : all.all()) out.rules.push_back(to_string(one));
    return out;
}

result<void> put_rule_note(object_store& whole, const rule_note& note, std::uint64_t now_ms) {
    auto newest = newest_rule_note(whole, UINT64_MAX);
    if (!newest) return fail(newest.error());
    if (newest->version == note.version) return {};
    byte_writer body;
    body.varint(note.rules.size());
    for (const std::string& one : note.rules) body.text(one);
    // It must be the newest one, also if the clock of another member is ahead.
    const listed_rule_note fresh{std::max(now_ms, newest->from_ms + 1), note.version};
    auto stored = whole.put(fresh.name(), wrap(rule_note_magic, rule_note_format, body.view()));
    return stored ? result<void>() : fail(stored.error());
}

// The name says that there were rules, so a damaged note must not stop a restore.
result<rule_note> rule_note_at(object_store& whole, std::uint64_t wall_ms) {
    auto found = newest_rule_note(whole, wall_ms);
    if (!found) return fail(found.error());
    rule_note out{found->version};
    if (out.version == 0) return out;
    const bytes content = whole.get(found->name(), 0, UINT32_MAX).value_or(bytes());
    const auto opened = unwrap(rule_note_magic, content);
    if (!opened || opened->version != rule_note_format) return out;
    byte_reader in(opened->body);
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.rules.emplace_back(in.text(limits::value_bytes_max));
    if (!in.good()) out.rules.clear();
    return out;
}

} // namespace weft
