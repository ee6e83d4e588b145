#include "tests/sim/area_world.hpp"
#include "tests/sim/copy_world.hpp"
#include "tests/sim/device_world.hpp"
#include "tests/sim/relay_world.hpp"
#include "tests/sim/shrink.hpp"
#include "tests/sim/sparse_world.hpp"
#include "tests/sim/speed.hpp"
#include "tests/sim/value_world.hpp"
#include "tests/sim/world.hpp"
#include "tests/windows_rules.hpp"

#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <sys/wait.h>
#include <unistd.h>

// Simulated clusters from the command line: one seed, or one seed after the other. Each world
// runs in a process of its own, so that one that aborts is found and traced like one that only fails.
namespace {

using namespace weft::sim;

constexpr unsigned world_seconds_max = 300;

struct totals {
    std::uint64_t worlds = 0, failed = 0, tried = 0, taken = 0, disk_full = 0, virtual_ms = 0;
};

// What a world's process tells the one that started it.
struct outcome {
    world::availability available;
    std::int64_t virtual_ms = 0;
    bool good = false;
    std::array<char, 120> failure{"aborted"}; // the start of the first problem's kind
};

template <class World>
outcome run_and_tell(World& world) {
    std::printf("%s", world.describe().c_str());
    std::fflush(stdout);
    world.run();
    std::printf("  %s; trace %016llx\n", world.summary().c_str(),
                static_cast<unsigned long long>(world.trace_hash()));
    for (const std::string& problem : world.found()) std::printf("  WRONG: %s\n", problem.c_str());
    std::fflush(stdout);
    outcome out{{}, world.virtual_ms(), world.converged(), {}};
    if (!world.found().empty())
        kind_of_problem(world.found().front()).copy(out.failure.data(), out.failure.size() - 1);
    return out;
}

outcome run_here(const world_options& options) {
    if (options.areas) {
        area_world world(options);
        return run_and_tell(world);
    }
    if (options.devices) {
        device_world world(options);
        return run_and_tell(world);
    }
    if (options.relays) {
        relay_world world(options);
        return run_and_tell(world);
    }
    if (options.copies) {
        copy_world world(options);
        return run_and_tell(world);
    }
    if (options.reach) {
        sparse_world world(options);
        return run_and_tell(world);
    }
    if (options.values) {
        value_world world(options);
        return run_and_tell(world);
    }
    world world(options);
    outcome out = run_and_tell(world);
    out.available = world.available();
    return out;
}

// `output` is where it prints; empty: as this process does.
outcome run_apart(const world_options& options, const char* output = "") {
    int ends[2];
    if (pipe(ends) != 0) std::abort();
    std::fflush(stdout);
    pid_t child = fork();
    if (child < 0) std::abort();
    if (child == 0) {
        alarm(world_seconds_max);
        bool quiet = *output != '\0';
        if (quiet && (!std::freopen(output, "w", stdout) || dup2(fileno(stdout), 2) < 0)) _exit(1);
        outcome told = run_here(options);
        bool written = write(ends[1], &told, sizeof told) == static_cast<ssize_t>(sizeof told);
        _exit(written ? 0 : 1);
    }
    close(ends[1]);
    outcome told;
    if (read(ends[0], &told, sizeof told) != static_cast<ssize_t>(sizeof told)) told = {};
    close(ends[0]);
    int status = 0;
    waitpid(child, &status, 0);
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM) told.failure = {"it does not end"};
    if (status != 0 && *output == '\0') std::printf("  WRONG: %s\n", told.failure.data());
    return told;
}

void write_trace(world_options options, const std::string& ending) {
    const char* place = std::getenv("TMPDIR");
    const std::string trace = std::string(place != nullptr ? place : "/tmp") + "/weft-sim-" +
                              std::to_string(options.seed) + ending;
    options.print = true;
    (void)run_apart(options, trace.c_str());
    std::printf("trace: %s\n", trace.c_str());
}

