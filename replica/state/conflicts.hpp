#pragma once
#include "base/ordered_map.hpp"
#include "replica/state/keyspace.hpp"
#include "replica/state/rights.hpp"
#include "replica/state/sibling_listener.hpp"
#include "resolve/audit_trail.hpp"
#include "resolve/rules.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace weft {

class copy_index; // copy_notes.hpp

// A conflict that is there now, and what the rules of this replica make of it.
struct open_conflict {
    conflict what;
    decision made;
    std::uint64_t since_ms = 0; // Unix milliseconds: since when this replica knows it

    [[nodiscard]] bool waits() const { return !made.read; } // for a person
    // Whether its siblings are concurrent copies of a counter, text or list.
    [[nodiscard]] bool is_of_copies() const {
        return what.kind == conflict_kind::write_write && !is_register(what.type.kind) &&
               what.type.kind != type_kind::bounded_counter;
    }
};

// The event that subscribers get for a conflict, also for one that a rule resolves.
struct conflict_event {
    // What happened to the conflict.
    enum class kind : std::uint8_t { opened, changed, closed };
    kind happened{};
    open_conflict now;               // one that closed: as it was before
    std::string who;                 // the person who settled it, if one did
    std::uint64_t rules_version = 0; // of the rules in force
};
[[nodiscard]] std::string_view to_string(conflict_event::kind what);
// The callback of replica::subscribe_conflicts.
using conflict_callback = std::function<void(const conflict_event&)>;

// How a person settles a conflict: takes one sibling, or gives a value. With neither the value is removed.
struct resolution {
    std::optional<dot> take = {};
    std::optional<value> content = {};
    std::string who = {}; // for the audit trail; up to limits::who_bytes_max
};

// A copy of a path, and a view of a copy.
[[nodiscard]] std::vector<std::string> owned_path(std::span<const std::string_view> path);
// The views are valid while `path` is unchanged.
[[nodiscard]] std::vector<std::string_view> path_views(const std::vector<std::string>& path);

// The conflicts of a keyspace, in the order of their paths: what rules decide, and what waits. It is derived
// from the state and from nothing else, so replicas with equal states and rules have the same.
//
//   cost    read: the cost of the strategies if several writes stand, else one look-up. update: O(log n +
//           siblings). rebuild: one pass over the state
//   parked  Of the conflicts of a packed key, only their ages and counts stay in memory, because an entry
//           would keep the values alive. The rest is derived from the key again when somebody asks, or
//           before the key changes
class conflict_index final : public sibling_listener {
public:
    // Stands for all types under one name: the place of a type clash.
    static constexpr type_id whole_name = before_all_types;
    // Where a conflict is.
    struct place {
        std::vector<std::string> path;
        type_id type; // or `whole_name`: what stands under the name, for a type clash

        auto operator<=>(const place&) const = default;
    };
    // A place that an operation changed. The other fields are set by a resolution: the person, the kind of
    // conflict that they settled, and the value that they gave.
    struct touched {
        place where;
        std::string who = {};
        // NOLINTNEXTLINE(bugprone-invalid-enum-default-initialization): none without a settlement
        conflict_kind settles = {};
        sibling given = {};
    };
    // `update` and `rebuild` append their findings to this.
    struct outcome {
        std::vector<audit_entry> entries;
        std::vector<conflict_event> events;
        bool tells = false;  // somebody wants events
        bool records = true; // decisions become entries; false while a replay has other rules
        // What `adopt` has left out, to bound its memory.
        std::size_t entries_left_out = 0;
        std::size_t events_left_out = 0;
    };

    // An empty index. `load` or `rebuild` fills it.
    explicit conflict_index(weft::rules all = {});

    // The rules by which this index decides.
    [[nodiscard]] const weft::rules& rules() const { return rules_; }
    // Notes who stands behind a replica id. Strategies see the member and its region.
    void know(replica_id id, const incarnation& who);

    // An empty index with the same rules, and the same members for replica ids.
    [[nodiscard]] conflict_index of_same_rules() const;

