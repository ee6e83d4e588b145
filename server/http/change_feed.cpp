#include "server/http/change_feed.hpp"

#include "base/limits.hpp"
#include "json/values.hpp"
#include "server/http/object_pages.hpp"
#include "server/http/position_text.hpp"
#include "server/http/status_json.hpp"

namespace weft {
namespace json = boost::json;
namespace {

std::string line(const json::object& what) { return to_text(what) + '\n'; }

// Moves the content of a listed object into `change`.
void add_content(json::object& listed, json::object& change) {
    if (json::value* now = listed.if_contains("value")) change["now"] = std::move(*now);
    for (const char* name : {"objects", "error"}) {
        if (json::value* more = listed.if_contains(name)) change[name] = std::move(*more);
    }
}

// Whether the entry's line has a whole object, to which or in which later changes may have deltas.
bool may_hold_deltas(const object_change& one) {
    if (is_sequence(one.type.kind))
        return !one.shown && (one.what == "insert" || one.what == "erase");
    return one.type.kind == type_kind::map && reads_whole(one);
}

} // namespace

result<std::shared_ptr<change_feed>> change_feed::open(replica& node, std::string prefix,
                                                       std::optional<std::string_view> from) {
    auto here = node.position();
    if (!here) return fail(here.error());
    std::shared_ptr<change_feed> out(
        new change_feed(node, std::move(prefix), from && !from->empty()));
    if (!from || from->empty() || *from == "now" || *from == "state") {
        out->position_ = std::move(*here);
        if (from == "state") out->state_after_ = "";
        return out;
    }
    auto given = parse_watch_position(*from);
    if (!given) {
        return fail(errc::invalid_argument, "the parameter 'from' must be now, state, or a "
                                            "\"position\" that a watch returned, not '" +
                                                std::string(*from) + "'");
    }
    // The position may come from another member, and cover changes that have not arrived here. These are sent
    // again when they arrive, with the values that are read then.
    if (given->seen.empty()) given->rules_version = here->rules_version; // nothing was read yet
    given->seen.meet(here->seen);
    out->position_ = std::move(*given);
    return out;
}

// ---- what was missed

result<std::string> change_feed::read_state() {
    std::string out;
    if (positions_ && state_after_->empty()) out = line({{"state", "begins"}});
    object_page page;
    auto read = node_.read([&](const state_view& state) {
        page = list_objects(state, prefix_, *state_after_, limits::state_keys_per_event_max,
                            listed_as::read);
    });
    if (!read) return fail(read.error());
    for (json::value& each : page.objects) {
        json::object& one = each.as_object();
        json::object change{{"what", "state"}, {"type", one.at("type")}};
        add_content(one, change);
        out += line({{"key", std::move(one.at("key"))},
                     {"type", std::move(one.at("type"))},
                     {"changes", json::array{std::move(change)}}});
    }
    state_after_ = std::move(page.next);
    if (positions_ && !state_after_)
        out += line({{"state", "complete"}, {"position", watch_position_text(position_)}});
    return out;
}

void change_feed::ask(std::function<void(result<missed_changes>)> done) const {
    node_.changes_since(position_, prefix_, std::move(done));
}

result<std::vector<change_event>> change_feed::take(result<missed_changes> answer) {
    if (!answer &&
        answer.error().code == errc::outdated) { // the watcher gets the whole state again
        auto here = node_.position();
        if (!here) return fail(here.error());
        // A watcher without positions does not empty its copy, so it needs the removes of the log, too.
        if (!positions_ && position_.rules_version != here->rules_version)
            *here = {position_.seen, position_.next, here->rules_version};
        next_ = position_ = std::move(*here);
        state_after_ = "";
        waits_ = false;
        return std::vector<change_event>();
    }
    if (!answer) return fail(answer.error());
    waits_ = answer->position.next == position_.next;
    next_ = std::move(answer->position);
    if (!until_) until_ = std::move(answer->newest);
    return std::move(answer->events);
}

bool change_feed::passed() {
    position_ = next_;
    return !state_after_ && until_ && position_.seen.covers(*until_);
}

// ---- lines

bool change_feed::knows(const change_event& what) const {
    return what.first.counter > 0 && position_.seen.covers({what.first.replica, what.end - 1});
}

void change_feed::mark_sent(const change_event& what) {
    // Such a change comes behind all that other rules had to say about the watcher's keys.
    if (what.first.counter > 0 && !what.state_follows && !knows(what))
        position_.rules_version = what.rules_version;
    if (what.first.counter > 0) position_.seen.advance(what.first.replica, what.end - 1);
}

std::string change_feed::position_line() const {
    return positions_ ? line({{"position", watch_position_text(position_)}}) : std::string();
}

void change_feed::note_read(const object_change& of) const {
    std::vector<std::string> path{of.key};
    path.insert(path.end(), of.fields.begin(), of.fields.end());
    read_ahead_.insert(std::move(path));
    if (auto here = node_.position()) read_upto_ = std::move(here->seen);
}

bool change_feed::was_read(const object_change& of) const {
    if (read_ahead_.empty()) return false;
    std::vector<std::string> path{of.key};
    for (const std::string& field : of.fields) {
        if (read_ahead_.contains(path)) return true;
        path.push_back(field);
    }
    return read_ahead_.contains(path);
}

bool change_feed::has_own_lines(const change_event& what) const {
    return what.first.counter == 0 ||
           std::ranges::any_of(what.objects, [this](const object_change& one) {
               return may_hold_deltas(one) || (one.shown && was_read(one));
           });
}

// An event carries only one current value. Where an object has several, they are read from the state here.
json::object change_feed::read_whole(const object_change& of) const {
    std::vector<std::string_view> path{of.key};
    path.insert(path.end(), of.fields.begin(), of.fields.end());
    json::object out;
    auto read = node_.read([&](const state_view& state) {
        const object* there = state.objects.find(path, of.type);
        if (there == nullptr || !is_in_shown_elements(state, path)) return;
        const map_store& around = *state.objects.around(path);
        if (text_bytes(around, {path.back(), of.type}, limits::http_answer_bytes_max) >
            limits::http_answer_bytes_max) {
            out = json_of(too_large(of.key, of.type, *there));
        } else if (auto whole = json_of(around, *there, of.type, path, state.conflicts)) {
            out["now"] = std::move(*whole);
            if (auto names = object_names(around, *there, of.type, path, state.conflicts))
                out["objects"] = std::move(*names);
        }
    });
    if (of.shown || may_hold_deltas(of)) note_read(of);
    return read ? out : json_of(read.error());
}

std::string change_feed::lines(const change_event& what, std::size_t& at) const {
    if (what.first.counter > 0) {
        if (at == 0) {
            if (!read_upto_.covers({what.first.replica, what.end - 1})) read_ahead_.clear();
            for (const object_change& one : what.objects) { // its `now` is a whole text
                if (one.type.kind == type_kind::text && may_hold_deltas(one)) note_read(one);
            }
        }
        return watch_lines(
            what, at, [this](const object_change& one) { return read_whole(one); },
            [this](const object_change& one) { return was_read(one); });
    }
    std::string out;
    while (at < what.objects.size() && out.size() < limits::watch_slice_bytes)
        out += state_lines(what.objects[at++], what);
    return out;
}

// The line for a key after a state was joined. It shows what the key holds now, not which operations led to
// that.
std::string change_feed::state_lines(const object_change& of, const change_event& what) const {
    std::optional<json::object> listed;
    json::array types;
    auto read = node_.read([&](const state_view& state) {
        std::string_view path[] = {of.key};
        for (type_id type : shown_types(state, path))
            types.push_back(json::string(to_string(type)));
        const object* there = state.objects.find(path, of.type);
        if (there != nullptr) listed = list_object(state, state.objects, of.key, of.type, *there);
    });
    note_read(of);
    json::object change{{"what", "state"}};
    if (read && listed) {
        change["type"] = listed->at("type");
        add_content(*listed, change);
    }
    return line({{"key", of.key},
                 {"type", listed ? listed->at("type") : json::value()},
                 {"types", std::move(types)},
                 {"changes", json::array{std::move(change)}},
                 {"origin", what.member},
                 {"local", what.local}});
}

} // namespace weft
