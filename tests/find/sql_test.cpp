#include "base/random.hpp"
#include "find/sql.hpp"
#include "resolve/strategies.hpp"
#include "tests/replica/place.hpp"
#include "tests/sanitized.hpp"

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <sqlite3.h>

using namespace weft;
using namespace weft::tests;

namespace {

using text_rows = std::vector<std::string>;

std::string line_of(const std::vector<value>& row) {
    std::string out;
    for (const value& one : row) out += (out.empty() ? "" : " ") + to_string(one);
    return out;
}

text_rows rows_of(const result<sql_answer>& answer) {
    if (!answer) return {to_string(answer.error())};
    text_rows out;
    for (const auto& row : answer->rows) out.push_back(line_of(row));
    return out;
}

std::string in_one_line(const result<sql_answer>& answer) {
    std::string out;
    for (const std::string& row : rows_of(answer)) out += (out.empty() ? "" : "; ") + row;
    return out;
}

void add_indexes(replica& to, const char* prefix, std::initializer_list<const char*> fields) {
    for (const char* one : fields) BOOST_REQUIRE(to.add_index(prefix, one));
    wait_until([&] { return std::ranges::all_of(to.status()->indexes, &index_status::ready); });
}

// The same rows as maps of a replica, and in tables of SQLite's own.
class twins {
public:
    explicit twins(replica& maps, int items = 1'100) : maps_(maps) {
        BOOST_REQUIRE(maps.sql("select 1"));
        sqlite3_open(":memory:", &own_);
        (void)ask("create table item(key text primary key, n, s, mixed, tags, owner, late)");
        (void)ask("create table person(key text primary key, name, n, late)");
        random_generator random(5);
        auto one_of = [&](const std::vector<value>& all) { return all[random.below(all.size())]; };
        for (int i = 0; i < items; ++i) {
            add("item", std::to_string(i),
                {{"n", random.chance(0.1) ? value() : value(random.between(-5, 20))},
                 {"s", one_of({"a", "A", "ab", "b", "Ärger", "", "5", value()})},
                 {"mixed",
                  one_of({1, 1.5, 2.0, -3, "1", "x", value::of_bytes(as_bytes("x")), value()})},
                 {"tags", one_of({R"(["red"])", R"(["blue","red"])", value()})},
                 {"owner", one_of({"person:ann", "person:bob", "person:nobody", 7, value()})},
                 {"late", i == 999 ? value(4) : value()}}); // the last key of all
        }
        for (const char* name : {"ann", "bob", "Cyd"})
            add("person", name, {{"name", name}, {"n", 3}, {"late", name[0] == 'a' ? 4 : 5}});
    }
    twins(const twins&) = delete;
    twins& operator=(const twins&) = delete;
    ~twins() { sqlite3_close(own_); }

    text_rows ask(const std::string& query) {
        sqlite3_stmt* code = nullptr;
        BOOST_REQUIRE_MESSAGE(sqlite3_prepare_v2(own_, query.c_str(), -1, &code, nullptr) == 0,
                              query << ": " << sqlite3_errmsg(own_));
        text_rows out;
        while (sqlite3_step(code) == SQLITE_ROW) {
            std::vector<value> row;
            for (int at = 0; at < sqlite3_column_count(code); ++at) row.push_back(cell(code, at));
            out.push_back(line_of(row));
        }
        sqlite3_finalize(code);
        return out;
    }

private:
    static value cell(sqlite3_stmt* code, int at) {
        int type = sqlite3_column_type(code, at);
        if (type == SQLITE_NULL) return {};
        if (type == SQLITE_INTEGER) return sqlite3_column_int64(code, at);
        if (type == SQLITE_FLOAT) return sqlite3_column_double(code, at);
        std::string_view text(reinterpret_cast<const char*>(sqlite3_column_text(code, at)));
        return type == SQLITE_TEXT ? value(text) : value::of_bytes(as_bytes(text));
    }
    void add(const std::string& table, const std::string& id,
             const std::vector<std::pair<std::string, value>>& fields) {
        std::string key = table + ":" + id;
        std::string values = "'" + key + "'";
        BOOST_REQUIRE(maps_.map(key).put("zz", 0)); // so that no map is empty
        for (const auto& [name, content] : fields) {
            auto text = content.as_text();
            values += ", " + (text                  ? "'" + std::string(*text) + "'"
                              : content.as_binary() ? "x'78'"
                                                    : to_string(content));
            if (name == "tags" && text) {
                BOOST_REQUIRE(maps_.map(key).set<std::string>(name).add("red"));
                if (text->size() > 7)
                    BOOST_REQUIRE(maps_.map(key).set<std::string>(name).add("blue"));
            } else if (content != value()) {
                BOOST_REQUIRE(maps_.map(key).put(name, content));
            }
        }
        (void)ask("insert into " + table + " values(" + values + ")");
    }