    // The same under other rules.
    [[nodiscard]] conflict_index of_other_rules(weft::rules all) const;

    // An error if a missing function would choose among the different values of that register. This replica
    // does not know what others read there, so it must neither replace nor copy it.
    [[nodiscard]] result<void> check_decidable(std::span<const std::string_view> path, type_id type,
                                               const register_store<value>& writes) const;
    // The same for all registers of a key.
    [[nodiscard]] result<void> check_decidable(const keyspace& state, std::string_view key) const;
    // Whether that register has concurrent writes that wait for a person.
    [[nodiscard]] bool waits(std::span<const std::string_view> path, type_id type,
                             const register_store<value>& writes) const;
    // What everybody reads at that place.
    [[nodiscard]] reading read(const keyspace& state, const place& where) const;

    // What a rule makes readers see in the register; nothing if it reads as without rules.
    [[nodiscard]] std::optional<reading> read(std::span<const std::string_view> path, type_id type,
                                              const register_store<value>& writes) const;
    // A sibling with that dot and its writer, and nothing else.
    [[nodiscard]] sibling written_by(dot at) const;
    // All writes of a register, in the order of their dots.
    [[nodiscard]] std::vector<sibling> siblings(const register_store<value>& writes) const;

    // Checks these places again, where the state changed at `stamp_ms`. Moves from the elements of `where`.
    void update(const keyspace& state, std::span<touched> where, std::uint64_t stamp_ms,
                outcome& out);
    // Looks at the known conflicts, and at `keys` or the whole state. A conflict that is known with the same
    // siblings stays as it is.
    void rebuild(const keyspace& state, std::uint64_t stamp_ms, outcome& out,
                 const std::optional<std::vector<std::string>>& keys = {});
    // Finds the conflicts in a state that was loaded. They were decided before, so nobody is notified. Each
    // is as old as its newest write, or as `newest_ms` if none of its writes is known.
    void load(const keyspace& state, std::uint64_t newest_ms);
    // Decides all conflicts again by other rules, and gives the keys that may read differently now, in order.
    // It records only the decisions that differ. It holds the conflicts of one packed key at a time.
    [[nodiscard]] std::vector<std::string> adopt(const keyspace& state, weft::rules fresh,
                                                 std::uint64_t stamp_ms, outcome& out);
    // An entry for each of the first limits::audits_at_once_max conflicts, dated when it was opened.
    [[nodiscard]] std::vector<audit_entry> decisions() const;
    // For an entry about a conflict that is not open: the entry which says that new rules have ended it.
    // Nothing if its writes are gone, because then a write has ended it.
    [[nodiscard]] std::optional<audit_entry> ended_by_rules(const keyspace& state,
                                                            const audit_entry& last) const;
    // Gives `dates` an entry for each conflict, one at a time. The time that it leaves there becomes the time
    // since when that conflict is open.
    void date_each(const std::function<void(audit_entry&)>& dates);

    // Call when a subscriber comes: remembers how the open type clashes look, for their later events.
    void show(const keyspace& state);

    // All open conflicts, also those that a rule resolves. With parked ones it makes a whole copy, which is
    // valid until the next write. So weft itself uses the next three.
    [[nodiscard]] const std::map<place, open_conflict>& all() const;
    // Those that are not parked: at least all that read as absent, and those of hot keys.
    [[nodiscard]] const std::map<place, open_conflict>& in_memory() const { return open_; }
    // How many conflicts are open.
    [[nodiscard]] std::size_t size() const { return open_.size() + parked_.conflicts; }
    // Visits the conflicts from that place on, in order, until `visit` returns false.
    using visitor = std::function<bool(const place&, const open_conflict&)>;
    // See `visitor`. With `only_waiting` it skips those that a rule has decided, and reads no key for them.
    void for_each(const place& first, bool only_waiting, const visitor& visit) const;
    // Whether the objects of that key have a conflict.
    [[nodiscard]] bool has_conflicts(std::string_view key) const;
    // Visits, in order, each place with a conflict in either index of one state. Null stands for none.
    using pair_visitor = std::function<void(const place&, const open_conflict* in_one,
                                            const open_conflict* in_other)>;
    // See `pair_visitor`.
    static void for_each_of_both(const conflict_index& one, const conflict_index& other,
                                 const pair_visitor& visit);

