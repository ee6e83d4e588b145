#include "replica/member/contact_file.hpp"

#include "base/codec.hpp"
#include "base/frame.hpp"
#include "base/limits.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/state/vector_codec.hpp"
#include "replica/storage/small_file.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::string_view heard_file = "heard.weft";
constexpr std::string_view fresh_heard_file = "heard.weft.new";
constexpr std::uint8_t heard_version = 1;
constexpr std::int64_t heard_poll_ms = 60'000;
// If only the times have changed, the file is written seldom: the disk may be a memory card.
constexpr std::int64_t heard_stale_ms = 3'600'000;

bool says_the_same(const last_contacts::value_type& saved, const last_contacts::value_type& now) {
    return saved.first == now.first && saved.second.has == now.second.has &&
           saved.second.stopped == now.second.stopped &&
           now.second.heard.ms_since(saved.second.heard) < heard_stale_ms;
}

// Most members have nearly the same vector. So the file has the join of all, and then what each lacks of it.
bytes encode_contacts(const last_contacts& all, time_source& time) {
    version_vector most;
    for (const auto& [name, one] : all) most.join(one.has);
    byte_writer body;
    body.u8(heard_version);
    encode_vector(body, most);
    for (const auto& [name, one] : all) {
        auto age_ms = static_cast<std::uint64_t>(time.now().ms_since(one.heard));
        body.text(name);
        body.text(one.url.size() <= limits::url_bytes_max ? one.url : "");
        body.varint(time.wall_ms() - std::min(age_ms, time.wall_ms()));
        body.u8(one.stopped ? 1 : 0);
        auto lacked = most.above(one.has);
        for (auto& e : lacked) e.counter -= one.has.at(e.replica);
        encode_entries(body, lacked);
    }
    byte_writer out;
    out.u32(crc32c(body.view()));
    out.raw(body.view());
    return out.take();
}

// Nothing of a damaged file, or of a later release.
last_contacts decode_heard(byte_view content, time_source& time) {
    constexpr std::uint64_t age_ms_max = std::uint64_t{1} << 42U; // it fits an instant
    byte_reader in(content);
    std::uint32_t checksum = in.u32();
    if (in.u8() != heard_version || crc32c(content.subspan(4)) != checksum) return {};
    const version_vector most = decode_vector(in);
    last_contacts out;
    while (in.good() && !in.at_end() && out.size() < 2 * limits::peers_max) {
        last_contact& one = out[std::string(in.text(limits::name_bytes_max))];
        one.url = in.text(limits::url_bytes_max);
        std::uint64_t age_ms = time.wall_ms() - std::min(in.varint(), time.wall_ms());
        one.heard = time.now().after_ms(-static_cast<std::int64_t>(std::min(age_ms, age_ms_max)));
        one.stopped = in.u8() != 0;
        const version_vector lacked = decode_vector(in);
        for (const auto& e : most.entries()) {
            if (std::uint64_t less = lacked.at(e.replica); less < e.counter)
                one.has.advance(e.replica, e.counter - less);
        }
    }
    return in.good() ? out : last_contacts{};
}

} // namespace

void contact_file::start() {
    if (auto content = read_file(member_.environment().files, heard_file))
        saved_ = decode_heard(*content, member_.environment().time);
    member_.on_loop([this] { member_.unlocked_core().links.peers.recall(saved_); });
    timer_ = member_.run().make_timer([this] { poll(); });
    timer_->set(member_.now().after_ms(heard_poll_ms));
}

void contact_file::poll() {
    timer_->set(member_.now().after_ms(heard_poll_ms));
    last_contacts all = contacts_now();
    if (!std::ranges::equal(saved_, all, says_the_same)) write(std::move(all));
}

void contact_file::save() {
    if (!timer_) return;
    if (last_contacts all = contacts_now(); !all.empty()) write(std::move(all));
}

last_contacts contact_file::contacts_now() const {
    return member_.on_loop([this] {
        const link_parts& links = member_.unlocked_core().links;
        last_contacts out = links.peers.recalled();
        for (const peer_entry& p : links.peers) {
            if (!p.ever_open || !p.configured || p.name.empty()) continue;
            // A command may hold a password.
            bool has_url = p.given && !links.peers.was_given(p.url);
            out[p.name] = {has_url ? p.url : "",
                           p.session ? links.sessions.at(*p.session).last_heard : p.heard,
                           p.stopped, p.durable};
        }
        std::erase_if(out,
                      [&](const auto& e) { return links.membership.listed().is_gone(e.first); });
        return out;
    });
}

void contact_file::write(last_contacts all) {
    disk& files = member_.environment().files;
    bytes content = encode_contacts(all, member_.environment().time);
    if (replace_file(files, heard_file, fresh_heard_file, content, file_sync::none))
        saved_ = std::move(all);
}

} // namespace weft
