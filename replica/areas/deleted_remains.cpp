#include "replica/areas/deleted_remains.hpp"

#include "base/plain_text.hpp"
#include "base/reserved_key.hpp"
#include "crdt/sequence/format_marks.hpp"
#include "crdt/yjs/field_names.hpp"
#include "replica/api/replica.hpp"
#include "replica/state/keyspace.hpp"

#include <map>
#include <set>
#include <utility>

namespace weft {

// The marks of one text that give their value to no character.
struct deleted_remains::unused_formats {
    // Takes the place of an erased mark, so that the format before it does not spread to concurrent text.
    struct end_mark {
        sequence::gap place;
        value name;
    };

    std::vector<std::string> path;
    std::vector<item_range> marks = {};
    std::vector<end_mark> ends = {};
    std::uint64_t size = 0;

    void find_in(const sequence& items) {
        struct mark {
            item_id item;
            std::size_t size = 0;
        };
        const auto add = [&](const mark& one) {
            marks.push_back({one.item.author, one.item.clock, one.item.clock + 1});
            size += one.size;
        };
        std::map<std::string_view, mark> pending; // single marks that no character has used yet
        std::set<std::string_view> in_force;      // the names that have a value before those
        const auto add_single = [&](std::string_view name, const mark& one) {
            add(one);
            if (in_force.erase(name) > 0) ends.push_back({items.gap_behind(one.item), value(name)});
        };
        open_formats open;
        std::set<std::string_view> passed; // the names of the marks since the last character
        std::multimap<pair_name, mark> paired;
        std::set<pair_name> used;
        items.for_each_run([&](const item_run& run) {
            if (run.deleted) return;
            if (run.kind != item_kind::mark) {
                for (const std::string_view name : std::exchange(passed, {})) {
                    if (const auto pair = open.deciding_pair(name)) {
                        used.insert(*pair);
                    } else if (pending.erase(name) > 0) {
                        in_force.insert(name);
                    }
                }
                return;
            }
            const auto read = format_mark::of(run.values);
            const mark here{run.first, run.values[1].content_bytes()};
            if (!read) return add(here);
            open.pass(*read);
            const std::string_view name = *passed.insert(read->attribute).first;
            if (run.is_paired_mark()) return (void)paired.emplace(read->pair, here);
            if (const auto replaced = pending.extract(name)) add_single(name, replaced.mapped());
            if (run.values[1] == value()) {
                in_force.erase(name);
            } else {
                pending[name] = here;
            }
        });
        for (const auto& [name, one] : pending) add_single(name, one);
        for (const auto& [pair, one] : paired) {
            if (!used.contains(pair)) add(one);
        }
    }

    [[nodiscard]] bool erase_in(replica& area) const {
        const std::vector<std::string_view> where(path.begin(), path.end());
        const auto erase = [&](transaction& t) -> result<void> {
            const auto write = [&](action what, const byte_writer& argument) {
                operation op;
                op.path = where;
                op.type = {type_kind::text};
                op.what = what;
                op.argument = value::of_bytes(argument.view());
                return t.apply(std::move(op));
            };
            for (const end_mark& one : ends) {
                const std::array content{one.name, value()};
                item_run run;
                run.first.author = author_of(area.id());
                run.after = one.place.after;
                run.before = one.place.before;
                run.kind = item_kind::mark;
                run.values = content;
                byte_writer insertion;
                encode_insertion(insertion, run, false);
                if (auto done = write(action::insert, insertion); !done) return done;
            }
            byte_writer ranges;
            encode_ranges(ranges, marks, author_of(area.id()));
            return write(action::erase, ranges);
        };
        return area.transact(erase).has_value();
    }
};

bool deleted_remains::search_some(replica& area) {
    constexpr std::size_t searched_at_once = 500;
    std::vector<unused_formats> formats;
    bool is_done = true;
    (void)area.read([&](const keyspace& state) { // it fails only if the area has closed
        key_cursor at(state, next_key_);
        for (std::size_t count = 0; at; ++at) {
            const std::string_view key = at->key.name();
            if (key != next_key_) ++count;
            next_key_ = key;
            if (count > searched_at_once) break;
            std::vector<std::string_view> path{key};
            if (!is_reserved(key)) search(path, at->value, formats);
        }
        is_done = !at;
    });
    for (const unused_formats& one : formats) {
        if (!one.erase_in(area)) note(format, one.path.front(), one.size);
    }
    return is_done;
}

void deleted_remains::search(std::vector<std::string_view>& path, const object& there,
                             std::vector<unused_formats>& formats) {
    const object::data_type& data = there.data();
    if (const auto* map = std::get_if<map_store>(&data)) {
        for (const auto& child : map->children()) {
            path.push_back(child.key.name());
            search(path, child.value, formats);
            path.pop_back();
        }
        return;
    }
    if (const auto* set = std::get_if<remove_wins_elements>(&data)) {
        for (const auto& one : set->marks()) {
            if (!all_enabled(one.value)) note(set_element, path.front(), one.key.content_bytes());
        }
        return;
    }
    if (const auto* text = std::get_if<sequence_store>(&data); text && text->items().has_marks()) {
        unused_formats found{{path.begin(), path.end()}};
        found.find_in(text->items());
        if (!found.marks.empty()) formats.push_back(std::move(found));
    }
    if (const auto* writes = there.writes();
        writes && path.size() == 2 && path.back().starts_with(yjs_field_prefix)) {
        for (const auto& one : *writes)
            note(editor_document, path.front(), one.payload.content.content_bytes());
    }
    // The compaction reports expired objects by itself.
    const bool is_data = !std::holds_alternative<expiry_store>(data) &&
                         !std::holds_alternative<creation_store>(data) &&
                         !std::holds_alternative<hidden_object>(data);
    if (is_data && !there.live()) {
        for (const std::string_view name : path) note(object_record, path.front(), name.size());
    }
}

void deleted_remains::note(kind what, std::string_view key, std::uint64_t size) {
    constexpr std::size_t named_keys_max = 3;
    tally& of = found_.at(what);
    of.bytes += size;
    if (!of.keys.empty() && of.keys.back() == key) return;
    of.has_more_keys = of.keys.size() == named_keys_max;
    if (!of.has_more_keys) of.keys.emplace_back(key);
}

void deleted_remains::add_to(std::vector<kept_files>& report, const std::string& area) const {
    constexpr std::array<std::pair<const char*, const char*>, kinds> texts{{
        {"removed elements", "a remove-wins set needs them to merge, until it is deleted"},
        {"names of deleted objects",
         "counters, texts and lists need their names and their counts to merge"},
        {"formats of deleted text", "this member cannot write now; compact at one that can"},
        {"documents of editors",
         "their updates may have deleted text, until the document is deleted"},
    }};
    for (std::size_t what = 0; what < kinds; ++what) {
        const tally& of = found_.at(what);
        if (of.keys.empty()) continue;
        std::string keys;
        for (const std::string& one : of.keys) add_quoted(keys, one);
        report.push_back(
            {area, texts.at(what).first, of.bytes,
             texts.at(what).second + (". See " + keys) + (of.has_more_keys ? " and more" : "")});
    }
}

} // namespace weft
