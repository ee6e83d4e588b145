#pragma once
#include "replica/afresh/void_runs.hpp"
#include "replica/state/fork_notes.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft {

// Each member writes its own void changes again. This tells how one of them stands to the void changes of the
// others, and to the new operations that stand for those.
class void_order {
public:
    // `all` outlives this. Reads from `state` what has been written again so far. Changes that have
    // `arrived` after all need not be.
    void_order(const set_aside& all, const keyspace& state, const version_vector& arrived);

    // The member whose change has to be written again before `old`; null if there is none.
    [[nodiscard]] const std::string* waits_for(const old_change& old) const;

    enum class standing : std::uint8_t {
        valid,     // it stands for no void change
        seen,      // by the writer of `old`
        not_known, // it may stand for a concurrent change
    };
    [[nodiscard]] standing of(dot operation, std::string_view key, const old_change& old) const;

    // The first dot of the span that a new change for that branch belongs to.
    [[nodiscard]] dot span_for(const void_branch& branch, dot change) const;
    void note_span(const void_branch& branch, new_span made);

private:
    struct key_change {
        std::uint64_t first = 0;
        hlc stamp;
        bool only_adds = false; // increments, whose order does not matter
    };
    struct known_branch {
        const void_branch& what;
        written_changes written;
        std::vector<new_span> spans;
        hlc newest = {}; // of the changes that were set aside here
        std::map<std::string, std::vector<key_change>, std::less<>> by_key = {}; // of other members

        // The changes of that key that `old` has seen, and the rest.
        [[nodiscard]] std::pair<std::span<const key_change>, std::span<const key_change>>
        split(std::string_view key, const old_change& old) const;
    };
    std::map<replica_id, known_branch> branches_;
};

// The keys of a device's changes that stay listed. A later change of such a key must not be written before
// them: a deletion would find nothing, and the earlier change would then bring the object back.
class listed_keys {
public:
    void note(const old_change& listed);
    // A key of `later` that a noted change has, too; null if there is none.
    [[nodiscard]] const std::string* shared_with(const old_change& later) const;

private:
    std::map<std::string, bool, std::less<>>
        only_adds_; // by key: the order of increments does not matter
};

} // namespace weft
