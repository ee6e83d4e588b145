#pragma once
#include "crdt/any_seen.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

class map_store;

// The field of a map under which its creations lie.
inline constexpr std::string_view creations_field = ".";

// The creations that make a map a remove_wins_map, also called a document. A write lives as long as at least
// one creation lives that the write saw. A remove ends the creations that it saw.
//
// A replica that has seen a creation sees it in all later writes. So a creation only notes each writer's
// first operation under it. When creations end, each writer loses one stretch of its operations. The stretch
// ends at the writer's first operation that saw a surviving creation.
//
//   state   the creations, each with its writers. Dots do not tell which part of a counter or text lies in a
//           stretch, so a writer's entry also says how far its counters and texts were when it began
//   cost    a write: O(creations * writers); a writer's first write, and a remove: O(size of the map)
class creation_store {
public:
    // How far a writer was in one child. For a counter: the writer's last operation and its sum. For a text
    // or list: the writer's next clock.
    struct progress {
        std::string place; // names and types below the map
        std::uint64_t at = 0;
        std::int64_t sum = 0;
        bool operator==(const progress&) const = default;
    };
    // One replica that has written under a creation. `first` is its first such operation.
    struct writer {
        dot first;
        std::vector<progress> before; // by place
        bool operator==(const writer&) const = default;
    };
    // One operation that created the map, and the replicas that have written under it.
    struct creation {
        dot at;
        std::vector<writer> writers;

        // Null if that replica has not written under this creation.
        [[nodiscard]] const writer* find(replica_id who) const;
        bool operator==(const creation&) const = default;
    };

    // The creations that live, sorted by dot.
    [[nodiscard]] const std::vector<creation>& all() const { return all_; }
    [[nodiscard]] bool has(dot at) const; // whether that creation lives
    [[nodiscard]] bool empty() const { return all_.empty(); }
    [[nodiscard]] static bool live() { return false; } // it is no field

    // The result of of_write.
    enum class standing : std::uint8_t { dead, first, known };
    // Classifies a write of `who`. `dead`: it saw no living creation. `first`: it saw a creation that does
    // not know `who` yet. `known`: neither.
    [[nodiscard]] standing of_write(replica_id who, const any_seen& seen) const;
    // The counter of the newest operation that was the first write of `who` under a creation. UINT64_MAX if
    // `who` has not written under some creation yet.
    [[nodiscard]] std::uint64_t newest_beginning(replica_id who) const;

    void create(dot fresh); // adds a creation, still without writers
    // Adds the writer to each creation that the writer saw and that does not know it yet.
    void add(const writer& fresh, const any_seen& seen);
    // The map's join calls end_creations before this.
    void join(const creation_store& other, const any_seen& my_seen, const any_seen& their_seen);

    template <class Visit>
    void for_each_dot(Visit visit) const {
        for (const creation& one : all_) visit(one.at);
    }
    void encode_to(byte_writer& out) const;
    [[nodiscard]] static creation_store decode_from(byte_reader& in);
    bool operator==(const creation_store&) const = default;

private:
    std::vector<creation> all_; // by dot
};

// The entry of a writer whose first write into `document` is `first`. That write is not applied yet.
[[nodiscard]] creation_store::writer writer_of(const map_store& document, dot first);

// Whether `other` has removed a creation of `document`.
[[nodiscard]] bool loses_creations(const map_store& document, const map_store& other,
                                   const any_seen& their_seen);
// Whether a write in `document` goes with the creations that `other` has removed, although `other` has not
// seen it. The function borrows all three arguments.
[[nodiscard]] std::function<bool(dot)>
unseen_losses(const map_store& document, const map_store& other, const any_seen& their_seen);
// Takes everything out of `document` that lives only by creations which `other` has removed.
void end_creations(map_store& document, const map_store& other, const any_seen& their_seen);

} // namespace weft
