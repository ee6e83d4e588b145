#include "find/sqlite/query_text.hpp"

#include "base/plain_text.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>

namespace weft {
namespace {

using token_kind = sql_token::kind;
using compared_with = sql_comparison::with;

bool is_sql_digit(char c) { return c >= '0' && c <= '9'; }
bool is_in_sql_word(char c) {
    char small = small_letter(c);
    return is_sql_digit(c) || (small >= 'a' && small <= 'z') || c == '_' || c == '$' ||
           static_cast<unsigned char>(c) >= 0x80;
}

// Reads from an opening quote on. A quote inside is doubled.
std::size_t read_quoted(std::string_view rest, std::string& into) {
    char closing = rest[0] == '[' ? ']' : rest[0];
    for (std::size_t at = 1; at < rest.size(); ++at) {
        if (rest[at] == closing && (closing == ']' || rest.substr(++at, 1) != rest.substr(0, 1)))
            return at + (closing == ']' ? 1 : 0);
        into += rest[at];
    }
    return rest.size();
}

sql_token first_token(std::string_view rest) {
    sql_token out;
    auto take = [&](token_kind what, std::size_t size) {
        return sql_token{what, lower_case(rest.substr(0, size)), 0, size};
    };
    auto word_end = [&](bool with_dots) {
        auto goes_on = [&](char c) { return is_in_sql_word(c) || (with_dots && c == '.'); };
        return std::size_t(std::find_if_not(rest.begin() + 1, rest.end(), goes_on) - rest.begin());
    };
    if (std::string_view("'\"`[").find(rest[0]) != rest.npos) {
        out.what = rest[0] == '\'' ? token_kind::text : token_kind::quoted_name;
        out.size = read_quoted(rest, out.content);
        if (out.is_name()) out.content = lower_case(out.content);
        return out;
    }
    if (is_sql_digit(rest[0]) || (rest[0] == '.' && rest.size() > 1 && is_sql_digit(rest[1])))
        return take(token_kind::number, word_end(true));
    if (std::string_view("?:@$").find(rest[0]) != rest.npos)
        return take(token_kind::parameter, word_end(false));
    if (is_in_sql_word(rest[0])) return take(token_kind::word, word_end(false));
    for (std::string_view sign : {"->>", "->", "<=", ">=", "<>", "!=", "==", "||", "<<", ">>"}) {
        if (rest.starts_with(sign)) return take(token_kind::sign, sign.size());
    }
    return take(token_kind::sign, 1);
}

// Tokens by their place; there is an `end` token before the first and behind the last.
class token_row {
public:
    explicit token_row(std::string_view query) : all_(tokens_of(query)) {}

    const sql_token& operator[](std::ptrdiff_t at) const {
        return at < 0 || at >= size() ? none_ : all_[static_cast<std::size_t>(at)];
    }
    [[nodiscard]] std::ptrdiff_t size() const { return std::ssize(all_); }
    // The place behind the bracket that closes the one at `at`.
    [[nodiscard]] std::ptrdiff_t behind_brackets(std::ptrdiff_t at) const {
        int depth = 0;
        do {
            depth += ((*this)[at].is("(") ? 1 : 0) - ((*this)[at].is(")") ? 1 : 0);
        } while (++at < size() && depth > 0);
        return at;
    }
    // The last name of `table.column`, from its first token.
    [[nodiscard]] std::ptrdiff_t last_name(std::ptrdiff_t at) const {
        while ((*this)[at + 1].is(".")) at += 2;
        return at;
    }

private:
    std::vector<sql_token> all_;
    sql_token none_;
};

bool computes(const sql_token& one) {
    return one.is_one_of({"+", "-", "*", "/", "%", "||", "->", "->>", "&", "|", "<<", ">>"});
}

bool compares(const sql_token& one) {
    return one.is_one_of({"=", "==", "!=", "<>", "<", "<=", ">", ">=", "between", "in", "is"});
}

bool asks_for_now(const token_row& all, std::ptrdiff_t at) {
    const sql_token& one = all[at];
    if (one.what == token_kind::text) return lower_case(one.content) == "now";
    if (one.is("strftime")) return all[at + 1].is("(") && all[at + 3].is(")");
    if (one.is_one_of({"date", "time", "datetime", "julianday", "unixepoch"}))
        return all[at + 1].is("(") && all[at + 2].is(")");
    return one.is_one_of({"current_date", "current_time", "current_timestamp"});
}

// Finds the comparisons of plain columns. It may miss some, and then a note is missing.
class comparison_finder {
public:
    explicit comparison_finder(const token_row& all) : all_(all) {}

