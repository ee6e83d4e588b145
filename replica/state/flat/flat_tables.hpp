#pragma once
#include "base/counted_pointer.hpp"
#include "crdt/object.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace weft {

// How an object lies in its cell: flat_record.hpp.
enum class cell_form : std::uint8_t {
    write = 1, // a register with one value
    map = 2,
    list = 3,  // one that a single replica has only appended to, with its objects
    saved = 4, // any other object, as a state image has it
    sums = 5,  // the same for a register with increments
};

// One field of a shape.
struct flat_field {
    child_key key;
    cell_form form;
    std::uint64_t head = first_bytes(key.name()); // it decides most comparisons of names

    bool operator==(const flat_field&) const = default;
};
// The fields of a map, in their order. All maps with these fields share it.
using flat_shape = std::vector<flat_field>;

// Some order of shapes, for their table.
struct flat_shape_less {
    [[nodiscard]] bool operator()(const flat_shape& a, const flat_shape& b) const;
};

// The shapes and replica ids that the flat records of one keyspace name by numbers. A shape goes with its
// last record, because its names may be deleted data. Copies are O(1) and independent.
class flat_tables {
public:
    // Null if no shape has that number.
    [[nodiscard]] const flat_shape* shape(std::size_t number) const {
        return all_ && number < all_->shapes.size() ? &all_->shapes[number] : nullptr;
    }
    // Nothing if no origin has that number.
    [[nodiscard]] std::optional<replica_id> origin(std::uint64_t number) const {
        if (!all_ || number >= all_->origins.size()) return std::nullopt;
        return all_->origins[number];
    }
    // How many shapes there are.
    [[nodiscard]] std::size_t shapes() const { return all_ ? all_->shape_numbers.size() : 0; }
    // An estimate for both tables.
    [[nodiscard]] std::uint64_t memory_bytes() const;

    // Each record that names shapes is counted once, for as long as its key is flat, in memory or in a block.
    void add_record(byte_view record);
    // Ends that, and frees the shapes that no other record names.
    void drop_record(byte_view record);
    // Whether exactly these records are counted: `for_each` gives them to its argument.
    void check_invariants(
        const std::function<void(const std::function<void(byte_view)>&)>& for_each) const;

    // With the counts. Malformed bytes are an error of the reader.
    void encode_to(byte_writer& out) const;
    [[nodiscard]] static flat_tables decode_from(byte_reader& in);

    // Gives numbers to the shapes and origins of one record. The new ones enter the tables together, or not
    // at all, so a record that stays a tree uses up nothing.
    class numbering {
    public:
        explicit numbering(flat_tables& of) : of_(&of) {}
        // The number that it has, or gets with `commit`.
        [[nodiscard]] std::size_t number_of(const flat_shape& shape);
        // The same for an origin.
        [[nodiscard]] std::size_t number_of(replica_id origin);
        // False, with nothing added, if the shapes would exceed their limits, or grow beyond `bytes_max`.
        [[nodiscard]] bool commit(std::uint64_t bytes_max = UINT64_MAX);

    private:
        flat_tables* of_;
        std::vector<flat_shape> shapes_;
        std::vector<replica_id> origins_;
    };

private:
    struct entries {
        std::vector<flat_shape> shapes;
        std::map<flat_shape, std::size_t, flat_shape_less> shape_numbers;
        std::vector<std::size_t> free_numbers; // of shapes; the last one is given first
        std::size_t shapes_bytes = 0;
        std::vector<replica_id> origins; // no more than a version vector has
        std::map<replica_id, std::size_t> origin_numbers;
    };
    struct shared_entries : entries {
        std::atomic<std::uint32_t> owners{1};
        void destroy() noexcept; // for counted_pointer
    };

    struct shared_uses {
        std::vector<std::uint64_t> of_shapes;
        std::atomic<std::uint32_t> owners{1};
        void destroy() noexcept; // for counted_pointer
    };

    [[nodiscard]] entries& own_entries();
    [[nodiscard]] std::vector<std::uint64_t>& own_uses();

    counted_pointer<shared_entries> all_; // null while they are empty
    counted_pointer<shared_uses> uses_;   // apart, because each new record changes them
};

} // namespace weft
