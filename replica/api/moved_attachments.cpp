#include "replica/api/moved_attachments.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "replica/api/member_loop.hpp"
#include "replica/areas/driver_ties.hpp"
#include "replica/member/local_member.hpp"
#include "replica/state/attachment_marks.hpp"

#include <algorithm>

namespace weft {

result<std::vector<attachment_entry>> moved_attachments::of_key(const keyspace& state,
                                                                std::string_view key) const {
    std::set<std::string> hashes;
    if (has_attachment_table(state)) add_referenced_hashes(state, key, hashes);
    std::vector<attachment_entry> out;
    for (const std::string& sha256 : hashes) {
        if (auto tried = outcomes_.find(sha256); tried != outcomes_.end() && !tried->second)
            return fail(tried->second.error());
        auto entry = find_attachment_entry(state, sha256, collected_entries::included);
        if (entry && entry->collected_ms) // only this area could get it back
            return fail(errc::not_here_yet,
                        shown_attachment(from_.area_name(), *entry) +
                            " was collected: 'weft attachments collect' with this --area fetches "
                            "it from the archive. Or attach it again, or remove its reference");
        if (entry) out.push_back(std::move(*entry));
    }
    return out;
}

result<void> moved_attachments::list(const attachment_entry& file, const std::string& key,
                                     const std::string& new_key) {
    if (!outcomes_.contains(file.sha256)) uncopied_.emplace(file.sha256, file);
    // The listed keys decide which access tokens reach the file, and a copied reference gives no such right.
    const bool was_attached = std::ranges::count(file.keys, key) > 0;
    core& open = driver_of(to_).unlocked_core();
    result<void> done;
    if (!was_attached)
        done = open.data.changes.write_reserved(
            attachments_key, {{file.sha256, std::string(copied_keys_field), new_key}, value(true)});
    for (const catalogue_write& one :
         writes_of_attaching(file, to_.name(), was_attached ? new_key : "")) {
        if (done) done = open.data.changes.write_reserved(attachments_key, one);
    }
    return done;
}

void moved_attachments::copy() {
    for (const auto& [sha256, file] : std::exchange(uncopied_, {})) {
        WEFT_CHECK(!outcomes_.contains(sha256));
        outcomes_.emplace(sha256, copy(file));
    }
}

result<void> moved_attachments::copy(const attachment_entry& file) {
    std::shared_ptr<driver> member = common_driver_of(driver_of(from_));
    if (!member) return fail(errc::closed, "the replica is closed");
    const std::string& area = from_.area_name();
    auto done = on_loop_of<void>(*member, [&](area_set& all) -> result<void> {
        pin_ = local_member_of(all).attachments().pin();
        if (local_member_of(all).attachments().status_of(area, file).is_here)
            return local_member_of(all).attachments().store().check_room(file.size);
        return fail(errc::not_here_yet, shown_attachment(area, file) +
                                            " is not here yet: move the key when it has "
                                            "come. 'weft attachment get' fetches it");
    });
    if (!done || dry_run_) return done;
    const bool is_on_loop = member->run().in_loop_thread();
    auto whole = std::make_shared<sha256_hasher>();
    for (std::size_t i = 0; done && i < file.parts.size(); ++i) {
        auto begin = [&](const auto& self, const auto& answer) {
            attachment_keeper& keeper = local_member_of(*self).attachments();
            keeper.store().copy(file.part(area, i), to_.area_name(), keeper.new_draft_tag(), whole,
                                is_on_loop, answer);
        };
        if (is_on_loop) {
            begin(member, [&](const result<void>& copied) { done = copied; });
        } else {
            done = waited_for<result<void>>(
                [&](auto answer) { member->post_while_open<void>(std::move(answer), begin); });
        }
    }
    // Readers trust the parts that a member lists, and a device may have listed these.
    if (!done || to_hex(whole->finish()) == file.sha256) return done;
    return fail(errc::bad_message, "the parts of " + shown_attachment(area, file) +
                                       " do not have its hash: attach the file again at a member");
}

} // namespace weft