    // The notes of copies; null if the state has had none.
    [[nodiscard]] const copy_index* copies() const { return copies_.get(); }
    // Whether some counter, text or list has concurrent copies. Then each write to it needs an `update`.
    [[nodiscard]] bool has_rival_copies() const;
    // Reads these fields of `copies_key` again, or all. Gives the places that then need an `update`.
    [[nodiscard]] std::set<place>
    read_copy_notes(const keyspace& state, std::span<const std::string> fields, bool all = false);
    // The conflicts between copies that were checked since the last call.
    [[nodiscard]] std::set<place> take_copy_news();

    // Parks what can be parked of the keys that were packed since the last call. No place may be unsettled.
    void park_packed(const keyspace& state);
    // Another state is going to take the place of this one, and `rebuild` follows.
    void before_replacement(const keyspace& state);
    void on_packed(std::string_view key) override;
    void on_thaw(std::string_view key, const keyspace& decoded) override;
    // The conflict at a place of a state, whether this index knows it or not.
    [[nodiscard]] std::optional<open_conflict>
    conflict_at(const keyspace& state, std::span<const std::string_view> path, type_id type) const;
    // The conflict as people are shown it, and as they settle it. For a clash each type has a digest of its
    // content, because that may change while the types stay. Costs a pass over these objects.
    [[nodiscard]] static open_conflict shown(const keyspace& state, open_conflict one);
    // The conflicts at a path, of any type, and below it.
    [[nodiscard]] std::vector<place> at_and_below(std::span<const std::string_view> path) const;
    // The places in the objects of `key` where a conflict may be.
    [[nodiscard]] std::vector<place> contested_in(const keyspace& state,
                                                  std::string_view key) const;
    // A hash of what the rules decide in the objects of `key`; 0 if they decide nothing there. With the
    // objects themselves it tells whether the key reads as it did.
    [[nodiscard]] std::uint64_t hash_of_readings(const keyspace& state, std::string_view key) const;
    // Open conflicts that wait for a person.
    [[nodiscard]] std::size_t waiting() const { return counts_.waiting; }
    // Open conflicts in which a strategy failed.
    [[nodiscard]] std::size_t failing() const { return counts_.failing; }
    // Open conflicts whose value is outside a rule's bound.
    [[nodiscard]] std::size_t out_of_bounds() const { return counts_.out_of_bounds; }
    // Whether a rule may make a register read as absent. Removes that earlier rules have kept count, too.
    [[nodiscard]] bool may_hide() const { return rules_.any_keeps_removes() || hiding_ > 0; }
    // Whether a strategy has read a register as absent although all its siblings have values.
    [[nodiscard]] bool hides_values() const { return hiding_values_ > 0; }
    // Whether a local write has to look at the conflicts on its path first.
    [[nodiscard]] bool guards_writes() const {
        return size() > 0 && (may_hide() || rules_.may_lack_function());
    }
    // The memory that open conflicts take, about. It is part of what a state takes.
    [[nodiscard]] std::uint64_t state_bytes() const { return bytes_; }
    // By how much parking makes the memory smaller than that.
    [[nodiscard]] std::uint64_t saved_bytes() const { return parked_.saved_bytes; }
    // What the index takes however many keys are packed.
    [[nodiscard]] std::uint64_t unpackable_bytes() const { return parked_.own_bytes; }

private:
    struct member_name {
        std::string member;
        std::string region;
    };
    struct counts {
        std::uint32_t waiting = 0;
        std::uint32_t failing = 0;
        std::uint32_t out_of_bounds = 0;

