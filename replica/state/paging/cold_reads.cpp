// How cold keys are read, and for how long they stay decoded.
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/path_codec.hpp"
#include "replica/state/state_image.hpp"

namespace weft {
namespace {

// Puts the parts of one key into a map. They come in order, so it keeps its place among the nested maps.
class part_inserter {
public:
    explicit part_inserter(map_store& root) : root_(root) {}

    void add(image_part& part) {
        auto name_at = [&](std::size_t at) {
            return child_ref{part.path[at], container_of(part.path[at + 1])};
        };
        const std::size_t maps = part.path.size() - 1;
        std::size_t kept = 0;
        while (kept < std::min(depth_, maps) && child_less::equal(open_[kept].name, name_at(kept)))
            ++kept;
        for (close_to(kept); depth_ < maps; ++depth_)
            open_[depth_] = {name_at(depth_), &innermost().find_or_insert(name_at(depth_))};
        const child_ref name{part.path.back(), part.type};
        object& leaf = innermost().find_or_insert(name);
        if (is_set(part.type.kind)) { // its fragment is partial
            leaf.join(part.fragment, nothing_seen{}, nothing_seen{});
        } else {
            leaf = std::move(part.fragment);
        }
        innermost().settle(name, leaf, false);
    }
    void close_to(std::size_t depth) {
        while (depth_ > depth) {
            const open_map& last = open_[--depth_];
            innermost().settle(last.name, *last.content, false);
        }
    }

private:
    struct open_map {
        child_ref name;
        object* content = nullptr;
    };
    map_store& innermost() {
        return depth_ == 0 ? root_ : open_[depth_ - 1].content->as<map_store>();
    }

    map_store& root_;
    std::array<open_map, path_parts_max> open_;
    std::size_t depth_ = 0;
};

read_scope*& innermost_scope() {
    thread_local read_scope* scope = nullptr;
    return scope;
}

} // namespace

struct read_scope::pinned {
    std::string key;
    std::shared_ptr<const keyspace> decoded; // null if the key is not cold
    std::unique_ptr<pinned> older;
};

void read_scope::enter() { outer_ = std::exchange(innermost_scope(), this); }

void read_scope::leave() {
    innermost_scope() = outer_;
    for (std::unique_ptr<pinned> one(newest_); one;) one = std::move(one->older);
}

const keyspace& read_scope::pin(std::string_view key, std::shared_ptr<const keyspace> decoded) {
    newest_ = new pinned{std::string(key), std::move(decoded), std::unique_ptr<pinned>(newest_)};
    return newest_->decoded ? *newest_->decoded : *of_;
}

cold_keys::pins::pins(const pins& other) {
    const std::lock_guard hold(other.mutex);
    if (!other.is_whole_stale) whole = other.whole;
}

void cold_keys::decode(const packed_key& packed, keyspace& into) {
    part_inserter objects(into.root_);
    expiry_store moments;
    read_image_chunk(packed.parts, [&](image_part&& part) {
        if (part.type.kind == type_kind::expiry) {
            moments = std::move(part.fragment.as<expiry_store>());
        } else {
            objects.add(part);
        }
        return result<void>();
    }).value();
    objects.close_to(0);
    if (!moments.empty()) into.put_moments(packed.key, std::move(moments));
}

std::shared_ptr<const keyspace> cold_keys::decoded(std::string_view key) const {
    const key_block* block = is_written(key) ? nullptr : table_.block_of(key);
    if (block == nullptr) return nullptr;
    if (auto known = cache_->find(*block, key, false)) return known;
    block_reader in(*block);
    const auto packed = in.find(key);
    if (!packed) return nullptr;
    auto out = std::make_shared<keyspace>();
    decode(*packed, *out);
    if (out->root_.may_hold(type_kind::sorted_set))
        out->orders_.after_change(out->root_, {&key, 1});
    cache_->add(*block, *packed, out);
    return out;
}

read_scope* cold_keys::scope_of(const keyspace& of) {
    read_scope* scope = innermost_scope();
    while (scope != nullptr && scope->of_ != &of) scope = scope->outer_;
    return scope;
}

const keyspace& cold_keys::holder_of(const keyspace& of, std::string_view key) const {
    if (read_scope* scope = scope_of(of)) {
        const read_scope::pinned* last = scope->newest_;
        if (last == nullptr || last->key != key) return scope->pin(key, decoded(key));
        return last->decoded ? *last->decoded : of;
    }
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): `of` owns this object
    if (is_written(key)) return of;
    const std::lock_guard hold(pins_.mutex);
    if (const auto known = pins_.keys.find(key); known != pins_.keys.end()) return *known->second;
    auto fresh = decoded(key);
    return fresh ? *pins_.keys.emplace(key, std::move(fresh)).first->second : of;
}

