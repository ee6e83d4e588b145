#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Finds in the text of a query what SQLite does not pass to its virtual tables. Nothing here uses SQLite.
namespace weft {

struct sql_token {
    enum class kind : std::uint8_t { word, quoted_name, text, number, parameter, sign, end };
    kind what = kind::end;
    std::string content = {}; // without quotes; a word or a name in lower case
    std::size_t at = 0;
    std::size_t size = 0;

    [[nodiscard]] bool is_name() const { return what == kind::word || what == kind::quoted_name; }
    // Whether it is that keyword or sign.
    [[nodiscard]] bool is(std::string_view it) const {
        return (what == kind::word || what == kind::sign) && content == it;
    }
    [[nodiscard]] bool is_one_of(std::initializer_list<std::string_view> all) const;
};
// Without comments.
[[nodiscard]] std::vector<sql_token> tokens_of(std::string_view query);

// A column that a query compares as it is.
struct sql_comparison {
    enum class with : std::uint8_t {
        number,
        seconds, // of unixepoch()
        text,    // in `other`
        date,    // of date() and the like
        parameter,
        column,
        its_own_values, // in a sort, min or max
    };
    std::string column; // in lower case
    with what{};
    std::string other = {};    // the column, or the text
    std::size_t parameter = 0; // from 0 on
};

struct query_traits {
    bool has_cast = false;
    bool has_collation = false;
    bool has_join = false; // the keyword JOIN occurs
    bool has_subquery = false;
    bool takes_all_columns = false; // by * or a natural join
    bool shows_all_columns = false; // by *
    bool reads_several_tables = false;
    bool uses_time = false;
    std::string rounded_number = {};     // a whole number in the query that has more than 64 bits
    std::vector<std::string> names = {}; // sorted, in lower case
    std::vector<sql_comparison> comparisons = {};

    [[nodiscard]] static query_traits of(std::string_view query);
    [[nodiscard]] bool has_name(std::string_view name) const;
    [[nodiscard]] bool counts_all_rows() const { return has_name("count") && !has_name("limit"); }
};

// `from common.price` becomes `from "common.price" as price`: SQLite would ignore the first name.
inline constexpr std::string_view common_table_prefix = "common.";
[[nodiscard]] std::string with_common_tables_quoted(std::string_view query,
                                                    bool (*is_keyword)(std::string_view));

// Whether all of the text is a decimal number.
[[nodiscard]] bool looks_like_number(std::string_view text);
// Whether it begins with a day, as in 2010-01-31.
[[nodiscard]] bool looks_like_date(std::string_view text);

} // namespace weft
