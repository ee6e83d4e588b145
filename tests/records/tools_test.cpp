// Callers without a shape write lists of objects.
#include "json/text.hpp"
#include "json/writer.hpp"
#include "tests/records/members.hpp"

namespace weft::records {
namespace {

struct tool_at_a : two_members {
    // One operation on the key "o". Gives the error, or an empty text.
    std::string tries(std::string_view fields) {
        const json::value parsed =
            must(parse_json(R"({"key":"o",)" + std::string(fields) + "}", verbatim::values));
        auto done = a->transact([&](transaction& t) -> result<void> {
            auto applied = json_writer(t).apply(parsed);
            return applied ? result<void>() : fail(applied.error());
        });
        return done ? "" : to_string(done.error());
    }
    void applies(std::string_view fields) { BOOST_REQUIRE_EQUAL(tries(fields), ""); }
    void sets_list(std::string_view array) {
        applies(R"("op":"set","field":"l","value":)" + std::string(array));
    }
    static map_handle element(sim::host& at, std::size_t position) {
        return must(at->map("o").list("l").object_at(position)).map();
    }
    // The type of a field of an element; "value" if the element is no object.
    std::string type_of(std::size_t position, std::string_view field = {}) {
        auto object = a->untyped("o").field("l").object_at(position);
        if (!object) return "value";
        return to_string(must((field.empty() ? *object : object->field(field)).types()).at(0));
    }
    // A list with one map that has a field of each type.
    void fill() {
        applies(R"("op":"insert","field":"l","as":"map","values":[{"name":"tea","tags":["hot"]}])");
        map_handle one = element(a, 0);
        must(one.counter("n").increment(2));
        must(one.text("note").assign("strong"));
        must(one.flag("on").enable());
        must(one.put("size", must(value::of_json("[3,1,3]"))));
        must(must(one.list("extras").insert_object(0, type_kind::map))
                 .map()
                 .counter("n")
                 .increment());
        sync();
    }
};

constexpr std::string_view tea =
    R"({"extras":[{"n":1}],"n":2,"name":"tea","note":"strong","on":true,"size":[3,1,3],"tags":["hot"]})";
constexpr std::string_view cake =
    R"({"extras":[{"n":5}],"n":1,"name":"cake","note":"dry","on":false,"size":[2,2],"tags":["sweet"]})";

BOOST_FIXTURE_TEST_SUITE(tools, tool_at_a)

BOOST_AUTO_TEST_CASE(a_new_element_gets_the_types_of_its_neighbours) {
    fill();
    const std::string one(cake);
    applies(R"("op":"insert","field":"l","values":[)" + one + "]");
    applies(R"("op":"insert","field":"l","as":"map","values":[)" + one + "]");
    sets_list('[' + std::string(tea) + ',' + one + ',' + one + ',' + one + ']');
    for (std::size_t at = 1; at < 4; ++at) {
        for (const char* field : {"extras", "n", "name", "note", "on", "size", "tags"})
            BOOST_TEST(type_of(at, field) == type_of(0, field), field << " of " << at);
        BOOST_TEST(
            must(must(element(a, at).list("extras").object_at(0)).map().counter("n").read()) == 5);
    }
    BOOST_TEST(shown_at(a, "o") ==
               R"({"l":[)" + std::string(tea) + ',' + one + ',' + one + ',' + one + "]}");
}

BOOST_AUTO_TEST_CASE(an_edited_element_keeps_concurrent_edits) {
    fill();
    applies(R"("op":"insert","field":"l","at":0,"values":[)" + std::string(cake) + "]");
    sync();
    later();
    must(element(b, 1).counter("n").increment(10));
    must(element(b, 1).text("note").append(", no sugar"));
    must(element(b, 1).set<std::string>("tags").add("green"));
    sets_list(
        R"([{"extras":[{"n":2}],"n":3,"name":"tea","note":"very strong","on":true,"tags":[]}])");
    sync();
    BOOST_TEST(shown_at(b, "o") ==
               R"({"l":[{"extras":[{"n":2}],"n":13,"name":"tea","note":"very strong, no sugar",)"
               R"("on":true,"tags":["green"]}]})");
}

BOOST_AUTO_TEST_CASE(what_is_stored_already_is_not_written_again) {
    fill();
    must(a->map("o").counter("visits").increment(4));
    const version_vector before = must(a->freeze()).applied();
    sets_list('[' + std::string(tea) + ']');
    applies(R"("op":"set","field":["l",0],"value":)" + std::string(tea));
    applies(R"("op":"set","field":"visits","value":4)");
    must(a->transact([](transaction& t) -> result<void> {
        return json_writer(t).put_fields("o", {{"visits", 4}}).map([](std::size_t) {});
    }));
    BOOST_TEST((must(a->freeze()).applied() == before));
    BOOST_TEST(tries(R"("op":"set","field":"visits","value":5)").find("holds a counter") !=
               std::string::npos);
}

BOOST_AUTO_TEST_CASE(the_field_id_names_an_element) {
    applies(
        R"("op":"set","field":"l","as":"map","value":[{"id":1,"v":"x"},{"id":2,"v":"x"},{"id":3,"v":"x"}])");
    sync();
    later();
    for (std::size_t at = 0; at < 3; ++at)
        must(element(b, at).put("was", static_cast<std::int64_t>(at + 1)));
    sets_list(R"([{"id":3,"v":"y"},{"id":1,"v":"x"},{"id":4,"v":"x"}])");
    sync();
    BOOST_TEST(shown_at(b, "o") ==
               R"({"l":[{"id":3,"v":"y","was":3},{"id":1,"v":"x","was":1},{"id":4,"v":"x"}]})");
}

BOOST_AUTO_TEST_CASE(a_swap_puts_no_concurrent_edit_on_the_other_element) {
    applies(R"("op":"set","field":"l","as":"map","value":[{"k":"rust","v":1},{"k":"dent","v":1}])");
    sync();
    later();
    must(element(b, 0).put("of", "rust"));
    must(element(b, 1).put("of", "dent"));
    applies(R"("op":"set","field":["l",0],"value":{"k":"dent","v":1})");
    applies(R"("op":"set","field":["l",1],"value":{"k":"rust","v":1})");
    sync();
    BOOST_TEST(shown_at(b, "o") == R"({"l":[{"k":"dent","v":1},{"k":"rust","v":1}]})");
}

BOOST_AUTO_TEST_CASE(a_swap_is_told_from_an_edit_among_similar_elements) {
    applies(R"("op":"set","field":"l","as":"map",)"
            R"("value":[{"n":1,"on":true},{"n":2,"on":true},{"n":1,"on":false}])");
    sync();
    later();
    for (std::size_t at = 0; at < 3; ++at)
        must(element(b, at).put("was", static_cast<std::int64_t>(at)));
    applies(R"("op":"set","field":["l",0],"value":{"n":1,"on":false})");
    applies(R"("op":"set","field":["l",2],"value":{"n":1,"on":true})");
    applies(R"("op":"set","field":["l",1],"value":{"n":2,"on":false})");
    sync();
    BOOST_TEST(shown_at(b, "o") ==
               R"({"l":[{"n":1,"on":false},{"n":2,"on":false,"was":1},{"n":1,"on":true}]})");
}

BOOST_AUTO_TEST_CASE(a_field_keeps_its_type_unless_it_is_a_register_or_becomes_null) {
    fill();
    for (const char* wrong :
         {R"("n":"two")", R"("note":5)", R"("tags":[1])", R"("extras":{})", R"("on":1)"}) {
        std::string why =
            tries(R"("op":"set","field":"l","value":[{"name":"tea",)" + std::string(wrong) + "}]");
        BOOST_TEST(why.starts_with("wrong_type"), wrong << ": " << why);
    }
    BOOST_TEST(shown_at(a, "o") == R"({"l":[)" + std::string(tea) + "]}");
    sets_list(R"([{"extras":null,"n":null,"name":"tea","size":{"x":1}}])");
    BOOST_TEST(shown_at(a, "o") ==
               R"({"l":[{"extras":null,"n":null,"name":"tea","size":{"x":1}}]})");
    BOOST_TEST(type_of(0, "size") == "map");
}

BOOST_AUTO_TEST_CASE(objects_of_other_types_stay_objects) {
    applies(R"("op":"insert","field":"l","as":"text","values":["one"])");
    applies(R"("op":"insert","field":"l","as":"counter","values":[2])");
    applies(R"("op":"insert","field":"l","values":[null,{"plain":1}])");
    sets_list(R"(["one!",3,null,{"plain":2}])");
    BOOST_TEST(shown_at(a, "o") == R"({"l":["one!",3,null,{"plain":2}]})");
    BOOST_TEST(type_of(0) + type_of(1) + type_of(2) + type_of(3) == "textcountervaluevalue");
}

BOOST_AUTO_TEST_CASE(a_list_of_values_stays_one) {
    applies(R"("op":"insert","field":"l","values":[{"z":1,"a":{}}])");
    sets_list(R"([{"z":2,"a":{}},{"z":3}])");
    applies(R"("op":"set","field":["l",1],"value":{"z":4})");
    BOOST_TEST(shown_at(a, "o") == R"({"l":[{"z":2,"a":{}},{"z":4}]})");
    BOOST_TEST(type_of(0) + type_of(1) == "valuevalue");
}

BOOST_AUTO_TEST_CASE(a_map_that_looks_like_a_time_stays_a_map) {
    applies(
        R"("op":"insert","field":"l","as":"map","values":[{"time":5},{"at":{"time":7},"k":"x"}])");
    sets_list(R"([{"time":6},{"at":{"time":8},"k":"x"},{"time":9}])");
    BOOST_TEST(type_of(0) + type_of(2) + type_of(1, "at") == "mapmapregister");
    BOOST_TEST(shown_at(a, "o") == R"({"l":[{"time":6},{"at":{"time":8},"k":"x"},{"time":9}]})");
}

BOOST_AUTO_TEST_CASE(an_edit_mends_an_element_that_was_a_value) {
    fill();
    const value damaged = must(value::of_json(R"({"n":1,"name":"cake"})"));
    must(a->untyped("o").field("l").insert({}, {&damaged, 1}, json_as::values));
    applies(R"("op":"set","field":["l",1],"value":{"n":2,"name":"cake"})");
    BOOST_TEST(type_of(1, "n") == "counter");
}

BOOST_AUTO_TEST_CASE(a_struct_fills_what_a_tool_left_empty) {
    applies(R"("op":"set","field":"name","value":"Ada")");
    for (const char* field : {"tags", "lines"})
        applies(R"("op":"set","value":[],"field":")" + std::string(field) + '"');
    applies(R"("op":"set","field":"labels","value":{})");
    order<1> wanted{.name = "Ada", .tags = {"x"}, .labels = {{"a", "b"}}, .lines = {{"tea"}}};
    must(a->map("o").update<order<1>>([&](order<1>& one) { one = wanted; }));
    BOOST_TEST((must(a->map("o").get<order<1>>()) == wanted));
}

BOOST_AUTO_TEST_CASE(an_array_in_place_of_a_set_is_converted_as_the_refusal_says) {
    applies(R"("op":"set","field":"tags","value":["x"])");
    auto add = [&] {
        return a->map("o").update<order<1>>([](order<1>& one) { one.tags.insert("y"); });
    };
    BOOST_TEST(add().error().detail.find("weft convert o --field tags --type set") !=
               std::string::npos);
    applies(R"("op":"convert","field":"tags","type":"set")");
    must(add());
    BOOST_TEST(shown_at(a, "o") == R"({"tags":["x","y"]})");
}

BOOST_AUTO_TEST_CASE(a_type_that_needs_a_key_is_refused_as_a_field) {
    for (const char* write : {R"("op":"set","value":1,"type":"sorted_set","field":["best","ann"])",
                              R"("op":"incr","type":"sorted_set","field":["best","ann"])",
                              R"("op":"incr","type":"bounded_counter","field":"stock")",
                              R"("op":"incr","at_least":0,"field":"stock")",
                              R"("op":"insert","as":"sorted_set","values":[{}],"field":"l")",
                              R"("op":"insert","as":"remove_wins_map","values":[{}],"field":"l")"})
        BOOST_TEST(tries(write).starts_with("invalid_argument"), write);
    BOOST_TEST(shown_at(a, "o") == "null");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