key_window cold_keys::window(const keyspace& of, std::string_view first,
                             const keyspace::packed_taker& takes) const {
    constexpr std::uint64_t window_bytes = 16U << 10U;
    const auto& tree = of.root_.children();
    key_window out{nullptr, tree.lower_bound(child_ref{first, before_all_types})};
    std::shared_ptr<keyspace> some;
    std::uint64_t size = 0;
    table_.for_each(first, [&](const packed_key& one) {
        if (size >= window_bytes || (out.at != tree.end() && out.at->key.name() < one.key)) {
            out.next = one.key;
            return false;
        }
        if (is_written(one.key) || (!some && takes && takes(one.parts))) return true;
        if (!some) some = std::make_shared<keyspace>();
        decode(one, *some);
        size += one.state_bytes;
        return true;
    });
    if (!some) {
        if (!out.next.empty()) out.end = tree.lower_bound(child_ref{out.next, before_all_types});
        return out;
    }
    if (out.at != tree.end() && (out.next.empty() || out.at->key.name() < out.next))
        out.next = out.at->key.name();
    out.at = some->root_.children().begin();
    out.decoded = std::move(some);
    return out;
}

const keyspace& cold_keys::whole(const keyspace& of) const {
    std::unique_lock hold(pins_.mutex);
    if (!pins_.whole || pins_.is_whole_stale) {
        hold.unlock();
        auto all = std::make_shared<keyspace>(of);
        const keyspace::cold_pointer left = std::move(all->cold_);
        table_.for_each({}, [&](const packed_key& packed) {
            if (is_written(packed.key)) return true;
            keyspace one;
            decode(packed, one);
            left->adopt(*all, packed, one);
            return true;
        });
        WEFT_CHECK(left->weight_ == object_weight() && left->expiring_ == 0 &&
                   all->cold_objects_ == 0);
        all->expiries_.count_cold(0, never_ms);
        hold.lock();
        if (std::exchange(pins_.is_whole_stale, false) || !pins_.whole)
            pins_.whole = std::move(all);
    }
    read_scope* scope = scope_of(of);
    return scope != nullptr ? scope->pin({}, pins_.whole) : *pins_.whole;
}

std::vector<std::string> cold_keys::keys_from(std::string_view first, std::size_t count) const {
    std::vector<std::string> out;
    table_.for_each(first, [&](const packed_key& one) {
        if (out.size() < count && !is_written(one.key)) out.emplace_back(one.key);
        return out.size() < count;
    });
    return out;
}

std::string cold_keys::last_key_between(std::string_view floor, std::string_view end) const {
    const block_table::block_map& blocks = table_.blocks();
    const auto around = blocks.lower_bound(child_ref{end, {}});
    std::string out(floor);
    for (const auto* block = around == blocks.end() ? blocks.last() : &*around;
         block != nullptr && block->key.name() > out; block = blocks.last_below(block->key)) {
        block_reader in(block->value);
        for (auto one = in.next(); one && one->key < end; one = in.next()) {
            if (one->key > out && !is_written(one->key)) out = one->key;
        }
    }
    return out;
}

std::string_view cold_keys::keep_name(std::string_view key) const {
    const std::lock_guard hold(pins_.mutex);
    return *pins_.names.emplace(key).first;
}

void cold_keys::unpin() {
    const std::lock_guard hold(pins_.mutex);
    pins_.keys.clear();
    pins_.whole.reset();
}

} // namespace weft
