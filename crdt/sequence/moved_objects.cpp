#include "crdt/sequence/moved_objects.hpp"

#include "crdt/sequence/list_content.hpp"

#include <map>
#include <mutex>
#include <set>
#include <string>

namespace weft {

struct moved_objects::index {
    std::map<std::string, std::vector<item_id>, std::less<>> places;
    // Readers share the sequence, and keep what they have found here.
    std::mutex mutex;
    std::optional<objects_version> checked;
    std::set<std::string, std::less<>> suspects; // all others hide no place at that version
};

moved_objects::moved_objects() = default;
moved_objects::moved_objects(moved_objects&& other) noexcept = default;
moved_objects::~moved_objects() = default;

moved_objects::moved_objects(const moved_objects& other) {
    if (!other.index_) return;
    index_ = std::make_unique<index>();
    index_->places = other.index_->places;
}

moved_objects& moved_objects::operator=(moved_objects other) noexcept {
    index_ = std::move(other.index_);
    return *this;
}

std::size_t moved_objects::memory_bytes() const {
    constexpr std::size_t object_bytes = 128;
    return index_ ? sizeof(index) + (index_->places.size() * object_bytes) : 0;
}

void moved_objects::add(item_id first, std::span<const value> elements, bool are_erased) {
    for (item_id item = first; const value& one : elements) {
        const bool is_later = is_moved(item, &one);
        if (is_later && !index_) index_ = std::make_unique<index>();
        if (const auto name = index_ && !are_erased ? one.as_object() : std::nullopt) {
            if (is_later) index_->places[std::string(*name)].push_back(item);
            if (index_->checked && index_->places.contains(*name)) index_->suspects.emplace(*name);
        }
        ++item.clock;
    }
}

void moved_objects::erase(item_id first, std::span<const value> elements) {
    for (item_id item = first; const value& one : elements) {
        const auto found = index_->places.find(one.as_object().value_or(""));
        if (found != index_->places.end() && std::erase(found->second, item) > 0 &&
            found->second.empty()) {
            index_->suspects.erase(found->first);
            index_->places.erase(found);
        }
        ++item.clock;
    }
}

std::span<const item_id> moved_objects::places_of(std::string_view object) const {
    if (!index_) return {};
    const auto found = index_->places.find(object);
    return found == index_->places.end() ? std::span<const item_id>() : found->second;
}

// An older state, in which fewer objects have content, may share the sequence.
void moved_objects::check(std::optional<objects_version> version,
                          const std::function<bool(std::string_view)>& hides) const {
    if (!version) {
        for (const auto& [name, items] : index_->places) (void)hides(name);
        return;
    }
    const std::scoped_lock hold(index_->mutex);
    const auto before = std::exchange(index_->checked, std::nullopt);
    if (before && before->losses == version->losses &&
        before->with_content <= version->with_content) {
        std::erase_if(index_->suspects, [&](const std::string& name) { return !hides(name); });
    } else {
        index_->suspects.clear();
        for (const auto& [name, items] : index_->places) {
            if (hides(name)) index_->suspects.insert(name);
        }
    }
    index_->checked = version;
}

} // namespace weft
