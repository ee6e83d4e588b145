#include "base/plain_text.hpp"
#include "base/system/process.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/prompt.hpp"
#include "node/terminal.hpp"

#include <algorithm>

namespace weft {
namespace json = boost::json;
namespace {

constexpr std::string_view sql_blanks = " \t\r\n\f";
constexpr const char* prompt_help = R"(A query ends with ;
.tables         the key prefixes that are tables
.schema [TABLE] the columns of one table, or of all, and their indexes
.mode MODE      table, csv or json
.plan QUERY     which keys and indexes the query would read
.quit           or Ctrl-D)";

std::string_view without_blanks(std::string_view text) { return trimmed(text, sql_blanks); }

// The first statement of a text, as far as quotes and comments tell.
struct statement_found {
    std::size_t end = std::string_view::npos; // behind its ';'
    bool has_content = false;
};
statement_found first_statement(std::string_view text) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 6> enclosed{
        {{"--", "\n"}, {"/*", "*/"}, {"'", "'"}, {"\"", "\""}, {"`", "`"}, {"[", "]"}}};
    statement_found out;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == ';') return {at + 1, out.has_content};
        const auto* pair = std::ranges::find_if(
            enclosed, [&](const auto& one) { return text.substr(at).starts_with(one.first); });
        bool is_comment = pair < enclosed.begin() + 2;
        out.has_content =
            out.has_content || (!is_comment && sql_blanks.find(text[at]) == text.npos);
        if (pair == enclosed.end()) continue;
        at = text.find(pair->second, at + pair->first.size());
        if (at == text.npos) break;
        at += pair->second.size() - 1;
    }
    return out;
}

std::string in_double_quotes(std::string_view text) {
    std::string out = "\"";
    for (char c : text) out.append(c == '"' ? 2 : 1, c);
    return out + '"';
}

// Whether a spreadsheet would compute the cell.
bool is_formula(const json::value& cell) {
    std::string_view text = cell.is_string() ? std::string_view(cell.get_string()) : "";
    std::size_t first = text.find_first_not_of(' ');
    return first != text.npos && std::string_view("=+-@\t\r").find(text[first]) != text.npos &&
           (text[first] == '=' || text[first] == '@' ||
            text.find_first_not_of(".0123456789", first + 1) != text.npos);
}

// Null is nothing, and an empty text stands in quotes.
std::string csv_line(const json::array& cells, bool escapes_formulas) {
    std::string out;
    for (const json::value& one : cells) {
        if (&one != cells.begin()) out += ',';
        if (one.is_null()) continue;
        std::string text = (escapes_formulas && is_formula(one) ? "'" : "") + plain(one);
        bool is_plain = !text.empty() && text.find_first_of(",\"\r\n") == text.npos &&
                        without_blanks(text) == text;
        out += is_plain ? text : in_double_quotes(text);
    }
    return out;
}

void print_rows(const json::array& columns, const json::array& rows) {
    std::vector<std::vector<std::string>> table(1);
    for (const json::value& name : columns) table[0].push_back(plain(name));
    std::vector<bool> to_the_right(columns.size(), !rows.empty());
    for (const json::value& row : rows) {
        std::vector<std::string>& cells = table.emplace_back();
        for (const json::value& one : row.as_array()) {
            if (!one.is_number() && !one.is_null()) to_the_right[cells.size()] = false;
            cells.push_back(one.is_null() ? "" : plain(one));
        }
    }
    print_table(table, to_the_right);
}

class sql_talk {
public:
    sql_talk(client& node, sql_command args, json::array parameters)
        : node_(node), args_(std::move(args)), parameters_(std::move(parameters)) {
        args_.csv = args_.csv || args_.spreadsheet;
    }

    int ask(std::string_view query, bool plan) {
        if (!is_utf8(query))
            return complain(
                {errc::invalid_argument, "the query is not UTF-8; convert it with iconv"});
        json::object body{{"query", query}, {"parameters", parameters_}, {"plan", plan}};
        auto line = node_.ask_text("POST", target_of({"sql"}), to_text(body));
        if (!line) return complain(line.error());
        print(without_blanks(*line), plan);
        return done;
    }

    int watch() {
        bool redraws = !args_.csv && !args_.json && is_terminal(standard_output);
        bool is_first = true;
        std::string values = to_text(parameters_);
        return follow(node_,
                      target_of({"watch"}, {{"sql", *args_.query + ' '}, {"parameters", values}}),
                      [&](std::string_view line) {
                          if (redraws) print_raw("\x1b[H\x1b[2J" + one_line(*args_.query) + "\n");
                          if (!redraws && !args_.json && !std::exchange(is_first, false))
                              print_line("");
                          print(line, false);
                      });
    }

    // Without a person the first error ends it.
    int read_statements() {
        const prompt input("sql_history");
        if (input.is_for_person()) print_line("A query ends with ';'. .help lists the commands.");
        std::string begun;
        while (auto line = input.read_line(begun.empty() ? "sql> " : "...> ")) {
            *line = without_byte_order_mark(*line);
            std::string_view trimmed_line = without_blanks(*line);
            int status = done;
            if (begun.empty() && trimmed_line.starts_with('.')) {
                if (trimmed_line == ".quit" || trimmed_line == ".exit") return done;
                input.remember(std::string(trimmed_line));
                status = run_dot_command(trimmed_line);
            } else {
                if (line->ends_with('\r')) line->pop_back();
                begun += *line + '\n';
                if (line->find(';') != line->npos || begun.size() == line->size() + 1)
                    status = ask_finished(begun, input);
            }
            flush_output();
            if (status != done && (!input.is_for_person() || status == no_node)) return status;
        }
        if (input.is_for_person()) print_line("");
        return first_statement(begun).has_content ? ask(begun, args_.plan) : done;
    }