    replica& maps_;
    sqlite3* own_ = nullptr;
};

// Queries with collations, casts and mixed types, whose rows do not depend on the order of reading.
class random_queries {
public:
    explicit random_queries(std::uint64_t seed) : random_(seed) {}

    std::string next() {
        std::string where = condition("a");
        if (random_.chance(0.4)) where += one_of({" and ", " or "}) + condition("a");
        std::string other =
            one_of({"item b", "(select key, n, name s, n mixed, key owner from person) b"});
        switch (random_.below(5)) {
            case 0:
                return "select a.key, b.key from item a " + one_of({"join ", "left join "}) +
                       other + " on " + term("a") + " = " + term("b") + " where " + where;
            case 1:
                return "select key from item a where " + term("a") + one_of({" in", " not in"}) +
                       " (select " + term("b") + " from " + other + ") and " + where;
            case 2:
                return "select key from item a where " + where + " order by " + term("a") +
                       one_of({"", " desc"}) + ", key limit 5";
            default: return "select key from item a where " + where;
        }
    }

private:
    std::string one_of(std::initializer_list<const char*> all) {
        return all.begin()[random_.below(all.size())];
    }
    std::string changed(std::string what) {
        if (random_.chance(0.15))
            what = "cast(" + what + " as " +
                   one_of({"integer", "text", "real", "numeric", "blob"}) + ")";
        if (random_.chance(0.15)) what += " collate " + one_of({"nocase", "rtrim", "binary"});
        return what;
    }
    std::string term(const std::string& table) {
        return changed(table + "." + one_of({"key", "n", "s", "mixed", "owner"}));
    }
    std::string constant() {
        return changed(one_of({"1", "2.0", "1.5", "7", "'1'", "'5'", "'A'", "'ab '", "''", "x'78'",
                               "null", "'item:1'", "'ITEM:2'", "'person:ann'"}));
    }
    std::string condition(const std::string& table) {
        std::string left = term(table);
        switch (random_.below(4)) {
            case 0: return left + " in (" + constant() + ", " + constant() + ")";
            case 1: return left + " between " + constant() + " and " + constant();
            default: return left + one_of({" = ", " < ", " >= ", " is ", " <> "}) + constant();
        }
    }

