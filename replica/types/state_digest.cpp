#include "replica/types/state_digest.hpp"

#define XXH_INLINE_ALL // most hashed inputs are short, and of a known size
#include <xxhash.h>

#include <bit>

namespace weft {
namespace {

// Bytes of memory, as mimalloc gives it. An entry of a map, with its tag and the room that nodes leave free.
constexpr std::size_t object_bytes = sizeof(map_store::children_type::entry) + 6;
constexpr std::uint64_t element_bytes = sizeof(add_wins_store<value>::map_type::entry) + 4;
constexpr std::uint64_t mark_bytes = sizeof(remove_wins_store<value>::map_type::entry) + 5;
constexpr std::size_t node_bytes = 18; // of a map or set that holds something, beside its entries

// A store keeps a single dot inside itself, and several in a block with some room.
std::uint64_t bytes_of_several(std::size_t dots, std::size_t each) {
    return dots < 2 ? 0 : 16 + dots * (each + each / 8);
}

std::uint64_t hash_of_value(const value& v) {
    std::uint64_t seed = static_cast<std::uint64_t>(v.kind());
    switch (v.kind()) {
        case value_kind::null:
        case value_kind::absent: return seed;
        case value_kind::boolean: return *v.as_bool() ? 11 : 10;
        case value_kind::integer: {
            std::int64_t number = *v.as_int();
            return XXH3_64bits_withSeed(&number, sizeof number, seed);
        }
        case value_kind::timestamp: {
            std::int64_t number = *v.as_time_ms();
            return XXH3_64bits_withSeed(&number, sizeof number, seed);
        }
        case value_kind::real: {
            auto number = std::bit_cast<std::uint64_t>(*v.as_double());
            return XXH3_64bits_withSeed(&number, sizeof number, seed);
        }
        case value_kind::uinteger: {
            std::uint64_t number = *v.as_uint();
            return XXH3_64bits_withSeed(&number, sizeof number, seed);
        }
        case value_kind::json:
            return XXH3_64bits_withSeed(v.as_json()->data(), v.as_json()->size(), seed);
        case value_kind::text:
            return XXH3_64bits_withSeed(v.as_text()->data(), v.as_text()->size(), seed);
        case value_kind::binary:
            return XXH3_64bits_withSeed(v.as_binary()->data(), v.as_binary()->size(), seed);
        case value_kind::object:
            return XXH3_64bits_withSeed(v.as_object()->data(), v.as_object()->size(), seed);
    }
    return 0;
}

// One live dot with what it says, in fixed fields, so that no two can be confused.
struct leaf {
    std::uint64_t path_low = 0;
    std::uint64_t path_high = 0;
    std::uint64_t element = 0;
    std::uint64_t replica = 0;
    std::uint64_t counter = 0;
    std::uint64_t first = 0;
    std::uint64_t second = 0;

