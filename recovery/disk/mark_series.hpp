#pragma once
#include "base/codec.hpp"
#include "replica/storage/mark_store.hpp"

#include <vector>

namespace weft {

// Writes marks one after the other, each as its difference to the one before, and reads them again.
// docs/internals/formats.md, "Marks".
class mark_series {
public:
    void write(byte_writer& out, const time_mark& mark);
    [[nodiscard]] time_mark read(byte_reader& in); // the result is valid only if in.good()

private:
    std::vector<origin_state> before_;
};

} // namespace weft
