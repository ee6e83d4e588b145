#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "json/values.hpp"
#include "server/http/api.hpp"
#include "server/http/conflict_json.hpp"

// The routes about conflicts and about what was decided.
namespace weft {
namespace json = boost::json;
namespace {

constexpr std::size_t conflicts_max = 1'000; // in one answer

result<resolution> resolution_of(const json::object& asked, const open_conflict& one) {
    auto bad = [](std::string why) { return fail(errc::invalid_argument, std::move(why)); };
    resolution out;
    if (const json::value* who = asked.if_contains("who")) {
        auto name = string_in(*who);
        if (!name) return bad("\"who\" must be a string");
        out.who = *name;
    }
    const json::value* take = asked.if_contains("take");
    const json::value* input = asked.if_contains("value");
    const json::value* removes = asked.if_contains("remove");
    if (removes != nullptr && !removes->is_bool()) return bad("\"remove\" must be true or false");
    bool remove = removes != nullptr && removes->get_bool();
    if ((take != nullptr) + (input != nullptr) + (remove ? 1 : 0) != 1)
        return bad("expected exactly one of \"take\", \"value\" and \"remove\": true");
    if (take != nullptr) {
        std::size_t count = one.what.siblings.size();
        bool there = take->is_int64() && take->get_int64() >= 1 &&
                     static_cast<std::uint64_t>(take->get_int64()) <= count;
        if (!there)
            return bad("\"take\" must be the number of a sibling, 1 to " + std::to_string(count));
        out.take = one.what.siblings[static_cast<std::size_t>(take->get_int64()) - 1].at;
    } else if (input != nullptr) {
        auto content = value_of(*input);
        if (!content) return fail(content.error());
        out.content = std::move(*content);
    }
    return out;
}

} // namespace

// One page of the conflicts from `first` on for which `within` holds. It begins behind the parameter `after`,
// and is bounded by `limit` and in bytes. `next` in the answer says where the next page begins.
http_response
api::page_of_conflicts(const http_request& request, const conflict_index::place& first,
                       const std::function<bool(const conflict_index::place&)>& within) const {
    auto most = page_limit(request, conflicts_max);
    if (!most) return refusal(most.error());
    std::optional<conflict_index::place> after;
    if (auto input = request.parameter("after"); !input.empty()) {
        auto parsed = parse_place(input);
        if (!parsed) return refusal(parsed.error());
        after = std::move(*parsed);
    }
    auto asked_all = flag(request, "all");
    if (!asked_all) return refusal(asked_all.error());
    bool all = *asked_all || request.path.size() > 2;
    std::uint64_t now_ms = node_.wall_ms();
    json::array out;
    json::value next;
    auto read = area_of(request).read([&](const state_view& now) {
        std::size_t page_bytes = 0;
        std::string last;
        const bool resumes = after && first < *after;
        now.conflicts.for_each(
            resumes ? *after : first, !all,
            [&](const conflict_index::place& where, const open_conflict& one) {
                if (!within(where)) return false;
                if ((resumes && where == *after) || is_reserved(where.path.front())) return true;
                if (out.size() == *most || page_bytes >= limits::http_keys_bytes_max) {
                    next = last;
                    return false;
                }
                out.push_back(json_of(conflict_index::shown(now.objects, one),
                                      now.conflicts.rules().version(), now_ms));
                page_bytes += text_bytes(one);
                last = to_text(where);
                return true;
            });
    });
    if (!read) return refusal(read.error());
    if (out.empty() && request.area) {
        if (auto here = request.area->check_synced(); !here) return refusal(here.error());
    }
    if (out.empty() && request.path.size() > 2 && !after)
        return refusal({errc::not_found, "no conflict under the key '" + request.path[2] +
                                             "'; of KEY/FIELD in 'weft conflicts list', give KEY"});
    return ok(json::object{{"conflicts", std::move(out)}, {"next", std::move(next)}});
}

http_response api::conflicts(const http_request& request) const {
    std::string prefix(request.parameter("prefix"));
    return page_of_conflicts(
        request, {{prefix}, conflict_index::whole_name},
        [&](const conflict_index::place& at) { return at.path.front().starts_with(prefix); });
}

http_response api::conflicts_at(const http_request& request) const {
    const std::string& key = request.path[2];
    return page_of_conflicts(
        request, {{key}, conflict_index::whole_name},
        [&](const conflict_index::place& at) { return at.path.front() == key; });
}

void api::resolve(const http_request& request, const reply_function& reply) {
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    auto parsed = parse_json(request.body, verbatim::values);
    if (!parsed) return reply(refusal(parsed.error()));
    const json::object* asked = parsed->if_object();
    const json::value* named = asked == nullptr ? nullptr : asked->if_contains("id");
    auto id = named == nullptr ? std::nullopt : string_in(*named);
    if (!id) {
        return reply(refusal(
            {errc::invalid_argument,
             "the body must be an object with the \"id\" of the conflict, as it was listed"}));
    }
    if (auto known = check_fields(*asked, {"id", "take", "value", "remove", "who"}); !known)
        return reply(refusal(known.error()));
    const std::string& key = request.path[2];
    std::optional<open_conflict> seen;
    auto read = area_of(request).read([&](const state_view& now) {
        now.conflicts.for_each({{key}, conflict_index::whole_name}, false,
                               [&](const conflict_index::place& where, const open_conflict& open) {
                                   if (where.path.front() != key) return false;
                                   open_conflict one = conflict_index::shown(now.objects, open);
                                   if (id_of(one, now.conflicts.rules().version()) == *id)
                                       seen = std::move(one);
                                   return true;
                               });
    });
    if (!read) return reply(refusal(read.error()));
    if (!seen) {
        return reply(refusal({errc::outdated, "no conflict " + std::string(*id) + " under '" + key +
                                                  "': it has other siblings by now, or is settled; "
                                                  "look again"}));
    }
    auto how = resolution_of(*asked, *seen);
    if (!how) return reply(refusal(how.error()));
    auto done = area_of(request).resolve(seen->what, *how);
    if (!done) return reply(refusal(done.error()));
    acknowledge(
        request, *done, *wanted,
        ok(json::object{{"change", to_string(done->id())}, {"hlc", to_string(done->stamp())}}),
        reply);
}

void api::audit(const http_request& request, const reply_function& reply) {
    audit_query asked;
    // An empty parameter filters nothing, like an empty prefix.
    auto edge = [&](std::string_view name, std::uint64_t open) {
        return request.parameter(name).empty() ? result<std::uint64_t>(open)
                                               : number(request, name, open);
    };
    auto since = edge("since", 0);
    if (!since) return reply(refusal(since.error()));
    auto until = edge("until", UINT64_MAX >> 16U);
    if (!until) return reply(refusal(until.error()));
    auto from = edge("from", 0);
    if (!from) return reply(refusal(from.error()));
    auto limit = page_limit(request, limits::audit_page_entries);
    if (!limit) return reply(refusal(limit.error()));
    for (std::uint64_t ms : {*since, *until}) {
        if (ms > UINT64_MAX >> 16U)
            return reply(refusal({errc::invalid_argument, "times must be Unix milliseconds"}));
    }
    asked.since = hlc::at_ms(*since);
    asked.until = {hlc::at_ms(*until).raw | 0xFFFFU};
    asked.from = *from;
    asked.entries_max = *limit;
    asked.key = request.parameter("key");
    asked.prefix = request.parameter("prefix");
    asked.strategy = request.parameter("strategy");
    asked.replica = request.parameter("replica");
    area_of(request).audit(std::move(asked), [reply](result<audit_page> page) {
        if (!page) return reply(refusal(page.error()));
        json::array entries;
        for (const audit_entry& entry : page->entries) entries.push_back(json_of(entry));
        json::array damaged;
        for (const error& why : page->damaged) damaged.push_back(json::string(why.detail));
        json::value next = page->next ? json::value(*page->next) : json::value();
        reply(ok(json::object{{"entries", std::move(entries)},
                              {"next", std::move(next)},
                              {"damaged", std::move(damaged)}}));
    });
}

} // namespace weft