    [[nodiscard]] state_digest hashed() const {
        static_assert(sizeof(leaf) == 7 * sizeof(std::uint64_t), "no padding is hashed");
        XXH128_hash_t hash = XXH3_128bits(this, sizeof *this);
        return {{hash.low64, hash.high64}};
    }
};

leaf leaf_of(const path_hash& path, dot d) {
    return {path.low, path.high, 0, static_cast<std::uint64_t>(d.replica), d.counter, 0, 0};
}

[[gnu::flatten]] state_digest hashed_write(const path_hash& path, dot at, hlc stamp,
                                           const value& content) {
    leaf l = leaf_of(path, at);
    l.first = hash_of_value(content);
    l.second = stamp.raw;
    return l.hashed();
}

} // namespace

state_digest digest_of_write(const path_hash& path, dot at, hlc stamp, const value& content) {
    return content.is_absent() ? state_digest() : hashed_write(path, at, stamp, content);
}

void state_digest::add(const state_digest& part) {
    words[0] += part.words[0];
    words[1] += part.words[1];
}

void state_digest::subtract(const state_digest& part) {
    words[0] -= part.words[0];
    words[1] -= part.words[1];
}

std::string to_string(const state_digest& digest) {
    return to_hex(digest.words[0]) + to_hex(digest.words[1]);
}

[[gnu::flatten]] path_hash path_hash::child(std::string_view name, type_id type) const {
    struct {
        std::uint64_t low, high, name, type;
    } parts{low, high, XXH3_64bits(name.data(), name.size()),
            static_cast<std::uint64_t>(type.kind) << 8U | static_cast<std::uint64_t>(type.element)};
    XXH128_hash_t hash = XXH3_128bits(&parts, sizeof parts);
    constexpr std::size_t type_bytes = 2; // an entry keeps them with the name
    bool has_nodes = is_container(type.kind) || is_set(type.kind);
    return {hash.low64, hash.high64,
            object_bytes + (has_nodes ? node_bytes : 0) +
                value::allocated_bytes_of_text(name.size() + type_bytes)};
}

void object_weight::add(const object_weight& part) {
    digest.add(part.digest);
    state_bytes += part.state_bytes;
}

void object_weight::subtract(const object_weight& part) {
    digest.subtract(part.digest);
    state_bytes -= part.state_bytes;
}

object_weight weigh(const path_hash& path, const register_store<value>& store) {
    object_weight out;
    out.state_bytes = bytes_of_several(store.size(), sizeof *store.begin());
    bool covered = any_present(store);
    for (const auto& e : store) {
        if (covered) out.digest.add(hashed_write(path, e.at, e.payload.at, e.payload.content));
        out.state_bytes += e.payload.content.allocated_bytes();
    }
    return out;
}

// Leftovers are not covered.
[[gnu::flatten]] object_weight weigh(const path_hash& path, const summed_register& store) {
    object_weight out = weigh(path, store.writes());
    out.state_bytes += 2 * sizeof(register_store<value>) + sizeof store.rows() + 8;
    for (const sum_row& row : store.rows()) {
        out.state_bytes += sizeof row + 8;
        if (!row.live()) continue;
        leaf l = leaf_of(path, {row.replica, row.last_op});
        l.element = row.first_op;
        l.first =
            static_cast<std::uint64_t>(row.sum.whole) - static_cast<std::uint64_t>(row.taken.whole);
        l.second = std::bit_cast<std::uint64_t>(row.sum.fraction - row.taken.fraction + 0.0);
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh(const path_hash& path, const expiry_store& store) {
    constexpr std::size_t in_index = 28; // beside a long key, which the index holds again
    object_weight out;
    out.state_bytes = bytes_of_several(store.size(), sizeof *store.begin());
    if (store.moment_ms() != never_ms)
        out.state_bytes += in_index + path.entry_bytes - object_bytes;
    for (const auto& e : store) {
        leaf l = leaf_of(path, e.at);
        l.first = static_cast<std::uint64_t>(e.payload);
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh(const path_hash& path, const creation_store& store) {
    object_weight out;
    for (const auto& creation : store.all()) {
        out.digest.add(leaf_of(path, creation.at).hashed());
        out.state_bytes += sizeof creation + 8;
        for (const auto& writer : creation.writers)
            out.state_bytes += sizeof writer + 8 + writer.before.size() * 64;
    }
    return out;
}

object_weight weigh(const path_hash& path, const flag_store& store) {
    object_weight out;
    out.state_bytes = bytes_of_several(store.size(), sizeof *store.begin());
    for (const auto& e : store) {
        leaf l = leaf_of(path, e.at);
        l.first = e.payload ? 1 : 0;
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh(const path_hash& path, const counter_store& store) {
    object_weight out;
    for (const auto& row : store.rows()) {
        out.state_bytes += sizeof row + 8;
        if (!row.live()) continue;
        leaf l = leaf_of(path, {row.replica, row.last_op});
        l.first = static_cast<std::uint64_t>(row.sum) - static_cast<std::uint64_t>(row.reset_sum);
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh(const path_hash& path, const bounded_store& store) {
    object_weight out;
    for (const auto& instance : store.instances()) {
        out.state_bytes += sizeof instance + 8;
        byte_writer spec;
        encode(spec, instance.spec);
        std::uint64_t which = XXH3_64bits(spec.view().data(), spec.size());
        for (const auto& row : instance.rows) {
            leaf l = leaf_of(path, {row.replica, row.last_op});
            l.element = which;
            l.first = row.gained;
            l.second = row.spent;
            out.digest.add(l.hashed());
            out.state_bytes += sizeof row + 8;
            for (const auto& sent : row.sent) {
                l.first = static_cast<std::uint64_t>(sent.to);
                l.second = ~sent.amount;
                out.digest.add(l.hashed());
                out.state_bytes += sizeof sent;
            }
        }
    }
    return out;
}

object_weight weigh(const path_hash& path, const sequence_store& store) {
    object_weight out;
    if (!store.empty()) out.state_bytes = store.items().state_bytes();
    for (const auto& e : store.written()) {
        leaf l = leaf_of(path, e.at);
        l.first = store.order()[0];
        l.second = store.order()[1];
        out.digest.add(l.hashed());
    }
    return out;
}

[[gnu::flatten]] object_weight weigh_element(const path_hash& path, const value& element,
                                             const dot_set* adds) {
    object_weight out;
    if (adds == nullptr || adds->empty()) return out;
    out.state_bytes = element_bytes + element.allocated_bytes() +
                      bytes_of_several(adds->size(), sizeof *adds->begin());
    std::uint64_t which = hash_of_value(element);
    for (const auto& e : *adds) {
        leaf l = leaf_of(path, e.at);
        l.element = which;
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh_element(const path_hash& path, const value& element, const flag_store* marks) {
    object_weight out;
    if (marks == nullptr || marks->empty()) return out;
    out.state_bytes = mark_bytes + element.allocated_bytes() +
                      bytes_of_several(marks->size(), sizeof *marks->begin());
    if (!all_enabled(*marks)) return out; // marks go when they are stable, so they are not covered
    std::uint64_t which = hash_of_value(element);
    for (const auto& e : *marks) {
        leaf l = leaf_of(path, e.at);
        l.element = which;
        out.digest.add(l.hashed());
    }
    return out;
}

object_weight weigh(const path_hash& path, const object& whole) {
    return std::visit(
        [&](const auto& store) -> object_weight {
            using store_type = std::decay_t<decltype(store)>;
            object_weight out;
            if constexpr (std::same_as<store_type, map_store>) {
                for (const auto& child : store.children()) {
                    path_hash below = path.child(child.key.name(), child.key.type());
                    out.add(weigh(below, child.value));
                    out.state_bytes += below.entry_bytes;
                }
            } else if constexpr (std::same_as<store_type, add_wins_store<value>>) {
                for (const auto& e : store) out.add(weigh_element(path, e.key, &e.value));
            } else if constexpr (std::same_as<store_type, remove_wins_elements>) {
                for (const auto& e : store.marks()) out.add(weigh_element(path, e.key, &e.value));
            } else if constexpr (std::same_as<store_type, hidden_object>) {
                out = weigh(path, store.inner());
            } else {
                out = weigh(path, store);
            }
            return out;
        },
        whole.data());
}

} // namespace weft
