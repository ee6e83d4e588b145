#pragma once
#include "base/random.hpp"
#include "replica/api/replica.hpp"

#include <bitset>
#include <map>
#include <string>
#include <vector>

namespace weft::sim {

inline constexpr std::size_t area_writes_max = 1'024;
using write_set = std::bitset<area_writes_max>; // by the numbers of the writes

[[nodiscard]] std::string tell_writes(const write_set& some);

// What a member has of one area. Each write also adds its number to the set "journal" of its area. So a
// state says itself which writes are in it, whatever became of logs and replica ids.
struct area_content {
    write_set writes;
    std::map<std::string, std::string> objects; // what each reads; only those that are not empty
    std::int64_t stock = 0;
    bool durable = false; // the member believes that all of it is on its disk
};
// Reads the state itself, also while applications are answered not_here_yet.
[[nodiscard]] area_content content_of(replica& area);

// The part of a change in one area.
struct area_write {
    enum class kind : std::uint8_t {
        count,
        tag,
        untag,
        note,
        delete_note,
        insert,
        erase,
        sell,
        give,
        file,    // puts a field into the document, and creates that if it is not there
        discard, // the document
        score,   // of a member of the sorted set
        unscore,
        lease, // creates an object that expires; the next three name it by `key`
        renew, // sets another moment, perhaps an earlier one
        touch, // writes to it, and sets no moment
        drop,
    };
    std::size_t number = 0;
    std::size_t area = 0;
    kind what = kind::count;
    std::size_t key = 0;     // which tag or note; of `erase`: the write whose word is erased
    std::int64_t amount = 0; // of count, sell and give
    std::size_t at = 0;      // of insert and erase: the position in the text
    replica_id to{};         // of give
    std::size_t padding = 0; // of a note
    write_set seen;
    std::int64_t moment_ms = 0; // of lease and renew
    write_set creations = {};   // of file: those of the document that it saw, or itself
};

// A reader's clock is somewhere between these times, in Unix milliseconds.
struct time_bounds {
    std::int64_t earliest_ms = 0;
    std::int64_t latest_ms = 0;
};

// The plain model of areas: a counter, a set, registers, a text, a bounded counter, a document and a sorted
// set in each, and leases, which are objects that expire. It knows all writes and what each had seen, and
// nothing of dots, logs or members.
class area_model {
public:
    static constexpr std::int64_t first_stock = 100;

    // Area 0 is the common one.
    area_model(std::size_t areas, random_generator random);

    [[nodiscard]] std::size_t areas() const { return names_.size(); }
    [[nodiscard]] const std::string& name(std::size_t area) const { return names_[area]; }
    [[nodiscard]] std::string title(std::size_t area) const; // for people
    // Whether these bytes hold the name of the area, or the letters that all its values begin with.
    [[nodiscard]] bool shows(std::size_t area, byte_view data) const;

    // A write that fits what its writer has. Its number is still to be given.
    [[nodiscard]] static area_write draw(std::size_t area, const area_content& has,
                                         random_generator& random);
    [[nodiscard]] result<void> perform(const area_write& write, transaction& t) const;
    void add(area_write committed);
    [[nodiscard]] std::size_t size() const { return writes_.size(); }
    [[nodiscard]] const area_write& at(std::size_t number) const { return writes_[number]; }

    // How the content differs from what its writes must make of it; empty if it does not.
    [[nodiscard]] std::string check(std::size_t area, const area_content& found) const;

    // The leases that an application finds in the area, which has these writes.
    [[nodiscard]] std::vector<std::size_t> leases_in(replica& area, const write_set& has) const;
    // A lease is whole until its moment, whatever weft has removed by itself, and nothing of it is read after
    // its last moment. Empty if that holds.
    [[nodiscard]] std::string check_leases(replica& area, const write_set& has,
                                           time_bounds now) const;
    // A disk is lost. A renewal that only this disk and the archive had may come back after the removal.
    void doubt_renewals() { doubted_ = writes_.size(); }

private:
    [[nodiscard]] std::string check_lease(replica& area, const area_write& lease,
                                          const write_set& has, time_bounds now) const;
    [[nodiscard]] write_set living_creations(const write_set& all) const;
    [[nodiscard]] std::string note_of(const area_write& write) const;
    [[nodiscard]] std::string tag_of(const area_write& write) const;
    [[nodiscard]] bool is_undone(const area_write& write, const write_set& all) const;

    std::vector<std::string> names_;
    std::vector<std::string> marks_;
    std::vector<area_write> writes_;
    std::size_t doubted_ = 0; // the writes before this one
};

} // namespace weft::sim