    std::vector<sql_comparison> find() {
        for (std::ptrdiff_t at = 0; at < all_.size(); ++at) note_names(at);
        for (std::ptrdiff_t at = 0; at < all_.size(); ++at) {
            if (all_[at].is_name() && !all_[at - 1].is(".") && !computes(all_[at - 1]))
                inspect_column(at);
            if (all_[at].is("order") && all_[at + 1].is("by")) inspect_order(at + 2);
        }
        return std::move(found_);
    }

private:
    // Parameters, aliases of plain columns, and the columns of the first select.
    void note_names(std::ptrdiff_t at) {
        const sql_token& one = all_[at];
        if (one.what == token_kind::parameter) {
            std::size_t number = parameters_;
            if (one.content.size() > 1 && one.content[0] == '?') {
                std::from_chars(&one.content[1], one.content.data() + one.content.size(), number);
                --number;
            } else if (one.content != "?") {
                number = named_.try_emplace(one.content, number).first->second;
            }
            numbers_[at] = number;
            parameters_ = std::max(parameters_, number + 1);
        }
        if (one.is("select") && shown_.empty()) each_item(at + 1, shown_);
        if (one.is("as") && all_[at - 1].is_name() && !computes(all_[at - 2]))
            aliases_[all_[at + 1].content] = all_[at - 1].content;
    }

    // The first tokens of a list with commas.
    void each_item(std::ptrdiff_t at, std::vector<std::ptrdiff_t>& into) const {
        if (all_[at].is_one_of({"distinct", "all"})) ++at;
        for (into.push_back(at); at < all_.size() && !all_[at].is_one_of({")", "from", "limit"});) {
            if (all_[at].is(",")) into.push_back(at + 1);
            at = all_[at].is("(") ? all_.behind_brackets(at) : at + 1;
        }
    }

    [[nodiscard]] std::optional<std::string> plain_column(std::ptrdiff_t at) const {
        at = all_.last_name(at);
        if (!all_[at].is_name() || all_[at + 1].is("(") || computes(all_[at + 1])) return {};
        auto alias = aliases_.find(all_[at].content);
        return alias == aliases_.end() ? all_[at].content : alias->second;
    }

    void inspect_order(std::ptrdiff_t first) {
        std::vector<std::ptrdiff_t> items;
        each_item(first, items);
        for (std::ptrdiff_t at : items) {
            std::size_t place = 0;
            const std::string& digits = all_[at].content;
            std::from_chars(digits.data(), digits.data() + digits.size(), place);
            if (place > 0 && place <= shown_.size()) at = shown_[place - 1];
            if (auto name = plain_column(at))
                found_.push_back({*name, compared_with::its_own_values});
        }
    }

    void inspect_column(std::ptrdiff_t first) {
        auto name = plain_column(first);
        if (!name) return;
        std::ptrdiff_t next = all_.last_name(first) + 1;
        if (all_[first - 1].is("(") && all_[first - 2].is_one_of({"min", "max"}))
            found_.push_back({*name, compared_with::its_own_values});
        if (compares(all_[first - 1]) && !all_[first - 2].is_name()) {
            std::ptrdiff_t other = first - 2;
            if (all_[other].what != token_kind::sign) add(*name, other, computes(all_[other - 1]));
        }
        if (all_[next].is("not")) ++next;
        if (!compares(all_[next])) return;
        while (all_[++next].is_one_of({"not", "(", "-", "+", "select", "distinct"})) {
        }
        std::ptrdiff_t last = all_.last_name(next);
        std::ptrdiff_t end = all_[last + 1].is("(") ? all_.behind_brackets(last + 1) : last + 1;
        if (all_[end].is_one_of({"||", "->", "->>"})) return;
        add(*name, next, computes(all_[end]));
    }

    void add(const std::string& column, std::ptrdiff_t at, bool is_computed) {
        const sql_token& other = all_[at];
        bool is_call = all_[at + 1].is("(");
        if (!is_computed && is_call && other.is("unixepoch")) {
            found_.push_back({column, compared_with::seconds});
        } else if (is_computed || other.what == token_kind::number ||
                   (is_call && other.is_one_of({"avg", "sum", "count", "round", "abs"}))) {
            found_.push_back({column, compared_with::number});
        } else if (other.what == token_kind::parameter) {
            found_.push_back({column, compared_with::parameter, {}, numbers_[at]});
        } else if (other.what == token_kind::text) {
            found_.push_back({column, compared_with::text, other.content});
        } else if (other.is("strftime") && all_[at + 2].content == "%s") {
            found_.push_back({column, compared_with::text, "0"});
        } else if ((is_call && other.is_one_of({"date", "datetime"})) ||
                   (other.is("strftime") && all_[at + 2].content.starts_with("%Y-")) ||
                   other.is_one_of({"current_date", "current_timestamp"})) {
            found_.push_back({column, compared_with::date});
        } else if (auto name = plain_column(at)) {
            found_.push_back({column, compared_with::column, *name});
        }
    }

