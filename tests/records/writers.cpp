#include "tests/records/writers.hpp"

#include "json/text.hpp"
#include "json/writer.hpp"
#include "tests/records/shapes.hpp"

#include <algorithm>

namespace weft::records {
namespace {

std::string owner_in(std::string_view written) {
    return std::string(written.substr(0, written.find('.')));
}

template <class List>
void move_within(List& list, std::size_t from, std::size_t to) {
    auto moved = std::move(list[from]);
    list.erase(list.begin() + static_cast<std::ptrdiff_t>(from));
    list.insert(list.begin() + static_cast<std::ptrdiff_t>(to), std::move(moved));
}

template <class List>
void shuffle_with(random_generator& random, List& list) {
    for (std::size_t left = list.size(); left > 1; --left)
        std::swap(list[left - 1], list[random.below(left)]);
}

// Whether a struct finds all its fields. If not, a `put` of what it read writes the missing ones.
bool is_whole(const json::value& stored) {
    auto has = [](const json::value& map, std::initializer_list<const char*> names) {
        return std::ranges::all_of(
            names, [&](const char* name) { return map.as_object().contains(name); });
    };
    auto all_have = [&](const char* list, std::initializer_list<const char*> names) {
        return std::ranges::all_of(stored.at(list).as_array(),
                                   [&](const json::value& one) { return has(one, names); });
    };
    return !stored.is_null() &&
           has(stored,
               {"name", "price", "visits", "notes", "lines", "remarks", "slots", "photos"}) &&
           (!has(stored, {"seal"}) || has(stored.at("seal"), {"by", "role"})) &&
           all_have("lines", {"id", "note", "count"}) && all_have("remarks", {"id", "text"});
}

void check_same_objects(const flat_order& before, const flat_order& after) {
    check_ownership(after);
    std::map<std::string, std::string> path_of_id;
    for (const auto& [path, content] : after.values) {
        if (path.ends_with("/id")) path_of_id[to_text(content)] = path;
    }
    for (const auto& [path, content] : before.values) {
        if (auto now = path_of_id.find(to_text(content));
            now != path_of_id.end() && now->second != path)
            throw violation("the element " + now->first + " has become another object");
    }
}

// Each element is still the same object, and what the writer does not know is still there.
void check_untouched(const flat_order& before, const flat_order& after, int version) {
    check_same_objects(before, after);
    for (const auto& [path, content] : before.values) {
        std::string element = path.substr(0, path.find('/', path.find('/') + 1));
        bool in_fragment = path.starts_with("lines/") && !before.values.contains(element + "/id");
        bool is_unknown =
            path == "extra" || (path.ends_with("/colour") && after.values.contains(element));
        auto now = after.values.find(path);
        if ((in_fragment || (version == 1 && is_unknown)) &&
            (now == after.values.end() || now->second != content))
            throw violation("the writer has changed " + path + ", which it does not know");
    }
}

} // namespace

void apply_json(replica& in, const json::object& operation) {
    json::value parsed = must(parse_json(to_text(operation), verbatim::values));
    must(in.transact([&](transaction& t) -> result<void> {
        auto done = json_writer(t).apply(parsed);
        return done ? result<void>() : fail(done.error());
    }));
}

std::string order_writers::text(const std::string& owner, const char* field) {
    return owner + '.' + field + '.' + std::to_string(++written_);
}

// A word that no text has yet, with a space in front. It shares most letters with the others.
std::string order_writers::word() { return " word" + std::to_string(++written_); }

// Removes, replaces or inserts one word.
void order_writers::edit_words(std::string& notes) {
    auto next_word = [&](std::size_t at) { return std::min(notes.find(' ', at), notes.size()); };
    const std::size_t first = next_word(position(notes.size() + 1));
    const bool removes = random_.chance(0.6);
    notes.replace(first, removes ? next_word(first + 1) - first : 0,
                  removes && random_.chance(0.3) ? "" : word());
}

// ---- structs

template <int Version>
void order_writers::fill(line<Version>& one) {
    std::string owner = new_owner();
    one = {text(owner, "id"), text(owner, "note"), random_.between(0, 3)};
    if (Version == 2 && random_.chance(0.5)) one.colour = text(owner, "colour");
}
void order_writers::fill(remark& one) {
    std::string owner = new_owner();
    one = {text(owner, "id"), text(owner, "text")};
}
void order_writers::fill(slot& one) {
    if (random_.chance(0.5)) one.mark = text("slot", "mark");
}

template <int Version>
void order_writers::change(line<Version>& one) {
    switch (random_.below(Version + 1)) {
        case 0: one.note = text(owner_in(one.id), "note"); break;
        case 1: one.count += random_.between(1, 9); break;
        default:
            one.colour =
                one.colour ? std::nullopt : std::optional(text(owner_in(one.id), "colour"));
    }
}
void order_writers::change(remark& one) {
    if (!one.id.empty())
        one.text = text(owner_in(one.id), "text"); // a fragment has nothing to be known by
}
void order_writers::change(slot& one) {
    one.mark = one.mark && random_.chance(0.6) ? std::nullopt : std::optional(text("slot", "mark"));
}

template <class Element>
void order_writers::edit_list(std::vector<Element>& list, const char* name) {
    log_ += std::string(" ") + name;
    switch (list.empty() ? 0 : random_.below(8)) {
        case 0:
        case 1:
            return fill(*list.emplace(list.begin() +
                                      static_cast<std::ptrdiff_t>(position(list.size() + 1))));
        case 2:
            return (void)list.erase(list.begin() +
                                    static_cast<std::ptrdiff_t>(position(list.size())));
        case 3:
        case 4: {
            std::size_t from = position(list.size());
            return move_within(list, from, position(list.size()));
        }
        case 5: return shuffle_with(random_, list);
        default: return change(list[position(list.size())]);
    }
}

template <int Version>
order<Version> order_writers::fresh_order() {
    order<Version> out{
        .name = text("r", "name"), .visits = random_.between(0, 3), .notes = word() + word()};
    out.price = static_cast<decltype(out.price)>(++written_);
    if (random_.chance(0.7)) out.seal = seal{text("r", "by"), text("r", "role")};
    if (random_.chance(0.7)) out.approval = seal{text("r", "by"), text("r", "role")};
    if (random_.chance(0.7)) out.photos = {text("r", "photo"), text("r", "photo")};
    out.lines.resize(random_.below(5));
    out.remarks.resize(random_.below(4));
    out.slots.resize(random_.below(4));
    for (auto& one : out.lines) fill(one);
    for (auto& one : out.remarks) fill(one);
    for (auto& one : out.slots) fill(one);
    return out;
}

// The writer guesses what was edited in a text, and in a vector without a key. So an update edits these once.
template <int Version>
void order_writers::edit(order<Version>& one, bool& may_guess) {
    auto toggle = [&](std::optional<std::string>& member, const char* field) {
        member = member && random_.chance(0.5) ? std::nullopt : std::optional(text("r", field));
    };
    switch (random_.below(24)) {
        case 0:
        case 1: one.name = text("r", "name"); break;
        case 2:
            if constexpr (Version == 1) {
                one.price = euros_of(100'000 + ++written_);
            } else {
                one.price = 100'000 + ++written_;
            }
            break;
        case 3:
            toggle(Version == 2 && random_.chance(0.5) ? one.extra : one.due, "due.extra");
            break;
        case 4:
            one.seal =
                one.seal ? std::nullopt : std::optional(seal{text("r", "by"), text("r", "role")});
            break;
        case 5:
            if (one.seal) one.seal->role = text("r", "role");
            break;
        case 6: one.visits += random_.between(1, 9); break;
        case 7:
        case 18:
        case 19:
            if (std::exchange(may_guess, false)) edit_words(one.notes);
            break;
        case 14:
        case 15: {
            auto at =
                one.photos.begin() + static_cast<std::ptrdiff_t>(position(one.photos.size() + 1));
            if (at != one.photos.end() && random_.chance(0.5)) at = one.photos.erase(at);
            if (random_.chance(0.7)) one.photos.insert(at, text("r", "photo"));
            break;
        }
        case 16:
            one.approval = one.approval ? std::nullopt
                                        : std::optional(seal{text("r", "by"), text("r", "role")});
            break;
        case 17:
            if (one.approval)
                (random_.chance(0.5) ? one.approval->by : one.approval->role) =
                    text("r", "approval");
            break;
        case 8:
            if (!one.tags.empty() && random_.chance(0.4)) one.tags.erase(one.tags.begin());
            one.tags.insert("t" + std::to_string(++written_));
            break;
        case 9: {
            const char* label = random_.chance(0.5) ? "x" : "y";
            if (random_.chance(0.5) || one.labels.erase(label) == 0)
                one.labels[label] = text("r", label);
            break;
        }
        case 10:
        case 11:
            if (std::exchange(may_guess, false)) edit_list(one.remarks, "remarks");
            break;
        case 12:
        case 13:
            if (std::exchange(may_guess, false)) edit_list(one.slots, "slots");
            break;
        default: edit_list(one.lines, "lines");
    }
}

template <int Version>
void order_writers::write_struct(replica& in, const std::string& key) {
    auto orders =
        how_.documents ? in.documents<order<Version>>("") : in.collection<order<Version>>("");
    const flat_order before(read_order(in, key));
    const std::optional<order<Version>> was = must(orders.get(key));
    const bool by_shape = random_.chance(0.4);
    auto shaped = [&](const std::optional<order<Version>>& as_read, const order<Version>& edited,
                      bool is_current) {
        const json::value base = json_of_struct(as_read);
        return write_shaped(in, key, Version, as_read ? &base : nullptr,
                            json_of_struct(std::optional(edited)),
                            {.is_current = is_current, .is_document = how_.documents});
    };
    log_ += (by_shape ? "shape " : "version ") + std::to_string(Version);
    if (was && random_.chance(0.07)) {
        log_ += " removes";
        must(orders.remove(key));
        return expect_same("the removed " + key, read_order(in, key).content, nullptr);
    }
    order<Version> wanted = was.value_or(order<Version>{});
    if (!was || random_.chance(0.04)) {
        log_ += " puts";
        wanted = fresh_order<Version>();
        must(by_shape ? shaped({}, wanted, false) : orders.put(key, wanted));
    } else {
        log_ += " updates";
        bool may_guess = true;
        for (auto edits = random_.between(1, 3); edits > 0; --edits) edit(wanted, may_guess);
        const bool is_current = random_.chance(0.5);
        if (by_shape) {
            must(shaped(was, wanted, is_current));
        } else {
            must(is_current ? orders.update(key, [&](order<Version>& one) { one = wanted; })
                            : orders.update(key, *was, wanted));
        }
    }
    // A fragment whose last field is emptied is gone.
    expect_same("what was written to " + key,
                json_of_struct(std::optional(must(orders.get(key)).value_or(order<Version>{}))),
                json_of_struct(std::optional(wanted)));
    stored_order now = read_order(in, key);
    check_untouched(before, flat_order(now), Version);
    if (!is_whole(now.content)) return;
    version_vector written = must(in.freeze()).applied();
    must(by_shape ? shaped({}, wanted, false) : orders.put(key, wanted));
    if (must(in.freeze()).applied() != written)
        throw violation("saving " + key + " again made a change");
}

// ---- forms

std::optional<order_writers::form> order_writers::open_form(replica& in, const std::string& key) {
    auto opened = [](auto one) { return one ? std::optional<form>(*one) : std::nullopt; };
    return random_.chance(0.5) ? opened(must(in.map(key).get<order<1>>()))
                               : opened(must(in.map(key).get<order<2>>()));
}

std::set<std::string> order_writers::save(replica& in, const std::string& key,
                                          const form& as_read) {
    return std::visit([&](const auto& one) { return save_form(in, key, one); }, as_read);
}

// The form changes one value, and perhaps the order of the lines. Nothing else may change.
template <int Version>
std::set<std::string> order_writers::save_form(replica& in, const std::string& key,
                                               const order<Version>& as_read) {
    order<Version> edited = as_read;
    std::string written;
    std::string seen = as_read.name;
    if (!edited.lines.empty() && random_.chance(0.6)) {
        auto& one = edited.lines[position(edited.lines.size())];
        seen = one.note;
        written = one.note = text(owner_in(one.id), "note");
        if (random_.chance(0.5)) shuffle_with(random_, edited.lines);
    } else {
        written = edited.name = text("r", "name");
    }
    log_ += "version " + std::to_string(Version) + " saves a form with " + written;
    const flat_order before(read_order(in, key));
    const json::value base = json_of_struct(std::optional(as_read));
    auto saved = random_.chance(0.4) ? write_shaped(in, key, Version, &base,
                                                    json_of_struct(std::optional(edited)), {})
                                     : in.map(key).update(as_read, edited);
    flat_order after(read_order(in, key));
    check_ownership(after);
    auto place = std::ranges::find_if(
        after.values, [&](const auto& one) { return one.second == written.c_str(); });
    if (!saved && saved.error().code != errc::outdated && saved.error().code != errc::not_found)
        must(saved);
    if (saved.has_value() != (place != after.values.end()))
        throw violation(saved ? "the form's value is lost" : "a refused form has written");
    std::map<std::string, json::value> wanted = before.values;
    bool is_governed = !how_.rule.empty() && how_.rule != "last_writer_wins";
    if (saved && is_governed && wanted.contains(place->first))
        expect_same("the value that a form has replaced", wanted[place->first], json::string(seen));
    if (saved) wanted[place->first] = place->second;
    expect_same("the values after a form", json::value_from(after.values),
                json::value_from(wanted));
    expect_same("the counters after a form", json::value_from(after.counters),
                json::value_from(before.counters));
    auto ids_in = [](const order<Version>& filled) {
        std::vector<std::string> out;
        for (const auto& one : filled.lines) out.push_back(one.id);
        return out;
    };
    return saved ? reordered(ids_in(as_read), ids_in(edited)) : std::set<std::string>();
}

// ---- a tool

// Changes `list` as the operation must.
json::object order_writers::draw_list_operation(const std::string& name, json::array& list) {
    std::size_t at = position(std::max<std::size_t>(list.size(), 1));
    switch (list.empty() ? 0 : random_.below(8)) {
        case 0: {
            std::string owner = new_owner();
            json::object fresh;
            if (name != "slots") fresh["id"] = text(owner, "id");
            if (!list.empty() && list[at].as_object().contains("count"))
                fresh["count"] = random_.between(1, 9);
            const bool is_named = list.empty() || random_.chance(0.3);
            list.insert(list.begin() + at, fresh);
            if (!is_named && random_.chance(0.5))
                return {{"op", "set"}, {"field", name}, {"value", list}};
            json::object out{{"op", "insert"},
                             {"field", name},
                             {"at", at},
                             {"values", json::array{json::value(fresh)}}};
            if (is_named) out["as"] = "map";
            return out;
        }
        case 1:
            list.erase(list.begin() + at);
            return {{"op", "remove"}, {"field", name}, {"at", at}};
        case 2:
            shuffle_with(random_, list);
            return {{"op", "set"}, {"field", name}, {"value", list}};
        case 3:
        case 4:
        case 5:
            if (const json::value* id = list[at].as_object().if_contains("id")) {
                const char* field = name == "lines" ? "note" : "text";
                std::string written = text(owner_in(id->as_string()), field);
                list[at].as_object()[field] = written;
                if (random_.chance(0.3))
                    return {{"op", "set"}, {"field", {name, at, field}}, {"value", written}};
                if (json::value* count = list[at].as_object().if_contains("count"))
                    *count = count->as_int64() + random_.between(0, 2);
                if (random_.chance(0.3))
                    return {{"op", "set"}, {"field", {name, at}}, {"value", list[at]}};
                if (random_.chance(0.3)) shuffle_with(random_, list);
                if (random_.chance(0.3)) list.erase(list.begin() + position(list.size()));
                return {{"op", "set"}, {"field", name}, {"value", list}};
            }
            [[fallthrough]];
        default: {
            std::size_t to = position(list.size());
            move_within(list, at, to);
            return {{"op", "move"}, {"field", name}, {"at", at}, {"to", to}};
        }
    }
}

// It writes the former names, as the manual tells tools to.
void order_writers::write_as_tool(replica& in, const std::string& key) {
    json::object wanted = read_order(in, key).content.as_object();
    json::object operation;
    if (std::string list = list_names.at(position(list_names.size()));
        wanted.contains(list) && random_.chance(0.7)) {
        operation = draw_list_operation(list, wanted[list].as_array());
    } else if (wanted.contains("seal") && wanted.size() > 1 && random_.chance(0.3)) {
        wanted.erase("seal");
        operation = {{"op", "delete"}, {"field", "seal"}};
    } else {
        wanted["name"] = text("r", "name");
        operation = {{"op", "set"}, {"field", "name"}, {"value", wanted["name"]}};
    }
    operation["key"] = key;
    log_ += "a tool applies " + to_text(operation);
    const flat_order before(read_order(in, key));
    apply_json(in, operation);
    const stored_order now = read_order(in, key);
    expect_same("what a tool wrote to " + key, now.content, wanted);
    check_same_objects(before, flat_order(now));
}

void order_writers::write(replica& in, const std::string& key) {
    if (random_.chance(0.25) && must(in.map(key).exists())) return write_as_tool(in, key);
    random_.chance(0.5) ? write_struct<1>(in, key) : write_struct<2>(in, key);
}

} // namespace weft::records
