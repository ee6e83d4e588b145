#pragma once
#include "tests/records/orders.hpp"

#include <boost/json.hpp>

#include <array>
#include <stdexcept>

// All ways to read the orders of one replica, and the check that they agree.
namespace weft::records {

namespace json = boost::json;

// A property of the model does not hold.
struct violation : std::runtime_error {
    using std::runtime_error::runtime_error;
};
template <class T>
T must(result<T> outcome) {
    if (!outcome) throw violation(to_string(outcome.error()));
    if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}
void expect_same(const std::string& what, const json::value& found, const json::value& wanted);

inline constexpr std::array<const char*, 3> list_names{"lines", "remarks", "slots"};
// The field that version 2 writes beside a former one; null for other fields.
[[nodiscard]] const char* new_name_of(std::string_view field);
[[nodiscard]] bool is_new_name(std::string_view field);

// A record as JSON shows it.
struct stored_order {
    json::value content;                                     // null if it is absent
    std::map<std::string, std::vector<std::string>> objects; // the names of each list's elements
};
[[nodiscard]] stored_order read_order(const replica& in, const std::string& key);

// Leaves out what a struct cannot tell from a missing field.
[[nodiscard]] json::object without_defaults(json::object all);
// The fixed projection: what a version must read of a record, in the form of `json_of_struct`.
[[nodiscard]] json::value projected(const json::value& stored, int version);
template <int Version>
[[nodiscard]] json::value json_of_struct(const std::optional<order<Version>>& one);

// The readers of the orders with one prefix, at one member. Some follow changes, so it must outlive them.
class order_readers {
public:
    order_readers(std::shared_ptr<replica> in, std::string table);
    ~order_readers();
    order_readers(const order_readers&) = delete;
    order_readers& operator=(const order_readers&) = delete;

    // Property 2. Gives the records by their keys without the prefix. Callbacks must have run.
    json::object read_all();

private:
    template <int Version>
    void check_structs(const json::object& all) const;
    void check_listings(const json::object& all) const;
    void check_sql(const json::object& all) const;
    void check_handles(const std::string& key, const stored_order& stored) const;
    void check_watch(const std::string& key, const stored_order& stored);
    void follow(const object_change& change);

    std::shared_ptr<replica> in_;
    std::string table_;
    std::string prefix_;
    live_result<order<2>> live_;
    live_list<order<2>> drawn_;
    scoped_subscription drawing_;
    // What a watch says of the lists, by key and list. A key is missing if the watch said to read it again.
    std::map<std::string, std::map<std::string, std::vector<std::string>>> followed_;
    subscription_id watch_{};
};

inline constexpr std::array<const char*, 2> record_names{"a", "b"};

} // namespace weft::records
