#include "recovery/archive/verification_notes.hpp"

#include "base/ids.hpp"
#include "base/whole_characters.hpp"
#include "clock/system_time.hpp"
#include "recovery/archive/area_objects.hpp"
#include "recovery/archive/verify_archive.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "recovery/scratch_blocks.hpp"

namespace weft {
namespace {

constexpr std::string_view verified_prefix = "verified/";
constexpr std::size_t damage_bytes_max = 1'000;

// The first problem; empty if there is none.
result<std::string> find_damage(object_store& whole) {
    system_time time;
    auto all = verify_archive(whole, time, "", {}, scratch_blocks("", std::nullopt).pages());
    if (!all && is_transient(all.error())) return fail(all.error());
    if (!all) return all.error().detail;
    for (const verified_moment& one : *all) {
        if (!one.problem) continue;
        if (is_transient(*one.problem)) return fail(*one.problem);
        return in_area(one.area, {one.problem->code, one.name + ": " + one.problem->detail}).detail;
    }
    return std::string();
}

} // namespace

result<verification_note> newest_verification(object_store& whole) {
    auto all = whole.list(verified_prefix);
    if (!all) return fail(all.error());
    if (all->empty()) return verification_note();
    const stored_object& newest = all->back();
    auto text = newest.size_bytes == 0 ? bytes() : whole.get(newest.name, 0, damage_bytes_max);
    if (!text && is_transient(text.error())) return fail(text.error());
    return verification_note{parse_hex(newest.name.substr(verified_prefix.size())).value_or(0),
                             text ? std::string(as_text(*text)) : text.error().detail};
}

result<verification_note> verify_and_note(object_store& whole, std::uint64_t now_ms) {
    auto damage = find_damage(whole);
    // Another member may have merged or expired objects while they were read.
    if (damage && !damage->empty()) damage = find_damage(whole);
    auto older = damage ? whole.list(verified_prefix) : fail(damage.error());
    if (!older) return fail(older.error());
    verification_note out{now_ms, std::string(whole_characters(*damage, damage_bytes_max))};
    const std::string name = std::string(verified_prefix) + to_hex(now_ms);
    if (auto put = whole.put(name, as_bytes(out.damage)); !put) return fail(put.error());
    for (const stored_object& one : *older) {
        if (one.name != name) (void)whole.remove(one.name); // only the newest one counts
    }
    return out;
}

} // namespace weft