        [[nodiscard]] static counts of(const open_conflict& one);
        void add(const counts& other, bool comes);
    };
    using path_view = std::span<const std::string_view>;
    [[nodiscard]] std::vector<sibling> siblings(const counter_store& rows) const;
    [[nodiscard]] std::optional<open_conflict>
    conflict_at(path_view path, type_id type, const register_store<value>& writes) const;
    [[nodiscard]] std::optional<open_conflict> conflict_at(path_view path, type_id type,
                                                           const counter_store& rows) const;
    void note(touched&& at, std::optional<open_conflict> now, const keyspace& state,
              std::string_view settles, std::uint64_t stamp_ms, outcome& out);
    [[nodiscard]] conflict settled(const touched& at, const conflict* was,
                                   const keyspace& state) const;
    void walk(const map_store& parent, std::vector<std::string_view>& path,
              const std::function<void(type_id)>& visit, std::string_view only = {}) const;
    void walk_all(const keyspace& state, std::vector<std::string_view>& path,
                  const std::function<void(type_id)>& visit,
                  const std::function<void(std::string_view)>& after_key) const;
    void count(const open_conflict& one, bool comes);

    // conflicts_copies.cpp
    [[nodiscard]] copy_index& own_copies();
    [[nodiscard]] std::optional<open_conflict> conflict_of_copies(const keyspace& state,
                                                                  const place& where) const;
    void unpark_key(const keyspace& state, std::string_view key);

    // conflicts_parked.cpp
    using found_conflicts = std::vector<std::pair<place, open_conflict>>;
    struct parked_key {
        std::vector<std::uint64_t> since_ms; // of each conflict, in order
        std::uint64_t counted_bytes = 0;     // their part of `bytes_`
        counts counted;                      // and of `counts_`
    };
    using parked_map = std::map<std::string, parked_key, std::less<>>;
    struct parked_keys {
        parked_map all;
        std::size_t conflicts = 0;
        std::uint64_t own_bytes = 0;
        std::uint64_t saved_bytes = 0;
        const keyspace* state = nullptr;          // has them, and outlives this index
        std::shared_ptr<const keyspace> replaced; // had them, until `rebuild`
        std::vector<std::string> candidates;
        mutable std::shared_ptr<const std::map<place, open_conflict>> whole; // for `all`
    };
    [[nodiscard]] found_conflicts conflicts_in(const keyspace& state, std::string_view key) const;
    [[nodiscard]] found_conflicts conflicts_of(const parked_map::value_type& parked,
                                               const keyspace& in) const;
    [[nodiscard]] found_conflicts conflicts_of(std::string_view key) const; // parked or not
    [[nodiscard]] const std::string* key_after(std::string_view key) const;
    void set_ages(std::span<const std::uint64_t> since_ms); // of all conflicts, in order
    void count_parked(const parked_map::value_type& parked, bool comes);
    void park(const keyspace& state, std::string_view key);
    void unpark(parked_map::iterator parked, const keyspace& in);
    void unpark_changed(const keyspace& state, const std::optional<std::vector<std::string>>& keys);

    weft::rules rules_;
    ordered_map<replica_id, member_name> known_; // copies share it
    std::map<place, open_conflict> open_;
    std::map<place, conflict> shown_; // clashes as subscribers were shown them last
    counts counts_;
    std::size_t hiding_ = 0; // open conflicts that read as absent
    std::size_t hiding_values_ = 0;
    std::uint64_t bytes_ = 0;
    parked_keys parked_;
    std::shared_ptr<copy_index> copies_;
};

// All that a read of a replica looks at.
struct state_view {
    const keyspace& objects;
    replica_id self;
    const conflict_index& conflicts;
    const own_rights& rights;
    bool awaits_state = false; // it started empty, and objects of its cluster may be missing
    bool state_comes = false;  // it awaits the state, and a peer that has it may be reachable
    // The time by which objects expire, in Unix milliseconds. In a transaction it is the time when the
    // transaction began. A read under the replica's lock sets it if the state may hold expiries.
    std::int64_t now_ms = 0;
    std::string_view area = {}; // its name, in a transaction
    // The time from which new lifetimes count. Later than `now_ms` on a device that is unsure of the time.
    std::int64_t latest_now_ms = 0;
    bool may_raise_level = false; // in a transaction: a write may raise the area's format level
};

} // namespace weft
