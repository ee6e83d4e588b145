#pragma once
#include "clock/version_vector.hpp"
#include "recovery/archive/repository_format.hpp"

#include <map>
#include <optional>
#include <vector>

namespace weft {

// Which runs a repository has, by the names of its packs.
class run_index {
public:
    // Notes a pack.
    void add(const pack_name& pack) { packs_[pack.origin].push_back(pack); }
    // Notes the runs of a pack up to the one that ends at the op counter `last`, under a name of their own.
    void add_part(const pack_name& whole, std::uint64_t last, run_hash hash);
    // Forgets the runs of `origin` behind the one that ends at the op counter `last`.
    void cut(replica_id origin, std::uint64_t last, run_hash hash);
    // The pack that has to be read for one of this index. It may have more runs at its end.
    [[nodiscard]] const pack_name& object_of(const pack_name& pack) const;

    // For each origin, how far its runs continue `from` without a gap.
    [[nodiscard]] version_vector reach(const version_vector& from) const;
    // The packs to read for the operations of `origin` after `after`, up to `last`, in their order. Where
    // there is a gap, they end before it.
    [[nodiscard]] std::vector<pack_name> cover(replica_id origin, std::uint64_t after,
                                               std::uint64_t last) const;
    // The same for all origins. Nothing if there is a gap.
    [[nodiscard]] std::optional<std::vector<pack_name>> cover(const version_vector& after,
                                                              const version_vector& upto) const;
    // Whether the operations [first, end) are there, in whatever packs: a merge gives packs other names.
    [[nodiscard]] bool has(replica_id origin, std::uint64_t first, std::uint64_t end) const;
    // Where the runs of that origin begin again behind a gap after `counter`; 0 if nowhere.
    [[nodiscard]] std::uint64_t next_after(replica_id origin, std::uint64_t counter) const;
    // The packs of each origin.
    [[nodiscard]] const std::map<replica_id, std::vector<pack_name>>& all() const { return packs_; }

private:
    std::map<replica_id, std::vector<pack_name>> packs_; // of each origin, ascending by their ends
    std::map<pack_name, pack_name> wholes_;              // of parts
};

} // namespace weft