void shrink_and_tell(const world_options& failing, const outcome& how) {
    // These end with their first problem, and --verbose tells each change.
    if (failing.values || failing.devices || failing.reach || failing.relays || failing.copies)
        return;
    auto fails = [&how](const world_options& smaller) {
        outcome now = run_apart(smaller, "/dev/null");
        return !now.good && now.failure == how.failure;
    };
    world_options least = shrink(failing, fails);
    std::printf("shrunk: ./dev sim %s\n", command_line(least).c_str());
    write_trace(least, ".shrunk.trace");
    if (least.areas) return; // the trace tells each step
    for (const fault_event& event : scenario::draw(least).events) {
        std::printf("  %s\n", scenario::draw(least).tell(event, least.replicas).c_str());
    }
}

void choose_kind(world_options& options) {
    std::uint64_t turn = options.seed % 16;
    options.features = turn == 13 ? *parse_features("all") : feature_set();
    options.areas = turn % 8 == 0 || !options.features.empty();
    options.values = turn == 4 || turn == 11;
    options.devices = turn == 6;
    options.reach = turn == 2;
    options.copies = turn == 15;
    options.encrypted = options.seed % 5 == 0 && !options.values && !options.reach;
}

int usage(const char* wrong) {
    if (wrong != nullptr) std::fprintf(stderr, "sim_main: %s\n", wrong);
    std::fprintf(
        wrong != nullptr ? stderr : stdout,
        "usage: sim_main [SEED] [options]\n"
        "  --seed N         the first seed (default 1); SEED alone runs that one\n"
        "  --seeds N        how many, one after the other; 0 for ever (default 200)\n"
        "  --minutes N      only by ./dev sim: for that long, on all cores\n"
        "  --replicas N     in each world, 2 to 26 (default 5)\n"
        "  --ms N           virtual milliseconds with faults (default: drawn)\n"
        "  --events LIST    only these of the drawn faults: 3,7-9 or none\n"
        "  --until-failure  ends with the first seed that fails, as it is\n"
        "  --lying-disks    disks that do not do their syncs: must fail\n"
        "  --plans          a list of members, and other plans while all goes wrong\n"
        "  --conflicts      rules of every strategy, and people who settle what waits\n"
        "  --areas          full and partial members, which take and release areas\n"
        "  --one-disk-lost  the same, and exactly one disk is lost\n"
        "  --features LIST  areas with `all` or some of: "
        "documents,expiry,archive,replace,rollback,\n"
        "                   "
        "majority,guards,messages,metered,newcomers,attachments,devices,revert,\n"
        "                   outage,compaction\n"
        "  --values         increments of registers, documents and expiry\n"
        "  --devices        honest devices and a liar, with changing grants\n"
        "  --reach          a sparse network under all plans; 4 to 24 members, or --replicas\n"
        "                   With areas, the offices reach each other only along a line\n"
        "  --relays         claims, elections, waits and a healing device, behind dying relays\n"
        "  --copies         members and devices move, convert, settle and undo the same at once\n"
        "  --presence       members put entries and publish messages; also with --plans, --areas\n"
        "  --encrypted      directories have keys; not with --values\n"
        "  --mixed          of 16 seeds two have areas, two values, one devices, one all "
        "features,\n"
        "                   one --reach and one --copies; every fifth is encrypted. The default\n"
        "  --verbose        prints what replicas report\n"
        "  --cache-bytes N  every replica packs the keys beyond that budget\n"
        "  --shrink         after a failure and its trace, finds a smaller world that fails so\n"
        "  --dump-at MS     with areas: also prints the state of all hosts at that time\n"
        "  --go-on MS       with areas: runs on after a failure, and prints the state again\n"
        "  --area NAME      such dumps show only that area\n"
        "  --no-fork        in this process, for a debugger\n"
        "  --release        only by ./dev sim: with the optimized build\n"
        "  --speed          how fast is simulated time under load and faults?\n"
        "exit status: 0 all is well, 1 usage, 2 something is wrong\n");
    return wrong != nullptr ? 1 : 0;
}

} // namespace

