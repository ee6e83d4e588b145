#include "replica/undo/recorded_step.hpp"

#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/object_content.hpp"

namespace weft {
namespace {

constexpr std::size_t operation_bytes = 40;    // encoded, beside its path and its content
constexpr std::size_t stored_entry_bytes = 72; // of an entry of a map or set, or of a run of items
constexpr std::size_t bytes_per_insertion =
    32U << 10U; // insert_in_gap takes at least so much at a time

// Of a value that one operation writes again.
step_cost cost_of_write(std::size_t content_bytes, std::size_t operations = 1) {
    return {content_bytes, {operations, (operations * operation_bytes) + content_bytes}};
}

step_cost cost_of_items(std::string_view text, std::span<const value> elements) {
    std::size_t size = text.size();
    for (const value& one : elements) size += sizeof one + one.content_bytes();
    return cost_of_write(size, 1 + (size / bytes_per_insertion));
}

// `name_bytes`: of the names that its first operation has to spell out.
void add_restoration(const object& one, type_kind kind, std::size_t name_bytes, step_cost& out) {
    out.memory_bytes += stored_entry_bytes;
    out.undo.bytes += name_bytes;
    if (const auto* map = std::get_if<map_store>(&one.data())) {
        for (const child_entry& child : map->children())
            add_restoration(child.value, child.key.type().kind, child.key.name().size(), out);
    } else if (const auto* writes = one.writes()) {
        std::size_t longest = 0;
        for (const auto& write : *writes)
            longest = std::max(longest, write.payload.content.content_bytes());
        out.add(cost_of_write(longest));
    } else if (is_set(kind)) {
        for_each_set_element(&one, [&](const value& element, const auto&) {
            out.add(cost_of_write(element.content_bytes()));
            out.memory_bytes += stored_entry_bytes;
        });
    } else if (is_sequence(kind)) {
        out.add(cost_of_write(0));
        sequence_items_in(&one).for_each_run([&](const item_run& run) {
            out.memory_bytes += stored_entry_bytes;
            if (!run.deleted) out.add(cost_of_items(run.text, run.values));
        });
    } else {
        out.add(cost_of_write(
            0, kind == type_kind::remove_wins_map ? 2 : 1)); // a document gets a moment
    }
}

constexpr std::size_t watched_bytes = 150; // a part's share of the watched objects on its path

std::size_t bytes_of_keys(const std::vector<std::string>& keys) {
    std::size_t out = 0;
    for (const std::string& one : keys) out += sizeof(std::string) + one.size();
    return out;
}

} // namespace

step_cost cost_of(const step_part& part) {
    step_cost out{sizeof part};
    for (const std::string& name : part.path) {
        out.memory_bytes += sizeof(std::string) + name.size();
        out.undo.bytes += name.size();
    }
    if (const auto* changed = std::get_if<value_change>(&part.what)) {
        out.add(cost_of_write(changed->before.content_bytes() +
                              changed->element.value_or(value()).content_bytes()));
        out.memory_bytes += changed->after.content_bytes();
    } else if (const auto* edited = std::get_if<items_change>(&part.what)) {
        for (const auto& erased : edited->edit.erased)
            out.add(cost_of_items(erased.text, erased.elements));
        out.add(
            cost_of_write(0, (edited->edit.inserted.empty() ? 0 : 1) + (edited->created ? 2 : 0)));
        out.memory_bytes =
            sizeof part + edited->edit.memory_bytes() + (part.path.size() * sizeof(std::string));
    } else if (const auto* removed = std::get_if<object_removal>(&part.what)) {
        for (const child_entry& one : removed->around.children())
            add_restoration(one.value, one.key.type().kind, 0, out);
    } else if (const auto* moved = std::get_if<node_move>(&part.what)) {
        for (const node_place* place : {&moved->before, &moved->after})
            out.add(cost_of_write(
                place->parent.size() + (place->position.size() * sizeof(std::int64_t)), 0));
        out.add(cost_of_write(0));
        out.undo.bytes *= 2; // the field also has a former place, and ranks
        out.memory_bytes += bytes_of_keys(moved->children);
    } else {
        out.add(cost_of_write(0));
        if (const auto* made = std::get_if<object_creation>(&part.what))
            out.memory_bytes += bytes_of_keys(made->children);
    }
    out.memory_bytes += watched_bytes;
    return out;
}

} // namespace weft
