#include "replica/devices/own_device.hpp"

#include "base/shell_word.hpp"
#include "replica/areas/area_summary.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view fresh_invitation_file = "device.weft.new";

} // namespace

error own_device::forbidden(std::string_view area, std::string_view verb) const {
    std::string name(area);
    if (area.empty()) {
        const device_grants& grants = invitation_.settings.grants;
        const std::vector<std::string>& some = grants.write.empty() ? grants.read : grants.write;
        return {errc::forbidden,
                "a device does not hold the common area: name one of its areas" +
                    (some.empty() ? "" : ", such as --area " + word_for_shell(some.front()))};
    }
    return {errc::forbidden, "the device '" + invitation_.name + "' may not " + std::string(verb) +
                                 " area '" + name + "'. At a member, 'weft device set " +
                                 word_for_shell(invitation_.name) + " --add-" + std::string(verb) +
                                 " " + word_for_shell(name) + "' allows it"};
}

result<void> own_device::check_read(std::string_view area) const {
    std::lock_guard hold(mutex_);
    return invitation_.settings.grants.may_read(area) ? result<void>()
                                                      : fail(forbidden(area, "read"));
}

result<void> own_device::check_write(std::string_view area) const {
    std::lock_guard hold(mutex_);
    return invitation_.settings.grants.may_write(area) ? result<void>()
                                                       : fail(forbidden(area, "write"));
}

std::vector<std::string> own_device::named_areas() const {
    std::lock_guard hold(mutex_);
    std::vector<std::string> out;
    for (const auto* list : {&invitation_.settings.grants.read, &invitation_.settings.grants.write})
        std::ranges::copy_if(*list, std::back_inserter(out),
                             [](const std::string& entry) { return !entry.ends_with('*'); });
    return out;
}

own_device_status own_device::status() const {
    std::lock_guard hold(mutex_);
    own_device_status out{invitation_.settings};
    for (const auto& [link, member, terms] : terms_) {
        for (const device_wait& one : terms.waits) {
            if (std::ranges::count(out.waits, one.area, &device_wait::area) == 0)
                out.waits.push_back(one);
        }
    }
    return out;
}

std::optional<heal_offer> own_device::offer_to_heal(const std::string& area) const {
    std::lock_guard hold(mutex_);
    std::optional<heal_offer> out;
    for (const auto& [link, member, terms] : terms_) {
        auto wait = std::ranges::find(terms.waits, area, &device_wait::area);
        if (wait == terms.waits.end() || !is_wait_for_lost_changes(wait->why) ||
            !terms.accepted_loss_ms)
            continue;
        if (!out || *terms.accepted_loss_ms > out->accepted_loss_ms)
            out = {member, *terms.accepted_loss_ms, wait->why.code == errc::outdated};
    }
    return out;
}

std::uint64_t own_device::accepted_loss_ms() const {
    std::lock_guard hold(mutex_);
    std::uint64_t out = 0;
    for (const heard_terms& one : terms_)
        out = std::max(out, one.terms.accepted_loss_ms.value_or(0));
    return out;
}

bool own_device::lets_heal(const std::string& member) const {
    std::lock_guard hold(mutex_);
    auto found = std::ranges::find(terms_, member, &heard_terms::member);
    return found != terms_.end() && found->terms.accepted_loss_ms;
}

bool own_device::take(session_id link, const std::string& member, const device_terms& terms) {
    std::lock_guard hold(mutex_);
    std::erase_if(terms_, [link](const auto& e) { return e.link == link; });
    terms_.push_back({link, member, terms});
    return follow_newest();
}

bool own_device::forget(const std::vector<session_id>& links) {
    std::lock_guard hold(mutex_);
    std::erase_if(terms_, [&](const auto& e) { return std::ranges::count(links, e.link) > 0; });
    return !terms_.empty() && follow_newest();
}

bool own_device::follow_newest() {
    device_settings told = read_settings(terms_.back().terms.settings);
    const bool notes = terms_.back().terms.settings.ends_with(copy_notes_line);
    const bool notes_otherwise = std::exchange(invitation_.notes_copies, notes) != notes;
    return std::exchange(invitation_.settings, told) != told || notes_otherwise;
}

bool own_device::notes_copies_in(std::string_view area) const {
    std::lock_guard hold(mutex_);
    return invitation_.notes_copies && invitation_.settings.grants.may_write(area);
}

result<void> own_device::store(disk& files) const {
    std::unique_lock hold(mutex_);
    invitation now = invitation_;
    hold.unlock();
    if (auto there = stored_invitation(files); there && *there == now) return {};
    return replace_file(files, invitation_file, fresh_invitation_file,
                        as_bytes(text_of_invitation(now) + "\n"), file_sync::durable);
}

result<std::optional<invitation>> stored_invitation(disk& files) {
    auto content = read_file(files, invitation_file);
    if (!content && content.error().code == errc::not_found) return std::nullopt;
    if (!content) return fail(content.error());
    auto read = read_invitation(as_text(*content));
    if (read) return std::move(*read);
    return fail(errc::log_damaged, files.place() + "/" + std::string(invitation_file) +
                                       " is damaged: start the device with its --invitation again");
}

} // namespace weft
