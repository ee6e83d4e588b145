#include "server/config/config_file.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "recovery/opening.hpp"
#include "replica/types/area_status.hpp"
#include "resolve/rule_codec.hpp"
#include "server/config/line_words.hpp"
#include "server/config/toml_reader.hpp"
#include "server/http/origin.hpp"
#include "server/http/request.hpp"
#include "server/http/rule_json.hpp"
#include "transport/registry.hpp"

#include <set>
#include <sstream>

namespace weft {
namespace {

constexpr std::uint64_t seconds_max = 100'000'000;
constexpr std::uint64_t days_max = 36'500;

class config_reader : public toml_reader {
public:
    using toml_reader::toml_reader;

    bool names_functions = false;        // as in parse_rules_file
    std::span<const strategy> resolvers; // that this process has

    result<resolver> read_resolver(std::string_view text) const {
        auto parsed = parse_with_customs(text, resolvers);
        if (!parsed || names_functions) return parsed;
        const auto lacked = std::ranges::find_if(parsed->chain(), &strategy::is_missing);
        if (lacked == parsed->chain().end()) return parsed;
        return fail(errc::invalid_argument, "this process has no resolver '" + lacked->name +
                                                "'. A program gives it when it opens the replica; "
                                                "for a node, store the rule with 'weft rules set'");
    }

    setters add_store_options(store_options& into) const {
        return {
            {"key_file", text(into.key_file)}, {"endpoint", text(into.endpoint)},
            {"region", text(into.region)},     {"credentials_file", text(into.credentials_file)},
            {"ca_file", text(into.ca_file)},   {"path_style", flag(into.path_style)},
            {"plain", flag(into.plain)}};
    }
    result<void> read_table(const toml::node& there, const std::string& of,
                            const setters& known) const {
        const toml::table* table = there.as_table();
        if (table == nullptr) {
            std::size_t name = of.find('[');
            return fail(at(there, "expected a table" + (name == of.npos
                                                            ? std::string(", in [brackets]")
                                                            : ": write " + of.substr(name) +
                                                                  " on a line of its own, and its "
                                                                  "options below")));
        }
        return read(*table, of, known);
    }

    result<rule> read_rule(const toml::table& from) const {
        rule out;
        std::string check;
        setters known{
            {"key", text(out.key)},
            {"field", text(out.field)},
            {"type",
             [&](const toml::node& there) -> result<void> {
                 auto name = there.value_exact<std::string>();
                 auto type = name ? parse_type(*name) : std::nullopt;
                 if (!type) {
                     return fail(
                         at(there,
                            "expected register, mv_register, counter or grow_counter, in quotes"));
                 }
                 out.type = type->kind;
                 return {};
             }},
            {"resolve",
             [&](const toml::node& there) -> result<void> {
                 auto how = there.value_exact<std::string>();
                 if (!how) return fail(at(there, "expected strategies in quotes"));
                 auto parsed = read_resolver(*how);
                 if (!parsed) return fail(at(there, parsed.error().detail));
                 out.how = std::move(*parsed);
                 return {};
             }},
            {"keeps_removes", flag(out.keeps_removes)},
            {"min", numeral(out.min)},
            {"max", numeral(out.max)}};
        if (names_functions) known["check"] = text(check);
        if (auto read_all = read(from, "part of a rule", known); !read_all)
            return fail(read_all.error());
        if (!check.empty()) out.check = rule_functions().check_named(check);
        if (auto alone = rules::make({out}); !alone)
            return fail(at(from, alone.error().detail)); // with its line
        return out;
    }