int main(int count, char** words) {
    weft::tests::enforce_windows_rules();
    std::uint64_t first = 1;
    std::uint64_t seeds = 200;
    bool until_failure = false;
    bool mixed = count == 1;
    world_options options;
    bool shrinks = false;
    bool stays_here = false;
    const std::map<std::string, bool*> flags{{"--verbose", &options.print},
                                             {"--until-failure", &until_failure},
                                             {"--lying-disks", &options.disks_lie},
                                             {"--presence", &options.presence},
                                             {"--encrypted", &options.encrypted},
                                             {"--plans", &options.plans},
                                             {"--conflicts", &options.conflicts},
                                             {"--values", &options.values},
                                             {"--devices", &options.devices},
                                             {"--reach", &options.reach},
                                             {"--relays", &options.relays},
                                             {"--copies", &options.copies},
                                             {"--mixed", &mixed},
                                             {"--shrink", &shrinks},
                                             {"--no-fork", &stays_here}};
    const std::set<std::string> with_value{"--seed",   "--seeds",    "--replicas",    "--ms",
                                           "--events", "--features", "--cache-bytes", "--dump-at",
                                           "--go-on",  "--area"};
    for (int i = 1; i < count; ++i) {
        std::string word = words[i];
        if (word == "--help" || word == "-h") return usage(nullptr);
        if (word == "--speed") return print_speed();
        if (const auto flag = flags.find(word); flag != flags.end()) {
            *flag->second = true;
            continue;
        }
        if (word == "--areas" || word == "--one-disk-lost") {
            options.areas = true;
            options.one_disk_lost = word != "--areas";
            continue;
        }
        bool named = word.starts_with("--");
        if (named && !with_value.contains(word)) return usage(("unknown option " + word).c_str());
        if (named && ++i == count) return usage((word + " wants a value").c_str());
        if (word == "--area") {
            options.dumped_area = words[i];
            continue;
        }
        if (word == "--events") {
            options.events = parse_events(words[i]);
            if (!options.events) return usage((std::string(words[i]) + " is no list").c_str());
            continue;
        }
        if (word == "--features") {
            auto named_features = parse_features(words[i]);
            if (!named_features)
                return usage(("unknown feature in " + std::string(words[i])).c_str());
            options.areas = true;
            options.features = *named_features;
            continue;
        }
        char* end = nullptr;
        std::uint64_t number = std::strtoull(words[i], &end, 10);
        if (*words[i] == '\0' || *end != '\0') {
            return usage((std::string(words[i]) + " is no number").c_str());
        }
        if (word == "--seeds") {
            seeds = number;
        } else if (word == "--replicas") {
            if (number < 2 || number > 26) return usage("2 to 26 replicas");
            options.replicas = static_cast<std::size_t>(number);
        } else if (word == "--cache-bytes") {
            setenv("WEFT_CACHE_BYTES", words[i], 1);
        } else if (word == "--dump-at") {
            options.dump_at_ms = static_cast<std::int64_t>(number);
            options.print = true;
        } else if (word == "--go-on") {
            options.go_on_ms = static_cast<std::int64_t>(number);
        } else if (word == "--ms") {
            options.fault_ms = static_cast<std::int64_t>(number);
        } else {
            first = number;
            if (!named) seeds = 1;
        }
    }
    totals all;
    while ((all.worlds < seeds || seeds == 0) && !(until_failure && all.failed > 0)) {
        options.seed = first + all.worlds++;
        if (mixed) choose_kind(options);
        outcome told = stays_here ? run_here(options) : run_apart(options);
        all.tried += told.available.tried;
        all.taken += told.available.taken;
        all.disk_full += told.available.disk_full;
        all.virtual_ms += static_cast<std::uint64_t>(told.virtual_ms);
        if (told.good) continue;
        ++all.failed;
        std::printf("failure: %s\nreplay: ./dev sim %s\n", told.failure.data(),
                    command_line(options).c_str());
        if (until_failure || options.print) continue;
        write_trace(options, ".trace");
        if (shrinks) shrink_and_tell(options, told);
    }
    auto print = [](std::uint64_t n) { return static_cast<unsigned long long>(n); };
    double share = all.tried == 0
                       ? 100
                       : 100 * static_cast<double>(all.taken) / static_cast<double>(all.tried);
    std::printf("%llu worlds, %llu failed, %llu s of virtual time\n", print(all.worlds),
                print(all.failed), print(all.virtual_ms / 1'000));
    if (all.tried == 0) return all.failed == 0 ? 0 : 2;
    std::printf("availability: %.3f %% of %llu virtual seconds in which a replica lived, it took a "
                "local write; "
                "apart from %llu with a full disk\n",
                share, print(all.tried), print(all.disk_full));
    return all.failed == 0 ? 0 : 2;
}