    const token_row& all_;
    std::size_t parameters_ = 0;
    std::map<std::string, std::size_t> named_;
    std::map<std::ptrdiff_t, std::size_t> numbers_; // of parameters, by place
    std::map<std::string, std::string> aliases_;
    std::vector<std::ptrdiff_t> shown_;
    std::vector<sql_comparison> found_;
};

// Whether a table is named at that place: behind `from` or `join`, or behind a comma in the list of a `from`.
std::vector<bool> table_places(const token_row& all) {
    std::vector<bool> out;
    std::vector<bool> in_from{false}; // for each open bracket
    for (std::ptrdiff_t at = 0; at < all.size(); ++at) {
        const sql_token& before = all[at - 1];
        if (before.is("(")) in_from.push_back(false);
        if (before.is(")") && in_from.size() > 1) in_from.pop_back();
        if (before.is_one_of({"from", "select", "where", "group", "order", "limit", "window"}))
            in_from.back() = before.is("from") && !all[at - 2].is("distinct");
        out.push_back(in_from.back() && before.is_one_of({"from", "join", ","}) &&
                      all[at].is_name());
    }
    return out;
}

} // namespace

bool sql_token::is_one_of(std::initializer_list<std::string_view> all) const {
    return std::ranges::any_of(all, [this](std::string_view one) { return is(one); });
}

std::vector<sql_token> tokens_of(std::string_view query) {
    std::vector<sql_token> out;
    for (std::size_t at = 0; at < query.size();) {
        std::string_view rest = query.substr(at);
        if (rest.starts_with("--") || rest.starts_with("/*")) {
            std::string_view closing = rest[0] == '-' ? "\n" : "*/";
            at += std::min(rest.find(closing, 2), rest.size()) + closing.size();
        } else if (static_cast<unsigned char>(rest[0]) <= ' ') {
            ++at;
        } else {
            sql_token& one = out.emplace_back(first_token(rest));
            one.at = at;
            at += one.size;
        }
    }
    return out;
}

query_traits query_traits::of(std::string_view query) {
    const token_row all(query);
    query_traits out;
    int selects = 0;
    for (std::ptrdiff_t at = 0; at < all.size(); ++at) {
        const sql_token& one = all[at];
        if (one.is_name()) out.names.push_back(one.content);
        selects += one.is("select") ? 1 : 0;
        out.has_cast = out.has_cast || one.is("cast");
        out.has_collation = out.has_collation || one.is("collate");
        out.has_join = out.has_join || one.is("join");
        out.uses_time = out.uses_time || asks_for_now(all, at);
        if (one.is("*") && all[at - 1].is_one_of({"select", "distinct", "all", ",", "."}))
            out.shows_all_columns = true;
        out.takes_all_columns = out.takes_all_columns || out.shows_all_columns || one.is("natural");
        std::int64_t whole = 0;
        std::string digits = (all[at - 1].is("-") ? "-" : "") + one.content;
        if (one.what == token_kind::number && std::ranges::all_of(one.content, is_sql_digit) &&
            std::from_chars(digits.data(), digits.data() + digits.size(), whole).ec != std::errc())
            out.rounded_number = digits;
    }
    std::ranges::sort(out.names);
    out.has_subquery = selects > 1;
    out.reads_several_tables = std::ranges::count(table_places(all), true) > 1;
    out.comparisons = comparison_finder(all).find();
    return out;
}

bool query_traits::has_name(std::string_view name) const {
    return std::ranges::binary_search(names, lower_case(name));
}

std::string with_common_tables_quoted(std::string_view query,
                                      bool (*is_keyword)(std::string_view)) {
    if (lower_case(query).find("common") == std::string::npos) return std::string(query);
    const token_row all(query);
    std::vector<bool> is_table = table_places(all);
    std::string out;
    std::size_t done = 0;
    for (std::ptrdiff_t at = 0; at < all.size(); ++at) {
        const sql_token& table = all[at + 2];
        if (!is_table[static_cast<std::size_t>(at)] || !all[at].is("common") ||
            !all[at + 1].is(".") || !table.is_name())
            continue;
        std::string name(query.substr(table.at, table.size));
        if (table.what == token_kind::quoted_name) name = name.substr(1, name.size() - 2);
        const sql_token& next = all[at + 3];
        bool has_alias = next.is("as") || next.what == token_kind::quoted_name ||
                         (next.is_name() && !is_keyword(next.content));
        out.append(query.substr(done, all[at].at - done));
        out.append("\"").append(common_table_prefix).append(name).append("\"");
        if (!has_alias) out.append(" as \"").append(name).append("\"");
        done = table.at + table.size;
    }
    return out.append(query.substr(done));
}

bool looks_like_date(std::string_view text) {
    constexpr std::string_view form = "0000-00-00";
    return text.size() >= form.size() &&
           std::ranges::equal(text.substr(0, form.size()), form, [](char one, char wanted) {
               return wanted == '-' ? one == '-' : is_sql_digit(one);
           });
}

bool looks_like_number(std::string_view text) {
    std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
    if (digits.empty() || (!is_sql_digit(digits[0]) && digits[0] != '.')) return false;
    double number = 0;
    return std::from_chars(text.data(), text.data() + text.size(), number).ptr ==
           text.data() + text.size();
}

} // namespace weft
