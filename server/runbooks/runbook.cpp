#include "server/runbooks/runbook.hpp"

#include "server/config/toml_reader.hpp"

#include <algorithm>
#include <array>

namespace weft {
namespace {

std::vector<std::string> split(std::string_view text) {
    std::vector<std::string> out;
    while (!text.empty()) {
        std::size_t end = std::min(text.find(' '), text.size());
        if (end > 0) out.emplace_back(text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return out;
}

// For the commands of weft, a negative number is none.
bool is_option_of_weft(std::string_view arg) {
    return arg.starts_with('-') && (arg.size() == 1 || arg[1] == '.' ||
                                    arg.find_first_not_of("0123456789.", 1) != arg.npos);
}

constexpr std::size_t filled_bytes_max = 1U << 20U;

class runbook_reader : public toml_reader {
public:
    runbook_reader(const std::string& file_name, const runbook_variables& values)
        : toml_reader(file_name), values_(values) {}

    // Text, with what was given in the place of ${name}.
    result<void> fill(const toml::node& there, std::string& text) const {
        std::string out;
        std::size_t done = 0;
        for (std::size_t from = text.find("${"); from != std::string::npos;
             from = text.find("${", done)) {
            std::size_t end = text.find('}', from);
            if (end == std::string::npos) return fail(at(there, "'${' without a '}'"));
            std::string name = text.substr(from + 2, end - from - 2);
            auto content = values_.find(name);
            if (content == values_.end())
                return fail(at(there, "the variable '" + name +
                                          "' has no value: give it with --set " + name + "=…"));
            out += text.substr(done, from - done) + content->second;
            done = end + 1;
            if (out.size() > filled_bytes_max)
                return fail(at(there, "with its variables it is longer than " +
                                          std::to_string(filled_bytes_max) + " bytes"));
        }
        text = out + text.substr(done);
        return {};
    }

    [[nodiscard]] auto filled(std::string& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            if (auto done = text(into)(there); !done) return done;
            return fill(there, into);
        };
    }

    // Only the runbook chooses options. A value that looks like one goes behind "--" if that cannot change
    // the meaning of another argument, and is refused otherwise.
    result<void> keep_values_from_options(const toml::node& there, runbook_action::kind what,
                                          const std::vector<std::string>& written,
                                          std::vector<std::string>& filled) const {
        if (what == runbook_action::kind::http || what == runbook_action::kind::call) return {};
        for (std::size_t i = 0; i < written.size() && written[i] != "--"; ++i) {
            const bool is_option = what == runbook_action::kind::weft ? is_option_of_weft(filled[i])
                                                                      : filled[i].starts_with('-');
            if (!is_option || written[i].starts_with('-')) continue;
            const auto here = static_cast<std::ptrdiff_t>(i);
            if (what != runbook_action::kind::weft || i == 0 ||
                std::any_of(written.begin() + here - 1, written.end(), is_option_of_weft))
                return fail(at(
                    there, "the value '" + filled[i] + "' of " + written[i] +
                               " would be read as an option. Give another value. Or write "
                               "\"--\" before it in the step, or join it to its option with '='"));
            filled.insert(filled.begin() + here, "--");
            break;
        }
        return {};
    }

    // weft = "primary transfer oslo", run = ["./dns.sh", "a b"], http = "POST http://…"
    [[nodiscard]] auto action(runbook_action::kind what, runbook_action& into) const {
        return [this, what, &into](const toml::node& there) -> result<void> {
            if (into.what != runbook_action::kind::none)
                return fail(
                    at(there, "a step can have only one action: 'weft', 'http', 'run' or 'call'"));
            into.what = what;
            std::vector<std::string> all;
            if (auto done = texts(all)(there); !done) return done;
            if (all.size() == 1 && !there.is_array()) all = split(all.front());
            const std::vector<std::string> written = all;
            for (std::string& arg : all) {
                if (auto done = fill(there, arg); !done) return done;
            }
            if (auto done = keep_values_from_options(there, what, written, all); !done) return done;
            if (all.empty()) return fail(at(there, "expected a command and its arguments"));
            bool well_formed =
                what != runbook_action::kind::http || (all.size() > 1 && all.size() < 4);
            constexpr std::array methods = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"};
            well_formed =
                well_formed && (what != runbook_action::kind::http ||
                                std::find(methods.begin(), methods.end(), all[0]) != methods.end());
            if (!well_formed)
                return fail(at(there, "expected a method and a URL: \"POST http://…\""));
            into.argv = std::move(all);
            return {};
        };
    }

    [[nodiscard]] auto check(runbook_action& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            const toml::table* table = there.as_table();
            if (table == nullptr) return fail(at(there, "expected a check: { weft = \"health\" }"));
            return read(*table, "check", actions(into));
        };
    }

    result<void> read_step(const toml::node& there, std::vector<runbook_step>& into) const {
        const toml::table* table = there.as_table();
        if (table == nullptr) return fail(at(there, "expected a table: [[step]]"));
        runbook_step step;
        std::uint64_t timeout = 60;
        setters known = actions(step.action);
        known.insert({{"name", filled(step.name)},
                      {"before", check(step.before)},
                      {"after", check(step.after)},
                      {"undo", check(step.undo)},
                      {"repeat", flag(step.repeat)},
                      {"timeout", whole(timeout, 1, 86'400, 1)}});
        if (auto done = read(*table, "part of a step", known); !done) return done;
        if (step.name.empty()) return fail(at(there, "a step needs a name"));
        bool does = step.action.what != runbook_action::kind::none;
        bool counts =
            step.action.what == runbook_action::kind::weft &&
            (step.action.argv.front() == "incr" || step.action.argv.front() == "transfer");
        if (counts && step.after.what == runbook_action::kind::none) {
            return fail(
                at(there, "the next primary may do '" + to_string(step.action) +
                              "' once more: add an 'after' check that shows whether it is done"));
        }
        if (!does && step.before.what == runbook_action::kind::none &&
            step.after.what == runbook_action::kind::none)
            return fail(at(there, "the step '" + step.name + "' neither does nor checks anything"));
        step.timeout = std::chrono::seconds(timeout);
        into.push_back(std::move(step));
        return {};
    }

private:
    [[nodiscard]] setters actions(runbook_action& into) const {
        return {{"weft", action(runbook_action::kind::weft, into)},
                {"http", action(runbook_action::kind::http, into)},
                {"run", action(runbook_action::kind::run, into)},
                {"call", action(runbook_action::kind::call, into)}};
    }

    const runbook_variables& values_;
};

} // namespace

std::string to_string(const runbook_action& what) {
    std::string out = what.what == runbook_action::kind::weft   ? "weft"
                      : what.what == runbook_action::kind::call ? "call"
                                                                : "";
    for (const std::string& arg : what.argv) out += (out.empty() ? "" : " ") + arg;
    return out;
}

result<runbook> parse_runbook(std::string_view text, const std::string& file_name,
                              const runbook_variables& values) {
    auto parsed = parse_toml(text, file_name);
    if (!parsed) return fail(parsed.error());
    runbook_reader reader(file_name, values);
    runbook out;
    auto variables = [&](const toml::node& there) -> result<void> {
        const toml::table* table = there.as_table();
        if (table == nullptr) return fail(reader.at(there, "expected a table: [variables]"));
        for (const auto& [name, what] : *table) {
            if (auto done = reader.text(out.variables[std::string(name.str())])(what); !done)
                return done;
        }
        return {};
    };
    auto steps = [&](const toml::node& there) -> result<void> {
        const toml::array* list = there.as_array();
        if (list == nullptr) return fail(reader.at(there, "write [[step]], with two brackets"));
        for (const toml::node& one : *list) {
            if (auto done = reader.read_step(one, out.steps); !done) return done;
        }
        return {};
    };
    auto done = reader.read(*parsed, "part of a runbook",
                            {{"name", reader.filled(out.name)},
                             {"undo_on_failure", reader.flag(out.undo_on_failure)},
                             {"variables", variables},
                             {"step", steps}});
    if (!done) return fail(done.error());
    for (const auto& [name, content] : values) {
        if (out.variables.contains(name)) continue;
        std::vector<std::string_view> known;
        for (const auto& [one, what] : out.variables) known.push_back(one);
        return fail(errc::invalid_argument,
                    file_name + ": " + unknown_name("variable", name, known));
    }
    if (out.steps.empty()) return fail(errc::invalid_argument, file_name + ": it has no [[step]]");
    if (out.name.empty()) out.name = file_name;
    return out;
}

std::vector<std::string> store_arguments(const store_options& store) {
    std::vector<std::string> out;
    for (const auto& [flag, text] : {std::pair{"--key-file=", store.key_file},
                                     {"--s3-endpoint=", store.endpoint},
                                     {"--s3-region=", store.region},
                                     {"--s3-credentials=", store.credentials_file},
                                     {"--s3-ca=", store.ca_file}}) {
        if (!text.empty()) out.push_back(flag + text);
    }
    if (store.path_style) out.emplace_back("--s3-path-style");
    if (store.plain) out.emplace_back("--plain-store");
    return out;
}

void add_store_arguments(runbook& book, const std::string& url, const store_options& store) {
    constexpr std::array commands = {"backup", "backups", "restore", "revert"};
    auto flag_of = [](const std::string& arg) {
        std::string flag = arg.substr(0, arg.find('='));
        return flag == "--key" ? "--key-file" : flag;
    };
    for (runbook_step& step : book.steps) {
        for (runbook_action* one : {&step.before, &step.action, &step.after, &step.undo}) {
            if (one->what != runbook_action::kind::weft ||
                std::ranges::count(one->argv, url) == 0 ||
                std::count(commands.begin(), commands.end(), one->argv.front()) == 0)
                continue;
            for (const std::string& arg : store_arguments(store)) {
                if (std::ranges::count(one->argv, flag_of(arg), flag_of) == 0)
                    one->argv.insert(std::ranges::find(one->argv, "--"), arg);
            }
        }
    }
}

void add_key_argument(runbook& book, const std::string& key_file) {
    auto is_key = [](const std::string& arg) { return arg.starts_with("--dir-key"); };
    for (runbook_step& step : book.steps) {
        for (runbook_action* one : {&step.before, &step.action, &step.after, &step.undo}) {
            if (one->what != runbook_action::kind::weft || std::ranges::any_of(one->argv, is_key))
                continue;
            if (one->argv.front() == "restore" || one->argv.front() == "repair")
                one->argv.insert(std::ranges::find(one->argv, "--"), {"--dir-key", key_file});
        }
    }
}

result<std::string> read_runbook(const std::string& name_or_file) {
    if (std::string_view shipped = shipped_runbook(name_or_file); !shipped.empty())
        return std::string(shipped);
    auto text = read_small_file(name_or_file);
    if (text) return text;
    std::string all;
    for (std::string_view name : shipped_runbooks())
        all += (all.empty() ? "" : ", ") + std::string(name);
    return fail(errc::not_found, text.error().detail + ", and weft comes with " + all);
}

} // namespace weft
