#pragma once
#include "c_api/handles.hpp"
#include "c_api/node_write.hpp"
#include "c_api/records.hpp"
#include "include/weft/weft.h"
#include "json/writer.hpp"

#include <exception>
#include <mutex>

namespace weft::c {

// Writes that wait for their commit. Their names and texts lie in one buffer.
class write_list {
public:
    enum class kind : std::uint8_t {
        area,
        type,
        kept, // for the next `retain`
        retain,
        attribute, // for the next `format`
        format,
        insert,
        set,
        set_register,
        increment,
        add,
        edit,
        remove,
        erase,
        json,
        record,
        node
    };

    void add(kind what, weft_names path, const weft_value& content, std::uint64_t at = 0,
             std::uint64_t count = 0);
    void add(weft_names path, record_write record);
    void add(node_write edit);
    [[nodiscard]] bool empty() const { return writes_.empty() && !refused; }
    // The areas that the writes name.
    [[nodiscard]] const std::vector<std::string>& areas() const { return areas_; }
    // As WEFT_CHECK_FIRST describes it.
    [[nodiscard]] result<void> check_first(transaction& change) const;
    void apply_to(transaction& change) const;
    // Moves the writes out, and leaves room for about as many.
    [[nodiscard]] write_list take();

    std::exception_ptr refused; // of the first write that could not be added

private:
    struct write {
        kind what;
        std::size_t depth;
        value content;    // text and bytes are empty here, and follow the names in `bytes_`
        std::size_t size; // of these
        std::uint64_t at, count;
    };
    struct position {
        std::size_t write = 0;
        std::size_t byte = 0; // in `bytes_`
    };
    // Writes on one key that only set fields, if the key is new.
    struct record_run {
        std::vector<untyped_field> fields = {}; // none if other writes follow on that key
        position end;
    };
    // Gives the content and the path of a write, and steps over it. Both borrow from this list.
    value read(position& at, std::vector<std::string_view>& path) const;
    [[nodiscard]] record_run record_from(position at, std::string_view key) const;
    // The quick way for a key that holds a counter or a text already. False if it does not apply.
    static bool apply_typed(const write& one, std::span<const std::string_view> path,
                            const value& content, transaction& to);
    static void apply_untyped(const write& one, std::span<const std::string_view> path,
                              const value& content, std::optional<type_id> type, transaction& to);

    std::vector<write> writes_;
    std::string bytes_; // each name ends with a 0
    std::vector<std::string> areas_;
    std::vector<record_write> records_; // `at` of a write is its place here
    std::vector<node_write> nodes_;     // the same
};

struct batch_handle final : owned {
    static constexpr const char* noun = "batch";
    std::mutex mutex;
    write_list writes;
};
// Empties a batch. It is not locked while the replica is: another thread's transaction may use it.
[[nodiscard]] write_list take_writes(weft_batch* batch);

} // namespace weft::c
