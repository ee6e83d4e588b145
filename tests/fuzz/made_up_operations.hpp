#pragma once
#include "base/codec.hpp"
#include "tests/run_forger.hpp"

#include <array>
#include <string>
#include <vector>

namespace weft::tests {

// The keys that operations are about. The first ones are a table of SQL.
inline constexpr std::array<std::string_view, 10> made_up_keys{
    "t:map", "t:document", "t:list", "t:text",  "t:counter",
    "t:set", "t:ranks",    "t:sum",  "t:grows", "new"};

// Makes well-formed operations of every type as the input says, with no regard for any state. Names, ids and
// numbers come from small pools, so that operations meet.
class operation_maker {
public:
    operation_maker(byte_reader& in, std::vector<replica_id> ids, std::int64_t now_ms)
        : in_(in), ids_(std::move(ids)), now_ms_(now_ms) {}

    void add_to(run_forger& run);
    [[nodiscard]] std::size_t below(std::size_t end) { return in_.u8() % end; }

private:
    [[nodiscard]] replica_id any_id() { return ids_[below(ids_.size())]; }
    [[nodiscard]] std::uint64_t counter();
    [[nodiscard]] std::int64_t number();
    [[nodiscard]] number_sum sum();
    [[nodiscard]] std::int64_t moment_ms();
    [[nodiscard]] item_id item();
    [[nodiscard]] std::string object();
    [[nodiscard]] value any_value();
    [[nodiscard]] std::vector<std::string> path_for(type_kind kind);
    [[nodiscard]] value edit(const operation& op, author_id author);

    byte_reader& in_;
    std::vector<replica_id> ids_;
    std::int64_t now_ms_;
};

} // namespace weft::tests
