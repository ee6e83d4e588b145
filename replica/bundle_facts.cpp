#include "replica/bundle_facts.hpp"

#include "base/reserved_key.hpp"
#include "replica/core.hpp"

#include <array>

namespace weft {
namespace {

std::uint64_t fact_of(const keyspace& state, std::string_view member, std::string_view field) {
    std::array path{bundle_facts_key, member, field};
    const object* there = state.find(path, {type_kind::lww_register});
    return there == nullptr ? 0
                            : static_cast<std::uint64_t>(
                                  latest(*there->writes())->payload.content.as_int().value_or(0));
}

// One number holds the level and the version of that statement.
member_format format_in(const keyspace& state, std::string_view member) {
    std::uint64_t both = fact_of(state, member, "format");
    return {std::string(member), static_cast<std::uint32_t>(both), both >> 32U};
}

} // namespace

bool write_bundle_facts(core& c, std::uint64_t wall_ms) {
    if (c.is_area()) return false;
    std::set<std::string> writers;
    for (const auto& [id, known] : c.data.history.origins()) writers.insert(known.who.member);
    std::vector<catalogue_write> writes;
    auto add = [&](const std::string& member, const char* field, std::uint64_t number) {
        writes.push_back({{member, field}, value(static_cast<std::int64_t>(number))});
    };
    bool is_needed = false; // the receiver learns only of members that wrote
    for (const member_format& one : c.basics.formats.stated()) {
        if (format_in(c.state(), one.member).version >= one.version) continue;
        is_needed = is_needed || writers.contains(one.member);
        if (writers.contains(one.member) || one.member == c.name())
            add(one.member, "format", one.version << 32U | one.level);
    }
    if (std::uint64_t rules = c.conflicts().rules().version();
        rules != fact_of(c.state(), c.name(), "rules")) {
        add(c.name(), "rules", rules);
        is_needed = true;
    }
    auto write = [&] {
        result<void> done;
        for (const catalogue_write& one : writes) {
            if (done) done = c.data.changes.write_reserved(bundle_facts_key, one);
        }
        return done;
    };
    return is_needed &&
           c.data.changes.make(wall_ms, write); // on a full disk the next bundle has them
}

void read_bundle_facts(core& c) {
    const object* all =
        c.is_area() ? nullptr : c.state().resident().find({bundle_facts_key, {type_kind::map}});
    if (all == nullptr) return;
    std::vector<member_format> stated;
    for (const auto& member : all->as<map_store>().children()) {
        member_format one = format_in(c.state(), member.key.name());
        if (one.version > 0 && one.member.size() <= limits::name_bytes_max)
            stated.push_back(std::move(one));
    }
    c.links.format_exchange.hear(stated);
}

void learn_from_bundle(core& c, const bundle_content& from) {
    const std::string& sender = from.member;
    std::array<std::string_view, 2> as_partial{holders_key, sender};
    if (c.is_area() && c.data.initial_sync.awaits() && !from.has.empty() &&
        c.applied().covers(from.has) &&
        c.state().find(as_partial, {type_kind::lww_register}) == nullptr) {
        c.data.initial_sync.end_waiting();
        c.links.membership.mark(stale::count);
    }
    read_bundle_facts(c);
    if (format_in(c.state(), sender).version > 0 && sender != c.name())
        c.links.handshake.rules_of_peers().hear_by_bundle(sender,
                                                          fact_of(c.state(), sender, "rules"));
}

} // namespace weft
