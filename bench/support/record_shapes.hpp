#pragma once
#include "bench/support/sqlite_orders.hpp"

// Records of other shapes than an order, and a table of SQLite with a column for each of their values.
namespace weft::bench {

struct place_record {
    std::string name, country, admin, feature;
    std::int64_t population = 0;
    double lon = 0, lat = 0;
    static constexpr auto weft_fields =
        std::tuple(field("name", &place_record::name), field("country", &place_record::country),
                   field("admin", &place_record::admin), field("feature", &place_record::feature),
                   field("population", &place_record::population), field("lon", &place_record::lon),
                   field("lat", &place_record::lat));
};

struct wide_record {
    std::string t0, t1, t2, t3, t4, t5, t6, t7, t8, t9;
    std::string t10, t11, t12, t13, t14, t15, t16, t17, t18, t19;
    std::int64_t n0 = 0, n1 = 0, n2 = 0, n3 = 0, n4 = 0, n5 = 0, n6 = 0, n7 = 0, n8 = 0, n9 = 0;
    std::int64_t n10 = 0, n11 = 0, n12 = 0, n13 = 0, n14 = 0, n15 = 0, n16 = 0, n17 = 0, n18 = 0,
                 n19 = 0;
    static constexpr auto weft_fields =
        std::tuple(field("text0", &wide_record::t0), field("text1", &wide_record::t1),
                   field("text2", &wide_record::t2), field("text3", &wide_record::t3),
                   field("text4", &wide_record::t4), field("text5", &wide_record::t5),
                   field("text6", &wide_record::t6), field("text7", &wide_record::t7),
                   field("text8", &wide_record::t8), field("text9", &wide_record::t9),
                   field("text10", &wide_record::t10), field("text11", &wide_record::t11),
                   field("text12", &wide_record::t12), field("text13", &wide_record::t13),
                   field("text14", &wide_record::t14), field("text15", &wide_record::t15),
                   field("text16", &wide_record::t16), field("text17", &wide_record::t17),
                   field("text18", &wide_record::t18), field("text19", &wide_record::t19),
                   field("number0", &wide_record::n0), field("number1", &wide_record::n1),
                   field("number2", &wide_record::n2), field("number3", &wide_record::n3),
                   field("number4", &wide_record::n4), field("number5", &wide_record::n5),
                   field("number6", &wide_record::n6), field("number7", &wide_record::n7),
                   field("number8", &wide_record::n8), field("number9", &wide_record::n9),
                   field("number10", &wide_record::n10), field("number11", &wide_record::n11),
                   field("number12", &wide_record::n12), field("number13", &wide_record::n13),
                   field("number14", &wide_record::n14), field("number15", &wide_record::n15),
                   field("number16", &wide_record::n16), field("number17", &wide_record::n17),
                   field("number18", &wide_record::n18), field("number19", &wide_record::n19));
};

struct address_record {
    std::string street, town;
    std::int64_t zip = 0;
    static constexpr auto weft_fields =
        std::tuple(field("street", &address_record::street), field("town", &address_record::town),
                   field("zip", &address_record::zip));
};
struct nested_record {
    std::string name;
    std::int64_t visits = 0;
    address_record home, office;
    static constexpr auto weft_fields =
        std::tuple(field("name", &nested_record::name), field("visits", &nested_record::visits),
                   field("home", &nested_record::home), field("office", &nested_record::office));
};

struct ticket_record {
    std::string title, notes;
    std::int64_t due = 0, minutes = 0;
    static constexpr auto weft_fields = std::tuple(
        field("title", &ticket_record::title), field("notes", &ticket_record::notes).as_text(),
        field("due", &ticket_record::due), field("minutes", &ticket_record::minutes).as_counter());
};

// Visits the numbers and texts of a struct, at any depth.
template <class T>
void each_value(T& content, const auto& visit) {
    using plain = std::remove_const_t<T>;
    if constexpr (has_fields<plain>) {
        struct_codec::each_field<plain>(
            [&](const auto& line, former_fields) { each_value(content.*line.member, visit); });
    } else {
        visit(content);
    }
}

template <class Record>
[[nodiscard]] Record made_up(std::size_t number) {
    Record out;
    each_value(out, [&]<class T>(T& one) {
        if constexpr (std::same_as<T, std::string>) {
            one = "word " + std::to_string(++number % 977);
        } else {
            one = static_cast<T>(++number);
        }
    });
    return out;
}

// Adds one to the first whole number of a record.
void raise_first_number(auto& record) {
    bool is_done = false;
    each_value(record, [&]<class T>(T& one) {
        if constexpr (std::same_as<T, std::int64_t>) one += std::exchange(is_done, true) ? 0 : 1;
    });
}

// Each call is one statement, and so a transaction of its own.
template <class Record>
class sqlite_records {
public:
    explicit sqlite_records(sqlite3* db) {
        std::string columns = "k text primary key";
        std::string marks = "?";
        int count = 0;
        int first_number = 0;
        const Record any;
        each_value(any, [&]<class T>(const T&) {
            columns += fmt::format(", c{}", ++count);
            marks += ", ?";
            if (std::same_as<T, std::int64_t> && first_number == 0) first_number = count;
        });
        statement(db, fmt::format("create table r({}) without rowid", columns).c_str()).run();
        add_.emplace(db, fmt::format("insert into r values({})", marks).c_str());
        one_.emplace(db, "select * from r where k=?");
        update_.emplace(db,
                        fmt::format("update r set c{0}=c{0}+1 where k=?", first_number).c_str());
    }

    void put(const std::string& key, const Record& content) {
        int at = 1;
        each_value(content, [&](const auto& one) { add_->bind(++at, one); });
        add_->run(key);
    }
    Record get(const std::string& key) {
        Record out;
        int at = 0;
        one_->ask([&] { each_value(out, [&](auto& one) { one_->read(++at, one); }); }, key);
        WEFT_CHECK(at > 0);
        return out;
    }
    void update(const std::string& key) { update_->run(key); }

private:
    std::optional<statement> add_, one_, update_;
};

} // namespace weft::bench
