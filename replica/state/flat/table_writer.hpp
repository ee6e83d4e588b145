#pragma once
#include "base/codec.hpp"
#include "replica/state/flat/limits.hpp"

namespace weft {

// Appends a table of a flat record: flat_record.hpp has the bytes. The caller appends each cell to `out`.
class table_writer {
public:
    table_writer(byte_writer& out, std::size_t cells)
        : out_(&out), head_at_(out.size()), end_at_(head_at_),
          cells_at_(head_at_ + 2 + (2 * cells)) {
        out.zeros(cells_at_ - head_at_);
    }

    void set_head(std::size_t number) { out_->set_u16(head_at_, number); }
    // False if the record is beyond its limit now.
    [[nodiscard]] bool end_cell() {
        out_->set_u16(end_at_ += 2, out_->size() - cells_at_);
        return out_->size() <= limits::flat_record_bytes_max;
    }

private:
    byte_writer* out_;
    std::size_t head_at_;
    std::size_t end_at_;
    std::size_t cells_at_;
};

} // namespace weft
