#pragma once
#include "replica/api/attachments.hpp"

namespace weft {

// Makes the acknowledgement of a change that attaches a file cover the file's bytes.
class attachment_commits {
public:
    // `made` with waits that go on until enough members have the bytes of `what`.
    [[nodiscard]] static commit covering(const replica& area, const attachment& what, commit made);
    // Waits for replica_options::ack, as a write does.
    [[nodiscard]] static result<commit> acknowledged(const replica& area, commit made) {
        return area.acknowledged(std::move(made));
    }
};

} // namespace weft
