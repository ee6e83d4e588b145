#pragma once
#include "base/known_names.hpp"
#include "base/result.hpp"
#include "clock/duration_text.hpp"
#include "crdt/value.hpp"
#include "server/config/size_text.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <toml++/toml.h>
#include <vector>

namespace weft {

// Reads the tables of a TOML file into the caller's variables, name by name. Each error names the file and
// the line.
class toml_reader {
public:
    explicit toml_reader(const std::string& file_name) : file_name_(file_name) {}

    // An error that names the file and the line of `there`, and then says `why`.
    [[nodiscard]] error at(const toml::node& there, const std::string& why) const {
        return {errc::invalid_argument,
                file_name_ + ":" + std::to_string(there.source().begin.line) + ": " + why};
    }

    using setters = std::map<std::string_view, std::function<result<void>(const toml::node&)>>;
    result<void> read(const toml::table& from, const std::string& of, const setters& known) const {
        for (const auto& [key, there] : from) {
            auto set = known.find(key.str());
            if (set == known.end()) {
                std::vector<std::string_view> all;
                for (const auto& [name, unused] : known) all.push_back(name);
                return fail(at(there, unknown_name(of, key.str(), all)));
            }
            if (auto done = set->second(there); !done) return done;
        }
        return {};
    }

    [[nodiscard]] auto text(std::string& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            auto content = there.value_exact<std::string>();
            if (!content) return fail(at(there, "expected text in quotes"));
            into = std::move(*content);
            return {};
        };
    }
    [[nodiscard]] auto texts(std::vector<std::string>& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            std::vector<std::string> all;
            const toml::array* list = there.as_array();
            if (list == nullptr) {
                all.emplace_back();
                if (auto done = text(all.back())(there); !done) return done;
            } else {
                for (const toml::node& one : *list) {
                    all.emplace_back();
                    if (auto done = text(all.back())(one); !done) return done;
                }
            }
            into = std::move(all);
            return {};
        };
    }
    template <class Flag> // bool, or an optional one
    [[nodiscard]] auto flag(Flag& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            auto content = there.value_exact<bool>();
            if (!content) return fail(at(there, "expected true or false"));
            into = *content;
            return {};
        };
    }
    template <class Number>
    [[nodiscard]] auto whole(Number& into, std::uint64_t times, std::uint64_t most,
                             std::uint64_t least = 0) const {
        return [this, &into, times, most, least](const toml::node& there) -> result<void> {
            auto content = there.value_exact<std::int64_t>();
            if (!content || *content < 0 || static_cast<std::uint64_t>(*content) < least ||
                static_cast<std::uint64_t>(*content) > most) {
                return fail(at(there, "expected a whole number from " + std::to_string(least) +
                                          " to " + std::to_string(most)));
            }
            into = static_cast<Number>(static_cast<std::uint64_t>(*content) * times);
            return {};
        };
    }
    // A whole number of seconds, or a text such as "1h30m". `into` gets `times` for each second.
    template <class Number>
    [[nodiscard]] auto duration(Number& into, std::uint64_t times, std::uint64_t most,
                                std::uint64_t least = 0) const {
        return [=, this, &into](const toml::node& there) -> result<void> {
            auto written = there.value_exact<std::string>();
            if (!written) return whole(into, times, most, least)(there);
            double units = read_duration_ms(*written).value_or(-1) / 1'000;
            if (units < static_cast<double>(least) || units > static_cast<double>(most)) {
                return fail(at(there, "expected a whole number from " + std::to_string(least) +
                                          " to " + std::to_string(most) +
                                          " (seconds), or a duration such as \"90s\""));
            }
            into = static_cast<Number>(units * static_cast<double>(times));
            return {};
        };
    }
    // A whole number, or a text such as "64MB".
    [[nodiscard]] auto bytes_of(std::uint64_t& into, std::uint64_t least = 0) const {
        return [=, this, &into](const toml::node& there) -> result<void> {
            constexpr std::uint64_t most = 1ULL << 50U;
            auto size = read_size_bytes(there.value_exact<std::string>().value_or(""));
            if (!size || *size < least || *size > most) return whole(into, 1, most, least)(there);
            into = *size;
            return {};
        };
    }
    [[nodiscard]] auto numeral(std::optional<value>& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            if (auto number = there.value_exact<std::int64_t>()) {
                into = value(*number);
            } else if (auto real = there.value_exact<double>()) {
                into = value(*real);
            } else {
                return fail(at(there, "expected a number"));
            }
            return {};
        };
    }

private:
    const std::string& file_name_;
};

// The file's text, of at most a megabyte. not_found, over_limit
[[nodiscard]] result<std::string> read_small_file(const std::string& file_name);
// invalid_argument, with the line, if it is no TOML.
[[nodiscard]] result<toml::table> parse_toml(std::string_view text, const std::string& file_name);

} // namespace weft
