// Reads, follows and purges trees of records. Their other edits are writes of a batch: c_api/node_write.hpp.
#include "c_api/calls.hpp"
#include "c_api/queues.hpp"
#include "c_api/records.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "find/tree.hpp"
#include "replica/trees/tree_access.hpp"

#include <algorithm>

namespace weft::c {
namespace {

using node_parts = std::vector<std::pair<std::string_view, weft_value>>;

struct tree_view_handle final : owned {
    static constexpr const char* noun = "view of a tree";
    explicit tree_view_handle(tree_view of) : view(std::move(of)) {}

    const tree_view view; // each call takes a copy, because a view serves one thread at a time
};

struct kept_tree_handle final : owned {
    kept_tree_handle(const replica& area, std::string prefix) : nodes(area, std::move(prefix)) {}

    tree_access nodes; // it keeps no replica open
};

std::shared_ptr<const whole_shape> shape_or_null(weft_shape* shape) {
    return shape == nullptr ? nullptr : find<shape_handle>(shape)->shape;
}

std::size_t size_of(std::uint64_t count) {
    return static_cast<std::size_t>(std::min<std::uint64_t>(count, SIZE_MAX));
}

void add_record(node_parts& to, value_tree& memory, const frozen_object& node,
                const whole_shape& shape) {
    weft_value record{};
    const auto failure = node.with_fields(
        [&](const stored_fields& fields) { record = record_of(memory, fields, shape); });
    to.emplace_back(failure ? "unreadable" : "record",
                    failure ? memory.text(failure->why().detail) : record);
}

weft_value value_of_change(value_tree& memory, const tree_change& one, const whole_shape* shape) {
    node_parts parts{
        {"what", memory.text(to_string(one.what))},    {"key", memory.text(one.key)},
        {"parent", memory.text(one.parent)},           {"at", memory.scalar(one.at)},
        {"from_parent", memory.text(one.from_parent)}, {"from", memory.scalar(one.from)}};
    if (shape != nullptr && one.object) add_record(parts, memory, *one.object, *shape);
    return object_of(memory, parts);
}

// Null if there is nothing to tell. The first event also comes for an empty tree.
const weft_value* next_tree_event(tree_feed& feed, const whole_shape* shape, bool& has_begun) {
    auto taken = feed.take();
    if (!taken && taken.error().code == errc::not_here_yet) return nullptr;
    const std::vector<tree_change> changes = must(std::move(taken));
    if (std::exchange(has_begun, true) && changes.empty()) return nullptr;
    return hand_out_value([&](value_tree& memory) {
        return object_of(memory, {{"changes", memory.array(changes, [&](const tree_change& one) {
                                       return value_of_change(memory, one, shape);
                                   })}});
    });
}

} // namespace

extern "C" weft_code weft_purge(weft_replica* replica, const char* prefix, const char* key,
                                uint64_t* out) {
    return guarded([&] {
        replica_call call(replica);
        const tree_nodes nodes(call.area(), given(prefix, "the prefix"));
        const std::size_t count = must(key == nullptr ? nodes.empty_trash() : nodes.purge(key));
        if (out != nullptr) *out = count;
    });
}

extern "C" weft_code weft_keep_tree(weft_replica* replica, const char* prefix,
                                    weft_kept_tree** out) {
    return guarded([&] {
        given(out, "out");
        replica_call call(replica);
        auto handle = std::make_shared<kept_tree_handle>(call.area(), given(prefix, "the prefix"));
        (void)must(handle->nodes.prepare());
        *out = static_cast<weft_kept_tree*>(hand_out(handle));
    });
}

extern "C" weft_code weft_tree(weft_replica* replica, const char* prefix, weft_tree_view** out) {
    return guarded([&] {
        given(out, "out");
        given(prefix, "the prefix");
        transaction* part = open_part(replica);
        tree_view now =
            must(part != nullptr ? tree_view::of(*part, prefix)
                                 : tree_nodes(replica_call(replica).area(), prefix).view());
        *out = static_cast<weft_tree_view*>(
            hand_out(std::make_shared<tree_view_handle>(std::move(now))));
    });
}

extern "C" weft_code weft_tree_rows(weft_tree_view* view, const char* part, const char* below,
                                    uint64_t levels, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const tree_view now = find<tree_view_handle>(view)->view;
        const std::vector<tree_row> rows =
            must(now.page({.part = must(parse_tree_part(part == nullptr ? "top" : part)),
                           .below = below == nullptr ? "" : below,
                           .levels = size_of(levels)}));
        *out = hand_out_value([&](value_tree& memory) {
            return memory.array(rows, [&](const tree_row& row) {
                return object_of(
                    memory, {{"key", memory.text(row.key)}, {"depth", memory.scalar(row.depth)}});
            });
        });
    });
}

extern "C" weft_code weft_tree_node(weft_tree_view* view, const char* key, weft_shape* shape,
                                    const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        const tree_view now = find<tree_view_handle>(view)->view;
        const auto by = shape_or_null(shape);
        const std::string_view name = given(key, "the key");
        const auto part = now.part_of(name);
        *out = !part && !name.empty() ? nullptr : hand_out_value([&](value_tree& memory) {
            node_parts parts{{"children", memory.scalar(now.child_count(name))}};
            if (!part) {
                parts.emplace_back("size", memory.scalar(now.size()));
                parts.emplace_back("yielded",
                                   memory.array(now.yielded(), [&](const std::string& one) {
                                       return memory.text(one);
                                   }));
                return object_of(memory, parts);
            }
            parts.emplace_back("parent", memory.text(now.parent(name)));
            parts.emplace_back("index", memory.scalar(now.index(name).value()));
            parts.emplace_back("part", memory.text(to_string(*part)));
            if (by) add_record(parts, memory, now.records().find_map(name).value(), *by);
            return object_of(memory, parts);
        });
    });
}

extern "C" weft_code weft_watch_tree(weft_replica* replica, const char* prefix, weft_shape* shape,
                                     int of_trash, weft_queue** out) {
    return guarded([&] {
        given(out, "out");
        replica_call call(replica);
        auto feed = std::make_shared<tree_feed>(
            tree_nodes(call.area(), given(prefix, "the prefix")).feed(of_trash != 0));
        *out = queue_on_touch(call, prefix,
                              [feed, by = shape_or_null(shape), has_begun = false]() mutable {
                                  return next_tree_event(*feed, by.get(), has_begun);
                              });
    });
}

} // namespace weft::c
