#include "node/scenario_file.hpp"

#include "server/config/toml_reader.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace weft {
namespace {

constexpr std::uint64_t members_max = 100'000;

class scenario_reader : public toml_reader {
public:
    using toml_reader::toml_reader;

    [[nodiscard]] auto kind(plan_kind& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            auto wanted = there.value_exact<std::string>();
            if (auto known = wanted ? parse_plan_kind(*wanted) : std::nullopt) {
                into = *known;
                return {};
            }
            return fail(at(there, R"(expected "mesh", "star", "tree", "regions" or "links")"));
        };
    }

    [[nodiscard]] auto count(std::uint32_t& into, std::uint32_t least) const {
        return [this, &into, least](const toml::node& there) -> result<void> {
            std::uint64_t number = 0;
            auto done = whole(number, 1, members_max, least)(there);
            if (done) into = static_cast<std::uint32_t>(number);
            return done;
        };
    }

    result<void> read_links(const toml::node& there, std::vector<planned_link>& into) const {
        const toml::array* list = there.as_array();
        for (std::size_t i = 0; list != nullptr && i < list->size(); ++i) {
            std::vector<std::string> ends;
            if (auto done = texts(ends)(*list->get(i)); !done) return done;
            if (ends.size() != 2)
                list = nullptr;
            else
                into.push_back({ends[0], ends[1]});
        }
        if (list != nullptr) return {};
        return fail(
            at(there, R"(expected pairs of names: [["oslo", "berlin"], ["lima", "oslo"]])"));
    }

    result<void> read_plan(const toml::node& there, plan_shape& into) const {
        const toml::table* table = there.as_table();
        if (table == nullptr) return fail(at(there, "expected a table: [plan]"));
        return read(*table, "part of a plan",
                    {{"kind", kind(into.kind)},
                     {"hub", text(into.hub)},
                     {"search", flag(into.search)},
                     {"fan_out", count(into.fan_out, 2)},
                     {"redundancy", count(into.redundancy, 1)},
                     {"inside", kind(into.inside)},
                     {"between", kind(into.between)},
                     {"links", [&](const toml::node& l) { return read_links(l, into.links); }}});
    }

    [[nodiscard]] auto number(double& into, int most) const {
        return [this, &into, most](const toml::node& there) -> result<void> {
            auto found = there.value<double>();
            if (!found || !(*found == 0 || *found >= 0.001) || *found > most)
                return fail(at(there, "expected a number from 0 to " + std::to_string(most)));
            into = *found;
            return {};
        };
    }