    // The table [archive].
    auto archive(archive_options& into) const {
        return [this, &into](const toml::node& there) {
            setters known = add_store_options(into.store);
            known["url"] = text(into.url);
            known["interval_s"] = duration(into.interval_ms, 1'000, seconds_max, 1);
            return read_table(there, "option of [archive]", known);
        };
    }
    // The table [backup].
    auto backups(backup_schedule& into) const {
        return [this, &into](const toml::node& there) {
            into.every_ms = 86'400'000;
            setters known = add_store_options(into.store);
            known["url"] = text(into.url);
            known["every_s"] = duration(into.every_ms, 1'000, seconds_max, 1);
            known["full_every_days"] = whole(into.full_every_ms, 86'400'000, days_max);
            known["keep_days"] = whole(into.keep_days, 1, days_max);
            known["keep_full"] = [this, &into](const toml::node& count) {
                return whole(into.keep_full.emplace(), 1, 1'000'000, 1)(count);
            };
            known["verify_every_days"] = whole(into.verify_every_ms, 86'400'000, days_max);
            return read_table(there, "option of [backup]", known);
        };
    }

    [[nodiscard]] auto areas(std::vector<std::string>& into, bool may_be_all) const {
        return [this, &into, may_be_all](const toml::node& there) -> result<void> {
            if (auto read = texts(into)(there); !read) return read;
            for (const std::string& name : into) {
                if (name.empty() || (may_be_all && name == "*")) continue;
                if (auto good = check_area_name(name); !good)
                    return fail(at(there, good.error().detail));
            }
            return {};
        };
    }
    [[nodiscard]] auto key_file(encryption_key& into) const {
        return [this, &into](const toml::node& there) {
            std::string file;
            result<void> read = text(file)(there);
            into = std::move(file);
            return read;
        };
    }
    [[nodiscard]] auto rate(std::uint64_t& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            auto number = there.value_exact<std::int64_t>();
            auto read = read_rate_bytes_per_s(
                number ? std::to_string(*number) : there.value_exact<std::string>().value_or(""));
            if (!read) return fail(at(there, "expected " + std::string(expected_rate)));
            into = *read;
            return {};
        };
    }
    template <class Choice>
    [[nodiscard]] auto one_of(const std::map<std::string, Choice>& words, Choice& into) const {
        return [this, words, &into](const toml::node& there) -> result<void> {
            std::string known;
            for (const auto& [word, choice] : words)
                known.append(known.empty() ? "\"" : " or \"").append(word) += '"';
            auto found = words.find(there.value_exact<std::string>().value_or(""));
            if (found == words.end()) return fail(at(there, "expected " + known));
            into = found->second;
            return {};
        };
    }
    // The table [primary]. `stays` is the default of its `stay_in_region`.
    auto primary(std::optional<primary_settings>& into, bool stays) const {
        return [this, &into, stays](const toml::node& there) {
            primary_settings& how = into.emplace();
            how.stays_in_region = stays;
            auto seconds = [this](std::int64_t& ms) {
                return [this, &ms](const toml::node& one) -> result<void> {
                    auto part = one.value_exact<double>();
                    if (!part || !(*part >= 0 && *part <= seconds_max))
                        return duration(ms, 1'000, seconds_max)(one);
                    ms = std::llround(*part * 1'000);
                    return {};
                };
            };
            auto failback = [&](const toml::node& one) {
                how.failback_ms = -1;
                return one.value_exact<std::string>() == "never" ? result<void>()
                                                                 : seconds(how.failback_ms)(one);
            };
            std::map<std::string, promotion> ways;
            for (promotion one :
                 {promotion::priority, promotion::lag, promotion::load, promotion::hand})
                ways.emplace(to_string(one), one);
            return read_table(there, "option of [primary]",
                              {{"promote", one_of(ways, how.by)},
                               {"failback_s", failback},
                               {"stop_s", seconds(how.stop_ms)},
                               {"heartbeat_s", seconds(how.times.heartbeat_ms)},
                               {"silence_s", seconds(how.times.silence_ms)},
                               {"stay_in_region", flag(how.stays_in_region)}});
        };
    }
    // The table [dr].
    auto disaster(dr_settings& into) const {
        return [this, &into](const toml::node& there) {
            into.configured = true;
            auto places = [this, &into](const toml::node& all) -> result<void> {
                const toml::table* table = all.as_table();
                if (table == nullptr) return fail(at(all, "expected { \"address\" = \"region\" }"));
                for (const auto& [address, region] : *table) {
                    if (auto done = text(into.places[std::string(address.str())])(region); !done)
                        return done;
                }
                return {};
            };
            return read_table(there, "option of [dr]",
                              {{"rto_s", duration(into.rto_s, 1, seconds_max, 1)},
                               {"rpo_s", duration(into.rpo_s, 1, seconds_max, 1)},
                               {"primary_moves", flag(into.primary_moves)},
                               {"places", places}});
        };
    }
    // The tables [[health]].
    auto checks(std::vector<configured_check>& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            const toml::array* list = there.as_array();
            if (list == nullptr) return fail(at(there, "write [[health]], with two brackets"));
            for (const toml::node& each : *list) {
                configured_check one;
                auto done = read_table(each, "part of a check",
                                       {{"name", text(one.name)},
                                        {"group", text(one.group)},
                                        {"tcp", text(one.tcp)},
                                        {"http", text(one.http)},
                                        {"run", texts(one.run)},
                                        {"every_s", duration(one.every_s, 1, seconds_max, 1)},
                                        {"timeout_s", duration(one.timeout_s, 1, 3'600, 1)},
                                        {"needed", flag(one.needed)}});
                if (!done) return done;
                int ways = (one.tcp.empty() ? 0 : 1) + (one.http.empty() ? 0 : 1) +
                           (one.run.empty() ? 0 : 1);
                if (one.name.empty() || ways != 1)
                    return fail(
                        at(each, "a check needs a name, and one of 'tcp', 'http' and 'run'"));
                into.push_back(std::move(one));
            }
            return {};
        };
    }

    result<void> read_rules(const toml::node& there, rules& into) const {
        const toml::array* list = there.as_array();
        std::vector<rule> all;
        for (std::size_t i = 0; list != nullptr && i < list->size(); ++i) {
            const toml::table* one = list->get(i)->as_table();
            if (one == nullptr) return fail(at(*list->get(i), "expected a table: [[rule]]"));
            auto made = read_rule(*one);
            if (!made) return fail(made.error());
            all.push_back(std::move(*made));
        }
        if (list == nullptr) return fail(at(there, "write [[rule]], with two brackets"));
        auto made = rules::make(all);
        for (std::size_t i = 1; !made && i <= all.size(); ++i) {
            auto first = rules::make({all.begin(), all.begin() + static_cast<std::ptrdiff_t>(i)});
            if (!first) return fail(at(*list->get(i - 1), first.error().detail));
        }
        into = std::move(*made);
        return {};
    }
};

} // namespace

result<void> check_places(const configuration& args) {
    if (auto safe = check_listeners(args.options); !safe) return safe;
    for (const std::string& name : args.http_names) {
        if (auto good = check_http_name(name); !good) return good;
    }
    return {};
}

std::optional<sync_policy> parse_sync_policy(std::string_view name) {
    for (auto policy : {sync_policy::commit, sync_policy::interval, sync_policy::none}) {
        if (to_string(policy) == name) return policy;
    }
    return std::nullopt;
}

result<void> parse_config(std::string_view text, const std::string& file_name,
                          configuration& into) {
    auto parsed = parse_toml(text, file_name);
    if (!parsed) return fail(parsed.error());
    config_reader reader(file_name);
    replica_options& o = into.options;
    reader.resolvers = o.resolvers;
    const bool stays_in_region =
        parsed->contains("dr") && !(*parsed)["dr"]["primary_moves"].value_or(false);
    return reader.read(
        *parsed, "option",
        {{"name", reader.text(o.name)},
         {"cluster", reader.text(o.cluster)},
         {"region", reader.text(o.region)},
         {"listen", reader.texts(o.listen)},
         {"peer", reader.texts(o.peers)},
         {"join", reader.texts(o.join)},
         {"hold", reader.areas(o.hold, true)},
         {"first", reader.areas(o.first, false)},
         {"line", reader.one_of(line_words(), o.line)},
         {"catch_up", reader.one_of(catch_up_words(), o.catch_up)},
         {"rate", reader.rate(o.rate_bytes_per_s)},
         {"proxy", reader.text(o.proxy)},
         {"advertise", reader.text(o.advertise)},
         {"advertise_also", reader.texts(o.advertise_also)},
         {"rejoin", reader.flag(o.rejoin)},
         {"new_cluster", reader.flag(o.new_cluster)},
         {"must_exist", reader.flag(into.must_exist)},
         {"http", reader.text(into.http)},
         {"http_name", reader.texts(into.http_names)},
         {"probe", reader.text(into.probe)},
         {"redis", reader.text(into.redis.listen)},
         {"redis_area", reader.text(into.redis.area)},
         {"redis_ack", reader.text(into.redis.ack)},
         {"editors", reader.text(into.editors.listen)},
         {"editors_origin", reader.texts(into.editors.origins)},
         {"editors_history", reader.flag(into.editors.history)},
         {"priority", reader.whole(o.priority, 1, 1'000'000)},
         {"observer", reader.flag(o.observer)},
         {"read_only", reader.flag(o.read_only)},
         {"attachment_cache_bytes", reader.bytes_of(o.attachment_cache_bytes)},
         {"attachments_on_demand", reader.flag(o.attachments_on_demand)},
         {"dr", reader.disaster(into.dr)},
         {"primary", reader.primary(o.primary, stays_in_region)},
         {"service_url", reader.text(o.service_url)},
         {"http_idle_s", reader.duration(into.http_idle_ms, 1'000, 86'400, 1)},
         {"health", reader.checks(into.checks)},
         {"insecure_listen", reader.flag(into.options.insecure_listen)},
         {"trust_local_users", reader.flag(o.trust_local_users)},
         {"log_level",
          [&](const toml::node& there) -> result<void> {
              auto level = parse_severity(there.value_exact<std::string>().value_or(""));
              if (!level)
                  return fail(
                      reader.at(there, R"(expected "debug", "info", "warning" or "error")"));
              into.log.least = *level;
              return {};
          }},
         {"log_format",
          [&](const toml::node& there) -> result<void> {
              auto name = there.value_exact<std::string>();
              if (name != "text" && name != "json")
                  return fail(reader.at(there, R"(expected "text" or "json")"));
              into.log.json = name == "json";
              return {};
          }},
         {"secret", reader.text(o.tls.secret)},
         {"listen_devices", reader.texts(o.listen_devices)},
         {"manual_reset", reader.flag(o.manual_reset)},
         {"advertise_devices", reader.texts(o.advertise_devices)},
         {"device_key", reader.text(o.device_key)},
         {"invitation", reader.text(o.invitation)},
         {"dir_key", reader.key_file(o.dir_key)},
         {"tls_cert", reader.text(o.tls.cert)},
         {"tls_key", reader.text(o.tls.key)},
         {"tls_ca", reader.text(o.tls.ca)},
         {"keep_snapshot_room", reader.flag(o.keep_snapshot_room)},
         {"snapshot_log_bytes", reader.bytes_of(o.snapshot_log_bytes)},
         {"snapshot_interval_s", reader.duration(o.snapshot_interval_ms, 1'000, seconds_max)},
         {"expired_wait_s", reader.duration(o.expired_wait_ms_max, 1'000, seconds_max)},
         {"keep_alive_s", reader.duration(o.keep_alive_ms, 1'000, seconds_max)},
         {"lag_warning_s", reader.duration(o.lag_warning_ms, 1'000, seconds_max)},
         {"lag_critical_s", reader.duration(o.lag_critical_ms, 1'000, seconds_max)},
         {"stop_wait_s", reader.duration(o.close_ms_max, 1'000, seconds_max)},
         {"log_bytes_max", reader.bytes_of(o.log_bytes_max)},
         {"cache_bytes",
          [&](const toml::node& there) -> result<void> {
              std::uint64_t& budget = o.cache_bytes.emplace(unlimited_cache);
              if (there.value_exact<std::string>() == "unlimited") return {};
              auto read = reader.bytes_of(budget)(there);
              if (!read) read.error().detail += R"(, a size such as "64MB", or "unlimited")";
              return read;
          }},
         {"state_bytes_max", reader.bytes_of(o.state_bytes_max)},
         {"memory_bytes_max", reader.bytes_of(o.memory_bytes_max)},
         {"buffer_bytes_max", reader.bytes_of(o.buffer_bytes_max)},
         {"archive", reader.archive(o.archive)},
         {"backup", reader.backups(o.backups)},
         {"audit_bytes_max", reader.bytes_of(o.audit_bytes_max, limits::audit_bytes_min)},
         {"audit_days", reader.whole(o.audit_age_ms_max, 86'400'000, days_max, 1)},
         {"ack",
          [&](const toml::node& there) -> result<void> {
              if (into.ack) return reader.text(*into.ack)(there);
              return fail(reader.at(there, "a node takes the level from each request: give --ack "
                                           "to a command, or set redis_ack"));
          }},
         {"sync",
          [&](const toml::node& there) -> result<void> {
              auto name = there.value_exact<std::string>();
              auto policy = name ? parse_sync_policy(*name) : std::nullopt;
              if (!policy)
                  return fail(reader.at(there, R"(expected "commit", "interval" or "none")"));
              o.sync = *policy;
              return {};
          }},
         {"codec",
          [&](const toml::node& there) -> result<void> {
              auto name = there.value_exact<std::string>();
              auto known = name ? parse_codec(*name) : std::nullopt;
              if (!known) {
                  return fail(reader.at(there, R"(expected "none", "lz4", "zstd" or "gzip")"));
              }
              o.packed = *known;
              return {};
          }},
         {"rules_revision", reader.whole(o.rules_revision, 1, INT64_MAX)},
         {"rule",
          [&](const toml::node& there) { return reader.read_rules(there, o.conflict_rules); }}});
}

result<rules> parse_rules_file(std::string_view text, const std::string& file_name) {
    auto table = parse_toml(text, file_name);
    if (!table) return fail(table.error());
    config_reader reader(file_name);
    reader.names_functions = true;
    rules out;
    for (const auto& [key, there] : *table) {
        if (key.str() != "rule") {
            return fail(reader.at(there, "expected only [[rule]] tables in a file of rules, not '" +
                                             std::string(key.str()) + "'"));
        }
        if (auto read = reader.read_rules(there, out); !read) return fail(read.error());
    }
    return out;
}

serve_options serve_options_of(const configuration& from) {
    serve_options out{.http = from.http,
                      .probe = from.probe,
                      .http_names = from.http_names,
                      .redis = from.redis,
                      .insecure_listen = from.options.insecure_listen,
                      .dr = from.dr,
                      .editors = from.editors,
                      .http_idle_ms = from.http_idle_ms};
    for (const configured_check& one : from.checks) out.checks.push_back(check_of(one));
    return out;
}

result<std::string> read_config_text(const std::string& file_name) {
    return read_small_file(file_name);
}

result<void> read_config_file(const std::string& file_name, configuration& into) {
    auto text = read_small_file(file_name);
    if (!text) return fail(text.error());
    into.config_text = std::move(*text);
    return parse_config(into.config_text, file_name, into);
}

result<std::vector<std::string>> changed_options(std::string_view before, std::string_view now) {
    auto old = parse_toml(before, "the configuration before");
    if (!old) return fail(old.error());
    auto fresh = parse_toml(now, "the configuration");
    if (!fresh) return fail(fresh.error());
    // Compares options as the library prints them, because two files may spell the same value differently.
    auto setting_of = [](const toml::table& all, std::string_view name) {
        std::ostringstream out;
        if (const toml::node* there = all.get(name)) out << toml::table{{"it", *there}};
        return out.str();
    };
    std::set<std::string> names;
    for (const toml::table* all : {&*old, &*fresh}) {
        for (const auto& [key, there] : *all) names.emplace(key.str());
    }
    std::vector<std::string> out;
    for (const std::string& name : names) {
        if (setting_of(*old, name) != setting_of(*fresh, name)) out.push_back(name);
    }
    return out;
}

} // namespace weft
