#include "replica/attachments/part_giver.hpp"

#include "replica/state/limits.hpp"

#include <algorithm>

namespace weft {
namespace {

constexpr std::size_t queued_slices_max = 3; // so the link never runs dry
constexpr std::size_t slice_bytes_min = 8U << 10U;
// Both sides hold several copies of a slice, and the allocator of each thread keeps room for its peak.
constexpr std::size_t slice_bytes_max = 256U << 10U;
constexpr std::size_t slice_overhead_bytes = 256; // of its frame, at most

} // namespace

void part_giver::take(part_link_id from, const part_frame& asked) {
    const part_link& link = links_.at(from);
    // The answer is the same as for a part that does not exist.
    if (!link.takes(asked.part.area)) return link.send({part_frame::step::lacking, asked.part}, {});
    std::shared_ptr<taker>& peer = takers_[from];
    if (!peer) peer = std::make_shared<taker>();
    const std::uint32_t proves =
        asked.what >= part_frame::step::ask_kept ? static_cast<std::uint32_t>(asked.what) : 0;
    std::erase_if(peer->waiting, [&](const request& one) {
        return one.part == asked.part && one.proves == proves;
    });
    if (asked.offset >= asked.part.size || !store_.has(asked.part)) return refuse(from, asked.part);
    // Only requests that the peer has given up can fill the queue, and those are the oldest.
    if (peer->waiting.size() == 2 * limits::parts_asked_wide_max) peer->waiting.pop_front();
    bool checks = asked.what != part_frame::step::ask;
    peer->waiting.push_back({asked.part, asked.offset, checks, next_request_++, proves});
    read_next(from);
}

void part_giver::refuse(part_link_id to, const part_id& part) {
    const part_link& link = links_.at(to);
    std::set<std::string>& awaited = takers_.at(to)->awaited_areas;
    if (!link.is_device || awaited.size() < limits::device_areas_max) awaited.insert(part.area);
    link.send({part_frame::step::lacking, part}, {});
}

void part_giver::on_stored(const part_id& part) {
    for (const auto& [id, peer] : takers_) {
        const part_link& link = links_.at(id);
        if (peer->awaited_areas.contains(part.area) && link.takes(part.area))
            link.send({part_frame::step::is_here, part}, {});
    }
}

void part_giver::tick() {
    for (const auto& [id, peer] : takers_) read_next(id);
}

std::uint64_t part_giver::asked_bytes(part_link_id id) const {
    std::uint64_t out = 0;
    if (auto found = takers_.find(id); found != takers_.end()) {
        for (const request& one : found->second->waiting) out += one.part.size - one.offset;
    }
    return out;
}

std::uint64_t part_giver::take_given_bytes(part_link_id id) {
    auto found = takers_.find(id);
    return found == takers_.end() ? 0 : std::exchange(found->second->given_bytes, 0);
}

void part_giver::read_next(part_link_id id) {
    taker& peer = *takers_.at(id);
    if (peer.is_reading || peer.waiting.empty() || peer.queued_slices == queued_slices_max) return;
    peer.is_reading = true;
    const request next = peer.waiting.front();
    auto then = [this, id, next](result<bytes> data) { on_read(id, next, std::move(data)); };
    const part_slice wanted{
        next.offset, std::clamp(links_.at(id).piece_bytes(), slice_bytes_min, slice_bytes_max) -
                         slice_overhead_bytes};
    next.checks ? store_.read(next.part, wanted, nullptr, then)
                : store_.read_more(next.part, wanted, then);
}

std::uint64_t part_giver::given_to_full_members(std::span<const std::string> without) const {
    std::uint64_t out = 0;
    for (const auto& [name, size] : given_to_full_members_) {
        if (std::ranges::count(without, name) == 0) out += size;
    }
    return out;
}

void part_giver::on_read(part_link_id id, const request& asked, result<bytes> data) {
    auto found = takers_.find(id);
    if (found == takers_.end()) return;
    taker& peer = *found->second;
    peer.is_reading = false;
    if (peer.waiting.empty() || peer.waiting.front().number != asked.number) return read_next(id);
    request& first = peer.waiting.front();
    if (!data) {
        peer.waiting.pop_front();
        refuse(id, asked.part);
    } else if (asked.proves != 0) {
        peer.waiting.pop_front();
        links_.at(id).send({part_frame::step::is_kept, asked.part, asked.proves}, {});
    } else {
        first.checks = false;
        first.offset += static_cast<std::uint32_t>(data->size());
        if (first.offset == asked.part.size) peer.waiting.pop_front();
        ++peer.queued_slices;
        peer.given_bytes += data->size();
        if (const part_link& to = links_.at(id); to.is_full)
            given_to_full_members_[to.name] += data->size();
        links_.at(id).send({part_frame::step::data, asked.part, asked.offset, std::move(*data)},
                           [of = found->second, has_work = has_work_] {
                               if (of->queued_slices-- == queued_slices_max) has_work();
                           });
    }
    read_next(id);
}

} // namespace weft
