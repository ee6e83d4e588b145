#include "replica/state/catalogue.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/primary_copy.hpp"
#include "transport/limits.hpp"

#include <algorithm>
#include <charconv>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <tuple>

namespace weft {
namespace {

constexpr const char* ids_field = "ids";
constexpr const char* members_field = "members";
constexpr const char* plan_field = "plan";
constexpr char between_names = '\n'; // in one text

// The registers of a map, by name.
class fields_of {
public:
    explicit fields_of(const map_store& all) : all_(all) {}

    // All that was written concurrently.
    [[nodiscard]] const register_store<value>* siblings(std::string_view name) const {
        const object* there = all_.find({name, {type_kind::lww_register}});
        return there == nullptr ? nullptr : &there->as<register_store<value>>();
    }
    [[nodiscard]] const auto* newest_of(std::string_view name) const {
        const auto* all = siblings(name);
        return all == nullptr ? nullptr : latest(*all);
    }
    [[nodiscard]] std::optional<std::string> text(std::string_view name) const {
        auto content = find(name);
        auto read = content ? content->as_text() : std::nullopt;
        if (!read) return std::nullopt;
        return std::string(*read);
    }
    [[nodiscard]] std::optional<std::uint32_t> number(std::string_view name) const {
        auto content = find(name);
        auto read = content ? content->as_int() : std::nullopt;
        if (!read || *read < 0 || *read > std::numeric_limits<std::uint32_t>::max())
            return std::nullopt;
        return static_cast<std::uint32_t>(*read);
    }

    [[nodiscard]] std::optional<bool> truth(std::string_view name) const {
        auto content = find(name);
        return content ? content->as_bool() : std::nullopt;
    }

    // Whether the two fields were last written by one change.
    [[nodiscard]] bool were_set_together(std::string_view one, std::string_view other) const {
        const auto* first = newest_of(one);
        const auto* second = newest_of(other);
        return first != nullptr && second != nullptr && first->at.replica == second->at.replica &&
               first->payload.at == second->payload.at;
    }

private:
    [[nodiscard]] std::optional<value> find(std::string_view name) const {
        const auto* newest = newest_of(name);
        if (newest == nullptr) return std::nullopt;
        return newest->payload.content;
    }

