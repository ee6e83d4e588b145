#include "node/commands.hpp"

#include "base/limits.hpp"
#include "base/path_text.hpp"
#include "base/sha256.hpp"
#include "base/shell_word.hpp"
#include "base/system/files.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "clock/time_text.hpp"
#include "crdt/sequence/object_name.hpp"
#include "json/values.hpp"
#include "node/client.hpp"
#include "node/terminal.hpp"
#include "recovery/archive/restore.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/options.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

namespace weft {
namespace json = boost::json;

int complain(const error& why) {
    print_error("weft: " + to_string(why));
    return why.code == errc::unreachable ? no_node : data_problem;
}

namespace {

// The file's content, or standard input's for "-". over_limit if it is longer than a value may be.
result<std::string> content_of_file(const std::string& name) {
    auto file = name == "-" ? open_standard_stream(standard_input, name) : open_to_read(name);
    if (!file) return fail(errc::not_found, path_text(name) + ": " + reason_of(file.error(), name));
    auto read = read_up_to(*file, limits::value_bytes_max + 2); // and a newline
    if (!read)
        return fail(errc::io_failed, name + " cannot be read: " + reason_of(read.error(), name));
    if (read->size() <= limits::value_bytes_max + 1) return read;
    return fail(errc::over_limit, name + " holds more than a value may have: " +
                                      std::to_string(limits::value_bytes_max) +
                                      " bytes; a text may have more, see 'weft edit --help'");
}

// A JSON scalar, or else text. An integer that is too large stays a number, so that the node refuses it.
result<json::value> scalar_from_text(const std::string& text) {
    auto parsed = parse_json(text);
    if (!parsed || !(scalar_of(*parsed) || verbatim_text(*parsed))) return json::string(text);
    const std::size_t power = text.find_first_of("eE");
    if (parsed->is_double() && power != std::string::npos &&
        text.find_first_of(".+-", 1) == std::string::npos) {
        return fail(errc::invalid_argument,
                    text + " can be a code or a number: add --string for the text, or write " +
                        std::string(text).insert(power + 1, "+") + " for the number");
    }
    return parsed;
}

// Whether a read of these fields gives a text. If it fails, the write will say why.
bool reads_as_text(const write_options& at, const std::vector<std::string>& fields) {
    auto node = connect_to_write(at);
    if (!node) return false;
    auto there =
        node->ask("GET", target_of({"objects", at.key}, {{"field", field_parameter(fields)}}));
    if (!there) return false;
    const json::value& content = there->at("value");
    return string_in(content) || (there->at("type") == "mv_register" &&
                                  verbatim_text(content).value_or("").starts_with("[\""));
}

} // namespace

result<void> check_directory(const std::string& dir) {
    if (dir.find("://") == dir.npos) return {};
    return fail(errc::invalid_argument,
                "--dir " + word_for_shell(dir) + " is a URL; expected a directory");
}

std::string field_parameter(const std::vector<std::string>& fields) {
    json::array out;
    for (const std::string& name : fields) out.push_back(json::string(name));
    return out.empty() ? std::string() : to_text(out);
}

result<json::value> value_from_args(const std::optional<std::string>& argument,
                                    const write_options& how,
                                    const std::vector<std::string>* place) {
    std::string text = argument.value_or("");
    if (!argument) {
        auto content = content_of_file(how.file);
        if (!content) return fail(content.error());
        if (!is_utf8(*content))
            return json::object{{"bytes", json::string(to_hex(as_bytes(*content)))}};
        text = std::move(*content);
        if (text.ends_with('\n')) text.pop_back();
        if (text.ends_with('\r')) text.pop_back();
    }
    if (how.as_string) return json::string(text);
    if (!how.as_json) {
        if (value::of_json(text)) // an array or object
            print_error("weft: kept as text; --json keeps it as an array or object");
        auto scalar = scalar_from_text(text);
        if (!scalar || place == nullptr || !scalar->is_number() || to_text(*scalar) == text ||
            !reads_as_text(how, *place))
            return scalar;
        return fail(errc::invalid_argument,
                    "'" + how.key + "' holds a text there, and " + text +
                        " would replace it with the number " + to_text(*scalar) +
                        ": add --string for the text, or --json for the number");
    }
    if (!value::of_json(text)) { // a scalar, or wrong
        auto parsed = parse_json(text);
        if (!parsed) return fail(parsed.error().code, "'" + text + "' is " + parsed.error().detail);
    }
    return verbatim_part(text);
}

result<json::array> members_from_args(const std::vector<std::string>& texts, bool as_string) {
    json::array out;
    for (const std::string& text : texts) {
        auto one = as_string ? result<json::value>(json::string(text)) : scalar_from_text(text);
        if (!one) return fail(one.error());
        out.push_back(std::move(*one));
    }
    return out;
}

std::string plain(const json::value& content) {
    bool text = content.is_string() && !verbatim_text(content);
    return text ? std::string(content.as_string()) : to_text(content);
}

std::string readable(const json::value& content) {
    constexpr std::int64_t year_10000_ms = 253'402'300'800'000;
    std::string out = plain(content);
    static const bool is_for_person = is_terminal(standard_output);
    if (!is_for_person) return out;
    auto held = out.starts_with(R"({"time":)") ? value_of(content) : result<value>();
    std::int64_t ms = held ? held->as_time_ms().value_or(INT64_MAX) : INT64_MAX;
    return ms < -year_10000_ms / 5 || ms >= year_10000_ms ? out : exact_time_text(ms);
}

std::string plain_or_dash(const json::value& content) {
    return content.is_null() ? "-" : plain(content);
}

std::string plain_list(const json::value& array, const char* separator) {
    std::string out;
    for (const json::value& one : array.as_array())
        out += (out.empty() ? "" : separator) + plain(one);
    return out;
}

namespace {

// An element's internal name says nothing to people, but two elements must look different.
std::string element_label(std::string_view name) {
    constexpr std::size_t digits = 4;
    return "element#" + sha256_hex(name).substr(0, digits);
}

} // namespace

std::string conflict_place(const json::object& conflict) {
    std::string out = plain(conflict.at("key"));
    if (const json::value* fields = conflict.if_contains("field")) {
        for (const json::value& field : fields->as_array()) {
            const std::string name = plain(field);
            out += "/" + (field.is_string() && is_object_name(field.get_string())
                              ? element_label(field.get_string())
                              : name);
        }
    }
    return out;
}

result<void> write_file(const std::string& path, const std::string& text) {
    errno = 0;
    std::ofstream file(native_path(path), std::ios::binary);
    file << text;
    if (file.flush()) return {};
    std::string why = std::strerror(errno == 0 ? EIO : errno);
    return fail(errc::io_failed, path_text(path) + ": " + why);
}

void warn_of_exposed(const store_options& store) {
    warn_of_exposed(store.key_file);
    warn_of_exposed(store.credentials_file);
}

std::string dir_key_words(const encryption_key& key) {
    if (!key.given()) return {};
    std::error_code unknown; // a pipe cannot be read again
    return " --dir-key " + (std::filesystem::is_regular_file(native_path(key.file()), unknown)
                                ? word_for_shell(key.file())
                                : "FILE");
}

result<json::value> ask_at_once(const std::string& dir, std::string_view what,
                                const std::string& area) {
    auto node = client::connect(dir, area);
    if (!node) return fail(node.error());
    node->answers_within(std::chrono::seconds(10));
    return node->ask("GET", target_of({what}));
}

result<void> each_area(client& node, std::string_view prefix,
                       const std::function<void(const json::object&)>& take) {
    for (std::string after;;) {
        auto page = node.ask("GET", target_of({"areas"}, {{"prefix", prefix}, {"after", after}}));
        if (!page) return fail(page.error());
        for (const json::value& one : page->at("areas").as_array()) take(one.as_object());
        if (page->at("next").is_null()) return {};
        after = page->at("next").as_string();
    }
}

result<void> check_state_is_here(client& node, const std::string& area) {
    if (!area.empty()) return {};
    auto status = node.ask("GET", target_of({"status"}));
    if (!status || status->at("awaits_state") != true) return {};
    if (status->as_object()["awaits_restore"] == true)
        return fail(errc::not_here_yet, why_restore_is_awaited(plain(status->at("name"))));
    return fail(errc::not_here_yet, "objects may be missing: " + why_awaited({}));
}

bool note_missing_area(client& node, const std::string& area) {
    if (area.empty() || area.find('*') != area.npos) return false;
    node.use_area("");
    auto first = node.ask("GET", target_of({"areas"}, {{"prefix", area}, {"limit", "1"}}));
    bool is_missing = first && (first->at("areas").as_array().empty() ||
                                plain(first->at("areas").at(0).at("name")) != area);
    // A partial member refuses an area that it does not hold, and says so itself.
    is_missing = is_missing && node.ask("GET", target_of({"areas", area}));
    if (is_missing)
        print_error("weft: note: there is no area '" + area + "'; 'weft areas' lists them");
    node.use_area(area);
    return is_missing;
}

void warn_if_state_is_awaited(client& node, const std::string& area) {
    note_missing_area(node, area);
    if (auto here = check_state_is_here(node, area); !here)
        print_error("weft: warning: " + here.error().detail);
}

std::string area_option(const std::string& area) {
    return area.empty() ? "" : " --area " + word_for_shell(area);
}

std::string ms_parameter(double seconds) { return std::to_string(std::llround(seconds * 1000)); }

result<client> connect_to_write(const write_options& to) {
    // The node answers by itself once the time is over, unless it hangs.
    constexpr std::chrono::milliseconds grace(2'000);
    std::chrono::milliseconds timeout(std::llround(to.timeout_s * 1000));
    auto node = client::connect(to.dir, timeout);
    if (!node) return node;
    node->answers_within(timeout + grace);
    node->use_area(to.area);
    return node;
}

json::object operation_on(const std::string& key, const write_options& to, std::string_view op,
                          json::object operation) {
    json::array fields(to.fields.begin(), to.fields.end());
    if (const json::value* last = operation.if_contains("field")) fields.push_back(*last);
    if (!fields.empty()) operation["field"] = std::move(fields);
    operation["op"] = op;
    operation["key"] = key;
    if (!to.type.empty()) operation["type"] = to.type;
    if (to.in_document) operation.emplace("document", true);
    if (to.expire_ms != 0) operation["expire_ms"] = to.expire_ms;
    return operation;
}

result<json::value> commit_operations(client& node, const write_options& to,
                                      json::array operations) {
    std::string body = to_text(std::move(operations));
    if (!is_utf8(body)) {
        return fail(
            errc::invalid_argument,
            "a key, field or value that was given is not UTF-8: set the terminal to UTF-8, or "
            "convert the text with iconv");
    }
    std::string timeout_ms = ms_parameter(to.timeout_s);
    return node.ask("POST", target_of({"ops"}, {{"ack", to.ack}, {"timeout_ms", timeout_ms}}),
                    body);
}

result<json::value> commit_operation(const write_options& to, std::string_view op,
                                     json::object operation) {
    auto node = connect_to_write(to);
    if (!node) return fail(node.error());
    auto answer =
        commit_operations(*node, to, {operation_on(to.key, to, op, std::move(operation))});
    if (!answer) return fail(answer.error());
    return answer->at("results").at(0);
}

int run_operation(const write_options& to, std::string_view op, json::object operation) {
    if (!to.key_field.empty()) operation["key_field"] = to.key_field;
    auto outcome = commit_operation(to, op, std::move(operation));
    return outcome ? done : complain(outcome.error());
}

int follow(client& node, std::string_view target) { return follow(node, target, print_content); }

int follow(client& node, std::string_view target,
           const std::function<void(std::string_view line)>& print) {
    // The connection stays open if the node hangs or the network fails, so the node is asked for signs of
    // life. Silence counts after the first one.
    constexpr std::chrono::seconds silence_max{20};
    std::optional<answer_deadline> patience;
    bool dropped = false;
    auto on_line = [&](std::string_view line) {
        if (patience) patience->heard();
        if (line == R"({"alive":true})") {
            if (!patience) patience.emplace(node, silence_max);
            return true;
        }
        dropped = line.starts_with(R"({"error":)");
        if (dropped) {
            print_error(line);
        } else {
            print(line);
            flush_output();
        }
        return !dropped;
    };
    std::string asked(target);
    asked += asked.find('?') == asked.npos ? "?alive=5" : "&alive=5";
    auto ended = node.stream(asked, on_line);
    if (dropped) return data_problem;
    if (ended) return complain({errc::unreachable, "the node stopped"});
    return complain(patience ? patience->explain(ended.error()) : ended.error());
}

} // namespace weft
