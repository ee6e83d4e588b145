#pragma once
#include "crdt/object.hpp"

#include <array>
#include <string_view>

namespace weft {

// A commutative 128-bit sum of hashes of live dots and values. Equal version vectors have equal digests;
// it detects faults, not adversaries. It covers nothing that depends on stability, time or configuration:
// no reset rows of counters, no remove marks, no removes that are kept and stand beside no write.
//
//   cost    add and subtract: one XXH3-128 per live dot
struct state_digest {
    std::array<std::uint64_t, 2> words{};

    // `add` and `subtract` wrap around, so their order does not matter.
    void add(const state_digest& part);
    void subtract(const state_digest& part);
    bool operator==(const state_digest&) const = default;
};
[[nodiscard]] std::string to_string(const state_digest& digest); // 32 hexadecimal digits

// The hash of a path, made part by part from the root.
struct path_hash {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    // The memory of the last part's entry in its map, without what the object holds.
    std::size_t entry_bytes = 0;

    // The hash of the path that is one part longer.
    [[nodiscard]] path_hash child(std::string_view name, type_id type) const;
};

// The digest of one object at `path`, with all its parts, and the memory that it takes. The memory is right
// within a quarter, and the state limit is enforced with it. The object's own entry in its map is not
// included, because an entry may stay while its object holds nothing live: see path_hash::entry_bytes.
struct object_weight {
    state_digest digest;
    std::uint64_t state_bytes = 0;

    // `add` and `subtract` change both the digest and the memory.
    void add(const object_weight& part);
    void subtract(const object_weight& part);
    bool operator==(const object_weight&) const = default;
};
// The weight of one store at that path, counted from its content.
[[nodiscard]] object_weight weigh(const path_hash& path, const register_store<value>& store);
// The digest of a register that holds this write alone.
[[nodiscard]] state_digest digest_of_write(const path_hash& path, dot at, hlc stamp,
                                           const value& content);
// The same for the other stores.
[[nodiscard]] object_weight weigh(const path_hash& path, const summed_register& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const expiry_store& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const creation_store& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const flag_store& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const counter_store& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const bounded_store& store);
[[nodiscard]] object_weight weigh(const path_hash& path, const sequence_store& store); // O(1)
// The weight of one element of a set, from its adds or its marks. Null: the element is not there.
[[nodiscard]] object_weight weigh_element(const path_hash& path, const value& element,
                                          const dot_set* adds);
[[nodiscard]] object_weight weigh_element(const path_hash& path, const value& element,
                                          const flag_store* marks);
[[nodiscard]] object_weight weigh(const path_hash& path, const object& whole); // with all below it

} // namespace weft
