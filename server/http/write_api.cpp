// The routes that write: operations, deletions by a prefix, imports.
#include "base/limits.hpp"
#include "json/values.hpp"
#include "json/writer.hpp"
#include "replica/state/shown_objects.hpp"
#include "server/http/api.hpp"
#include "server/http/object_pages.hpp"
#include "server/http/routes.hpp"
#include "server/import/import.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace weft {
namespace json = boost::json;
namespace {

// Takes "area" out of each operation. Gives the area of each one; nothing if all are of `own`.
result<std::vector<std::string>> take_areas(json::array& operations, const std::string& own) {
    std::vector<std::string> out;
    for (std::size_t at = 0; at < operations.size(); ++at) {
        json::object* parts = operations[at].if_object();
        const json::value* input = parts == nullptr ? nullptr : parts->if_contains("area");
        if (input == nullptr) continue;
        auto name = string_in(*input);
        if (!name)
            return fail(errc::invalid_argument,
                        R"("area" must be a name, or "" for the common area)");
        if (*name != own) {
            out.resize(operations.size(), own);
            out[at] = *name;
        }
        parts->erase("area");
    }
    return out;
}

// An edit of a tree reads all its nodes, and may write others than its key. So it needs the whole prefix.
result<void> permit_operation(const grant& by, const json::value& operation) {
    const json::object* parts = operation.if_object();
    for (const char* name : {"key", "prefix"}) {
        const json::value* text = parts == nullptr ? nullptr : parts->if_contains(name);
        if (text == nullptr || !text->is_string()) continue;
        if (auto may = permit_write(by, text->get_string()); !may) return may;
    }
    return {};
}

} // namespace

void api::write(const http_request& request, std::string_view operations,
                const reply_function& reply) {
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    auto parsed = parse_json(operations, verbatim::values);
    if (!parsed) return reply(refusal(parsed.error()));
    json::array* all = parsed->if_array();
    if (all == nullptr) {
        return reply(refusal({errc::invalid_argument, "the body must be an array of operations"}));
    }
    if (all->size() > limits::change_operations_max)
        return reply(
            refusal({errc::over_limit, std::to_string(all->size()) + " operations, limit " +
                                           std::to_string(limits::change_operations_max) +
                                           ": send them in several requests"}));
    replica& own = area_of(request);
    auto areas = take_areas(*all, own.area_name());
    if (!areas) return reply(refusal(areas.error()));
    std::set<std::string> others(areas->begin(), areas->end());
    others.erase(own.area_name());
    json::array results;
    auto apply_all = [&](transaction& change) -> result<void> {
        json_writer own_writer(change);
        std::map<std::string_view, json_writer> writers;
        for (const std::string& name : others) writers.try_emplace(name, change.area(name));
        for (const json::value& operation : *all) {
            auto other = others.empty() ? writers.end() : writers.find((*areas)[results.size()]);
            json_writer& writer = other == writers.end() ? own_writer : other->second;
            const result<void> may = permit_operation(request.by, operation);
            auto outcome = may ? writer.apply(operation) : result<json::value>(fail(may.error()));
            if (!outcome) {
                error why = outcome.error();
                if (all->size() > 1)
                    why.detail = "operation " + std::to_string(results.size() + 1) + " of " +
                                 std::to_string(all->size()) + ": " + why.detail;
                return fail(std::move(why));
            }
            results.push_back(std::move(*outcome));
        }
        return {};
    };
    auto done = others.empty() ? own.transact(apply_all)
                               : own.transact(std::vector(others.begin(), others.end()), apply_all);
    if (!done) return reply(refusal(done.error()));
    json::object out{{"change", nullptr}, {"results", std::move(results)}};
    if (done->end() > done->id().counter) {
        out["change"] = to_string(done->id());
        out["hlc"] = to_string(done->stamp());
    }
    if (!others.empty() && out.contains("hlc")) {
        wrote_jointly_ = true;
        return answer_when_safe(*done, *wanted, ok(out), reply);
    }
    acknowledge(request, *done, *wanted, ok(out), reply);
}

// Deletes one page of keys in one change. Keys that cannot be deleted stay, and the answer names them.
void api::delete_page(const http_request& request, const reply_function& reply) {
    constexpr std::size_t keys_max = 1'000;
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    auto limit = page_limit(request, keys_max);
    if (!limit) return reply(refusal(limit.error()));
    std::string_view prefix = request.parameter("prefix");
    if (prefix.empty())
        return reply(
            refusal({errc::invalid_argument, "prefix is needed: it selects the keys to delete"}));
    std::vector<std::string> keys;
    bool more = false;
    if (auto whole = area_of(request).check_synced(); !whole) return reply(refusal(whole.error()));
    auto read = area_of(request).read([&](const state_view& state) {
        for_each_shown_key(state, prefix, request.parameter("after"), [&](std::string_view key) {
            more = keys.size() == *limit;
            if (!more) keys.emplace_back(key);
            return !more;
        });
    });
    if (!read) return reply(refusal(read.error()));
    json::value next = more ? json::value(keys.back()) : json::value();
    json::array refused;
    for (;;) {
        auto at = keys.begin();
        auto done = area_of(request).transact([&](transaction& change) -> result<void> {
            for (at = keys.begin(); at != keys.end() && !change.is_full(); ++at) {
                if (auto removed = change.untyped(*at).remove(); !removed) return removed;
            }
            return {};
        });
        if (done) {
            if (at != keys.end()) next = *std::prev(at);
            keys.erase(at, keys.end());
            bool changed = done->end() > done->id().counter;
            json::value change = changed ? json::value(to_string(done->id())) : json::value();
            return acknowledge(request, *done, *wanted,
                               ok(json::object{{"deleted", keys.size()},
                                               {"change", std::move(change)},
                                               {"refused", std::move(refused)},
                                               {"next", std::move(next)}}),
                               reply);
        }
        errc why = done.error().code;
        bool is_of_one = why == errc::wrong_type || why == errc::not_found;
        if (at == keys.end() || !is_of_one) return reply(refusal(done.error()));
        refused.push_back(json::object{
            {"key", *at}, {"code", to_string(done.error().code)}, {"detail", done.error().detail}});
        keys.erase(at);
    }
}

