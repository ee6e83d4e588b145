#pragma once
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/state_image.hpp"

namespace weft {

// A paged keyspace as a series of records: its hot and flat keys, the names that hide packed forms, the
// table, the indexes with their tables, and the sums and shapes of the cold keys. It reads no block.
class checkpoint_codec {
public:
    using file_list = std::vector<std::shared_ptr<const block_source>>;

    // Whether no block of a paged state lies in memory.
    [[nodiscard]] static bool is_on_disk(const keyspace& state);
    // The files with its blocks. The last is the emptiest of the keys, in which a start goes on.
    [[nodiscard]] static file_list files_of(const keyspace& state);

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
        void write_index(byte_writer& out);
        static void write_entries(byte_writer& out, ranked_keys::const_iterator& at);

        bytes totals_;
        file_list files_;
        std::vector<field_index> indexes_;
        expiry_index::due_keys hidden_;
        keyspace::cold_pointer cold_;
        image_chunks hot_;
        flat_keys::record_map::const_iterator flat_;
        decltype(cold_keys::written_)::const_iterator name_;
        block_table::block_map::const_iterator block_;
        expiry_index::due_keys::const_iterator next_hidden_;
        std::size_t written_indexes_ = 0;
        ranked_keys::const_iterator added_;
        ranked_keys::const_iterator removed_;
        bool is_done_ = false;
    };

    class decoder {
    public:
        // `files` stand for `files_of` the encoded state, in that order. Indexes of other rules are left out.
        decoder(cold_keys empty, file_list files, const rules& ruled_by);
        // After an error, the decoder must not be used.
        [[nodiscard]] result<void> add(byte_view record);
        [[nodiscard]] bool done() const { return state_.is_paged(); }
        // Records of hot and flat keys may be left out, from any one on. Once the decoder is done, `add_late`
        // takes them, and packs what is beyond the budget.
        using part_function = std::function<result<void>(image_part&&)>; // a part_loader of `state`
        [[nodiscard]] static bool has_hot_keys(byte_view record);
        [[nodiscard]] std::uint64_t hot_bytes() const {
            return state_.state_bytes() + cold_.flat_.memory_bytes();
        }
        [[nodiscard]] keyspace& state() { return state_; }
        [[nodiscard]] result<void> add_late(byte_view record, const part_function& load);
        [[nodiscard]] keyspace take();
        // Of each file, the block that lies farthest back.
        [[nodiscard]] const std::vector<block_place>& last_blocks() const { return last_blocks_; }

    private:
        static void read_flat_keys(byte_reader& in, flat_keys& into);
        void read_block(byte_reader& in);
        void end_index();
        void read_index(byte_reader& in);
        void read_entry(byte_reader& in, bool is_added);
        void read_totals(byte_reader& in);

        keyspace state_;
        cold_keys cold_;
        expiry_index::due_keys hidden_;
        std::vector<block_place> last_blocks_;
        std::string last_key_;
        std::shared_ptr<const rules> ruled_by_;
        std::vector<field_index> indexes_;
        std::optional<field_index> index_;         // that is being read
        std::shared_ptr<block_table> index_table_; // null if it has none
        bool keeps_index_ = false;
    };

private:
    [[nodiscard]] static bytes totals_of(keyspace& state);
    [[nodiscard]] static std::array<bool*, 5> flags_of(keyspace& state);
};

} // namespace weft
