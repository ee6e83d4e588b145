#include "replica/state/stamp_check.hpp"

#include "replica/state/start_marks.hpp"
#include "replica/types/devices.hpp"

namespace weft {

stamp_check::stamp_check(const state_image& mine, const state_image& theirs)
    : sides_{&mine.objects, &theirs.objects}, next_(mine.objects) {
    version_vector seen = theirs.header.vector();
    for (const image_origin& one : mine.header.origins) {
        if (is_device_name(one.who.member)) continue; // its stamps prove nothing
        if (seen.at(one.id) > 0 && seen.at(one.id) != one.counter) newest_[one.id] = {};
    }
    if (newest_.empty()) pass_ = passes;
    forked_ = forked_by_start_marks(mine, theirs);
}

void stamp_check::step(std::size_t entries) {
    for (std::size_t seen = 0; seen < entries && !done();) {
        if (!next_) {
            next_ = key_cursor(*sides_[++pass_ % 2]);
            continue;
        }
        seen += scan(next_->value);
        ++next_;
    }
}

// Gives the number of objects.
std::size_t stamp_check::scan(const object& one) {
    const object::data_type& content = one.unhidden().data();
    std::size_t objects = 1;
    if (const auto* map = std::get_if<map_store>(&content)) {
        for (const auto& child : map->children()) objects += scan(child.value);
    } else if (const auto* writes = std::get_if<register_store<value>>(&content)) {
        for (const auto& write : *writes) check_write(write.at, write.payload.at);
    }
    return objects;
}

void stamp_check::check_write(dot at, hlc stamp) {
    auto found = newest_.find(at.replica);
    if (found == newest_.end()) return;
    if (pass_ < 2) {
        stamped_counter& newest = found->second[pass_];
        if (at.counter > newest.counter) newest = {at.counter, stamp};
        return;
    }
    const stamped_counter& other = found->second[(pass_ + 1) % 2];
    bool is_too_late = at.counter <= other.counter && stamp > other.stamp;
    bool is_too_early = at.counter >= other.counter && stamp < other.stamp;
    if (is_too_late || is_too_early) forked_ = at.replica;
}

} // namespace weft