    [[nodiscard]] auto milliseconds(double& into) const {
        return [this, &into](const toml::node& there) -> result<void> {
            auto number = there.value<double>();
            if (!number || !(*number >= 0) || *number > 60'000)
                return fail(at(there, "expected a number of milliseconds from 0 to 60000"));
            into = *number;
            return {};
        };
    }

    result<void> read_simulation(const toml::node& there, scenario& into) const {
        const toml::table* table = there.as_table();
        if (table == nullptr) return fail(at(there, "expected a table: [simulation]"));
        double loss = 0;
        auto done = read(*table, "part of a simulation",
                         {{"from", text(into.from)},
                          {"delay_ms", milliseconds(into.delay_ms)},
                          {"region_delay_ms", milliseconds(into.region_delay_ms)},
                          {"megabytes_per_s", count(into.megabytes_per_s, 1)},
                          {"loss_percent", number(loss, 50)},
                          {"seconds", count(into.seconds, 1)},
                          {"dies", text(into.dies)},
                          {"seed", whole(into.seed, 1, 1ULL << 62U)}});
        into.loss_percent = static_cast<std::uint32_t>(loss);
        if (loss > into.loss_percent) into.lines.push_back({.loss_percent = loss});
        return done;
    }

    // One table may stand for many members: with `count`, they are numbered.
    result<void> read_member(const toml::node& there, scenario& all) {
        std::vector<member>& into = all.members;
        sim::scenario_writer writer;
        const toml::table* table = there.as_table();
        if (table == nullptr) return fail(at(there, "expected a table: [[member]]"));
        member one;
        std::uint32_t many = 0;
        bool dials_only = false;
        auto done = read(*table, "part of a member",
                         {{"name", text(one.name)},
                          {"count", count(many, 1)},
                          {"region", text(one.region)},
                          {"cost", count(one.cost, 1)},
                          {"votes", flag(one.votes)},
                          {"partial", flag(one.partial)},
                          {"metered", flag(one.metered)},
                          {"changes_per_minute", number(writer.changes_per_minute, 60'000)},
                          {"change_bytes", count(writer.change_bytes, 1)},
                          {"keys", count(writer.keys, 1)},
                          {"dials_only", flag(dials_only)}});
        if (!done) return done;
        if (one.name.empty()) return fail(at(there, "a member needs a name"));
        if (one.partial && one.votes) return fail(at(there, "a partial member does not vote"));
        if (one.metered && one.votes) return fail(at(there, "a metered member does not vote"));
        if (into.size() + many > members_max)
            return fail(at(there, "more than " + std::to_string(members_max) + " members"));
        std::string name = one.name;
        for (std::uint32_t number = 1; number <= std::max(many, 1U); ++number) {
            if (many > 0) one.name = name + "-" + std::to_string(number);
            if (!dials_only) one.url = "sim:" + one.name;
            into.push_back(one);
            groups_[name].push_back(one.name);
            writer.member = one.name;
            if (writer.changes_per_minute > 0) all.writers.push_back(writer);
        }
        return {};
    }

    result<void> read_members(const toml::node& there, scenario& into) {
        const toml::array* list = there.as_array();
        if (list == nullptr) return fail(at(there, "write [[member]], with two brackets"));
        for (const toml::node& one : *list) {
            if (auto done = read_member(one, into); !done) return done;
        }
        return {};
    }

    // After the members. Each member of a table with `count` gets a line of its own.
    result<void> read_lines(const toml::node& there, scenario& into) const {
        if (!there.is_array_of_tables())
            return fail(at(there, "write [[line]], with two brackets"));
        for (const toml::node& table : *there.as_array()) {
            sim::scenario_line one;
            auto done = read(*table.as_table(), "part of a line",
                             {{"member", text(one.member)},
                              {"to", text(one.to)},
                              {"kbit_per_s", number(one.kbit_per_s, 100'000'000)},
                              {"delay_ms", milliseconds(one.delay_ms)},
                              {"loss_percent", number(one.loss_percent, 50)},
                              {"break_every_s", count(one.break_every_s, 0)},
                              {"break_s", count(one.break_s, 0)}});
            if (!done) return done;
            if (one.member.empty()) return fail(at(table, "a line needs a member"));
            for (const std::string& name : names_of(one.member))
                into.lines.emplace_back(one).member = name;
        }
        return {};
    }

    // After the members, too. Either side may name a table with `count`.
    result<void> read_reach(const toml::node& there, scenario& into) const {
        constexpr std::size_t pairs_max = sim::spread_members_max * sim::spread_members_max;
        if (!there.is_array_of_tables())
            return fail(at(there, "write [[reach]], with two brackets"));
        for (const toml::node& table : *there.as_array()) {
            sim::scenario_reach one;
            auto done = read(*table.as_table(), "part of a reach",
                             {{"member", text(one.member)},
                              {"to", text(one.to)},
                              {"one_way", flag(one.one_way)},
                              {"from_s", count(one.from_s, 0)},
                              {"until_s", count(one.until_s, 1)}});
            if (!done) return done;
            if (one.member.empty() || one.to.empty())
                return fail(at(table, "a reach needs both `member` and `to`"));
            const std::vector<std::string> members = names_of(one.member);
            const std::vector<std::string> others = names_of(one.to);
            if (into.reach.size() + (members.size() * others.size()) > pairs_max)
                return fail(
                    at(table, "more than " + std::to_string(pairs_max) + " pairs in reach"));
            for (const std::string& member : members) {
                for (const std::string& to : others)
                    into.reach.push_back({member, to, one.one_way, one.from_s, one.until_s});
            }
        }
        return {};
    }

private:
    [[nodiscard]] std::vector<std::string> names_of(const std::string& member_or_table) const {
        auto group = groups_.find(member_or_table);
        return group == groups_.end() ? std::vector{member_or_table} : group->second;
    }

    std::map<std::string, std::vector<std::string>> groups_; // the members of each table
};

} // namespace

result<scenario> parse_scenario(std::string_view text, const std::string& file_name) {
    auto parsed = parse_toml(text, file_name);
    if (!parsed) return fail(parsed.error());
    scenario_reader reader(file_name);
    scenario out;
    auto done = reader.read(
        *parsed, "part of a scenario",
        {{"plan", [&](const toml::node& there) { return reader.read_plan(there, out.shape); }},
         {"simulation",
          [&](const toml::node& there) { return reader.read_simulation(there, out); }},
         {"member", [&](const toml::node& there) { return reader.read_members(there, out); }},
         {"line", [](const toml::node&) { return result<void>(); }},
         {"reach", [](const toml::node&) { return result<void>(); }}});
    if (const toml::node* lines = parsed->get("line"); done && lines != nullptr)
        done = reader.read_lines(*lines, out);
    if (const toml::node* reach = parsed->get("reach"); done && reach != nullptr)
        done = reader.read_reach(*reach, out);
    if (!done) return fail(done.error());
    if (out.members.empty())
        return fail(errc::invalid_argument, file_name + ": it has no [[member]]");
    bool has_breaks =
        std::ranges::any_of(out.lines, [](const auto& one) { return one.break_every_s > 0; });
    bool moves = std::ranges::any_of(
        out.reach, [](const auto& one) { return one.from_s > 0 || one.until_s > 0; });
    if (out.seconds == 0 && (has_breaks || moves || !out.writers.empty())) out.seconds = 600;
    return out;
}

result<scenario> read_scenario_file(const std::string& file_name) {
    auto text = read_small_file(file_name);
    if (!text) return fail(text.error());
    return parse_scenario(*text, file_name);
}

} // namespace weft
