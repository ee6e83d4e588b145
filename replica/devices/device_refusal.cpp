#include "replica/devices/device_refusal.hpp"

#include "replica/core.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

struct refusal_form {
    std::string_view name;
    errc code;
    std::string_view first_words;
};
// In the order of the enumerators. Applications erase their data on `forbidden`, so a pause has another code.
constexpr std::array<refusal_form, 8> refusal_forms{{
    {"none", errc::forbidden, ""},
    {"revoked", errc::forbidden, "this device was revoked"},
    {"paused", errc::unauthenticated, "the member was restored from a backup"},
    {"expired", errc::forbidden, "the time of this device is over"},
    {"shut_out", errc::forbidden, "this device is shut out"},
    {"unknown", errc::unauthenticated, "the invitation is not known here"},
    {"other", errc::forbidden, ""},
    {"twice", errc::locked, "another copy of this device is running"},
}};

device_wait wait_for_refusal(const error& heard) {
    for (std::uint8_t at = 0; const refusal_form& one : refusal_forms) {
        const device_refusal why{at++};
        if (!one.first_words.empty() &&
            heard.detail.starts_with("the peer closed: " + std::string(one.first_words)))
            return {"", {one.code, heard.detail}, why};
    }
    return {"", heard, device_refusal::other};
}

} // namespace

std::string_view to_string(device_recovery how_far) {
    constexpr std::array<std::string_view, 5> names{"none", "unheard", "catching_up", "waits",
                                                    "healed"};
    return names.at(static_cast<std::size_t>(how_far));
}

std::string_view to_string(device_refusal why) {
    return refusal_forms.at(static_cast<std::size_t>(why)).name;
}

error notice_of(device_refusal why, std::string_view more) {
    const refusal_form& form = refusal_forms.at(static_cast<std::size_t>(why));
    return {form.code, std::string(form.first_words).append(more)};
}

// Where members differ, the earlier enumerator counts.
std::optional<device_wait> refusal_by_members(const core& common) {
    std::optional<device_wait> out;
    for (const auto& [id, s] : common.links.sessions) {
        if (s.open) return out;
    }
    for (const peer_entry& p : common.links.peers) {
        if (!p.last_error ||
            (p.last_error->code != errc::forbidden && p.last_error->code != errc::unauthenticated &&
             p.last_error->code != errc::locked))
            continue;
        device_wait one = wait_for_refusal(*p.last_error);
        if (!out || one.refusal < out->refusal) out = std::move(one);
    }
    return out;
}

} // namespace weft
