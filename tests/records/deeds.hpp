#pragma once
#include "tests/records/readers.hpp"

// The model of one record in one round: its base, and who wrote what. It never computes a merge.
namespace weft::records {

inline constexpr std::size_t member_count = 3; // the first is the office

// A record by paths, such as "lines/OBJECT/note". An element of a list, a member of a set and a word of a
// text have the value true. The approval is one value. The new names of version 2 are left out.
struct flat_order {
    explicit flat_order(const stored_order& from);

    bool is_there = false;
    std::map<std::string, json::value> values;
    std::map<std::string, std::int64_t> counters;
    std::set<std::string> renamed; // the maps that hold a new name, each with a slash at its end
    std::map<std::string, std::vector<std::string>> lists; // the paths of the elements, in order
};

// How a seed stores its orders.
struct record_settings {
    bool documents = false;
    std::string rule; // empty for none
    bool keeps_removes = false;
};

// The elements that stand in another order to some other element.
[[nodiscard]] std::set<std::string> reordered(const std::vector<std::string>& before,
                                              const std::vector<std::string>& after);

class record_deeds {
public:
    record_deeds(record_settings how, flat_order base)
        : how_(std::move(how)), base_(std::move(base)) {}

    // One operation of a member, by what that member read before and after it.
    void note(std::size_t member, const flat_order& before, const flat_order& after);
    // A form has moved the lines with these ids. An old form may move one to where it stands already.
    void note_moves(std::size_t member, const flat_order& in, const std::set<std::string>& ids);
    // A member has settled a conflict at this path, maybe with the value that it read already.
    void note_resolution(std::size_t member, const std::string& path, const flat_order& after);

    // Properties 4 and 5, for the record after all members have merged.
    void check(const flat_order& merged) const;
    // For property 6: the texts that members wrote last, and that must have left a trace because they lost.
    [[nodiscard]] std::set<std::string> lost_writes(const flat_order& merged) const;

private:
    struct member_deeds {
        std::map<std::string, std::optional<json::value>> last; // by path; nothing: removed
        std::map<std::string, std::int64_t> added; // to counters, since it last removed them
        std::set<std::string> removed;             // paths that it removed at some time
        std::set<std::string> moved;               // elements that it may have moved
        bool removed_record = false;
    };
    using deeds_that_count = std::vector<const member_deeds*>;

    void check_value(const std::string& path, const flat_order& merged,
                     const deeds_that_count& all) const;
    void check_element(const std::string& path, const flat_order& merged,
                       const deeds_that_count& all) const;
    void check_counter(const std::string& path, const flat_order& merged,
                       const deeds_that_count& all) const;
    void check_order(const flat_order& merged, const deeds_that_count& all) const;

    record_settings how_;
    flat_order base_;
    std::array<member_deeds, member_count> members_;
};

// Property 4, as far as one record tells it: each value stands once, and in the element that it names.
void check_ownership(const flat_order& one);

} // namespace weft::records
