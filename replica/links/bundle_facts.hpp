#pragma once
#include <cstdint>
#include <string>

// What members would learn from a Hello, for those that only exchange bundles: the format level of each
// member, and the version of its conflict rules. The facts are changes of `bundle_facts_key`, so the format
// of bundles stays as it is.
namespace weft {

class core;

// Before a bundle is made: writes the facts that the data lacks. True if there were any.
bool write_bundle_facts(core& c, std::uint64_t wall_ms);
// After a bundle of that member was applied.
void read_bundle_facts(core& c, const std::string& sender);

} // namespace weft
