#include "resolve/decision_cache.hpp"

#include "base/check.hpp"
#include "base/codec.hpp"

#include <xxhash.h>

#include <map>
#include <memory>
#include <mutex>

namespace weft {
namespace {

using siblings_hash = std::pair<std::uint64_t, std::uint64_t>;

// Of all that a resolver is given.
siblings_hash hash_of_siblings(const conflict& what) {
    byte_writer all;
    for (const sibling& one : what.siblings) {
        all.u64(static_cast<std::uint64_t>(one.at.replica));
        all.u64(one.at.counter);
        all.u64(one.stamp.raw);
        all.text(one.member);
        all.text(one.region);
        all.u8(one.content ? 1 : 0);
        if (one.content) encode(all, *one.content);
    }
    const XXH128_hash_t hash = XXH3_128bits(all.view().data(), all.size());
    return {hash.high64, hash.low64};
}

// When the newer generation is full, it replaces the older one. A hit there moves the decision back.
class decision_cache {
public:
    using decided = std::optional<reading>;
    explicit decision_cache(std::size_t generation_bytes) : bytes_max_(generation_bytes) {}

    std::optional<decided> find(const siblings_hash& key) {
        const std::lock_guard hold(mutex_);
        if (const auto there = newer_.find(key); there != newer_.end())
            return std::optional<decided>(std::in_place, there->second);
        auto old = older_.extract(key);
        if (!old) return std::nullopt;
        add(key, old.mapped());
        return std::optional<decided>(std::in_place, std::move(old.mapped()));
    }
    void remember(const siblings_hash& key, const decided& made) {
        const std::lock_guard hold(mutex_);
        add(key, made);
    }

private:
    void add(const siblings_hash& key, const decided& made) {
        constexpr std::size_t entry_bytes = 160;
        const bool has_value = made && !made->values.empty();
        const std::size_t size = entry_bytes + (has_value ? made->values[0].content_bytes() : 0);
        if (bytes_ + size > bytes_max_) {
            older_ = std::exchange(newer_, {});
            bytes_ = 0;
        }
        if (newer_.emplace(key, made).second) bytes_ += size;
        WEFT_CHECK(bytes_ <= bytes_max_ || newer_.size() == 1);
    }

    const std::size_t bytes_max_;
    std::mutex mutex_; // never held while a resolver runs
    std::map<siblings_hash, decided> newer_;
    std::map<siblings_hash, decided> older_;
    std::size_t bytes_ = 0; // of `newer_`
};

} // namespace

resolve_function with_decision_cache(resolve_function ask, std::size_t generation_bytes) {
    return [ask = std::move(ask), cache = std::make_shared<decision_cache>(generation_bytes)](
               const conflict& what) -> result<std::optional<reading>> {
        const siblings_hash key = hash_of_siblings(what);
        if (auto known = cache->find(key)) return std::move(*known);
        auto made = ask(what);
        if (made) cache->remember(key, *made);
        return made;
    };
}

} // namespace weft