    int run_dot_command(std::string_view line) {
        std::string_view dot_command = line.substr(0, line.find_first_of(" \t;"));
        std::string_view rest = without_blanks(line.substr(dot_command.size()));
        if (rest.ends_with(';')) rest = without_blanks(rest.substr(0, rest.size() - 1));
        if (dot_command == ".plan") return ask(rest, true);
        if (dot_command == ".schema" && !rest.empty()) return show_schema(std::string(rest));
        if (dot_command == ".tables" || dot_command == ".schema")
            return each_table(dot_command == ".schema");
        if (dot_command == ".mode" && (rest == "table" || rest == "csv" || rest == "json")) {
            args_.csv = rest == "csv";
            args_.json = rest == "json";
            return done;
        }
        if (dot_command != ".help") {
            return complain({errc::invalid_argument,
                             "no command '" + std::string(line) + "'; .help lists the commands"});
        }
        print_raw(prompt_help);
        return done;
    }

private:
    void print(std::string_view line, bool plan) const {
        if (args_.json) return print_content(line);
        json::value answer = parse_json(line).value();
        const json::array& columns = answer.at("columns").as_array();
        const json::array& rows = answer.at("rows").as_array();
        if (plan) {
            for (const json::value& row : rows) print_line(plain(row.at(0)));
        } else if (args_.csv) {
            print_csv(columns, rows);
        } else {
            print_rows(columns, rows);
        }
        flush_output();
        for (const json::value& note : answer.at("notes").as_array()) {
            std::string text = plain(note);
            if (text.starts_with("no key begins with") && text.find(';') == text.npos)
                text += "; 'weft areas' lists the areas, and --area names one or several";
            print_error("weft: note: " + text);
        }
    }

    void print_csv(const json::array& columns, const json::array& rows) const {
        std::uint64_t formulas = 0;
        auto print_row = [&](const json::array& cells) {
            formulas += static_cast<std::uint64_t>(std::ranges::count_if(cells, is_formula));
            print_content(csv_line(cells, args_.spreadsheet));
        };
        print_row(columns);
        for (const json::value& row : rows) print_row(row.as_array());
        if (formulas == 0 || args_.spreadsheet) return;
        flush_output();
        print_error("weft: note: a spreadsheet would read " + counted(formulas, "text") +
                    " as a formula; --spreadsheet escapes them");
    }

    // Asks the statements that have their ';', and leaves the rest in `text`.
    int ask_finished(std::string& text, const prompt& input) {
        for (;;) {
            statement_found first = first_statement(text);
            if (first.end == text.npos) {
                if (!first.has_content && text.find("/*") == text.npos) text.clear();
                return done;
            }
            std::string query(without_blanks(std::string_view(text).substr(0, first.end)));
            text.erase(0, first.end);
            if (!first.has_content) continue;
            input.remember(query);
            if (int status = ask(query, args_.plan); status != done) {
                text.clear();
                return status;
            }
        }
    }

    int each_table(bool with_schema) {
        auto list = node_.ask("GET", target_of({"tables"}));
        if (!list) return complain(list.error());
        for (const json::value& name : list->at("tables").as_array()) {
            if (!with_schema) {
                print_line(plain(name));
            } else if (int status = show_schema(plain(name)); status != done) {
                return status;
            }
        }
        if (list->at("more") == true) print_error("weft: note: there are more tables");
        return done;
    }

    int show_schema(const std::string& table) {
        auto answer = node_.ask("POST", target_of({"sql"}),
                                "select * from " + in_double_quotes(table) + " limit 0");
        if (!answer) return complain(answer.error());
        const json::array& notes = answer->at("notes").as_array();
        if (!notes.empty() && plain(notes.front()).starts_with("no key begins with"))
            return complain({errc::not_found, plain(notes.front())});
        std::string columns = plain_list(answer->at("columns"));
        print_line(table + " (" + columns + ")");
        auto indexes = node_.ask("GET", target_of({"indexes"}));
        if (!indexes) return done; // an access token for a prefix does not see them
        for (const json::value& one : indexes->at("indexes").as_array()) {
            if ((table + ':').starts_with(plain(one.at("prefix"))))
                print_line("  index of " + plain(one.at("field")));
        }
        return done;
    }

    client& node_;
    sql_command args_;
    json::array parameters_;
};

} // namespace

int run(const sql_command& args) {
    auto parameters = members_from_args(args.values, args.as_string);
    if (!parameters) return complain(parameters.error());
    auto node = client::connect(args.dir, args.area);
    if (!node) return complain(node.error());
    warn_if_state_is_awaited(*node, args.area);
    sql_talk talk(*node, args, std::move(*parameters));
    if (!args.query) return talk.read_statements();
    if (args.watch) return talk.watch();
    return args.query->starts_with('.') ? talk.run_dot_command(*args.query)
                                        : talk.ask(*args.query, args.plan);
}

} // namespace weft
