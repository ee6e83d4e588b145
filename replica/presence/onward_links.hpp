#pragma once
#include "base/ids.hpp"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace weft {

// The links over which a step of presence or a message is passed on. Copies share the list.
class onward_links {
public:
    onward_links() = default; // all links
    explicit onward_links(std::vector<session_id> sorted)
        : only_(std::make_shared<const std::vector<session_id>>(std::move(sorted))) {}

    [[nodiscard]] bool none() const { return only_ && only_->empty(); }
    [[nodiscard]] bool has(session_id id) const {
        return !only_ || std::binary_search(only_->begin(), only_->end(), id);
    }

private:
    std::shared_ptr<const std::vector<session_id>> only_;
};

} // namespace weft
