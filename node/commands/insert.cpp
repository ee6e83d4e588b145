#include "json/values.hpp"
#include "node/commands.hpp"

namespace weft {

int run(const insert_command& args) {
    boost::json::object operation;
    if (args.at) operation["at"] = *args.at;
    write_options how = args.to;
    if (!args.as.empty()) {
        operation["as"] = args.as;
        how.as_json = !how.as_string && args.as != "text";
    }
    if (how.as_json) {
        boost::json::array values;
        for (const std::string& text : args.members) {
            auto one = value_from_args(text, how);
            if (!one) return complain(one.error());
            values.push_back(std::move(*one));
        }
        operation["values"] = std::move(values);
    } else {
        auto values = members_from_args(args.members, how.as_string || args.as == "text");
        if (!values) return complain(values.error());
        operation["values"] = std::move(*values);
    }
    return run_operation(args.to, "insert", std::move(operation));
}

} // namespace weft
