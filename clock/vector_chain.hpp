#pragma once
#include "clock/version_vector.hpp"

#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace weft {

// A version vector for each replica id: what the newest change of that id had seen. Most of these vectors are
// much alike, because ids that stopped writing one after the other had seen almost the same. So the vectors
// are kept as a chain, each as its difference to the one before. Only the vectors that were used last are
// kept whole.
//
//   memory  O(ids), some 100 bytes each, and `whole_bytes` for whole vectors
//   cost    open: O(1) for a whole vector, O(ids log ids) for one of the chain, as for all else
class vector_chain {
public:
    // One vector of the chain, as its difference to the one before.
    struct link {
        replica_id owner{};
        // A small vector that is stated whole. The next link then differs from the one before this.
        bool alone = false;
        // What differs from the vector before, ascending by id; counter 0: the id is not in this one.
        std::vector<version_vector::entry> changes;

        bool operator==(const link&) const = default;
    };

    vector_chain() : vector_chain(std::size_t{4} << 20U) {}
    // `whole_bytes` bounds the memory for vectors that are kept whole. The default is 4 MiB.
    explicit vector_chain(std::size_t whole_bytes) : whole_bytes_(whole_bytes) {}

    // The whole vector of `owner`, to be read or changed until the next call; empty if there is none yet.
    [[nodiscard]] version_vector& open(replica_id owner);
    // Replaces the vectors of the owners that `wanted` accepts by those of `other`.
    void take(vector_chain other, const std::function<bool(replica_id)>& wanted);

    // `links` moves the whole vectors into the chain, and gives the chain. `assign` replaces all vectors by
    // such a chain.
    [[nodiscard]] const std::vector<link>& links();
    void assign(std::vector<link> links);

    // All vectors whole. That takes memory with the square of the ids.
    [[nodiscard]] std::map<replica_id, version_vector> all() const;
    bool operator==(const vector_chain& other) const { return all() == other.all(); }

private:
    [[nodiscard]] version_vector vector_at(std::size_t place) const;
    [[nodiscard]] version_vector vector_before(std::size_t end) const;
    void append(replica_id owner, version_vector whole);
    void erase(std::size_t place);
    void keep(const std::function<bool(replica_id)>& wanted);

    std::size_t whole_bytes_;
    std::vector<link> links_;
    version_vector last_; // the vector from which the next link differs
    // In the order in which they were used, the newest last.
    std::vector<std::pair<replica_id, version_vector>> whole_;
};

} // namespace weft
