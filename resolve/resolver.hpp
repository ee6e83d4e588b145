#pragma once
#include "base/result.hpp"
#include "resolve/conflict.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace weft {

// What readers get where a conflict was resolved.
struct reading {
    std::vector<value> values; // mostly one; none: absent; several: a union, in order, each once
    std::optional<dot> taken;  // the sibling that was taken as it is

    bool operator==(const reading&) const = default;
};

// A strategy: a pure function of a whole conflict. It has no state, reads no clock and draws no number. So
// every replica that knows the same siblings reads the same.
//
//   a reading  the conflict is decided
//   nothing    the next strategy of the chain is asked
//   an error   the next strategy is asked, and the error is reported
//
// A reading that no write could make counts as an error: an absent value, text that is not UTF-8, or more
// than limits::value_bytes_max, siblings_max or sibling_bytes_max allow.
using resolve_function = std::function<result<std::optional<reading>>(const conflict&)>;

// A resolve_function with its name. resolve/strategies.hpp has those that come with weft.
struct strategy {
    std::string name; // as it is written in rules: "last_writer_wins", "priority(berlin, oslo)"
    resolve_function resolve;
    std::vector<std::string> prefers = {}; // the members and regions that a priority lists
    // Stored rules name it, but this process does not have the function. It stops the chain.
    bool is_missing = false;
    // It reads the siblings as a type of the application, and its error stops the chain. `incompatible` says
    // that it cannot read a sibling, and counts as a missing function.
    bool is_typed = false;
};

// What came of a conflict.
struct decision {
    std::optional<reading> read; // nothing: it waits for a person
    std::string strategy;        // who decided it; "manual" if nobody did
    std::vector<error> failed;   // of strategies that failed, in their order; short, valid UTF-8
    bool lacks_function =
        false; // the chain has stopped at a missing strategy, which `failed` names

    bool operator==(const decision&) const = default;
};

// Strategies that are asked one after the other, until one of them decides.
//
//   cost     that of the strategies asked, and O(n) for n siblings
//   errors   over_limit if there are more siblings than limits::siblings_max, or more bytes in them than
//            limits::sibling_bytes_max: then no strategy is asked. An exception of a strategy becomes an
//            error
//   threads  any, if the strategies allow it
class resolver {
public:
    resolver() = default; // asks nobody: everything waits for a person
    explicit resolver(std::vector<strategy> chain) : chain_(std::move(chain)) {}

    // Asks the chain. The decision has no reading if no strategy decides.
    [[nodiscard]] decision resolve(const conflict& what) const;
    // The strategies, in the order in which they are asked.
    [[nodiscard]] const std::vector<strategy>& chain() const { return chain_; }
    // "priority(berlin) > last_writer_wins"; "manual" if it is empty.
    [[nodiscard]] std::string name() const;

private:
    std::vector<strategy> chain_;
};

} // namespace weft
