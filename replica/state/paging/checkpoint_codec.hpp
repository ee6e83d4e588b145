#pragma once
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/state_image.hpp"

namespace weft {

// A paged keyspace as a series of records: its hot keys, the names that hide packed forms, the table, and the
// sums of the cold keys. No block is read or written.
class checkpoint_codec {
public:
    class encoder {
    public:
        // All blocks of `frozen` must be on disk.
        explicit encoder(keyspace frozen);
        [[nodiscard]] bool done() const { return is_done_; }
        [[nodiscard]] bytes next();
        // Gives the hot keys up, so that the caller can free them.
        [[nodiscard]] keyspace take() { return hot_.take(); }

    private:
        void write_blocks(byte_writer& out);

        bytes totals_;
        keyspace::cold_pointer cold_;
        image_chunks hot_;
        decltype(cold_keys::written_)::const_iterator name_;
        block_table::block_map::const_iterator block_;
        bool is_done_ = false;
    };

    class decoder {
    public:
        // `files` stand for block_table::files of the encoded state, in that order.
        decoder(cold_keys empty, std::vector<std::shared_ptr<const block_source>> files);
        // After an error, the decoder must not be used.
        [[nodiscard]] result<void> add(byte_view record);
        [[nodiscard]] bool done() const { return state_.is_paged(); }
        [[nodiscard]] keyspace take() { return std::move(state_); }
        // Of each file, the block that lies farthest back.
        [[nodiscard]] const std::vector<block_place>& last_blocks() const { return last_blocks_; }

    private:
        void read_block(byte_reader& in);
        void read_totals(byte_reader& in);

        keyspace state_;
        cold_keys cold_;
        std::vector<block_place> last_blocks_;
        std::string last_key_;
    };

private:
    [[nodiscard]] static bytes totals_of(keyspace& state);
    [[nodiscard]] static std::array<bool*, 4> flags_of(keyspace& state);
};

} // namespace weft
