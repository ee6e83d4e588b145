// weft_get, weft_sql and weft_ask.
#include "base/error_names.hpp"
#include "c_api/batch.hpp"
#include "c_api/calls.hpp"
#include "c_api/replicas.hpp"
#include "c_api/transactions.hpp"
#include "c_api/values.hpp"
#include "json/values.hpp"
#include "replica/state/field_value.hpp"

#include <future>

namespace weft::c {
namespace {

// `shown` is what json_of gave for the object. Only the object tells {"time":5} from a map with that field.
weft_value typed(value_tree& tree, const boost::json::value& shown, const listed_object& of,
                 std::string_view name) {
    auto leaf = [&](const boost::json::value& one) {
        return one.is_object() ? tree.scalar(must(value_of(one))) : tree.plain(one);
    };
    if (of.there == nullptr) return tree.plain(shown);
    if (of.type.kind == type_kind::sorted_set)
        return tree.fields(shown.as_object(),
                           [&](std::string_view, const auto& score) { return leaf(score); });
    if (const auto* map = std::get_if<map_store>(&of.there->data())) {
        return tree.fields(shown.as_object(), [&](std::string_view field, const auto& one) {
            const child_entry* child = first_live(*map, field);
            return child == nullptr
                       ? tree.plain(one)
                       : typed(tree, one, {map, &child->value, child->key.type()}, field);
        });
    }
    if (!shown.is_array()) return leaf(shown);
    std::optional<boost::json::array> names = object_names(*of.there, of.type);
    std::size_t at = 0;
    return tree.array(shown.get_array(), [&](const auto& one) {
        const boost::json::string* inner = names ? names->at(at++).if_string() : nullptr;
        return inner == nullptr
                   ? leaf(one)
                   : typed(tree, one, object_in_list(*of.around, name, *inner), *inner);
    });
}

const weft_value* read_object(const object_scope& in, weft_names names) {
    std::vector<std::string_view> asked;
    for (; names != nullptr && *names != nullptr; ++names) asked.emplace_back(*names);
    place_below place = place_of(in, asked);
    return hand_out_value([&](value_tree& tree) {
        std::optional<weft_value> out;
        bool awaits_state = false;
        must(place.at.inspect([&](const state_view& now, std::span<const std::string_view> path) {
            awaits_state = now.awaits_state;
            const map_store* around = now.objects.around(path);
            const child_entry* there =
                around == nullptr ? nullptr : first_live(*around, path.back());
            if (there == nullptr) return;
            auto shown = json_of(*around, there->value, there->key.type(),
                                 {path.begin(), path.end()}, now.conflicts);
            if (shown)
                out = typed(tree, *shown, {around, &there->value, there->key.type()}, path.back());
        }));
        if (out && !place.is_value) return *out;
        if (out && *place.position < out->count) return out->items[*place.position];
        if (awaits_state)
            throw error{errc::not_here_yet, "nothing under " + place.at.place() +
                                                " yet: this replica awaits the state of its peers"};
        throw error{errc::not_found, "nothing under " + place.at.place()};
    });
}

[[noreturn]] void throw_refusal(const http_response& answer) {
    boost::json::value body = must(parse_json(answer.body));
    const boost::json::value& why = body.at("error");
    throw error{errc_named(why.at("code").as_string()), std::string(why.at("detail").as_string())};
}

} // namespace

extern "C" weft_code weft_get(weft_replica* replica, weft_names path, const weft_value** out) {
    return guarded([&] {
        given(out, "out");
        transaction* part = open_part(replica);
        *out = part != nullptr ? read_object(*part, path)
                               : read_object(replica_call(replica).area(), path);
    });
}

extern "C" weft_code weft_sql(weft_replica* replica, const char* query,
                              const weft_value* parameters, size_t count, const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        given(out, "out");
        sql_options how{.stop = call.open->queries.get_token()};
        for (std::size_t at = 0; at < count; ++at)
            how.parameters.push_back(lent_value(given(parameters, "parameters")[at]));
        sql_answer found = must(call.area().sql(given(query, "the query"), how));
        *out = hand_out_value([&](value_tree& tree) {
            auto words = [&](const std::string& one) { return tree.text(one); };
            auto cell = [&](const value& one) { return tree.scalar(one); };
            auto row = [&](const std::vector<value>& one) { return tree.array(one, cell); };
            std::array parts{std::pair("columns", tree.array(found.columns, words)),
                             std::pair("rows", tree.array(found.rows, row)),
                             std::pair("notes", tree.array(found.notes, words))};
            return tree.fields(parts, [](const char*, const weft_value& part) { return part; });
        });
    });
}

extern "C" weft_code weft_ask(weft_replica* replica, const char* method, weft_names path,
                              weft_names parameters, weft_value body, const weft_value** out) {
    return guarded([&] {
        replica_call call(replica);
        http_request request =
            call.request(given(method, "the method"), texts_of(path), parameters);
        if (api::is_watch(request)) misuse("this answer has no end: use weft_watch");
        request.body = data_of(body);
        auto promised = std::make_shared<std::promise<http_response>>();
        std::future<http_response> coming = promised->get_future();
        {
            std::unique_lock hold(call.open->mutex, std::defer_lock);
            if (!api::reads_long(request)) hold.lock();
            call.open->routes.answer(request, [promised = std::move(promised)](http_response made) {
                promised->set_value(std::move(made));
            });
        }
        http_response answer = coming.get();
        if (answer.status != 200) throw_refusal(answer);
        if (out == nullptr) return;
        *out = answer.type == "application/json" ? hand_out_json(answer.body)
                                                 : hand_out_value([&](value_tree& tree) {
                                                       return tree.text(answer.body, WEFT_BYTES);
                                                   });
    });
}

} // namespace weft::c
