#include "json/values.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

namespace weft {
namespace json = boost::json;

namespace {

constexpr std::chrono::seconds slow_answer{10};

std::string line_of(const json::object& peer) {
    std::string_view outcome = peer.at("outcome").as_string();
    if (outcome == "equal") return "equal";
    if (outcome == "differs") {
        std::string keys = plain_or_dash(peer.at("keys"));
        return "differs in: " + (keys == "-" ? "keys that were not found in time" : keys);
    }
    const json::object& why = peer.at("error").as_object();
    return "not compared: " + plain(why.at("code")) + ": " + plain(why.at("detail"));
}

bool any_is(const json::array& peers, std::string_view outcome) {
    return std::any_of(peers.begin(), peers.end(), [&](const json::value& one) {
        return one.at("outcome").as_string() == outcome;
    });
}

void drop_unlinked(json::value& compared) {
    json::array& peers = compared.as_object()["peers"].as_array();
    auto is_away = [](const json::value& one) {
        return one.at("outcome") == "not_compared" && one.at("error").at("code") == "unreachable";
    };
    peers.erase(std::remove_if(peers.begin(), peers.end(), is_away), peers.end());
}

result<json::value> compare(client& node, std::string_view peer, std::string_view area,
                            bool only_linked, std::string_view skip = {}) {
    return node.ask("POST", target_of({"verify"}, {{"peer", peer},
                                                   {"area", area},
                                                   {"linked", only_linked ? "true" : ""},
                                                   {"skip", skip}}));
}

// Adds the members that were left out to a list with commas, so that a slow one is waited for only once.
void skip_left_out(const json::value& compared, std::string& skip) {
    constexpr std::size_t skip_bytes_max = 2'000; // it is part of a request's first line
    const json::value* all = compared.as_object().if_contains("left_out");
    if (all == nullptr) return;
    for (const json::value& one : all->as_array()) {
        const std::string entry = plain(one.at("peer")) + ",";
        if (skip.size() < skip_bytes_max && ("," + skip).find("," + entry) == std::string::npos)
            skip += entry;
    }
}

bool lacks_area(const result<json::value>& compared) {
    if (!compared) return compared.error().code == errc::not_found;
    return std::ranges::all_of(compared->at("peers").as_array(), [](const json::value& one) {
        return one.at("outcome") == "not_compared" && one.at("error").at("code") == "not_held";
    });
}

// Whether that member is reached, and has no link with the node.
bool is_relayed(client& node, const json::value& compared) {
    if (compared.at("outcome") == "not_compared") return false;
    const auto status = node.ask("GET", target_of({"status"}, {}));
    return status &&
           std::ranges::none_of(status->at("peers").as_array(), [&](const json::value& one) {
               const bool is_linked =
                   one.at("state") == "active" || one.at("state") == "catching_up";
               return is_linked && one.at("name") == compared.at("peer");
           });
}

// Names each such member once, although it may be left out in many areas.
void print_left_out(const json::value& compared, std::set<std::string>& named) {
    const json::value* all = compared.as_object().if_contains("left_out");
    if (all == nullptr) return;
    const json::value* area = compared.as_object().if_contains("area");
    for (const json::value& one : all->as_array()) {
        if (const std::string name = plain(one.at("peer")); named.insert(name).second)
            print_error("weft: " + name + (area != nullptr ? ", area " + plain(*area) : "") + ": " +
                        line_of(one.as_object()));
    }
}

// Compares each area that the node holds. `with` is the outcome of --peer in the common area: then only the
// areas that this peer holds too are compared, and only with it.
// Gives {"area", "peers", "error"} for each, and perhaps "left_out".
result<json::array> verify_areas(client& node, const json::value* with, bool only_linked,
                                 std::string skip) {
    // --peer may be a URL or an id, and areas list their holders by name.
    const std::string only = with == nullptr ? "" : plain(with->at("peer"));
    std::vector<std::string> names;
    std::vector<std::string> others;
    auto listed = each_area(node, "", [&](const json::object& area) {
        const json::array& holders = area.at("holders").as_array();
        bool wanted = only.empty() ||
                      std::find(holders.begin(), holders.end(), json::value(only)) != holders.end();
        (wanted ? names : others).push_back(plain(area.at("name")));
    });
    if (!listed && listed.error().code != errc::not_found) return fail(listed.error());
    // Without a list of members, no area names a relayed member as its holder.
    const bool tries_all = with != nullptr && names.empty() && !others.empty() && !only_linked &&
                           is_relayed(node, *with);
    if (tries_all) names = std::move(others);
    progress_line progress = progress_line::for_terminal();
    json::array out;
    for (const std::string& name : names) {
        if (progress.due())
            progress.show(std::to_string(out.size()) + " of " + counted(names.size(), "area"));
        const auto begun = std::chrono::steady_clock::now();
        auto answer = compare(node, only, name, only_linked, skip);
        if (tries_all && lacks_area(answer)) continue;
        // A quick refusal may concern only this area, such as a damaged one.
        if (answer && std::chrono::steady_clock::now() - begun >= slow_answer)
            skip_left_out(*answer, skip);
        if (!answer && answer.error().code == errc::unreachable) return fail(answer.error());
        if (!answer && answer.error().code == errc::not_held) continue; // released meanwhile
        out.push_back(
            json::object{{"area", name},
                         {"peers", answer ? answer->at("peers") : json::array()},
                         {"error", answer ? json::value() : json_of(answer.error()).at("error")}});
        if (answer && answer->as_object().contains("left_out"))
            out.back().as_object()["left_out"] = answer->at("left_out");
    }
    return out;
}

// A line for each area that is not known to be equal, and a count of the others.
void print_verified_areas(const json::array& areas) {
    std::map<std::string, std::uint64_t> equal; // by peer
    std::uint64_t alone = 0;
    for (const json::value& area : areas) {
        std::string place = "area " + plain(area.at("area"));
        const json::array& peers = area.at("peers").as_array();
        if (const json::object* why = area.at("error").if_object()) {
            print_line(place + ": not compared: " + plain(why->at("code")) + ": " +
                       plain(why->at("detail")));
        } else if (peers.empty()) {
            ++alone;
        }
        for (const json::value& peer : peers) {
            if (peer.at("outcome") == "equal") {
                ++equal[plain(peer.at("peer"))];
            } else {
                print_line(plain(peer.at("peer")) + ", " + place + ": " +
                           line_of(peer.as_object()));
            }
        }
    }
    for (const auto& [peer, count] : equal)
        print_line(peer + ": equal in " + counted(count, "area"));
    if (alone > 0)
        print_line(counted(alone, "area") + " that no peer holds: nothing to compare with");
}

// Equal states do not mean equal values then. Each member is named once, whichever area has shown it.
void print_other_rules(const json::object& answer) {
    std::set<std::string> names;
    auto add_from = [&](const json::value& compared) {
        for (const json::value& one : compared.at("peers").as_array()) {
            if (one.as_object().contains("other_rules")) names.insert(plain(one.at("peer")));
        }
    };
    add_from(answer);
    if (const json::value* areas = answer.if_contains("areas"))
        std::ranges::for_each(areas->as_array(), add_from);
    std::uint64_t unnamed = 0;
    if (const json::value* devices = answer.if_contains("devices_with_other_rules")) {
        const json::array& first = devices->at("first").as_array();
        for (const json::value& name : first) names.insert(plain(name));
        unnamed = devices->at("count").to_number<std::uint64_t>() - first.size();
    }
    for (const std::string& name : names)
        print_line("warning: '" + name +
                   "' has other conflict rules, so it may read other values from the same data; "
                   "see 'weft rules'");
    if (unnamed > 0)
        print_line("warning: the same holds for " + counted(unnamed, "more device") +
                   "; see 'weft devices'");
}

} // namespace

int run(const verify_command& args) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto answer = compare(*node, args.peer, args.area.value_or(""), args.only_linked);
    if (!answer) return complain(answer.error());
    if (args.only_linked) drop_unlinked(*answer);
    const json::array peers = answer->at("peers").as_array();
    if (!args.json) {
        for (const json::value& one : peers)
            print_line(plain(one.at("peer")) + ": " + line_of(one.as_object()));
        if (peers.empty()) print_error("weft: there is no peer to compare with");
    }
    std::set<std::string> left_out;
    if (!args.only_linked) print_left_out(*answer, left_out);
    bool differs = any_is(peers, "differs");
    bool unknown = peers.empty() || any_is(peers, "not_compared");
    if (!args.area && !peers.empty()) {
        std::string skip;
        skip_left_out(*answer, skip);
        auto areas = verify_areas(*node, args.peer.empty() ? nullptr : &peers.front(),
                                  args.only_linked, skip);
        if (!areas) { // a difference that was found still counts
            (void)complain(
                {areas.error().code, "the areas were not compared: " + areas.error().detail});
            unknown = true;
            areas = json::array();
        }
        for (json::value& area : *areas) {
            args.only_linked ? drop_unlinked(area) : print_left_out(area, left_out);
            differs = differs || any_is(area.at("peers").as_array(), "differs");
            unknown = unknown || !area.at("error").is_null() ||
                      any_is(area.at("peers").as_array(), "not_compared");
        }
        if (!args.json) print_verified_areas(*areas);
        if (!areas->empty()) answer->as_object()["areas"] = std::move(*areas);
    }
    args.json ? print_content(to_text(*answer)) : print_other_rules(answer->as_object());
    return differs ? data_problem : unknown ? no_node : done;
}

} // namespace weft
