#pragma once
#include "crdt/score_order.hpp"
#include "replica/api/handles.hpp"

#include <optional>
#include <string>
#include <vector>

namespace weft {

// A member of a sorted set, as reads give it.
struct scored_member {
    std::string member;
    double score = 0;

    bool operator==(const scored_member&) const = default;
};

// Texts with a score each, in the order of the scores; those of one score in the order of their bytes.
//
//   merges   a member that is added or scored survives a concurrent remove. Of concurrent scores the last
//            writer's holds, and concurrent increments add up
//   place    it has a key of its own, and is no field of a map
//   errors   invalid_argument for a score that is NaN; over_limit for a member of more than 1,021 bytes
class sorted_set_handle : public object_handle {
public:
    sorted_set_handle(access_ref access, object_path path)
        : object_handle(std::move(access), std::move(path), {type_kind::sorted_set}) {}

    // Both add the member if it is not there. wrong_type for an increment of an infinite score.
    result<void> set(std::string_view member, double score);
    // Adds `by` to the score. A new member starts at 0.
    result<void> increment(std::string_view member, double by = 1);
    // Removes the member, as far as this replica has seen it.
    result<void> remove_member(std::string_view member);

    // Nothing if it is no member. The lowest score has the rank 0.
    [[nodiscard]] result<std::optional<double>> score(std::string_view member) const;
    // How many members come before this one. Nothing if it is no member.
    [[nodiscard]] result<std::optional<std::size_t>> rank(std::string_view member) const;
    [[nodiscard]] result<std::size_t> size() const;
    // Up to `count` members from that rank on, the lowest first.
    [[nodiscard]] result<std::vector<scored_member>> by_rank(std::size_t first = 0,
                                                             std::size_t count = SIZE_MAX) const;
    // The highest first.
    [[nodiscard]] result<std::vector<scored_member>> highest(std::size_t count) const;
    // Those with scores from `least` up to and with `most`.
    [[nodiscard]] result<std::vector<scored_member>> by_score(double least, double most) const;

private:
    [[nodiscard]] register_handle<double> register_of(std::string_view member) const;
    // `visitor` is called if the sorted set is there.
    [[nodiscard]] result<void>
    read_order(const std::function<void(const map_store&, const score_order&)>& visitor) const;
    using rank_range = std::pair<std::size_t, std::size_t>;
    [[nodiscard]] result<std::vector<scored_member>>
    members(const std::function<rank_range(const score_order&)>& which) const;
};

inline sorted_set_handle object_scope::sorted_set(std::string_view name) const {
    return {access_, below(name)};
}

} // namespace weft
