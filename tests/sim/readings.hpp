#pragma once
#include "replica/api/compact.hpp"
#include "tests/sim/attaching.hpp"

// What the tests of compaction and of small disks write.
namespace weft::sim {

// Letters that compression cannot shorten, so that a search finds them in any file.
inline std::string letters_of(std::size_t size, std::uint64_t seed) {
    random_generator random(seed);
    std::string out(size, ' ');
    for (char& c : out) c = static_cast<char>('0' + random.below(75));
    return out;
}

inline std::uint64_t used_bytes(host& of) {
    std::uint64_t out = 0;
    for (const std::string& name : of.directory().names())
        out += of.directory().contents(name).size();
    return out;
}

inline result<compaction_report> compact_at(simulation& s, host& at, std::string_view area = "") {
    replica opened = at->area(area);
    return outcome_in<compaction_report>(s, [&](const auto& done) { compact(opened, done); });
}

} // namespace weft::sim
