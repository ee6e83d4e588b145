#pragma once
#include <cstdint>

// What members would learn from a Hello, for those that only exchange bundles: the format level of each
// member, and the version of its conflict rules. The facts are changes of `bundle_facts_key`, so the format
// of bundles stays as it is.
namespace weft {

class core;
struct bundle_content;

// Before a bundle is made: writes the facts that the data lacks. True if there were any.
bool write_bundle_facts(core& c, std::uint64_t wall_ms);
// At a start: a restored directory knows the levels only from its data.
void read_bundle_facts(core& c);
// After a bundle was applied. A full member's bundle also gives an area its first state.
void learn_from_bundle(core& c, const bundle_content& from);

} // namespace weft