void api::import_records(const http_request& request, const reply_function& reply) {
    auto wanted = awaited_by(request);
    if (!wanted) return reply(refusal(wanted.error()));
    auto first_line = number<std::uint64_t>(request, "line", 1);
    if (!first_line) return reply(refusal(first_line.error()));
    import_batch batch{request.body, std::string(request.parameter("prefix"))};
    if (request.query.contains("key")) batch.key_field = request.parameter("key");
    // Each record and each refusal repeats them.
    for (auto [name, text, most] : {std::tuple("prefix", &batch.prefix, limits::key_bytes_max),
                                    std::tuple("key", &batch.key_field, limits::field_bytes_max)}) {
        if (text->size() > most)
            return reply(refusal({errc::over_limit, std::string(name) + " has " +
                                                        std::to_string(text->size()) +
                                                        " bytes, limit " + std::to_string(most)}));
    }
    batch.first_line = *first_line;
    if (auto arrays = request.find_parameter("arrays")) {
        using form = import_batch::array_form;
        batch.arrays = *arrays == "set" ? form::set : *arrays == "list" ? form::list : form::value;
        if (batch.arrays == form::value && *arrays != "value")
            return reply(
                refusal({errc::invalid_argument,
                         "arrays must be value, set or list, not '" + std::string(*arrays) + "'"}));
    }

    std::string_view type = request.find_parameter("type").value_or("map");
    batch.as_documents = type == "remove_wins_map";
    if (!batch.as_documents && type != "map") {
        return reply(refusal({errc::invalid_argument, "type must be map or remove_wins_map, not '" +
                                                          std::string(type) + "'"}));
    }
    auto life_ms = number<std::int64_t>(request, "expire_ms", 0);
    if (!life_ms) return reply(refusal(life_ms.error()));
    if (*life_ms < 1 && request.find_parameter("expire_ms"))
        return reply(refusal({errc::invalid_argument, "expire_ms must be 1 or more"}));
    batch.expire_ms = *life_ms;

    const std::string_view repeated = request.find_parameter("repeated").value_or("refuse");
    batch.merges_repeated = repeated == "merge";
    if (!batch.merges_repeated && repeated != "refuse")
        return reply(refusal({errc::invalid_argument, "repeated must be refuse or merge, not '" +
                                                          std::string(repeated) + "'"}));

    record_shape shape;
    shape.merges_repeated = batch.merges_repeated;
    shape.key_field = batch.key_field;
    shape.encoding = request.find_parameter("encoding").value_or("");
    if (auto types = request.find_parameter("types")) {
        shape.all_is_text = *types == "text";
        if (!shape.all_is_text && *types != "found")
            return reply(refusal({errc::invalid_argument, "types must be found or text, not '" +
                                                              std::string(*types) + "'"}));
    }
    if (auto columns = request.find_parameter("numbers")) shape.numbers = {std::string(*columns)};
    if (auto columns = request.find_parameter("comma_numbers"))
        shape.comma_numbers = {std::string(*columns)};
    // A client that numbers the lines sends JSON lines.
    if (request.find_parameter("line") && !shape.encoding.empty())
        return reply(
            refusal({errc::invalid_argument,
                     "line is for JSON lines in UTF-8, and cannot be combined with encoding"}));
    result<import_outcome> outcome =
        request.find_parameter("line")
            ? import_lines(area_of(request), batch)
            : import_text(area_of(request), batch, shape, request.query.contains("key"));
    if (!outcome) return reply(refusal(outcome.error()));
    if (outcome->last && !request.area) last_ = outcome->last;
    if (outcome->stopped) return reply(refusal(*outcome->stopped));
    json::object out = json_of(*outcome, false);
    acknowledge(request, outcome->last, *wanted, ok(out), reply);
}

void api::acknowledge(awaited wanted, http_response then, const reply_function& reply) {
    if (!last_) return reply(std::move(then));
    answer_when_safe(*last_, wanted, std::move(then), reply);
}

void api::acknowledge(const http_request& request, const std::optional<commit>& made,
                      awaited wanted, http_response then, const reply_function& reply) {
    bool changed = made && made->end() > made->id().counter;
    if (changed && !request.area) last_ = made;
    if (changed) return answer_when_safe(*made, wanted, std::move(then), reply);
    if (!request.area && !wrote_jointly_) return acknowledge(wanted, std::move(then), reply);
    auto earlier = area_of(request).last_commit();
    if (!earlier) return reply(refusal(earlier.error()));
    answer_when_safe(*earlier, wanted, std::move(then), reply);
}

void api::answer_when_safe(const commit& change, awaited wanted, http_response then,
                           const reply_function& reply) {
    // Clients look for the warning at the beginning of the object.
    if (auto member = node_.check_member(); !member && then.body.starts_with("{\""))
        then.body.insert(1, "\"warning\":" + to_text(json::value(member.error().detail)) + ",");
    if (wanted.level.what == ack_level::kind::memory) return reply(std::move(then));
    change.when(wanted.level, wanted.timeout_ms,
                [then = std::move(then), reply](result<void> done) {
                    reply(done ? then : refusal(done.error()));
                });
}

} // namespace weft
