#include "tests/records/readers.hpp"

#include "crdt/json_array.hpp"
#include "find/sql.hpp"
#include "json/text.hpp"
#include "json/values.hpp"
#include "tests/records/shapes.hpp"

#include <algorithm>

namespace weft::records {

json::object without_defaults(json::object all) {
    json::object out;
    for (auto& [name, one] : all) {
        bool is_default = one.is_null() || one == "" || one == 0 || one == json::array() ||
                          (name == "labels" && one == json::object());
        if (!is_default) out[name] = std::move(one);
    }
    return out;
}

namespace {

json::value json_or_null(const std::optional<std::string>& text) {
    return text ? json::value(*text) : json::value();
}

json::object known_part(json::object all, int version) {
    for (const char* name : {"customer", "cents", "comment"}) all.erase(name);
    for (const char* name : {"extra", "colour"}) {
        if (version == 1) all.erase(name);
    }
    return without_defaults(std::move(all));
}

json::value reparsed(const json::value& content) { return must(parse_json(to_text(content))); }

} // namespace

void expect_same(const std::string& what, const json::value& found, const json::value& wanted) {
    if (found != wanted)
        throw violation(what + "\n   found: " + to_text(found) + "\n  wanted: " + to_text(wanted));
}

const char* new_name_of(std::string_view field) {
    return field == "name"    ? "customer"
           : field == "price" ? "cents"
           : field == "note"  ? "comment"
                              : nullptr;
}

bool is_new_name(std::string_view field) {
    return field == "customer" || field == "cents" || field == "comment";
}

stored_order read_order(const replica& in, const std::string& key) {
    stored_order out;
    must(in.read([&](const state_view& now) {
        std::vector<std::string_view> path{key};
        const object* map = now.objects.find(path, {type_kind::map});
        if (map == nullptr) return;
        out.content = json_of(now.objects.root(), *map, {type_kind::map}, path, now.conflicts)
                          .value_or(nullptr);
        out.content = reparsed(out.content);
        for (const char* name : list_names) {
            path = {key, name};
            const object* list = now.objects.find(path, {type_kind::list});
            if (list == nullptr) continue;
            for (const json::value& one :
                 object_names(map->as<map_store>(), *list, {type_kind::list}, path, now.conflicts)
                     .value_or(json::array()))
                out.objects[name].emplace_back(one.as_string());
        }
    }));
    return out;
}

json::value projected(const json::value& stored, int version) {
    if (stored.is_null()) return nullptr;
    json::object out = stored.as_object();
    if (json::value* price = out.if_contains("price"))
        *price = cents_of(price->to_number<double>());
    for (std::string_view name : list_names) {
        if (!out.contains(name)) continue;
        json::array elements;
        for (const json::value& one : out[name].as_array()) {
            if (name != "lines" || one.as_object().contains("id"))
                elements.push_back(known_part(one.as_object(), version));
        }
        out[name] = std::move(elements);
    }
    return known_part(std::move(out), version);
}

template <int Version>
json::value json_of_struct(const std::optional<order<Version>>& one) {
    if (!one) return nullptr;
    json::array lines;
    json::array remarks;
    json::array slots;
    for (const auto& each : one->lines)
        lines.push_back(without_defaults({{"id", each.id},
                                          {"note", each.note},
                                          {"count", each.count},
                                          {"colour", json_or_null(each.colour)}}));
    for (const remark& each : one->remarks)
        remarks.push_back(without_defaults({{"id", each.id}, {"text", each.text}}));
    for (const slot& each : one->slots)
        slots.push_back(without_defaults({{"mark", json_or_null(each.mark)}}));
    json::object out{{"name", one->name},
                     {"due", json_or_null(one->due)},
                     {"visits", one->visits},
                     {"notes", one->notes},
                     {"tags", json::value_from(one->tags)},
                     {"labels", json::value_from(one->labels)},
                     {"lines", lines},
                     {"remarks", remarks},
                     {"slots", slots},
                     {"photos", json::value_from(one->photos)},
                     {"extra", json_or_null(one->extra)}};
    if constexpr (Version == 1) {
        out["price"] = cents_of(one->price);
    } else {
        out["price"] = one->price;
    }
    if (one->approval) out["approval"] = {{"by", one->approval->by}, {"role", one->approval->role}};
    if (one->seal)
        out["seal"] = without_defaults({{"by", one->seal->by}, {"role", one->seal->role}});
    return without_defaults(std::move(out));
}
template json::value json_of_struct(const std::optional<order<1>>&);
template json::value json_of_struct(const std::optional<order<2>>&);

order_readers::order_readers(std::shared_ptr<replica> in, std::string table)
    : in_(std::move(in)), table_(std::move(table)), prefix_(table_ + ':'),
      live_(in_->collection<order<2>>(prefix_).live()),
      drawing_(must(live_.on_change([this](const live_change& one) { drawn_.apply(one); }))),
      watch_(must(in_->subscribe_prefix(prefix_, [this](const change_event& event) {
          for (const object_change& one : event.objects) follow(one);
      }))) {}

order_readers::~order_readers() { in_->unsubscribe(watch_); }

void order_readers::follow(const object_change& change) {
    auto record = followed_.find(change.key);
    if (record == followed_.end()) return;
    // The end of a document takes concurrent insertions along, and has no edits for them.
    if (change.fields.empty()) return (void)followed_.erase(record);
    if (change.type.kind != type_kind::list || change.what == "remove") return;
    if (change.fields.front() == "photos") return; // it follows objects, by their names
    std::vector<std::string>& list = record->second[change.fields.front()];
    auto names_in = [](const value& elements) {
        std::vector<std::string> out;
        if (auto one = elements.as_object()) out.emplace_back(*one);
        if (auto several = elements.as_json()) {
            for (const json::value parsed = must(parse_json(*several));
                 const json::value& one : parsed.as_array())
                out.emplace_back(one.at("object").as_string());
        }
        return out;
    };
    if (!change.shown) return (void)(list = names_in(change.now));
    for (const shown_change& edit : *change.shown) {
        if (edit.at + edit.erased > list.size()) return list.assign(1, "an edit behind the end");
        auto at = list.erase(list.begin() + edit.at, list.begin() + edit.at + edit.erased);
        std::vector<std::string> fresh = names_in(change.argument);
        if (edit.inserted > 0) list.insert(at, fresh.begin(), fresh.end());
    }
}

void order_readers::check_watch(const std::string& key, const stored_order& stored) {
    if (auto record = followed_.find(key); record != followed_.end()) {
        std::erase_if(record->second, [](const auto& one) { return one.second.empty(); });
        expect_same("a copy that follows a watch of " + key, json::value_from(record->second),
                    json::value_from(stored.objects));
    }
    followed_[key] = stored.objects;
}

void order_readers::check_handles(const std::string& key, const stored_order& stored) const {
    map_handle map = in_->map(key);
    const json::object fields =
        stored.content.is_null() ? json::object() : stored.content.as_object();
    json::array names;
    for (const auto& one : fields) names.emplace_back(one.key());
    expect_same("whether " + key + " exists", must(map.exists()), !stored.content.is_null());
    expect_same("the names in " + key, json::value_from(must(map.names())), names);
    for (const auto& [name, objects] : stored.objects) {
        std::string where = key + " " + name;
        auto list = map.list(name);
        expect_same("the size of " + where, must(list.size()), fields.at(name).as_array().size());
        for (std::size_t at = 0; at < objects.size(); ++at) {
            expect_same("an element of " + where, json::string(must(list.object_at(at)).name()),
                        json::string(objects[at]));
            for (bool behind : {false, true})
                expect_same("an anchor in " + where,
                            must(list.index(must(list.anchor(at, behind)))), at);
        }
        if (list.object_at(objects.size()))
            throw violation(where + " has an element behind its end");
    }
}

template <int Version>
void order_readers::check_structs(const json::object& all) const {
    auto orders = in_->collection<order<Version>>(prefix_);
    std::vector<keyed<order<Version>>> listed;
    for (const auto& [name, stored] : all) {
        std::string key = prefix_ + std::string(name);
        std::optional<order<Version>> one = must(orders.get(key));
        expect_same("version " + std::to_string(Version) + " of " + key, json_of_struct(one),
                    projected(stored, Version));
        expect_same("shape " + std::to_string(Version) + " of " + key,
                    read_shaped(*in_, key, Version), projected(stored, Version));
        if (!one) continue;
        if (std::ranges::count(find_shaped(*in_, prefix_, one->name, Version), key) != 1)
            throw violation("a query by the shape does not find " + key);
        listed.push_back({key, *one});
        auto named = must(orders.find(where(&order<Version>::name) == one->name));
        if (std::ranges::count(named, listed.back()) != 1)
            throw violation("a query by its name does not find " + key);
    }
    if (must(orders.find()) != listed) throw violation("find differs from get");
    if constexpr (Version == 2) {
        if (must(live_.items()) != listed) throw violation("a live result differs from get");
        if (drawn_ != listed) throw violation("a list that follows a live result differs from get");
    }
}

void order_readers::check_listings(const json::object& all) const {
    json::array wanted;
    for (const auto& [name, stored] : all) {
        if (!stored.is_null()) wanted.emplace_back(prefix_ + std::string(name));
    }
    expect_same("the keys", json::value_from(must(in_->keys(prefix_))), wanted);
    json::array frozen;
    for (const frozen_object& one : must(in_->freeze()).objects(prefix_))
        frozen.emplace_back(one.key());
    expect_same("the objects of a frozen state", frozen, wanted);
}

void order_readers::check_sql(const json::object& all) const {
    json::object wanted;
    json::object wanted_lines;
    for (const auto& [name, stored] : all) {
        if (stored.is_null()) continue;
        wanted[prefix_ + std::string(name)] = reparsed(stored);
        if (const json::value* lines = stored.as_object().if_contains("lines"))
            wanted_lines[prefix_ + std::string(name)] = *lines;
    }
    auto check = [&](const std::string& column, const json::object& cells) {
        auto answer = in_->sql("select key, " + column + " from " + table_);
        // weft may be built without SQLite, and a table or column without content may be unknown.
        if (!answer && (answer.error().code == errc::incompatible || cells.empty())) return;
        json::object found;
        for (const auto& row : must(std::move(answer)).rows) {
            if (auto text = row[1].as_text()) found[*row[0].as_text()] = must(parse_json(*text));
            if (column == "json" && !row[1].as_text()) found[*row[0].as_text()] = nullptr;
        }
        expect_same("SQL's column " + column, found, cells);
    };
    check("json", wanted);
    check("lines", wanted_lines);
}

json::object order_readers::read_all() {
    json::object all;
    for (const char* name : record_names) {
        stored_order stored = read_order(*in_, prefix_ + name);
        check_handles(prefix_ + name, stored);
        check_watch(prefix_ + name, stored);
        all[name] = std::move(stored.content);
    }
    check_structs<1>(all);
    check_structs<2>(all);
    check_listings(all);
    check_sql(all);
    return all;
}

} // namespace weft::records
