// How a keyspace gives up single entries, for differences.
#include "replica/state/keyspace.hpp"
#include "replica/state/paging/cold_keys.hpp"

#include <utility>

namespace weft {

void keyspace::unload(std::span<const std::string_view> path, type_id type, const value* element) {
    if (cold_) cold_->thaw(*this, path[0], false);
    indexes_.clear();
    if (type.kind == type_kind::expiry) return put_moments(path[0], {});
    auto take_out = [&](object& there, const path_hash& here) {
        if (element == nullptr) {
            weight_.subtract(weigh(here, there));
            there = object::of_type(type.kind);
        } else if (type.kind == type_kind::remove_wins_set) {
            auto& set = there.as<remove_wins_elements>();
            weight_.subtract(weigh_element(here, *element, set.marks().find(*element)));
            set.put(*element, {});
        } else {
            struct every_dot {
                static bool covers(dot) { return true; }
            };
            auto& set = there.as<add_wins_store<value>>();
            weight_.subtract(weigh_element(here, *element, std::as_const(set).find(*element)));
            set.join_at(*element, {}, nothing_seen{}, every_dot{});
        }
    };
    bool is_sorted = is_of_sorted_set(path, type);
    if (is_sorted) orders_.before_change(root_, path);
    (void)expiries_.change(root_, weight_, path[0], [&](expiry_store&) {
        change_at(root_, {}, path, type, std::ref(take_out));
    });
    if (is_sorted) orders_.after_change(root_, path);
}

} // namespace weft
