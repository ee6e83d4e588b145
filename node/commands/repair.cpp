#include "node/commands.hpp"
#include "node/terminal.hpp"
#include "recovery/open_replica.hpp"
#include "recovery/opening.hpp"

namespace weft {

int run(const repair_command& args) {
    if (auto good = check_directory(args.dir); !good) return complain(good.error());
    auto options = completed_options(
        args.dir,
        {.cluster = args.cluster, .dir_key = args.dir_key, .cache_bytes = args.cache_bytes});
    if (!options) return complain(options.error());
    options->name.clear(); // a repair names nobody
    auto report = repair_replica(args.dir, *options, args.dry_run);
    if (!report) return complain(report.error());
    for (const std::string& line : describe(*report)) print_line(line);
    if (!report->needed && !(report->regained.empty() && report->of_areas.empty())) {
        print_line(args.dir + " opens");
    } else if (!report->needed) {
        print_line("nothing to repair: " + args.dir + " opens");
    } else if (args.dry_run) {
        print_line("nothing was changed; what is good would be kept, and the rest put aside");
        return data_problem;
    } else {
        print_line(
            "repaired: 'weft serve' starts it under a new replica id, and peers bring what they "
            "have");
    }
    return done;
}

} // namespace weft