    random_generator random_;
};

// Each order is total in what the query shows.
const char* const queries[] = {
    "select count(*), count(n), sum(n), min(s), max(mixed), avg(n) from item",
    "select key, n, s, mixed, tags from item",
    "select s, count(*), max(n) from item where n > 3 group by s order by 3 desc, 1 limit 4",
    "select n, count(*) as many from item group by n having many > 40",
    "select distinct n from item",
    "select typeof(mixed), count(*) from item group by 1",
    "select key from item where key = 'item:77'",
    "select key from item where key in ('item:1', 'item:2', 'item:none', 'person:ann', 7, null)",
    "select key from item where key > 'item:98' and key <= 'item:990'",
    "select key from item where key between 'a' and 'item:10' order by key desc",
    "select key from item order by key desc limit 3",
    "select key from item where key > 5 order by key limit 3",
    "select key from item where key < x'00' order by key limit 3",
    "select key from item where key is null or key = 'ITEM:7' collate nocase",
    "select key from item where key like 'ITEM:10_'",
    "select key from item where key like 'item:1!%' escape '!' or key like 'it%:5'",
    "select key from person where key like 'person:c%'",
    "select key from item where key glob 'item:10[1-3]*'",
    "select key from item where n = 7",
    "select key from item where n = 7.0 and key > 'item:5' order by key desc",
    "select key from item where n = 7 order by key limit 5",
    "select key from item where n = '7' or n = null",
    "select key from item where n is null",
    "select key from item where n is 3 and s is not null",
    "select key from item where n in (1, 2, 3, 4, 5, 6, 19) order by key desc",
    "select key from item where n > 18 or n <= -5 or s = 'ab'",
    "select key from item where n >= 2 and n < 3.5 and n > 2",
    "select key from item where n > 5 and n < 5",
    "select key from item where n < 0",
    "select key from item where n > null",
    "select n from item order by n",
    "select n from item order by n desc",
    "select n from item order by n nulls last limit 3",
    "select n from item where n < 4 order by n desc",
    "select n from item where n in (9, 2, 5) order by n desc",
    "select s from item where s >= 'a' order by s desc",
    "select lower(s) from item where s < 'z' order by s collate nocase",
    ("select key from item where s in (select upper(name) collate nocase from person union select "
     "'AB')"),
    "select key from person where key collate nocase in (select 'PERSON:ANN')",
    "select key from item where s = 'a' collate nocase",
    "select key from item where s like 'a%'",
    "select key from item where mixed = 1 or mixed = 2",
    "select key from item where mixed > 1.5",
    "select key from item where mixed < 'a'",
    "select key from item where mixed = x'78'",
    "select mixed from item order by mixed desc",
    "select key from item where tags = '[\"red\"]'",
    "select tags from item order by tags",
    "select tag.value, count(*) from item, json_each(item.tags) tag group by 1",
    "select key from item where json_array_length(tags) = 2 and n = 1",
    "select key, late from item where late is not null",
    // NOLINTNEXTLINE(bugprone-suspicious-missing-comma): long queries have several lines
    "select i.key, I.late, name from item i left join person p on p.key = owner where i.\"late\" = "
    "4",
    "select name, count(*) from item join person on person.key = item.owner group by 1",
    "select item.key, person.name from item join person using (n)",
    "select a.key, b.key from item a join item b on a.n = b.n and a.s = b.s where a.key < "
    "'item:101'",
    "select p.name, i.key from item i right join person p on p.key = i.owner and i.n = 1",
    "select p.name, i.key from person p full join item i on p.key = i.owner",
    "select key from item a where n = (select max(n) from item b where b.s = a.s) and key < "
    "'item:2'",
    "select name from person where not exists (select 1 from item where owner = person.key)",
    "select p.key, i.key from person p left join item i on p.key like 'person:a%' and i.n = p.n",
    "select count(*) from item a cross join item b on b.s = cast(a.s as integer) where a.n = 1",
    "select key from person where late in (select late from item)",
    "select n from item union select n + 100 from person",
    "select key, rank() over (partition by s order by n) from item where n > 17",
    "with recursive up(v) as (select 1 union all select v + 1 from up where v < 9) "
    "select v, (select count(*) from item where n = v) from up",
    "select distinct instr(s, 'b'), replace(s, 'a', 'xy'), trim(s, 'a'), rtrim(mixed, 5) from item",
    "select json_object('a', json_patch('{\"b\":1}', '{\"c\":2}'))",
    "select count(*) from ITEM; -- and a comment",
};

} // namespace

BOOST_AUTO_TEST_SUITE(sql_queries)

