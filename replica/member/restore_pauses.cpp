#include "replica/member/restore_pauses.hpp"

#include "base/reserved_key.hpp"
#include "replica/areas/area_set.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/device_pause.hpp"
#include "replica/state/token_pause.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

using access_writes = std::vector<catalogue_write>;

result<dot> write_access(driver& member, const access_writes& writes) {
    return member.with_core([&](core& c) -> result<dot> {
        auto made = c.data.changes.make(member.wall_ms(), [&]() -> result<void> {
            for (const catalogue_write& one : writes) {
                if (auto done = c.data.changes.write_reserved(access_key, one); !done) return done;
            }
            return {};
        });
        if (!made)
            return fail(made.error().code, "the restore cannot be noted: " + made.error().detail);
        c.data.history.seal();
        c.data.durability.ask_for_sync();
        return c.data.history.last_operation();
    });
}

// The file goes once its content is durable in the common area.
result<void> take_pause(area_set& areas, std::string_view file, std::string_view field,
                        access_writes beside) {
    auto text = read_file(areas.member().files(), file);
    if (!text) return text.error().code == errc::not_found ? result<void>() : fail(text.error());
    beside.push_back(write_of_pause(field, as_text(*text)));
    auto written = write_access(areas.member(), beside);
    if (!written) return fail(written.error());
    auto is_durable = [&areas, last = *written] {
        return areas.member().with_core(
            [&](core& c) { return c.data.durability.durable().covers(last); });
    };
    areas.wait({is_durable, instant::never(), [&areas, file](bool durable) {
                    if (durable && areas.member().files().remove(file))
                        (void)areas.member().files().sync_directory();
                }});
    return {};
}

// The backup does not know a member that joined later. Such a member has the tokens, and no pause.
bool has_state_of_untouched(core& common, std::string_view pause) {
    const object* pauses =
        common.state().find(std::array{access_key, paused_tokens_field}, {type_kind::map});
    return pauses != nullptr &&
           std::any_of(
               common.links.sessions.begin(), common.links.sessions.end(), [&](const auto& e) {
                   const session& s = e.second;
                   if (!s.caught_up) return false;
                   bool had_a_pause = false;
                   pauses->for_each_dot([&](dot one) {
                       had_a_pause = had_a_pause || s.greeting.their_start.covers(one);
                   });
                   return (!had_a_pause && s.greeting.their_start.covers(tokens_of_pause(pause))) ||
                          is_untouched(pause, s.name,
                                       [&](replica_id id) { return id == s.their_id; });
               });
}

// With that state, this member knows as many revocations as one that was never restored.
void end_with_state_of_untouched(area_set& areas, const std::string& name,
                                 const std::string& pause) {
    auto is_over = [&areas, name, pause] {
        return areas.member().with_core([&](core& c) {
            return has_state_of_untouched(c, pause) ||
                   !access_texts_in(c.state(), paused_tokens_field).contains(name);
        });
    };
    auto end = [&areas, name, pause](bool is_running) {
        if (is_running &&
            areas.member().with_core([&](core& c) { return has_state_of_untouched(c, pause); }))
            (void)write_access(areas.member(), // after an error, an operator has to end the pause
                               {{{std::string(paused_tokens_field), name}, std::nullopt}});
    };
    areas.wait({is_over, instant::never(), end});
}

} // namespace

result<void> take_device_pause(area_set& areas) {
    return take_pause(areas, device_pause_file, paused_devices_field,
                      {write_of_restore(areas.member().wall_ms())});
}

result<void> take_token_pause(area_set& areas) {
    if (auto taken = take_pause(areas, token_pause_file, paused_tokens_field, {}); !taken)
        return taken;
    const auto pauses = areas.member().with_core(
        [](core& c) { return access_texts_in(c.state(), paused_tokens_field); });
    for (const auto& [name, pause] : pauses) {
        if (pause.find(line_of_replacement) != pause.npos)
            end_with_state_of_untouched(areas, name, pause);
    }
    if (!pauses.empty()) {
        areas.member().environment().events.on(
            {severity::warning, "token.paused",
             "a restore has paused the access tokens that it brought back. Revoke those that were "
             "revoked after the backup, and run 'weft token resume'"});
    }
    return {};
}

} // namespace weft
