#include "replica/state/dropped_writes.hpp"

#include "crdt/document.hpp"
#include "crdt/json_array.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/field_value.hpp"
#include "replica/state/object_content.hpp"

#include <algorithm>
#include <map>

namespace weft {
namespace {

using dot_test = std::function<bool(dot)>;

dropped_write write_in(const object& there, type_id type, dot at, const dot_test& is_dropped) {
    dropped_write out{{}, type, at, {}, {}};
    value made;
    if (const auto* writes = there.writes()) {
        auto own = std::ranges::find_if(*writes, [&](const auto& one) { return one.at == at; });
        const auto* found = own == writes->end() ? latest(*writes) : &*own; // after an increment
        if (found != nullptr) out = {{}, type, at, found->payload.at, found->payload.content};
    } else if (is_set(type.kind)) {
        std::vector<value> added;
        for_each_set_element(&there, [&](const value& element, const auto& dots) {
            bool is_meant = false;
            dots.for_each_dot([&](dot one) {
                is_meant = is_meant || (one.replica == at.replica && is_dropped(one));
            });
            if (is_meant) added.push_back(element);
        });
        out.content = json_array_of_vector(added);
    } else if (const value* content = single_value(there, type, made)) {
        out.content = *content;
    }
    return out;
}

void find_below_map(const map_store& map, const dot_test& is_dropped,
                    std::vector<std::string>& path, std::vector<dropped_write>& out) {
    for (const child_entry& child : map.children()) {
        path.emplace_back(child.key.name());
        find_writes(child.value, child.key.type(), path, is_dropped, out);
        path.pop_back();
    }
}

} // namespace

void find_writes(const object& there, type_id type, std::vector<std::string>& path,
                 const dot_test& is_meant, std::vector<dropped_write>& out) {
    if (is_container(type.kind)) return find_below_map(there.as<map_store>(), is_meant, path, out);
    if (!there.live()) return;
    std::map<replica_id, std::uint64_t> last;
    there.for_each_dot([&](dot one) {
        if (is_meant(one)) last[one.replica] = std::max(last[one.replica], one.counter);
    });
    for (const auto& [writer, counter] : last) {
        dropped_write one = write_in(there, type, {writer, counter}, is_meant);
        one.path = path;
        if (is_present(one.content)) out.push_back(std::move(one)); // else a kept remove
    }
}

void find_dropped_writes(std::string_view key, const map_store& document, const map_store& other,
                         const any_seen& their_seen, std::vector<dropped_write>& out) {
    if (!loses_creations(document, other, their_seen)) return;
    std::vector<std::string> path{std::string(key)};
    find_below_map(document, unseen_losses(document, other, their_seen), path, out);
}

void add_dropped_write(const operation& op, const value& argument, dot at, hlc stamp,
                       std::vector<dropped_write>& out) {
    value content;
    if (op.what == action::write || op.what == action::add ||
        (op.what == action::resolve && is_register(op.type.kind) && is_present(argument))) {
        content = op.what == action::add ? json_array_of({&argument, 1}) : argument;
    } else if (op.what == action::enable || op.what == action::disable) {
        content = op.what == action::enable;
    } else if (op.what == action::increment) {
        if (!is_register(op.type.kind)) content = op.amount;
    } else if (op.what != action::insert) {
        return;
    } else if (op.type.kind == type_kind::text) {
        byte_reader in(argument.as_binary().value_or(byte_view()));
        content = value(decode_insertion(in, author_of(at.replica)).run.text);
    }
    out.push_back({{op.path.begin(), op.path.end()}, op.type, at, stamp, std::move(content)});
}

} // namespace weft
