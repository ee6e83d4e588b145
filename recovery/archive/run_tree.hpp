#pragma once
#include "recovery/archive/repository_format.hpp"
#include "recovery/stores/object_store.hpp"

#include <map>
#include <optional>
#include <vector>

namespace weft {

// Where a run ends. After a fork, only the hash tells two runs with one counter apart.
struct run_end {
    std::uint64_t counter = 0;
    run_hash hash{};

    auto operator<=>(const run_end&) const = default;
};

// Which run follows which, among the packs of a replica id that has several branches.
class run_tree {
public:
    // Reads the packs that have operations behind `after`, up to `last`. A damaged pack counts as absent.
    [[nodiscard]] static result<run_tree> read(object_store& store, replica_id origin,
                                               std::uint64_t after, std::uint64_t last);

    // Whether a pack has that run, or the one that follows it.
    [[nodiscard]] bool knows(run_end run) const { return chain_of_.contains(run); }
    // Whether `later` is `earlier`, or an unbroken chain of hashes leads back to it.
    [[nodiscard]] bool descends(run_end later, run_end earlier) const;
    [[nodiscard]] std::optional<run_end> find(run_hash hash) const;
    // The oldest stamp in those packs; UINT64_MAX if there are none.
    [[nodiscard]] std::uint64_t oldest_ms() const { return oldest_ms_; }
    // The runs of each pack that was read.
    [[nodiscard]] const std::map<pack_name, std::vector<run_end>>& packs() const { return packs_; }

private:
    struct chain { // runs that follow one another; a sibling begins another chain
        std::optional<run_end> parent;
        run_end tip;
    };

    void add(run_end run, run_end previous);

    std::vector<chain> chains_;
    std::map<run_end, std::size_t> chain_of_;
    std::map<pack_name, std::vector<run_end>> packs_;
    std::uint64_t oldest_ms_ = UINT64_MAX;
};

// The packs of an origin that have operations behind `after`, in the order of their ends.
[[nodiscard]] result<std::vector<pack_name>> list_packs(object_store& store, replica_id origin,
                                                        std::uint64_t after);
[[nodiscard]] result<std::vector<shared_bytes>> runs_in_pack(object_store& store,
                                                             const pack_name& name);

} // namespace weft
