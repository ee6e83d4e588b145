#pragma once
#include "replica/state/state_image.hpp"

#include <array>
#include <string>
#include <variant>
#include <vector>

namespace weft {

// Joins two states of one cluster, each under the version vector that it stands at: what a state transfer
// does with the state that came. A dot stays if both sides hold it, or if one does and the other has not seen
// it; so what was removed on one side stays removed, and what only one side knows survives.
//
//   cost    one pass over both, in steps of as many entries as the caller likes: elements of sets, fields of
//           maps, or other objects; memory of the result, which is packed as it grows
//   source  Almeida, Shoker, Baquero, "Delta state replicated data types", JPDC 2018, section 7
class state_join {
public:
    struct side {
        keyspace objects;
        version_vector seen;
    };
    static constexpr std::size_t large_entries = 1'000;

    // An object with more than `large` entries is joined in several steps.
    state_join(side mine, side theirs, std::size_t large = large_entries, paging pages = {});
    state_join(const state_join&) = delete; // its places point into its own states
    state_join& operator=(const state_join&) = delete;
    ~state_join() = default;

    [[nodiscard]] bool done() const { return levels_.empty(); }
    void step(std::size_t entries); // joins about that many, or what is left of them
    [[nodiscard]] keyspace take() { return std::move(joined_); }
    // Gives both states up, so that the caller can free them. No other call may follow.
    [[nodiscard]] std::array<keyspace, 2> take_sides() {
        levels_.clear();
        return {std::move(mine_.objects), std::move(theirs_.objects)};
    }
    // The keys of what differs between the result so far and the state of this side, in order.
    [[nodiscard]] const std::vector<std::string>& changed() const { return changed_; }
    // The writes of both sides that removed documents have taken along so far.
    [[nodiscard]] const dropped_by_join& dropped() const { return dropped_; }

private:
    // Where the join of two ordered maps stands: at the lower of two keys, or at one that both hold.
    template <class Map, class Less>
    struct place {
        typename Map::const_iterator mine, theirs;
        bool here = false, there = false; // who holds the key that is next

        void begin(typename Map::const_iterator my_first,
                   typename Map::const_iterator their_first) {
            mine = my_first;
            theirs = their_first;
            compare_keys();
        }
        void advance() {
            if (here) ++mine;
            if (there) ++theirs;
            compare_keys();
        }
        [[nodiscard]] bool done() const { return !here && !there; }
        [[nodiscard]] const auto& key() const { return here ? mine->key : theirs->key; }

    private:
        void compare_keys() {
            typename Map::const_iterator end;
            here = mine != end && (theirs == end || !Less()(theirs->key, mine->key));
            there = theirs != end && (mine == end || !Less()(mine->key, theirs->key));
        }
    };
    struct level : place<map_store::children_type, child_less> { // a map, and its path
        path_hash path;
    };
    template <class Store>
    using elements = place<typename Store::map_type, std::less<value>>;
    using adds_place = elements<add_wins_store<value>>;
    using marks_place = elements<remove_wins_store<value>>;

    void join_next();
    void leave();
    void open(const level& at, const object* mine, const object* theirs);
    void join_whole(const level& at, const object* mine, const object* theirs);
    template <class Place>
    void join_elements(Place& at);
    void advance();
    void begin_key();
    void end_key();
    void note_changed();
    [[nodiscard]] std::vector<std::string_view> path() const;

    side mine_;
    side theirs_;
    key_cursor my_keys_; // the first level stands where these two do
    key_cursor their_keys_;
    std::string key_; // that is being joined
    expiry_store my_moments_;
    expiry_store their_moments_;
    std::size_t large_;
    bool strangers_; // neither side has seen an origin of the other
    std::vector<level> levels_;
    std::variant<std::monostate, adds_place, marks_place> set_; // a large one, at the last level
    std::size_t left_ = 0;                                      // of the step
    keyspace joined_;
    job_pager pager_;
    std::vector<std::string> changed_;
    dropped_by_join dropped_;
};

// The header of the joined state, except for its `objects` and `digest`. It keeps the log index of `mine`.
// That log lacks what only `theirs` has seen, so the floor rises to cover it.
// dot_reused if both sides end at the same operation of an origin, with different histories. over_limit if
// they know too many origins together.
[[nodiscard]] result<image_header> join_headers(const image_header& mine,
                                                const image_header& theirs);

} // namespace weft
