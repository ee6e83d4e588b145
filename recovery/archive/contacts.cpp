#include "recovery/archive/contacts.hpp"

#include "recovery/archive/repository_format.hpp"
#include "recovery/disk/envelope.hpp"
#include "recovery/disk/numbered_file.hpp"
#include "replica/areas/area_summary.hpp"
#include "replica/member/engine_port.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::string_view contacts_file = "contacts.weft";
constexpr std::string_view contacts_magic = "weft-ct\n";
constexpr std::uint32_t contacts_version = 1;
constexpr std::int64_t contact_poll_ms = 1'000;
constexpr std::int64_t contact_note_ms = 60'000; // while none begins or ends
constexpr std::ptrdiff_t ended_contacts_max = 4'096;

std::ptrdiff_t ended_among(const std::vector<contact>& all) {
    return std::ranges::count(all, false, &contact::lasts);
}

class contact_watch : public std::enable_shared_from_this<contact_watch> {
public:
    explicit contact_watch(const std::shared_ptr<engine_port>& member)
        : member_(member), all_(noted_contacts(member->files())) {}

    void begin(engine_port& member) {
        timer_ = member.run().make_timer([weak = weak_from_this()] {
            if (auto self = weak.lock()) self->poll();
        });
        timer_->set(member.now().after_ms(contact_poll_ms));
        member.before_close([weak = weak_from_this()](const std::function<void()>& over) {
            if (auto self = weak.lock()) self->end_all();
            over();
        });
        end_all(); // those of a process that was killed
    }

private:
    // Each contact holds the time at which the member was last heard.
    static std::map<std::string, contact> linked_now(engine_port& member) {
        std::map<std::string, contact> out;
        for (const peer_session& s : member.sessions()) {
            if (!s.caught_up || !s.is_partial) continue;
            auto silent_ms = static_cast<std::uint64_t>(member.now().ms_since(s.last_heard));
            if (!s.clock_ahead_ms) continue; // until its first heartbeat
            auto behind_ms =
                static_cast<std::uint64_t>(std::max<std::int64_t>(-*s.clock_ahead_ms, 0));
            std::uint64_t heard_ms = member.wall_ms() - silent_ms;
            out[s.name] = {s.name, heard_ms, heard_ms, behind_ms > contact_slack_ms ? behind_ms : 0,
                           true};
        }
        return out;
    }

    void poll() {
        auto member = member_.lock();
        if (!member || member->finishing()) return;
        timer_->set(member->now().after_ms(contact_poll_ms));
        std::map<std::string, contact> linked = linked_now(*member);
        bool archives =
            !member->options().archive.url.empty(); // else an idle member writes nothing
        bool is_due = archives && !linked.empty() && member->now() >= next_note_;
        for (contact& one : all_) {
            if (!one.lasts) continue;
            auto now = linked.find(one.member);
            one.lasts = now != linked.end() && // a clock that was set begins another contact
                        now->second.behind_ms <= one.behind_ms + contact_slack_ms &&
                        one.behind_ms <= now->second.behind_ms + contact_slack_ms;
            is_due = is_due || !one.lasts;
            if (!one.lasts) continue;
            one.until_ms = now->second.until_ms;
            linked.erase(now);
        }
        for (const auto& [name, fresh] : linked) all_.push_back(fresh);
        if (is_due || !linked.empty()) note(*member);
    }

    void end_all() {
        auto member = member_.lock();
        if (!member || ended_among(all_) == std::ssize(all_)) return;
        for (contact& one : all_) one.lasts = false;
        note(*member);
    }

    // Without the file stamps are believed, so a failure costs only precision.
    void note(engine_port& member) {
        if (std::ptrdiff_t left = ended_among(all_); left > ended_contacts_max) {
            std::erase_if(all_, [&](const contact& one) {
                return !one.lasts && left-- > ended_contacts_max / 2;
            });
        }
        next_note_ = member.now().after_ms(contact_note_ms);
        (void)write_whole(member.files(), contacts_file, encode(all_));
    }

    std::weak_ptr<engine_port> member_;
    std::vector<contact> all_;
    std::unique_ptr<timer> timer_;
    instant next_note_;
};

} // namespace

