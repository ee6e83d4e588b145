#pragma once
#include "find/query.hpp"
#include "replica/api/touch_feed.hpp"

#include <set>
#include <string>

namespace weft {

// The number of objects that meet a query's condition, kept current. From its first use on it keeps their
// keys, because a change does not say whether its object matched before. One thread at a time.
class live_count {
public:
    // It borrows the query.
    explicit live_count(const object_query& asked)
        : asked_(asked), touched_(asked.prefix, asked.test.fields) {}

    [[nodiscard]] result<std::size_t> now(replica& of);

private:
    void note_touched(const touched_keys& keys);
    void read(const frozen_state& state);

    const object_query& asked_;
    touch_feed touched_;
    std::set<std::string, std::less<>> keys_;
    std::vector<std::string> keys_to_read_;
    bool reads_all_ = true;
};

} // namespace weft
