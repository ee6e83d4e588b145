#include "clock/time_text.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;
namespace {

std::string few_names(const json::value& array) {
    constexpr std::size_t names_shown = 3;
    std::vector<std::string> names;
    for (const json::value& one : array.as_array()) names.push_back(plain(one));
    return names.empty() ? "-" : comma_list(names, names_shown);
}

std::string state_of_attachment(const json::value& one) {
    if (one.at("state") == "here") return one.at("only_here").as_bool() ? "only here" : "here";
    if (one.at("state") != "wanted") return "on demand";
    auto percent = one.at("bytes_here").to_number<std::uint64_t>() * 100 /
                   one.at("size").to_number<std::uint64_t>();
    return "wanted, " + std::to_string(percent) + " %";
}

int list_attachments_of(client& node, const attachments_command& args) {
    constexpr std::size_t digits_shown = 12;
    std::vector<std::vector<std::string>> table{
        {"SHA-256", "STATE", "KEYS", "ATTACHED BY", "KEPT BY", "SIZE"}};
    for (std::string after;;) {
        auto page = node.ask("GET", target_of({"attachments"}, {{"after", after}}));
        if (!page) return complain(page.error());
        for (const json::value& one : page->at("attachments").as_array()) {
            if (args.json) {
                print_content(to_text(one));
                continue;
            }
            table.push_back({plain(one.at("sha256")).substr(0, digits_shown),
                             state_of_attachment(one), few_names(one.at("keys")),
                             few_names(one.at("attached_by")), few_names(one.at("kept_by")),
                             bytes_text(one.at("size").to_number<double>())});
        }
        if (page->at("next").is_null()) break;
        after = plain(page->at("next"));
    }
    if (table.size() > 1) print_table(table, 5);
    if (table.size() == 1 && !args.json && !note_missing_area(node, *args.area))
        print_line("the area has no attachments");
    return done;
}

bool has_unarchived(const json::value& report) {
    const json::value* count = report.as_object().if_contains("unarchived");
    return count != nullptr && *count != 0;
}

void print_collected(const json::value& one, bool is_dry_run) {
    auto some = [&](const char* count, const char* size) {
        return counted(one.at(count).to_number<std::uint64_t>(), "attachment") + " (" +
               bytes_text(one.at(size).to_number<double>()) + ")";
    };
    const std::string area = one.at("area") == "" ? "(common)" : plain(one.at("area"));
    if (one.at("freed") != 0)
        print_line(area + (is_dry_run ? ": would free " : ": freed ") +
                   some("freed", "freed_bytes"));
    if (one.at("waiting") != 0)
        print_line(area + ": " + some("waiting", "waiting_bytes") +
                   " unused, but not for long enough; a run after " +
                   time_text(one.at("next_ms").to_number<std::uint64_t>()) +
                   (is_dry_run ? " could free the first" : " frees the first"));
    if (has_unarchived(one))
        print_line(area + ": " +
                   counted(one.at("unarchived").to_number<std::uint64_t>(), "attachment") +
                   " unused, but not in the archive yet; --unused 0 frees them all the same");
}

// An area that refuses does not stop the others.
int collect_in(client& node, const std::vector<std::string>& areas,
               const attachments_command& args) {
    int status = done;
    bool has_unused = false;
    progress_line line = progress_line::for_terminal();
    for (std::size_t i = 0; i < areas.size(); ++i) {
        line.show_count("areas", i, areas.size());
        node.use_area(areas[i]);
        auto one = node.ask(
            "POST", target_of({"collect"},
                              {{"unused_ms", args.unused_s ? ms_parameter(*args.unused_s) : ""},
                               {"dry_run", args.dry_run ? "true" : ""}}));
        line.clear();
        if (!one) {
            status =
                complain({one.error().code, (areas[i].empty() ? "" : "area '" + areas[i] + "': ") +
                                                one.error().detail});
            if (status == no_node) break;
            continue;
        }
        has_unused =
            has_unused || one->at("freed") != 0 || one->at("waiting") != 0 || has_unarchived(*one);
        args.json ? print_content(to_text(*one)) : print_collected(*one, args.dry_run);
    }
    if (!has_unused && !args.json && status == done)
        print_line("nothing to free: values name all attachments");
    return status;
}

} // namespace

int run(const attachments_command& args) {
    auto node = client::connect(args.dir, args.area.value_or(""));
    if (!node) return complain(node.error());
    if (args.area && args.collects && note_missing_area(*node, *args.area)) return done;
    if (args.area)
        return args.collects ? collect_in(*node, {*args.area}, args)
                             : list_attachments_of(*node, args);
    auto all = node->ask("GET", target_of({"attachments"}, {{"areas", "true"}}));
    if (!all) return complain(all.error());
    if (args.collects) {
        std::vector<std::string> areas;
        for (const json::value& one : all->at("areas").as_array())
            areas.push_back(plain(one.at("area")));
        // A device frees files that no table lists.
        auto status = node->ask("GET", target_of({"status"}));
        if (status && !status->as_object()["device"].is_null()) {
            auto held = node->ask("GET", target_of({"areas"}));
            if (!held) return complain(held.error());
            areas.clear();
            for (const json::value& one : held->at("areas").as_array())
                areas.push_back(plain(one.at("name")));
        }
        return collect_in(*node, areas, args);
    }
    std::vector<std::vector<std::string>> table{
        {"AREA", "ATTACHMENTS", "SIZE", "HERE", "WANTED", "ONLY HERE"}};
    for (const json::value& one : all->at("areas").as_array()) {
        if (args.json) print_content(to_text(one));
        auto here = one.at("count").to_number<std::uint64_t>() -
                    one.at("missing").to_number<std::uint64_t>();
        table.push_back({one.at("area") == "" ? "(common)" : plain(one.at("area")),
                         plain(one.at("count")), bytes_text(one.at("bytes").to_number<double>()),
                         std::to_string(here), plain(one.at("wanted")),
                         plain(one.at("only_here"))});
    }
    if (args.json) return done;
    table.size() > 1 ? print_table(table, 1) : print_line("the node has no attachments");
    return done;
}

void warn_of_attachments(client& node, const std::string& area, const std::string& what) {
    auto all = node.ask("GET", target_of({"attachments"}, {{"areas", "true"}}));
    if (!all) return;
    std::uint64_t count = 0;
    for (const json::value& one : all->at("areas").as_array()) {
        if (plain(one.at("area")) == area) count += one.at("count").to_number<std::uint64_t>();
    }
    if (count == 0) return;
    print_error("weft: this " + what + " has references, and lacks the bytes of " +
                counted(count, "attachment") +
                ". Links and backups carry those; 'weft attachment get' saves one");
}

} // namespace weft
