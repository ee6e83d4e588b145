#include "find/sqlite/functions.hpp"

#include "base/whole_characters.hpp"
#include "find/folding.hpp"
#include "find/sqlite/query_bounds.hpp"
#include "find/yjs_fields.hpp"
#include "json/text.hpp"
#include "json/values.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <map>
#include <sqlite3.h>
#include <string>

namespace weft {
namespace {

// With a zero behind it.
const char* ended_text(sqlite3_value* of) {
    const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(of));
    return text == nullptr ? "" : text;
}

std::string_view argument_text(sqlite3_value* of) {
    const char* text = ended_text(of); // first, because it may change the size
    return {text, static_cast<std::size_t>(sqlite3_value_bytes(of))};
}

// ---- capitals

enum class letter_case : std::uint8_t { upper, lower, folded };

char32_t in_case(char32_t letter, letter_case wanted) {
    if (letter == U'ß') return letter; // Unicode gives it no single capital, but utf8proc does
    auto out = static_cast<utf8proc_int32_t>(letter);
    if (wanted != letter_case::lower) out = utf8proc_toupper(out);
    if (wanted != letter_case::upper) out = utf8proc_tolower(out);
    return static_cast<char32_t>(out);
}

// SQLite itself folds A to Z. Bytes that are not UTF-8 stay.
std::string in_case(std::string_view text, letter_case wanted) {
    std::string out;
    while (!text.empty()) {
        char c = text[0];
        const auto [code, size] = first_character(text);
        if (size > 1) {
            append_utf8(out, in_case(code, wanted));
        } else if (wanted == letter_case::upper) {
            out += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
        } else {
            out += wanted == letter_case::lower && c >= 'A' && c <= 'Z'
                       ? static_cast<char>(c - 'A' + 'a')
                       : c;
        }
        text.remove_prefix(std::max<std::size_t>(size, 1));
    }
    return out;
}

template <letter_case Wanted>
void change_case(sqlite3_context* context, int /*count*/, sqlite3_value** arguments) {
    if (sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
    std::string out = in_case(argument_text(arguments[0]), Wanted);
    sqlite3_result_text64(context, out.data(), out.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

bool is_ascii(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

// The Turkish I with a dot and i without one, the long s, and the sign for kelvin.
bool may_fold_to_ascii(std::string_view text) {
    constexpr std::array<std::string_view, 4> letters{"\u0130", "\u0131", "\u017F", "\u212A"};
    return !is_ascii(text) && std::ranges::any_of(letters, [&](std::string_view one) {
        return text.find(one) != std::string_view::npos;
    });
}

// ---- functions that can take long

// Fails the call unless it may take so many steps.
bool may_take(sqlite3_context* context, const std::string& name, std::int64_t steps) {
    constexpr std::int64_t steps_max = 200'000'000;
    if (steps > steps_max) {
        std::string why = name + "() of two such long texts would take too long";
        sqlite3_result_error(context, why.c_str(), -1);
        return false;
    }
    if (steps <= steps_max / 10'000 || query_bounds::running_may_go_on()) return true;
    sqlite3_result_error_code(context, SQLITE_INTERRUPT);
    return false;
}

// SQLite cannot interrupt a function. So a guard replaces each of these functions, and checks the arguments
// first. It then calls SQLite's own function in a second database, which has no guards.
class guarded_function {
public:
    explicit guarded_function(std::string_view name) : name_(name) {}
    guarded_function(const guarded_function&) = delete;
    guarded_function& operator=(const guarded_function&) = delete;
    ~guarded_function() {
        for (const auto& [count, call] : calls_) sqlite3_finalize(call);
    }

    void call(sqlite3_context* context, std::span<sqlite3_value*> arguments) {
        bool prints = name_ == "printf" || name_ == "format";
        std::int64_t steps =
            prints ? widths_in(arguments) : length_of(arguments[0]) * length_of(arguments[1]);
        if (prints && std::cmp_greater(steps, limits::sql_value_bytes_max)) {
            std::string why = name_ + "() with these widths would make a text of more than " +
                              std::to_string(limits::sql_value_bytes_max >> 20U) + " MiB";
            sqlite3_result_error(context, why.c_str(), -1);
            return sqlite3_result_error_code(context, SQLITE_TOOBIG);
        }
        if (!may_take(context, name_, steps)) return;
        auto is_text = [](sqlite3_value* one) { return sqlite3_value_type(one) == SQLITE_TEXT; };
        bool is_like = name_ == "like" && std::ranges::all_of(arguments, is_text);
        bool folds = is_like && (!is_ascii(argument_text(arguments[0])) ||
                                 may_fold_to_ascii(argument_text(arguments[1])));
        if (is_like && !folds && arguments.size() == 2 && // the common case, without the detour
            length_of(arguments[0]) <= limits::sql_pattern_bytes_max) {
            int differs = sqlite3_strlike(ended_text(arguments[0]), ended_text(arguments[1]), 0);
            return sqlite3_result_int(context, differs == 0 ? 1 : 0);
        }
        call_own(context, arguments, folds);
    }

private:
    static std::int64_t length_of(sqlite3_value* argument) {
        int type = sqlite3_value_type(argument);
        return type == SQLITE_TEXT || type == SQLITE_BLOB ? sqlite3_value_bytes(argument) : 0;
    }

    // The sum of the widths and precisions of a format, but for the precisions that cut texts.
    static std::int64_t widths_in(std::span<sqlite3_value*> arguments) {
        if (arguments.empty()) return 0;
        std::string_view format = argument_text(arguments[0]);
        std::size_t next = 1; // argument
        std::int64_t sum = 0;
        for (std::size_t at = format.find('%'); at < format.size(); at = format.find('%', at + 1)) {
            std::array<std::int64_t, 2> sizes{}; // width and precision
            std::size_t which = 0;
            constexpr std::string_view inside = "-+ #!,0123456789*.l";
            for (++at; at < format.size() && inside.find(format[at]) != inside.npos; ++at) {
                char c = format[at];
                std::int64_t& size = sizes.at(which);
                if (c == '.') which = 1;
                if (c >= '0' && c <= '9')
                    size = std::min<std::int64_t>(size * 10 + (c - '0'), INT32_MAX);
                if (c == '*' && next < arguments.size())
                    size = std::abs(std::int64_t{sqlite3_value_int(arguments[next++])});
            }
            char conversion = at < format.size() ? format[at] : '%';
            next += conversion == '%' || conversion == 'n' ? 0 : 1;
            bool cuts = std::string_view("szqQw").find(conversion) != inside.npos;
            sum += sizes[0] + (cuts ? 0 : sizes[1]);
        }
        return sum;
    }

    void call_own(sqlite3_context* context, std::span<sqlite3_value*> arguments, bool folds) {
        if (!database_) database_ = open_plain_database();
        sqlite3_stmt*& code = calls_[arguments.size()];
        if (code == nullptr && database_) {
            std::string text = "select " + name_ + "(";
            for (std::size_t at = 0; at < arguments.size(); ++at) text += at == 0 ? "?" : ",?";
            sqlite3_prepare_v2(database_.get(), (text + ")").c_str(), -1, &code, nullptr);
        }
        if (code == nullptr) return sqlite3_result_error_nomem(context);
        int status = SQLITE_OK;
        for (int at = 0; std::cmp_less(at, arguments.size()) && status == SQLITE_OK; ++at) {
            sqlite3_value* one = arguments[static_cast<std::size_t>(at)];
            std::string folded = folds ? in_case(argument_text(one), letter_case::folded) : "";
            status = folds ? sqlite3_bind_text64(code, at + 1, folded.data(), folded.size(),
                                                 SQLITE_TRANSIENT, SQLITE_UTF8)
                           : sqlite3_bind_value(code, at + 1, one);
        }
        if (status == SQLITE_OK && sqlite3_step(code) == SQLITE_ROW) {
            sqlite3_result_value(context, sqlite3_column_value(code, 0));
        } else {
            sqlite3_result_error(context, sqlite3_errmsg(database_.get()), -1);
            if (sqlite3_errcode(database_.get()) == SQLITE_TOOBIG)
                sqlite3_result_error_toobig(context);
        }
        sqlite3_reset(code);
        sqlite3_clear_bindings(code);
    }

    std::string name_;
    database_pointer database_;
    std::map<std::size_t, sqlite3_stmt*> calls_; // by the number of arguments
};

void call_guarded(sqlite3_context* context, int count, sqlite3_value** arguments) {
    static_cast<guarded_function*>(sqlite3_user_data(context))
        ->call(context, {arguments, static_cast<std::size_t>(count)});
}

// ---- text without case and accents

int compare_folded_texts(void* /*own*/, int a_size, const void* a, int b_size,
                         const void* b) noexcept {
    return compare_for_order({static_cast<const char*>(a), static_cast<std::size_t>(a_size)},
                             {static_cast<const char*>(b), static_cast<std::size_t>(b_size)});
}

// search(TYPED, TEXT, ...). SQLite keeps the words for as long as TYPED stays the same.
void search_texts(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (count < 2)
        return sqlite3_result_error(
            context, "search() takes the typed text, and then one or more columns", -1);
    const std::string_view typed = argument_text(arguments[0]);
    if (typed.size() > limits::sql_pattern_bytes_max)
        return sqlite3_result_error(context, "the text to search() for is too long", -1);
    std::string folded;
    std::int64_t size = 0;
    for (sqlite3_value* one : std::span(arguments + 1, arguments + count)) {
        size += std::ssize(argument_text(one)) + 1;
        if (!may_take(context, "search", size * (std::ssize(typed) + 4))) return;
        append_searchable(folded, argument_text(one));
    }
    if (const auto* known = static_cast<const search_words*>(sqlite3_get_auxdata(context, 0)))
        return sqlite3_result_int(context, known->are_in(folded) ? 1 : 0);
    auto words = std::make_unique<search_words>(typed);
    sqlite3_result_int(context, words->are_in(folded) ? 1 : 0);
    sqlite3_set_auxdata(context, 0, words.release(),
                        [](void* own) { delete static_cast<search_words*>(own); });
}

result<sort_key> sort_key_named(std::string_view name) {
    const std::span<const sort_key> own = query_bounds::running_sort_keys();
    const auto found = std::ranges::find(own, name, &sort_key::name);
    return found != own.end() && found->of ? *found : sort_key::of_locale(name);
}

// sort_key(TEXT, NAME). Values that are no texts stay as they are.
void make_sort_key(sqlite3_context* context, int /*count*/, sqlite3_value** arguments) {
    // The key of a locale is many times as long as its text.
    constexpr std::size_t text_bytes_max = 64U << 10U;
    std::unique_ptr<sort_key> made;
    const auto* order = static_cast<const sort_key*>(sqlite3_get_auxdata(context, 1));
    if (order == nullptr) {
        auto found = sort_key_named(argument_text(arguments[1]));
        if (!found) return sqlite3_result_error(context, found.error().detail.c_str(), -1);
        made = std::make_unique<sort_key>(std::move(*found));
        order = made.get();
    }
    if (sqlite3_value_type(arguments[0]) != SQLITE_TEXT) {
        sqlite3_result_value(context, arguments[0]);
    } else if (const std::string_view text = argument_text(arguments[0]);
               text.size() > text_bytes_max) {
        sqlite3_result_error(
            context, "sort_key() takes texts of up to 64 KiB; give it substr(TEXT, 1, 1000)", -1);
    } else {
        try {
            const std::string key = order->of(text);
            sqlite3_result_blob64(context, key.data(), key.size(), SQLITE_TRANSIENT);
        } catch (const std::exception& why) {
            const std::string said = "the sort key '" + order->name + "' failed: " + why.what();
            sqlite3_result_error(context, said.c_str(), -1);
        }
    }
    if (made)
        sqlite3_set_auxdata(context, 1, made.release(),
                            [](void* own) { delete static_cast<sort_key*>(own); });
}

// ---- documents of editors

// The updates in the column `json` of a row.
std::vector<bytes> yjs_updates_in(std::string_view row) {
    std::map<std::string, bytes> by_name;
    auto fields = parse_json(row);
    if (!fields || !fields->is_object()) return {};
    for (const auto& [field, content] : fields->get_object()) {
        std::string_view name = yjs_update_name(field);
        if (name.empty()) continue;
        bytes& update = by_name[std::string(name)];
        const value held = value_of(content).value_or(value());
        std::ranges::copy(yjs_bytes_in(held), std::back_inserter(update));
    }
    std::vector<bytes> out;
    out.reserve(by_name.size());
    for (auto& [name, update] : by_name) out.push_back(std::move(update));
    return out;
}

// NULL for a row that is no such document, or that has no such content.
template <yjs_form Form>
void read_yjs_row(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (!query_bounds::running_may_go_on())
        return sqlite3_result_error_code(context, SQLITE_INTERRUPT);
    std::vector<bytes> updates = yjs_updates_in(argument_text(arguments[0]));
    if (updates.empty()) return;
    const auto root = count > 1 ? std::optional(argument_text(arguments[1])) : std::nullopt;
    auto out = yjs_content(updates, Form, root, yjs_hidden_edits::refuse);
    if (!out && out.error().code == errc::outdated) {
        query_bounds::running_has_hidden_edits();
        out = yjs_content(updates, Form, root, yjs_hidden_edits::skip);
    }
    if (out) {
        sqlite3_result_text64(context, out->data(), out->size(), SQLITE_TRANSIENT, SQLITE_UTF8);
    } else if (out.error().code == errc::over_limit || out.error().code == errc::over_budget) {
        sqlite3_result_error(context, out.error().detail.c_str(), -1);
    }
}

// No exception may pass through SQLite.
template <auto Function>
void call_safely(sqlite3_context* context, int count, sqlite3_value** arguments) noexcept try {
    Function(context, count, arguments);
} catch (const std::exception&) {
    sqlite3_result_error_nomem(context);
}

} // namespace

bool replace_functions(sqlite3* database) {
    constexpr int how = SQLITE_UTF8 | SQLITE_DETERMINISTIC;
    constexpr auto guarded = std::to_array<std::pair<const char*, int>>({{"instr", 2},
                                                                         {"replace", 3},
                                                                         {"trim", 2},
                                                                         {"ltrim", 2},
                                                                         {"rtrim", 2},
                                                                         {"json_patch", 2},
                                                                         {"like", 2},
                                                                         {"like", 3},
                                                                         {"glob", 2},
                                                                         {"printf", -1},
                                                                         {"format", -1}});
    auto guard = [&](const auto& one) {
        return sqlite3_create_function_v2(
                   database, one.first, one.second, how, new guarded_function(one.first),
                   call_safely<call_guarded>, nullptr, nullptr,
                   [](void* own) { delete static_cast<guarded_function*>(own); }) == SQLITE_OK;
    };
    auto replace = [&](const char* name, auto* function, int arguments = 1) {
        return sqlite3_create_function(database, name, arguments, how, nullptr, function, nullptr,
                                       nullptr) == SQLITE_OK;
    };
    auto add_readers = [&](int arguments) {
        return replace("yjs_text", call_safely<read_yjs_row<yjs_form::text>>, arguments) &&
               replace("yjs_json", call_safely<read_yjs_row<yjs_form::json>>, arguments) &&
               replace("yjs_delta", call_safely<read_yjs_row<yjs_form::delta>>, arguments);
    };
    return std::ranges::all_of(guarded, guard) && add_readers(1) && add_readers(2) &&
           replace("search", call_safely<search_texts>, -1) &&
           replace("sort_key", call_safely<make_sort_key>, 2) &&
           sqlite3_create_collation(database, "folded", SQLITE_UTF8, nullptr,
                                    compare_folded_texts) == SQLITE_OK &&
           replace("upper", call_safely<change_case<letter_case::upper>>) &&
           replace("lower", call_safely<change_case<letter_case::lower>>);
}

} // namespace weft