BOOST_AUTO_TEST_CASE(each_query_gives_what_a_table_of_sqlite_gives) {
    place here;
    auto r = here.open("a");
    twins both(*r);
    for (const char* indexes : {"no indexes", "with indexes"}) {
        for (std::string query : queries) {
            BOOST_TEST_INFO_SCOPE(indexes << ": " << query);
            text_rows ours = rows_of(r->sql(query, {.time_ms_max = 600'000}));
            text_rows theirs = both.ask(query);
            if (query.find(" order by ") == query.npos || query.find(" over ") != query.npos) {
                std::ranges::sort(ours);
                std::ranges::sort(theirs);
            }
            BOOST_TEST(ours.size() == theirs.size());
            auto [our, their] = std::ranges::mismatch(ours, theirs);
            BOOST_TEST((our == ours.end() ? "" : *our) == (their == theirs.end() ? "" : *their));
        }
        add_indexes(*r, "item:", {"n", "s", "mixed", "tags", "owner", "late"});
    }
}

BOOST_AUTO_TEST_CASE(random_queries_give_what_a_table_of_sqlite_gives) {
    const char* asked = std::getenv("WEFT_SQL_QUERIES");
    int count = asked == nullptr ? 400 : std::stoi(asked);
    place here;
    auto r = here.open("a");
    twins both(*r, 60);
    random_queries source(this_turn());
    for (int at = 0; at < count; ++at) {
        if (at == count / 2) add_indexes(*r, "", {"n", "s", "mixed", "owner", "name"});
        std::string query = source.next();
        text_rows ours = rows_of(r->sql(query, {.time_ms_max = 600'000}));
        text_rows theirs = both.ask(query);
        std::ranges::sort(ours);
        std::ranges::sort(theirs);
        BOOST_TEST((ours == theirs),
                   query << ": " << ours.size() << " rows, and not " << theirs.size());
    }
}

BOOST_AUTO_TEST_CASE(a_note_says_where_an_answer_may_surprise) {
    place here;
    auto r = here.open("a");
    for (int i = 0; i < 1'100; ++i) {
        map_handle one = r->map("t:" + std::to_string(10'000 + i));
        BOOST_REQUIRE(one.put(i == 0 ? "username" : "userName", "u"));
        BOOST_REQUIRE(one.put("level", i % 2 == 0 ? value("9.5") : value(80)));
        BOOST_REQUIRE(one.put("zip", "00501"));
        BOOST_REQUIRE(one.put("n", i));
        BOOST_REQUIRE(one.put("at", value::of_time_ms(1'262'304'000'000 + i - 100)));
        BOOST_REQUIRE(one.put("day", "2011-04-01"));
        if (i >= 1'050) BOOST_REQUIRE(one.put("coupon", 1));
        if (i >= 1'050) BOOST_REQUIRE(one.put("Late", 1));
    }
    BOOST_REQUIRE(r->map("own:1").put("key", 1));
    const std::vector<std::pair<const char*, const char*>> notes{
        {"select count(userName) from t", "field 'userName'"},
        {"select count(late) from t", "field 'Late'"},
        {"select key from own", "field 'key'"},
        {"select * from t order by key desc limit 1", "Late, coupon"},
        {"select count(*) from t where level < 20", "'9.5'"},
        {"select count(*) from t where 20 > t.level", "'9.5'"},
        {"select max(level) from t", "'9.5'"},
        {"select level as l from t order by l limit 1", "'9.5'"},
        {"select n, level from t order by 2 limit 1", "'9.5'"},
        {"select count(*) from t where zip = 501", "'00501'"},
        {"select count(*) from t where n in ('7')", "n has numbers"},
        {"select count(*) from t where n < strftime('%s', 'now')", "n has numbers"},
        {"select count(*) from t a join t b on a.n = b.zip", "n has numbers"},
        {"select 9223372036854775807 + n from t limit 2", "rounded"},
        {"select count(*) from t where n = 12345678901234567890123", "rounded"},
        {"select count(*) from t where at >= '2010-01-01'", "unixepoch('2010-01-01') * 1000"},
        {"select count(*) from t where '2010' > at", "at has times"},
        {"select count(*) from t where at between date('now', '-1 day') and 5", "at has times"},
        {"select count(*) from t where at < day", "at has times"},
        {"select count(*) from t where at > unixepoch('2010-01-01')", "gives seconds"},
        {"select count(*) from t where n > '2010-01-01 12:00'", "n has numbers"},
        {"select count(*) from t where day < unixepoch()", "unixepoch(day)"},
        {"select count(*) from t where at >= unixepoch('2010-01-01') * 1000", ""},
        {"select count(*) from t where day >= '2010-01-01' and n < unixepoch()", ""},
        {"select count(*) from t where n = strftime('%Y', 'now')", ""},
        {"select count(*) from t where level + 0 < 20", ""},
        {"select zip from t where zip = '00501' and n * 2 > 5 order by n", ""},
        {"select count(*) from t where n < strftime('%s', 'now') - 3", ""}};
    for (const char* indexes : {"no indexes", "with indexes"}) {
        for (const auto& [query, wanted] : notes) {
            std::string all;
            for (const std::string& one : r->sql(query).value().notes) all += one;
            BOOST_TEST((*wanted == '\0' ? all.empty() : all.find(wanted) != all.npos),
                       indexes << ": " << query << ": " << all);
        }
        add_indexes(*r, "t:", {"level", "zip", "n", "at", "day"});
    }
    BOOST_TEST(in_one_line(r->sql(
                   "select count(*) from t where at >= unixepoch('2010-01-01') * 1000")) == "1000");
    BOOST_TEST(
        !r->sql("select key from t where at < ?", {.parameters = {"2010-01-01"}})->notes.empty());
    BOOST_TEST(!r->sql("select key from t where n = ?", {.parameters = {"7"}})->notes.empty());
    for (auto [query, hint] : {std::pair{"select address.city from t", "address ->> 'city'"},
                               {"select * from order", "\"order\""},
                               {"select * from order-items", "\"order"},
                               {"select * from line-items", "\"line-items\""}})
        BOOST_TEST(in_one_line(r->sql(query)).find(hint) != std::string::npos, query);
}

BOOST_AUTO_TEST_CASE(capitals_are_those_of_unicode) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("land:Österreich").put("name", "Österreich"));
    BOOST_TEST(in_one_line(r->sql("select upper('żółw'), lower('ΔΕ'), upper(null)")) ==
               R"("ŻÓŁW" "δε" null)");
    for (const char* where :
         {"name like 'öST%'", "key like 'land:ö%'", "name like 'ö%' escape '!'"})
        BOOST_TEST(in_one_line(r->sql(std::string("select count(*) from land where ") + where)) ==
                   "1");
}

BOOST_AUTO_TEST_CASE(a_query_reads_several_areas_and_the_common_one) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("price:tea").put("each", 3));
    int sold = 0;
    for (const char* name : {"shop:1", "shop:2", "depot"}) {
        BOOST_REQUIRE(r->area(name).map("sale:1").put("sold", ++sold));
        BOOST_REQUIRE(r->area(name).map("sale:1").put("of", "price:tea"));
    }
    auto ask = [&](const char* query) { return in_one_line(r->sql(query, {.areas = "shop:*"})); };
    BOOST_TEST(ask("select area, sold from sale order by sold desc") ==
               R"("shop:2" 2; "shop:1" 1)");
    BOOST_TEST(ask("select sold from sale where area = 'shop:2' and key = 'sale:1'") == "2");
    BOOST_TEST(ask("select count(distinct key), count(*) from sale where sold = 1 or key > ''") ==
               "1 2");
    BOOST_TEST(ask("select area from weft('sale')") == R"("shop:1"; "shop:2")");
    BOOST_TEST(ask("select sum(sold * \"each\") from sale join price on price.key = \"of\"") ==
               "9");
    replica depot = r->area("depot");
    BOOST_TEST(in_one_line(depot.sql("select sold * price.\"each\" from sale, common.price")) ==
               "9");
    BOOST_TEST(depot.sql("select * from price")->notes.at(0).ends_with("of the common area"));
    BOOST_TEST(code_of(r->sql("select 1", {.areas = "none:*"})) == errc::not_found);
}

BOOST_AUTO_TEST_CASE(every_type_has_its_cell) {
    place here;
    auto r = here.open("a");
    map_handle one = r->map("t:1");
    BOOST_REQUIRE(one.put("key", "own"));
    BOOST_REQUIRE(one.put("Name", "upper"));
    BOOST_REQUIRE(one.put("name", "lower"));
    BOOST_REQUIRE(one.put("at", value::of_time_ms(1'500)));
    BOOST_REQUIRE(one.counter("count").increment(3));
    BOOST_REQUIRE(one.flag("on").enable());
    BOOST_REQUIRE(one.text("two \"words\"").insert(0, "hi"));
    BOOST_REQUIRE(one.map("below").put("x", 1));
    BOOST_REQUIRE(r->counter("t:1").increment());
    BOOST_REQUIRE(r->lww_register("t:2").set("plain"));
    BOOST_REQUIRE(r->lww_register("t:3").set("gone"));
    BOOST_REQUIRE(r->lww_register("t:3").expire_at(1));
    BOOST_REQUIRE(r->add_index("t:", "count"));

    auto all = r->sql("select * from t");
    BOOST_TEST(all->columns == (text_rows{"key", "json", "Name", "at", "below", "count", "on",
                                          "two \"words\""}),
               boost::test_tools::per_element());
    all->rows[0][1] = value();
    BOOST_TEST(in_one_line(all) == R"("t:1" null "upper" 1500 "{\"x\":1}" 3 1 "hi"; )"
                                   R"("t:2" "\"plain\"" null null null null null null)");
    BOOST_TEST(
        in_one_line(r->sql("select json->>'key', json->>'name', below->>'x' from t limit 1")) ==
        R"("own" "lower" 1)");
    BOOST_TEST(in_one_line(r->sql("select key, type from weft('')")) ==
               R"("t:1" "counter"; "t:1" "map"; "t:2" "register")");
    BOOST_TEST(in_one_line(r->sql("select w.json from t, weft(t.key) w where t.key > ?",
                                  {.parameters = {"t:1"}})) == R"("\"plain\"")");
    BOOST_TEST(table_names(r->freeze().value()) == text_rows{"t"},
               boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_kept_statement_sees_new_tables_fields_and_indexes) {
    place here;
    auto r = here.open("a");
    BOOST_TEST(r->sql("select * from t")->notes == text_rows{"no key begins with 't:'"},
               boost::test_tools::per_element());
    BOOST_REQUIRE(r->map("t:1").put("a", 1));
    BOOST_TEST(r->sql("select * from t")->columns.size() == 3U);
    BOOST_TEST(r->sql("select b from t")->notes.at(0).find("field 'b'") != std::string::npos);
    BOOST_TEST(in_one_line(r->sql("select a + 1 as b from t where b = 2")) == "2");
    BOOST_REQUIRE(r->map("t:1").put("b", 7));
    BOOST_TEST(r->sql("select * from t")->columns.size() == 4U);

    BOOST_REQUIRE(r->map("twin:1").put("a", 1));
    BOOST_REQUIRE(r->map("Twin:1").put("a", 2));
    BOOST_TEST(in_one_line(r->sql("select a from twin")) == "1");
    BOOST_TEST(in_one_line(r->sql("select a from Twin")) == "2");

    auto plan = [&](const char* query) { return in_one_line(r->sql(query, {.plan = true})); };
    BOOST_TEST(plan("select a from t") == "\"SCAN t: all keys\"");
    BOOST_TEST(plan("select a from t where key = ?") == "\"SCAN t: one key\"");
    BOOST_TEST(plan("select a from t where key > 't:5'") == "\"SCAN t: a range of keys\"");
    BOOST_TEST(plan("select a from t where b = 7") == "\"SCAN t: all keys, for no index has b\"");
    add_indexes(*r, "t:", {"b"});
    BOOST_TEST(plan("select a from t where b = 7") == "\"SCAN t: the index of b\"");
    BOOST_TEST(plan("select a from t order by b desc limit 1") == "\"SCAN t: the index of b\"");
    BOOST_TEST(in_one_line(r->sql("select a from t where b = 7")) == "1");
    BOOST_REQUIRE(r->remove_index("t:", "b"));
    wait_until([&] { return r->freeze()->view().objects.indexes().empty(); });
    BOOST_TEST(in_one_line(r->sql("select a from t where b = 7")) == "1");
}

BOOST_AUTO_TEST_CASE(an_index_gives_what_a_rule_makes_of_concurrent_writes) {
    place here;
    replica_options ruled;
    ruled.conflict_rules =
        rules::make({{.key = "t:*", .how = parse_resolver("sum").value()}}).value();
    auto a = here.open("a", {here.socket("a")}, {}, ruled);
    auto b = here.open("b", {}, {}, ruled);
    add_indexes(*a, "t:", {"n"});
    BOOST_REQUIRE(a->map("t:1").put("n", 2));
    BOOST_REQUIRE(a->map("t:2").put("n", 4));
    BOOST_REQUIRE(b->map("t:1").put("n", 3));
    BOOST_REQUIRE(b->add_peer(here.socket("a")));
    wait_until([&] { return in_one_line(a->sql("select key from t where n = 5")) == "\"t:1\""; });
    BOOST_TEST(in_one_line(a->sql("select n from t order by n desc")) == "5; 4");
}

BOOST_AUTO_TEST_CASE(nothing_is_written_and_nothing_else_is_reached) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("t:1").put("a", 1));
    std::string file = (here.path / "out.db").string();
    for (const std::string& query : text_rows{"delete from t",
                                              "update t set a = 2",
                                              "insert into t(key) values('t:2')",
                                              "drop table t",
                                              "create table u(a)",
                                              "create temp view v as select 1",
                                              "create index i on t(a)",
                                              "create virtual table v using t",
                                              "attach '" + file + "' as other",
                                              "vacuum into '" + file + "'",
                                              "pragma temp_store = file",
                                              "begin",
                                              "analyze",
                                              "select * from pragma_database_list",
                                              "select load_extension('x')",
                                              "select fts3_tokenizer('simple')",
                                              "select readfile('/etc/hostname')",
                                              "select 1; delete from t",
                                              "",
                                              ";",
                                              "selec 1",
                                              "select ?",
                                              "select x.a from t"}) {
        auto answer = r->sql(query);
        BOOST_TEST((!answer && answer.error().code == errc::invalid_argument),
                   query << ": " << in_one_line(answer));
    }
    BOOST_TEST(!std::filesystem::exists(file));
    BOOST_TEST(in_one_line(r->sql("select a from t")) == "1");
    BOOST_TEST(in_one_line(r->sql("select count(*) from sqlite_stmt")) == "0");
}

BOOST_AUTO_TEST_CASE(a_prefix_hides_all_other_keys_and_their_fields) {
    place here;
    auto r = here.open("a");
    BOOST_REQUIRE(r->map("t:mine:1").put("a", 1));
    BOOST_REQUIRE(r->map("t:other").put("a", 1));
    BOOST_REQUIRE(r->map("t:other").put("secret", 1));
    BOOST_REQUIRE(r->map("hidden:1").put("a", 1));
    add_indexes(*r, "t:", {"a"});
    BOOST_TEST(r->sql("select * from t")->rows.size() == 2U);
    const sql_options own{.prefix = "t:mine:"};
    BOOST_TEST(r->sql("select * from t", own)->columns.size() == 3U);
    for (const char* query : {"select key from t where a = 1", "select key from t order by a desc",
                              "select key from weft('')", "select key from t order by key desc"})
        BOOST_TEST(in_one_line(r->sql(query, own)) == "\"t:mine:1\"");
    BOOST_TEST(r->sql("select * from hidden", own)->rows.empty());
    BOOST_TEST(r->sql("select * from none", own)->notes.at(0).ends_with("tables with rows: t"));
}

BOOST_AUTO_TEST_CASE(time_and_memory_are_bounded) {
    place here;
    auto r = here.open("a");
    std::string endless = "with recursive up(v) as (select 1 union all select v + 1 from up) ";
    BOOST_TEST(code_of(r->sql(endless + "select count(*) from up", {.time_ms_max = 20})) ==
               errc::timed_out);
    const sql_options small{.time_ms_max = 600'000, .memory_bytes_max = 2U << 20U};
    BOOST_TEST(code_of(r->sql(endless + "select v from up", small)) == errc::over_limit);
    BOOST_TEST(code_of(r->sql(endless + "select v from up order by -v", small)) ==
               errc::over_limit);
    BOOST_TEST(code_of(r->sql("select length(randomblob(3000000))", small)) == errc::over_limit);
    BOOST_TEST(code_of(r->sql("select randomblob(100000000)")) == errc::over_limit);
    BOOST_TEST(!r->sql("select instr(hex(zeroblob(2000000)), hex(zeroblob(1000000)) || 'x')"));
    BOOST_TEST(!r->sql("select hex(zeroblob(2000000)) like '%' || hex(zeroblob(200)) || 'x'"));
    BOOST_TEST(code_of(r->sql("select printf('%.*c', 1798000000, '#')")) == errc::over_limit);
    BOOST_TEST(in_one_line(r->sql("select printf('%.*c|%5.2f|%.2s', 3, '#', 1.5, 'abc')")) ==
               R"("###| 1.50|ab")");
    std::stop_source stop;
    stop.request_stop();
    BOOST_TEST(code_of(r->sql(endless + "select count(*) from up", {.stop = stop.get_token()})) ==
               errc::aborted);
    BOOST_TEST(in_one_line(r->sql("select 1", small)) == "1");
}

BOOST_AUTO_TEST_CASE(a_watch_tells_each_other_answer) {
    place here;
    auto r = here.open("a");
    std::mutex lock;
    text_rows reported;
    auto take = [&](const result<sql_answer>& now) {
        std::lock_guard hold(lock);
        reported.push_back(in_one_line(now));
    };
    auto comes = [&](const std::string& last) {
        wait_until([&] {
            std::lock_guard hold(lock);
            return !reported.empty() && reported.back().starts_with(last);
        });
    };
    {
        sql_watch watch =
            sql_watch::open(*r, "select count(*) from t where a > 0", {}, take).value();
        comes("0");
        BOOST_REQUIRE(r->map("t:1").put("a", 1));
        comes("1");
        BOOST_REQUIRE(r->map("t:1").put("a", 2));
        BOOST_REQUIRE(r->map("t:2").put("a", 2));
        comes("2");
    }
    BOOST_TEST(reported == (text_rows{"0", "1", "2"}), boost::test_tools::per_element());
    {
        sql_watch time = sql_watch::open(*r, "select 'at ' || unixepoch()", {}, take).value();
        wait_until([&] {
            std::lock_guard hold(lock);
            return reported.size() > 4;
        });
    }
    sql_watch wrong = sql_watch::open(*r, "selec", {}, take).value();
    comes("invalid_argument");
}

BOOST_AUTO_TEST_SUITE_END()