    const map_store& all_;
};

const map_store* map_in(const map_store& all, std::string_view name) {
    const object* there = all.find({name, {type_kind::map}});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

std::vector<std::string> names_in(std::string_view text) {
    std::vector<std::string> out;
    while (!text.empty()) {
        std::size_t end = std::min(text.find(between_names), text.size());
        out.emplace_back(text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return out;
}

plan_shape read_shape(const map_store& all) {
    fields_of plan(all);
    plan_shape out;
    auto kind = [&](const char* name, plan_kind& into) {
        if (auto text = plan.text(name)) into = parse_plan_kind(*text).value_or(into);
    };
    kind("kind", out.kind);
    kind("inside", out.inside);
    kind("between", out.between);
    out.hub = plan.text("hub").value_or("");
    out.fan_out = plan.number("fan_out").value_or(out.fan_out);
    out.redundancy = plan.number("redundancy").value_or(out.redundancy);
    std::vector<std::string> ends = names_in(plan.text("links").value_or(""));
    for (std::size_t i = 0; i + 1 < ends.size(); i += 2)
        out.links.push_back({ends[i], ends[i + 1]});
    // Releases before 0.6.0 leave these two fields as they are when they set another plan.
    out.search = out.kind == plan_kind::links && plan.were_set_together("search", "kind");
    if (out.has_root() && !plan.were_set_together("root", "kind")) out.root = tree_root::ignored;
    return out;
}

// A vector as text: "00c0ffee00c0ffee:42", one a line.
std::string text_of(const version_vector& vector) {
    std::string out;
    for (const auto& e : vector.entries()) {
        if (!out.empty()) out += between_names;
        out += to_string(e.replica) + ':' + std::to_string(e.counter);
    }
    return out;
}

version_vector vector_in(std::string_view text) {
    version_vector out;
    for (const std::string& one : names_in(text)) {
        std::size_t colon = std::min(one.find(':'), one.size());
        auto id = parse_replica_id(std::string_view(one).substr(0, colon));
        std::uint64_t counter = 0;
        const char* end = one.data() + one.size();
        auto read = std::from_chars(std::min(one.data() + colon + 1, end), end, counter);
        if (id && read.ec == std::errc() && read.ptr == end) out.advance(*id, counter);
    }
    return out;
}

listed_member read_member(std::string_view name, const fields_of& all) {
    listed_member out;
    out.stated = {all.text("own_url"),        all.text("own_region"),    std::nullopt,
                  all.number("own_priority"), all.truth("own_observer"), all.text("own_http")};
    out.set = {all.text("url"),        all.text("region"),    all.number("cost"),
               all.number("priority"), all.truth("observer"), all.text("http")};
    out.stated.partial = all.truth("own_partial");
    out.stated.metered = all.truth("own_metered");
    out.what.metered = out.stated.metered.value_or(false);
    out.what.name = name;
    out.what.partial = out.stated.partial.value_or(false);
    out.what.url = out.set.url.value_or(out.stated.url.value_or(""));
    out.what.region = out.set.region.value_or(out.stated.region.value_or(""));
    out.what.cost = std::max(out.set.cost.value_or(1), 1U);
    out.priority = out.set.priority.value_or(out.stated.priority.value_or(default_priority));
    out.observer =
        out.what.partial || out.set.observer.value_or(out.stated.observer.value_or(false));
    out.http = out.set.http.value_or(out.stated.http.value_or(""));
    out.service_url = all.text("own_service").value_or("");
    out.returned = parse_replica_id(all.text("returned").value_or("")).value_or(replica_id{});
    out.rewritten = vector_in(all.text("rewritten").value_or(""));
    // Releases before 0.6.0 leave this field as it is when they state another URL.
    if (all.were_set_together("own_also", "own_url"))
        out.stated_also = names_in(all.text("own_also").value_or(""));
    out.stated_also.resize(std::min(out.stated_also.size(), limits::further_addresses_max));
    return out;
}

// Each id is a field of its own, so that none is lost where several were drawn.
std::set<std::uint64_t> ids_in(const map_store& ids) {
    std::set<std::uint64_t> out;
    for (const auto& child : ids.children()) {
        if (auto id = parse_replica_id(child.key.name()))
            out.insert(static_cast<std::uint64_t>(*id));
    }
    return out;
}

} // namespace

bool listed_member::is_at(std::string_view url) const {
    return what.url == url || std::ranges::count(also(), url) > 0;
}

const listed_member* catalogue::find(std::string_view name) const {
    auto found = std::lower_bound(
        members.begin(), members.end(), name,
        [](const listed_member& one, std::string_view wanted) { return one.what.name < wanted; });
    return found == members.end() || found->what.name != name ? nullptr : &*found;
}

std::span<const removal> catalogue::removals_of(std::string_view name) const {
    auto first = std::lower_bound(
        removals.begin(), removals.end(), name,
        [](const removal& one, std::string_view wanted) { return one.member < wanted; });
    auto end =
        std::find_if(first, removals.end(), [&](const removal& one) { return one.member != name; });
    return {first, end};
}

std::vector<removal> take_void(std::vector<removal>& all) {
    // For each removed id, the lowest counter that one of its removals knew.
    std::map<replica_id, std::uint64_t> removed_at;
    for (const removal& one : all) {
        for (const auto& e : one.known.entries()) {
            auto [at, fresh] = removed_at.emplace(e.replica, e.counter);
            if (!fresh) at->second = std::min(at->second, e.counter);
        }
    }
    auto first_void = std::stable_partition(all.begin(), all.end(), [&](const removal& one) {
        auto author = removed_at.find(one.by.replica);
        return author == removed_at.end() || one.by.counter <= author->second;
    });
    std::vector<removal> out(std::make_move_iterator(first_void),
                             std::make_move_iterator(all.end()));
    all.erase(first_void, all.end());
    return out;
}

std::set<std::uint64_t> list_ids(const keyspace& state) {
    const map_store* all = map_in(state.resident(), reserved_prefix);
    const map_store* ids = all == nullptr ? nullptr : map_in(*all, ids_field);
    return ids == nullptr ? std::set<std::uint64_t>() : ids_in(*ids);
}

catalogue read_catalogue(const keyspace& state) {
    catalogue out;
    const map_store* all = map_in(state.resident(), reserved_prefix);
    if (all == nullptr) return out;
    out.exists = true;
    if (auto ids = list_ids(state); !ids.empty()) out.id = *ids.begin();
    if (const map_store* plan = map_in(*all, plan_field)) out.shape = read_shape(*plan);
    const map_store* members = map_in(*all, members_field);
    if (members == nullptr) return out;
    for (const auto& child : members->children()) {
        if (child.key.type().kind != type_kind::map) continue;
        std::string name(child.key.name());
        fields_of fields(child.value.as<map_store>());
        out.members.push_back(read_member(name, fields));
        const auto* removals = fields.siblings("removed");
        if (removals == nullptr) continue;
        for (const auto& one : *removals) {
            auto text = one.payload.content.as_text();
            if (text) out.removals.push_back({name, one.at, vector_in(*text)});
        }
    }
    std::sort(out.removals.begin(), out.removals.end(), [](const removal& x, const removal& y) {
        return std::tie(x.member, x.by) < std::tie(y.member, y.by);
    });
    std::sort(out.members.begin(), out.members.end(),
              [](const auto& x, const auto& y) { return x.what.name < y.what.name; });
    const std::vector<std::string> voters = read_primary(state).wanted;
    for (listed_member& one : out.members)
        one.what.votes = std::find(voters.begin(), voters.end(), one.what.name) != voters.end();
    out.void_removals = take_void(out.removals);
    std::erase_if(out.members, [&](const listed_member& one) {
        auto removals = out.removals_of(one.what.name);
        return std::any_of(removals.begin(), removals.end(), [&](const removal& r) {
            return one.returned == replica_id{} || r.known.at(one.returned) > 0;
        });
    });
    return out;
}

catalogue_write write_of_id(std::uint64_t id) {
    return {{ids_field, to_string(replica_id{id})}, true};
}

std::vector<catalogue_write> writes_of(const plan_shape& shape) {
    std::string links;
    for (const planned_link& link : shape.links) {
        for (const std::string* end : {&link.dialer, &link.acceptor})
            links += (links.empty() ? "" : std::string(1, between_names)) + *end;
    }
    std::vector<catalogue_write> out{{{plan_field, "kind"}, to_string(shape.kind)},
                                     {{plan_field, "hub"}, shape.hub},
                                     {{plan_field, "fan_out"}, shape.fan_out},
                                     {{plan_field, "redundancy"}, shape.redundancy},
                                     {{plan_field, "inside"}, to_string(shape.inside)},
                                     {{plan_field, "between"}, to_string(shape.between)},
                                     {{plan_field, "links"}, links}};
    if (shape.has_root()) out.push_back({{plan_field, "root"}, true});
    if (shape.kind == plan_kind::links && shape.search)
        out.push_back({{plan_field, "search"}, true});
    return out;
}

std::vector<catalogue_write> writes_of(const std::string& name, const member_settings& what,
                                       bool by_itself) {
    std::vector<catalogue_write> out;
    auto add = [&](const char* field, value content) {
        out.push_back({{members_field, name, field}, std::move(content)});
    };
    for (const char* field : {"url", "region", "cost", "priority", "observer", "http"}) {
        if (what.reset) out.push_back({{members_field, name, field}, std::nullopt});
    }
    if (what.url) add(by_itself ? "own_url" : "url", *what.url);
    if (what.region) add(by_itself ? "own_region" : "region", *what.region);
    if (what.cost) add("cost", *what.cost);
    if (what.priority) add(by_itself ? "own_priority" : "priority", *what.priority);
    if (what.observer) add(by_itself ? "own_observer" : "observer", *what.observer);
    if (what.http) add(by_itself ? "own_http" : "http", *what.http);
    if (what.partial && by_itself) add("own_partial", *what.partial);
    if (what.metered && by_itself) add("own_metered", *what.metered);
    return out;
}

catalogue_write write_of_service(const std::string& name, const std::string& url) {
    return {{members_field, name, "own_service"}, url};
}

catalogue_write write_of_also(const std::string& name, std::span<const std::string> urls) {
    std::string text;
    for (const std::string& one : urls)
        text += (text.empty() ? "" : std::string(1, between_names)) + one;
    return {{members_field, name, "own_also"}, text};
}

// Also deletes the URL and region that the member stated. If the removal turns out to be void, the member
// states them again.
std::vector<catalogue_write> removal_of(const std::string& name, const version_vector& known) {
    return {{{members_field, name, "removed"}, text_of(known)},
            {{members_field, name, "own_url"}, std::nullopt},
            {{members_field, name, "own_region"}, std::nullopt}};
}

catalogue_write return_of(const std::string& name, replica_id as) {
    return {{members_field, name, "returned"}, to_string(as)};
}

} // namespace weft
