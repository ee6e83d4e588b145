#pragma once
#include "clock/version_vector.hpp"
#include "crdt/sequence/sequence.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace weft {

// Repeats edits under a new author. The old author made them in a text or list, and nobody else saw them.
// Each result is the same edit, with bytes that name the new items. The edits must come in their order. The
// new author may make other edits in between.
class edits_again {
public:
    explicit edits_again(author_id old) : old_(old) {}

    // Nothing if an item that the edit names is unknown. `in` is the text or list as it is.
    [[nodiscard]] std::optional<bytes> insert(byte_view edit, const sequence& in, author_id by);
    [[nodiscard]] std::optional<bytes> erase(byte_view edit, const sequence& in,
                                             author_id by) const;
    // Skips an insertion that was repeated before a restart. Which new items it became is no longer known.
    void pass_over(byte_view insertion);

private:
    using names = std::vector<std::pair<item_range, item_range>>;
    [[nodiscard]] names::const_iterator made_from(std::uint64_t clock) const;
    [[nodiscard]] std::optional<item_id> renamed(item_id item, const sequence& in) const;

    author_id old_;
    std::uint64_t passed_ = 0; // how many of the old author's unseen items were handled
    // The repeated items, each range with its new name. Old clocks count from the old author's first unseen
    // item.
    names made_;
};

// How far the changes of a member are made again: second_writing::write_again.
struct made_again {
    version_vector upto;
    std::map<std::string, edits_again> texts = {}; // by path, type and old author
};

} // namespace weft
