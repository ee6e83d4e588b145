#pragma once
#include "clock/hlc.hpp"
#include "crdt/object.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weft {

// Why concurrent writes do not settle by themselves. The numbers are part of the audit trail's format.
enum class conflict_kind : std::uint8_t {
    write_write = 1,  // several values
    delete_write = 2, // a value and a remove, where removes are kept
    type_clash = 3,   // objects of several types under one name
    bound = 4,        // what is read lies outside the bounds that a rule states
};
[[nodiscard]] std::string_view to_string(conflict_kind kind);

// One of several writes that did not see each other. A write removes the writes that it has seen. So all
// siblings are concurrent, and need no version vector. Some conflicts have other siblings:
//
//   write_write of a bounded counter: the value of each counter that was created. Reads give the first
//   write_write of a counter, text or list: concurrent copies, each as it would read without the others
//   bound       a register's writes, perhaps only one; or what each replica has added to a counter
//   type_clash  the types, by name, in the order in which reads choose. Who made them is not known
struct sibling {
    dot at;                       // names the write; of a type, {0, its place}
    hlc stamp;                    // when, by its writer's clock
    std::optional<value> content; // nothing: a remove that is kept
    std::string member = {};      // who wrote it; empty if that is not known
    std::string region = {};
    // Only in a type clash that is shown to somebody or settled: a digest of what the object of this type
    // holds.
    std::uint64_t holds = 0;

    bool operator==(const sibling&) const = default;
};

// What a resolver is given. The siblings are sorted by their dots, and each is there once. So the result of a
// resolver cannot depend on the order in which they arrived.
struct conflict {
    conflict_kind kind = conflict_kind::write_write;
    std::vector<std::string> path; // the key, then fields of maps
    type_id type;
    std::vector<sibling> siblings;

    bool operator==(const conflict&) const = default;
};

// Sorts siblings by their dots, and drops repeated ones.
void arrange(std::vector<sibling>& siblings);

// Whether both conflicts are of one kind and between the same siblings. It compares dots, contents and
// `holds`: a reset changes what a replica added to a counter, but not the dot, and objects in a type clash
// change under one number. Both conflicts must have `holds`, or neither.
[[nodiscard]] bool same_siblings(const conflict& a, const conflict& b);

} // namespace weft
