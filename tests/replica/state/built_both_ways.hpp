#pragma once
#include "base/check.hpp"
#include "replica/state/keyspace.hpp"

#include <array>
#include <tuple>

namespace weft::tests {

// Two states that take the same changes: one operation by operation, and one with the builder of flat
// records. It aborts where they differ.
struct built_both_ways {
    keyspace trees;
    keyspace flat;

    built_both_ways() {
        const std::array<std::string_view, 1> key{"an earlier mark"};
        const operation mark =
            operation_at(key, type_kind::expiry, action::write, value::of_time_ms(never_ms));
        for (keyspace* one : {&trees, &flat}) {
            (void)one->apply(mark, {replica_id{UINT64_MAX}, 1}, {1}, {}, nullptr);
            one->want_shown(true);
        }
        flat.indexes().emplace_back("", "a", nullptr).build(flat, SIZE_MAX);
    }

    // It moves the arguments away.
    void apply(std::span<operation> change, dot at, hlc stamp, const version_vector& causes) {
        auto report = [](const keyspace& state, const operation& op, const contested& out) {
            return std::tuple(out.object, out.names, out.flipped, out.came_or_went,
                              out.came_or_went && out.came, out.in_list, out.dropped,
                              op.what == action::insert ? state.shown() : std::nullopt);
        };
        keyspace::series left(flat, change);
        left.build_records(change.size());
        for (const operation& op : change) {
            const auto wanted = report(trees, op, trees.apply(op, at, stamp, causes, nullptr));
            WEFT_CHECK(report(flat, op, left.take(at, stamp, causes, nullptr)) == wanted);
            ++at.counter;
        }
        WEFT_CHECK(flat.digest() == trees.digest() && flat.objects() == trees.objects());
    }

    void compare() const {
        flat.check_invariants(); // it also builds the index again
        WEFT_CHECK(flat.whole().resident() == trees.resident());
    }
};

} // namespace weft::tests
