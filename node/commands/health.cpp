#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/terminal.hpp"

namespace weft {
namespace json = boost::json;

int run(const health_command& args) {
    auto answer = ask_at_once(args.dir, "health");
    if (!answer) return complain(answer.error());
    const json::object& now = answer->as_object();
    bool good = now.at("ready").as_bool() && now.at("status") != "fail" &&
                !(args.strict && now.at("status") == "warn");
    if (args.json) {
        print_content(to_text(*answer));
        return good ? done : data_problem;
    }
    std::vector<std::vector<std::string>> table{{"CHECK", "", "WHAT"}};
    std::string failed;
    for (const auto& [name, found] : now.at("checks").as_object()) {
        const json::object& one = found.as_array().at(0).as_object();
        table.push_back({std::string(name), plain(one.at("status")), plain(one.at("output"))});
        if (one.at("status") == "fail")
            failed += (failed.empty() ? ": " : ", ") + std::string(name) + " failed";
    }
    print_table(table, 3);
    print_line("");
    print_line(plain(now.at("serviceId")) + ": " + plain(now.at("status")) +
               (now.at("ready").as_bool() ? ", ready" : ", not ready") + failed);
    return good ? done : data_problem;
}

} // namespace weft