bytes encode(const std::vector<contact>& all) {
    byte_writer out;
    out.varint(all.size());
    for (const contact& one : all) {
        out.text(one.member);
        for (std::uint64_t ms : {one.from_ms, one.until_ms, one.behind_ms}) out.varint(ms);
        out.u8(one.lasts ? 1 : 0);
    }
    return wrap(contacts_magic, contacts_version, out.view());
}

result<std::vector<contact>> decode_contacts(byte_view content) {
    auto opened = unwrap(contacts_magic, content);
    if (!opened) return fail(errc::log_damaged, opened.error().detail);
    if (opened->version != contacts_version)
        return fail(errc::incompatible, "it was written by a later release");
    byte_reader in(opened->body);
    std::vector<contact> out;
    for (std::size_t left = in.count(5); left > 0 && in.good(); --left) {
        out.push_back({std::string(in.text(limits::name_bytes_max)), in.varint(), in.varint(),
                       in.varint(), in.u8() != 0});
    }
    if (!in.good()) return fail(errc::log_damaged, in.problem());
    return out;
}

// The next contact tells best what the member's clock said while it was away.
stamp_trust trust_in(std::span<const contact> all, const std::string& member,
                     std::uint64_t wall_ms) {
    if (is_device_name(member)) return {.last = 0};
    const contact* before = nullptr;
    const contact* next = nullptr;
    for (const contact& one : all) {
        if (one.member != member) continue;
        if (one.from_ms <= wall_ms && (before == nullptr || one.until_ms > before->until_ms))
            before = &one;
        if (one.until_ms > wall_ms && (next == nullptr || one.from_ms < next->from_ms)) next = &one;
    }
    stamp_trust out;
    if (const contact* nearest = next != nullptr ? next : before)
        out.behind_ms = nearest->behind_ms;
    if (before == nullptr) return out;
    out.was_linked = before->until_ms > wall_ms;
    out.earliest_ms =
        std::max(std::min(before->until_ms, wall_ms), contact_slack_ms) - contact_slack_ms;
    return out;
}

void watch_contacts(const std::shared_ptr<engine_port>& member) {
    if (member->options().is_partial()) return;
    auto work = std::make_shared<contact_watch>(member);
    work->begin(*member);
    member->keep(std::move(work));
}

std::vector<contact> noted_contacts(disk& files) {
    auto content = read_file(files, contacts_file);
    if (!content) return {};
    return decode_contacts(*content).value_or(std::vector<contact>{});
}

result<void> contact_shipper::ship(object_store& whole, const std::string& member,
                                   const std::vector<contact>& all, std::uint64_t now_ms) {
    auto is_same = [](const contact& a, const contact& b) {
        return a.from_ms == b.from_ms && a.lasts == b.lasts;
    };
    if (std::ranges::equal(all, shipped_, is_same)) return {};
    std::string name = std::string(contacts_prefix) + as_name(member) + '/' + to_hex(now_ms);
    if (auto put = whole.put(name, encode(all)); !put) return fail(put.error());
    bool has_all_before = ended_among(all) >= ended_among(shipped_);
    if (has_all_before && !name_.empty() && name_ != name) (void)whole.remove(name_); // or it stays
    shipped_ = all;
    name_ = std::move(name);
    return {};
}

result<std::vector<contact>>
archived_contacts(object_store& whole, const std::map<std::string, std::uint64_t>& archived_until) {
    auto all = whole.list(contacts_prefix);
    if (!all) return fail(all.error());
    std::vector<contact> out;
    for (auto one = all->begin(); one != all->end(); ++one) {
        auto content = whole.get(one->name, 0, one->size_bytes);
        if (!content && content.error().code == errc::not_found) { // a newer one has replaced it
            auto now = whole.list(contacts_prefix);
            if (now && *now != *all) return archived_contacts(whole, archived_until);
        }
        auto some = content ? decode_contacts(*content) : fail(content.error());
        if (!some) return fail(some.error().code, one->name + ": " + some.error().detail);
        std::string folder = one->name.substr(0, one->name.rfind('/'));
        bool is_newest = one + 1 == all->end() || !(one + 1)->name.starts_with(folder + '/');
        auto member = from_name(folder.substr(std::min(folder.size(), contacts_prefix.size())));
        auto until = archived_until.find(member.value_or(""));
        for (contact& each : *some) {
            if (each.lasts && is_newest && until != archived_until.end())
                each.until_ms = std::max(each.until_ms, until->second + 1);
            out.push_back(std::move(each));
        }
    }
    return out;
}

} // namespace weft
