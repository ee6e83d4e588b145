#pragma once
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/flat/flat_tables.hpp"
#include "replica/state/keyspace.hpp"

namespace weft {

// Makes a flat record of the operations with which one change creates a key. The record is what the tree
// would be after them. It merges nothing, and so takes only these:
//
//   - first, the creation of a document, if it is one. All its fields are then written `in_document`
//   - the mark that the key never expires
//   - one write of each register, at any depth
//   - one insertion into each list, and behind that the fields of the maps that it has inserted
class flat_builder {
public:
    // It borrows the operations. `first` is the dot and the stamp of the first one.
    flat_builder(std::span<const operation> all, const stamped_dot& first);

    // False if one of the operations is not of those above.
    [[nodiscard]] bool takes_all() const { return steps_.size() == all_.size(); }
    // The dot of the mark.
    [[nodiscard]] const std::optional<dot>& never_expires() const { return never_; }
    [[nodiscard]] bool is_document() const { return all_.front().what == action::create; }

    // The bytes, which are valid once `numbers` are committed. Nothing if they exceed flat/limits.hpp, or a
    // map has a name twice. Call it once.
    [[nodiscard]] std::optional<bytes> encode(flat_tables::numbering& numbers);
    // After `encode`: the weight of the key, without its mark.
    [[nodiscard]] const object_weight& weight() const { return weight_; }
    // One for each operation.
    [[nodiscard]] std::vector<built_step> take_steps() { return std::move(steps_); }

private:
    using number = std::uint32_t; // of a node; the record's map has 0, and is nobody's child
    struct node {
        std::string_view name;
        type_id type;
        cell_form form;
        number made_by = 0; // the index of an operation; of a list, that in `lists_`
        number first_child = 0;
        number next = 0;
        std::uint64_t head = 0; // as in flat_field
    };
    struct list {
        insertion what;
        dot at;
    };

    [[nodiscard]] bool add(const operation& op, built_step& step);
    [[nodiscard]] bool add_list(const operation& op, built_step& step);
    [[nodiscard]] bool enter(std::span<const std::string_view> map, built_step& step);
    number add_child(number to, const node& child);
    [[nodiscard]] dot dot_of(std::size_t index) const {
        return {base_.at.replica, base_.at.counter + index};
    }
    [[nodiscard]] bool write_map(const node& map, const path_hash& here);
    [[nodiscard]] bool write_cell(const node& one, const path_hash& above);
    [[nodiscard]] bool write_list(const node& one, const path_hash& above, const path_hash& here);

    std::span<const operation> all_;
    stamped_dot base_;
    std::vector<node> nodes_; // the elements of a list follow it
    std::vector<list> lists_;
    std::span<const std::string_view> last_path_; // of the map that was last written
    number last_map_ = 0;
    std::optional<dot> never_;
    std::optional<dot> first_field_;
    std::vector<built_step> steps_;

    flat_tables::numbering* numbers_ = nullptr;
    flat_shape shape_;
    byte_writer out_;
    object_weight weight_;
};

} // namespace weft
