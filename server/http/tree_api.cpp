#include "server/http/tree_api.hpp"

#include "base/limits.hpp"
#include "base/whole_characters.hpp"
#include "find/tree.hpp"
#include "json/text.hpp"
#include "server/http/routes.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t label_bytes_max = 200;
constexpr std::size_t lines_at_once = 100; // other watchers wait meanwhile

result<std::string> tree_prefix_of(const http_request& request) {
    if (const auto prefix = request.find_parameter("prefix")) return std::string(*prefix);
    return fail(errc::invalid_argument,
                "prefix is needed: the keys of a tree's nodes begin with it, as in ?prefix=part:");
}

// What people call a node: the beginning of the field `field`, or by default of one with a usual name.
json::value label_of(const frozen_object& node, std::string_view field) {
    constexpr std::array<std::string_view, 4> usual{"name", "title", "label", "text"};
    for (const std::string_view name :
         field.empty() ? std::span<const std::string_view>(usual) : std::span(&field, 1)) {
        const auto content = node.field<value>(name);
        if (!content || *content == value()) continue;
        const std::string text =
            content->as_text() ? std::string(*content->as_text()) : to_string(*content);
        return json::string(whole_characters(text, label_bytes_max));
    }
    return nullptr;
}

json::value key_or_null(const std::string& key) {
    return key.empty() ? json::value() : json::value(key);
}

std::string line_of(const tree_change& one, std::string_view label_field) {
    return to_text(json::object{
               {"what", to_string(one.what)},
               {"key", one.key},
               {"label", one.object ? label_of(*one.object, label_field) : json::value()},
               {"parent", key_or_null(one.parent)},
               {"at", one.at},
               {"from_parent", key_or_null(one.from_parent)},
               {"from", one.from},
               {"is_last", one.is_last}}) +
           "\n";
}

result<tree_range> range_of(const http_request& request) {
    const auto part = parse_tree_part(request.find_parameter("part").value_or("top"));
    if (!part) return fail(part.error());
    const auto levels = number<std::size_t>(request, "levels", SIZE_MAX);
    if (!levels) return fail(levels.error());
    const auto count = page_limit(request, limits::http_tree_nodes_max);
    if (!count) return fail(count.error());
    return tree_range{*part, std::string(request.parameter("below")), *levels,
                      std::string(request.parameter("after")), *count};
}

} // namespace

http_response answer_tree(const replica& area, const http_request& request) {
    const auto prefix = tree_prefix_of(request);
    auto range = range_of(request);
    if (!prefix || !range) return refusal(prefix ? range.error() : prefix.error());
    const auto now = tree_nodes(area, *prefix).view();
    if (!now) return refusal(now.error());
    const std::size_t most = range->count++; // one more row tells whether there is a next page
    auto rows = now->page(*range);
    if (!rows) return refusal(rows.error());
    const bool has_more = rows->size() > most;
    if (has_more) rows->pop_back();

    const std::vector<std::string> yielded = now->yielded();
    json::array nodes;
    for (const tree_row& row : *rows) {
        nodes.push_back(json::object{{"key", row.key},
                                     {"label", label_of(now->records().find_map(row.key).value(),
                                                        request.parameter("label"))},
                                     {"depth", row.depth},
                                     {"parent", key_or_null(now->parent(row.key))},
                                     {"index", now->index(row.key).value()},
                                     {"children", now->child_count(row.key)},
                                     {"yielded", std::ranges::binary_search(yielded, row.key)}});
    }
    return ok(json::object{{"nodes", std::move(nodes)},
                           {"next", has_more ? json::value(rows->back().key) : json::value()},
                           {"size", now->size()}});
}

result<api::watching> watch_tree(replica& area, const http_request& request,
                                 const line_callback& on_line) {
    for (const char* name : {"from", "conflicts", "presence", "waiting", "pending", "sql"}) {
        if (request.find_parameter(name))
            return fail(errc::invalid_argument,
                        std::string(name) + " is not supported for a watch of a tree");
    }
    const std::string prefix(request.parameter("tree"));
    if (auto may = permit_key(request.by, prefix); !may) return fail(may.error());
    const tree_nodes nodes(area, prefix);
    if (const auto now = nodes.view(); !now && now.error().code != errc::not_here_yet)
        return fail(now.error());
    auto more_lines = [feed = std::make_shared<tree_feed>(nodes.feed()),
                       field = std::string(request.parameter("label"))]() -> result<std::string> {
        std::string out;
        for (std::size_t count = 0; count < lines_at_once; ++count) {
            const auto one = feed->next();
            if (!one && out.empty() && one.error().code != errc::not_here_yet)
                return fail(one.error());
            if (!one || !*one) break;
            out += line_of(**one, field);
        }
        return out;
    };
    auto touches = area.on_touch(prefix, [on_line] { on_line({}); });
    if (!touches) return fail(touches.error());
    return api::watching{
        .end = [kept = std::make_shared<scoped_subscription>(std::move(*touches))] { kept->end(); },
        .feed = nullptr,
        .more_lines = std::move(more_lines)};
}

void api::purge(const http_request& request, const reply_function& reply) {
    const auto wanted = awaited_by(request);
    const auto prefix = tree_prefix_of(request);
    if (!wanted || !prefix) return reply(refusal(wanted ? prefix.error() : wanted.error()));
    const tree_nodes nodes(area_of(request), *prefix);
    const auto count =
        request.path.size() == 3 ? nodes.purge(request.path[2]) : nodes.empty_trash();
    if (!count) return reply(refusal(count.error()));
    const auto last = area_of(request).last_commit();
    if (!last) return reply(refusal(last.error()));
    acknowledge(request, *last, *wanted, ok(json::object{{"purged", *count}}), reply);
}

} // namespace weft
