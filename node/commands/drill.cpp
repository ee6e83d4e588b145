#include "node/runbooks/drill.hpp"

#include "clock/time_text.hpp"
#include "json/text.hpp"
#include "node/client.hpp"
#include "node/commands.hpp"
#include "node/http/primary_json.hpp"
#include "node/http/server.hpp"
#include "node/progress_line.hpp"
#include "node/runbooks/runbook_runner.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "recovery/archive/restore.hpp"
#include "recovery/open_replica.hpp"
#include "replica/api/replica_probe.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <optional>
#include <thread>

namespace weft {
namespace json = boost::json;
namespace fs = std::filesystem;
namespace {

using monotonic = std::chrono::steady_clock;
constexpr std::chrono::seconds patience(60); // for the copy to reach each awaited state

fs::path drills_folder(const std::string& dir) {
    fs::path whole = fs::absolute(dir).lexically_normal();
    if (!whole.has_filename()) whole = whole.parent_path();
    return whole.string() + ".drills";
}

std::int64_t ms_since(monotonic::time_point from) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(monotonic::now() - from).count();
}

// A member of the copy, with a control socket for the runbook's commands.
struct played_member {
    std::string name;
    std::string region;
    std::string dir;
    std::optional<durable_replica> node = {};
    std::unique_ptr<health> how = {};
    std::unique_ptr<api> routes = {};
    std::unique_ptr<http_server> server = {};
    bool lost = false;

    [[nodiscard]] replica& at() const { return **node; }
    result<void> open(const std::string& cluster, const std::string& join) {
        replica_options options;
        options.name = name;
        options.region = region;
        options.cluster = cluster;
        options.listen = {"inproc:" + cluster + "/" + name};
        if (!join.empty()) options.join = {"inproc:" + cluster + "/" + join};
        auto opened = open_replica(dir, options, [](const log_event&) {});
        if (!opened) return fail(opened.error());
        node.emplace(std::move(*opened));
        how = std::make_unique<health>(at());
        routes = std::make_unique<api>(at());
        routes->set_health(*how);
        auto served = http_server::open(*routes, {.control_path = dir + "/control.sock"});
        if (!served) return fail(served.error());
        server = std::move(*served);
        return {};
    }
    // As if its machine were gone.
    void lose() {
        lost = true;
        std::promise<void> gone;
        replica_probe probe(at());
        probe.post([&] {
            probe.crash();
            gone.set_value();
        });
        gone.get_future().wait();
        close();
    }
    void close() {
        if (node) (void)at().close();
        server.reset();
        routes.reset();
        how.reset();
        node.reset();
    }
};

class drill {
public:
    drill(const dr_command& given, std::string text)
        : given_(given), text_(std::move(text)), line_(progress_line::for_terminal()) {}
    ~drill() {
        for (played_member& one : members_) one.close();
        std::error_code ignored;
        if (!given_.keep && !work_dir_.empty()) fs::remove_all(work_dir_, ignored);
    }
    drill(const drill&) = delete;
    drill& operator=(const drill&) = delete;

    result<json::object> play() {
        for (auto step : {&drill::look_at_the_cluster, &drill::copy, &drill::start, &drill::lose,
                          &drill::work, &drill::wait_for_work_to_go_on}) {
            if (auto done = (this->*step)(); !done) return fail(done.error());
        }
        line_.clear();
        return report();
    }

private:
    void doing(const std::string& what) {
        line_.show("drill: " + what);
        waiting_.moved_on("the drill: " + what);
    }

    result<void> look_at_the_cluster() {
        doing("looking at the cluster");
        auto node = client::connect(given_.dir);
        if (!node) return fail(node.error());
        for (auto [name, into] : {std::pair{"status", &status_},
                                  {"members", &member_list_},
                                  {"primary", &primary_},
                                  {"dr", &dr_status_}}) {
            auto answer = node->ask("GET", target_of({name}));
            if (!answer) return fail(answer.error());
            *into = answer->as_object();
        }
        std::vector<std::string> regions;
        for (const json::value& one : member_list_.at("members").as_array()) {
            if (one.at("state") == "removed") continue;
            members_.push_back({plain(one.at("name")), plain(one.at("region")), ""});
            regions.push_back(members_.back().region);
        }
        if (members_.empty()) members_.push_back({plain(status_.at("name")), "", ""});
        keep_voters_and_one_per_region();
        if (given_.lose != "all" &&
            std::find(regions.begin(), regions.end(), given_.lose) == regions.end()) {
            std::sort(regions.begin(), regions.end());
            regions.erase(std::unique(regions.begin(), regions.end()), regions.end());
            std::erase(regions, "");
            std::string all = comma_list(regions);
            return fail(errc::not_found,
                        "no member is in region '" + given_.lose + "'; " +
                            (all.empty() ? "none has a region: 'weft member set NAME --region "
                                           "REGION' gives it one"
                                         : "there are " + all));
        }
        work_dir_ = drills_folder(given_.dir) / ("copy-" + std::to_string(::getpid()));
        std::error_code failure;
        fs::create_directories(work_dir_, failure);
        if (failure) return fail(errc::io_failed, work_dir_.string() + ": " + failure.message());
        cluster_ = "drill-" + std::to_string(::getpid()) + "-" + std::to_string(std::time(nullptr));
        for (played_member& one : members_) one.dir = work_dir_ / one.name;
        return {};
    }

    // The copy plays only the voters, and the first member of each region.
    void keep_voters_and_one_per_region() {
        std::vector<std::string> names;
        for (const json::value& one : primary_.at("voters").as_array())
            names.push_back(plain(one.at("name")));
        std::vector<std::string> regions;
        std::erase_if(members_, [&](const played_member& one) {
            bool votes = std::find(names.begin(), names.end(), one.name) != names.end();
            bool first = std::find(regions.begin(), regions.end(), one.region) == regions.end();
            regions.push_back(one.region);
            return !votes && !first;
        });
    }

    result<void> copy() {
        std::string from;
        if (status_.at("archive").is_object()) from = plain(status_.at("archive").at("url"));
        if (from.empty()) {
            doing("copying the data");
            from = work_dir_ / "backup";
            auto node = client::connect(given_.dir);
            if (!node) return fail(node.error());
            auto made =
                node->ask("POST", target_of({"backup"}), to_text(json::object{{"url", from}}));
            if (!made) return fail(made.error());
        }
        archive_ = from;
        doing("restoring the copy");
        auto began = monotonic::now();
        restore_options options;
        options.as_cluster = cluster_;
        options.name = members_.front().name;
        options.waits = [this](const std::string& why) { waiting_.is_hindered_by(why); };
        auto made = restore(from, members_.front().dir, options);
        if (!made) return fail(made.error());
        restored_ms_ = ms_since(began);
        return {};
    }

    result<void> start() {
        doing("starting " + std::to_string(members_.size()) + " members");
        for (played_member& one : members_) {
            std::string join = &one == &members_.front() ? "" : members_.front().name;
            if (auto opened = one.open(cluster_, join); !opened) return opened;
        }
        auto equal = [&] { return digests_equal(); };
        if (!wait(equal, patience))
            return fail(errc::timed_out, "the members of the copy did not converge");
        auto first = members_.front().at().status();
        if (!first) return fail(first.error());
        objects_ = first->objects + first->areas.objects;
        auto has_areas = [&](const played_member& one) {
            auto now = one.at().status();
            return now && now->areas.held == first->areas.held && now->areas.not_here_yet == 0;
        };
        if (!wait([&] { return std::ranges::all_of(members_, has_areas); }, patience))
            return fail(errc::timed_out, "the members of the copy did not get all areas");
        if (!primary_.at("enabled").as_bool()) return {};
        return elect();
    }

    // Makes the same member the primary as in the real cluster, with the same settings.
    result<void> elect() {
        std::string name = plain_or_dash(primary_.at("primary"));
        auto first = std::find_if(members_.begin(), members_.end(),
                                  [&](const played_member& one) { return one.name == name; });
        if (first == members_.end()) first = members_.begin();
        primary_settings how;
        if (auto read = read_primary_settings(primary_.at("settings"), how); !read) return read;
        std::promise<result<void>> enabled;
        first->at().enable_primary(how, false,
                                   [&](result<void> done) { enabled.set_value(std::move(done)); });
        if (auto done = enabled.get_future().get(); !done) return done;
        std::size_t voters = primary_.at("voters").as_array().size();
        // A member that has not heard of a voter yet would refuse to make it the primary.
        auto all_know = [&] {
            return std::all_of(members_.begin(), members_.end(), [&](const played_member& one) {
                return one.at().primary().voters.size() >= voters;
            });
        };
        if (wait(all_know, patience)) return {};
        return fail(errc::timed_out,
                    "the members of the copy did not get as many voters as the real cluster has");
    }

    result<void> lose() {
        doing("losing " + given_.lose);
        for (played_member& one : members_) {
            if (given_.lose == "all" || one.region == given_.lose) one.lose();
        }
        lost_at_ = monotonic::now();
        return {};
    }

    [[nodiscard]] bool is_lost(const std::string& name) const {
        return std::any_of(members_.begin(), members_.end(),
                           [&](const played_member& one) { return one.lost && one.name == name; });
    }

    [[nodiscard]] played_member* survivor() {
        auto found = std::find_if(members_.begin(), members_.end(),
                                  [](const played_member& one) { return !one.lost; });
        return found == members_.end() ? nullptr : &*found;
    }

    // The runbook's variables. Those that the user did not set are filled in where the drill knows a value.
    [[nodiscard]] runbook_variables variables() {
        runbook_variables out = given_.variables;
        auto offer = [&](const char* name, const std::string& content) {
            bool wants = text_.find("${" + std::string(name) + "}") != std::string::npos;
            if (wants && !content.empty()) out.try_emplace(name, content);
        };
        offer("archive", archive_);
        offer("cluster", cluster_ + "-restored");
        if (text_.find("${into}") != std::string::npos)
            out["into"] = work_dir_ / "restored"; // never where the user said
        if (played_member* one = survivor()) offer("to", one->name);
        for (const played_member& one : members_) {
            if (one.lost && out.contains("to") && out["to"] == one.name)
                wrong_.push_back(json::string("'" + one.name + "' is in the region that is lost"));
        }
        offer("from", plain_or_dash(primary_.at("primary")));
        return out;
    }

    result<void> work() {
        runbook_variables with = variables();
        auto parsed = parse_runbook(text_, given_.book, with);
        if (!parsed) return fail(parsed.error());
        book_ = std::move(*parsed);
        progress_ = {given_.book, text_, with, {}, "the drill"};
        std::string dir =
            survivor() == nullptr ? (work_dir_ / "restored").string() : survivor()->dir;
        runbook_surroundings around{dir,
                                    [this](const runbook_progress& now) -> result<void> {
                                        for (std::size_t i = 0; i < now.steps.size(); ++i) {
                                            if (now.steps[i].state == step_state::begun)
                                                doing(book_.steps[i].name);
                                        }
                                        return {};
                                    },
                                    true};
        return work_through(book_, progress_, around, {});
    }

    // Until a write is accepted, all who are left are equal, and there is a primary where one is wanted.
    result<void> wait_for_work_to_go_on() {
        if (survivor() == nullptr) {
            if (!fs::exists(work_dir_ / "restored")) {
                goes_on_ = fail(errc::not_found,
                                "nobody is left, and the runbook restored nothing into ${into}");
                return {};
            }
            played_member& fresh = members_.emplace_back();
            fresh.name = members_.front().name;
            fresh.dir = work_dir_ / "restored";
            auto opened = fresh.open(cluster_of(fresh.dir), "");
            if (!opened) {
                goes_on_ = fail(opened.error());
                return {};
            }
        }
        doing("waiting for work to go on");
        auto goes_on = [&] {
            auto wrote = survivor()->at().transact(
                [](transaction& t) { (void)t.counter("weft-drill").increment(); });
            return wrote && wrote->wait() && digests_equal();
        };
        bool wants_primary = primary_.at("enabled").as_bool() && given_.lose != "all";
        auto has_primary = [&] {
            return !wants_primary ||
                   std::any_of(members_.begin(), members_.end(), [](const played_member& one) {
                       return !one.lost && one.at().primary().here;
                   });
        };
        if (!wait([&] { return has_primary() && goes_on(); }, patience)) {
            goes_on_ =
                fail(errc::timed_out, has_primary() ? "the surviving members did not converge"
                                                    : "no surviving member is the primary");
        }
        rto_ms_ = ms_since(lost_at_);
        return {};
    }

    [[nodiscard]] bool digests_equal() const {
        std::optional<state_digest> first;
        for (const played_member& one : members_) {
            if (one.lost) continue;
            auto status = one.at().status();
            if (!status || status->awaits_state || (first && *first != status->digest))
                return false;
            first = status->digest;
        }
        return true;
    }

    [[nodiscard]] static bool wait(const std::function<bool()>& reached,
                                   std::chrono::seconds most) {
        auto until = monotonic::now() + most;
        while (!reached()) {
            if (monotonic::now() >= until) return false;
            std::this_thread::sleep_for(std::chrono::milliseconds(20));
        }
        return true;
    }

    // What the survivors need from the lost region: places that [dr] of the configuration puts there, and
    // voters.
    [[nodiscard]] json::array needs_in_lost_region() const {
        json::array out;
        auto look = [&](const std::string& what, const std::string& address) {
            for (const auto& [place, region] : dr_status_.at("places").as_object()) {
                bool there =
                    !address.empty() && address.find(std::string_view(place)) != std::string::npos;
                if (there && (plain(region) == given_.lose || given_.lose == "all"))
                    out.push_back(json::string(what + " " + address));
            }
        };
        if (status_.at("archive").is_object())
            look("the archive", plain(status_.at("archive").at("url")));
        if (status_.at("backup").is_object())
            look("backups", plain(status_.at("backup").at("url")));
        std::size_t voters = 0;
        std::size_t lost = 0;
        for (const json::value& one : primary_.at("voters").as_array()) {
            ++voters;
            lost += is_lost(plain(one.at("name")));
        }
        if (voters > 0 && voters - lost < voters / 2 + 1 && given_.lose != "all")
            out.push_back(json::string(std::to_string(lost) + " of the " + std::to_string(voters) +
                                       " members that elect the primary"));
        return out;
    }

    json::object report() {
        json::object exposed;
        for (const json::value& one : dr_status_.at("regions").as_array()) {
            if (plain(one.at("region")) == given_.lose) exposed = one.as_object();
        }
        // The smallest lag among the peers outside the lost region.
        std::optional<std::int64_t> least_ms;
        for (const json::value& one : status_.at("peers").as_array()) {
            bool lost_peer = is_lost(plain(one.at("name")));
            std::int64_t lag_ms = one.at("lag_ms").to_number<std::int64_t>();
            if (!lost_peer) least_ms = std::min(least_ms.value_or(lag_ms), lag_ms);
        }
        std::int64_t behind_ms = least_ms.value_or(0);
        bool missing = !exposed.empty() &&
                       exposed.at("missing").at("operations").to_number<std::uint64_t>() > 0;
        json::array wrong = wrong_;
        auto seconds = [](const json::value& of) {
            return of.is_null() ? 0 : of.to_number<std::int64_t>();
        };
        std::int64_t rto_s = seconds(dr_status_.at("rto_s"));
        std::int64_t rpo_s = seconds(dr_status_.at("rpo_s"));
        if (!progress_.is_done()) wrong.push_back("the runbook did not come to its end");
        if (!goes_on_) wrong.push_back(json::string(goes_on_.error().detail));
        if (rto_s > 0 && rto_ms_ > rto_s * 1'000)
            wrong.push_back(json::string("work went on after " + std::to_string(rto_ms_) +
                                         " ms, and " + std::to_string(rto_s) + " s are wanted"));
        if (missing && rpo_s > 0 && behind_ms > rpo_s * 1'000)
            wrong.push_back(json::string("changes of the last " + std::to_string(behind_ms) +
                                         " ms would be missing, and " + std::to_string(rpo_s) +
                                         " s are wanted"));
        json::array needs = needs_in_lost_region();
        if (!needs.empty())
            wrong.push_back("something that the other members need is in that region");
        return {{"at", time_text(static_cast<std::uint64_t>(std::time(nullptr)) * 1'000)},
                {"runbook", json_of(progress_, book_)},
                {"lost", given_.lose},
                {"members", members_.size()},
                {"objects", objects_},
                {"restored_ms", restored_ms_},
                {"rto_ms", goes_on_ ? json::value(rto_ms_) : json::value()},
                {"wanted_rto_s", dr_status_.at("rto_s")},
                {"wanted_rpo_s", dr_status_.at("rpo_s")},
                {"missing", exposed.empty() ? json::value() : json::value(exposed)},
                {"needed", std::move(needs)},
                {"verdict", wrong.empty() ? "good" : "not good enough"},
                {"wrong", std::move(wrong)}};
    }

    const dr_command& given_;
    std::string text_;
    progress_line line_;
    wait_notice waiting_{"the drill"};
    json::object status_;
    json::object member_list_;
    json::object primary_;
    json::object dr_status_;
    fs::path work_dir_;
    std::string cluster_;
    std::string archive_;
    std::vector<played_member> members_;
    std::uint64_t objects_ = 0;
    std::int64_t restored_ms_ = 0;
    monotonic::time_point lost_at_;
    std::int64_t rto_ms_ = 0;
    runbook book_;
    runbook_progress progress_;
    result<void> goes_on_;
    json::array wrong_;
};

// Escaped, so that text from members, steps and programs cannot end a line of the report.
std::string printable_text(const json::value& part) { return one_line(plain(part)); }

std::string text_of(const json::object& report) {
    std::string out = "drill of " + printable_text(report.at("at")) + ": region '" +
                      printable_text(report.at("lost")) + "' is lost; the copy had " +
                      counted(report.at("members").to_number<std::uint64_t>(), "member") +
                      " with " +
                      counted(report.at("objects").to_number<std::uint64_t>(), "object") + "\n\n";
    for (const json::value& one : report.at("runbook").at("steps").as_array())
        out += "  " + padded(printable_text(one.at("state")), 14) + printable_text(one.at("name")) +
               (one.at("said").as_string().empty() ? "" : ": " + printable_text(one.at("said"))) +
               "\n";
    out +=
        "\nwork went on after  " +
        (report.at("rto_ms").is_null() ? "-" : printable_text(report.at("rto_ms")) + " ms") +
        " (wanted: " +
        (report.at("wanted_rto_s").is_null() ? "not said"
                                             : printable_text(report.at("wanted_rto_s")) + " s") +
        ")\n";
    if (const json::value& missing = report.at("missing"); missing.is_object()) {
        out += "missing now         " +
               counted(missing.at("missing").at("changes").to_number<std::uint64_t>(), "change") +
               " of the real cluster's common area\n";
        for (const json::value& part : missing.at("parts").as_array())
            out += "                    " +
                   counted(part.at("operations").to_number<std::uint64_t>(), "operation") + " of " +
                   printable_text(part.at("member")) + " from " + printable_text(part.at("from")) +
                   " on\n";
    }
    out += "restoring the copy  " + printable_text(report.at("restored_ms")) + " ms\n";
    for (const json::value& one : report.at("needed").as_array())
        out += "needed from there   " + printable_text(one) + "\n";
    out += "\nverdict: " + printable_text(report.at("verdict")) + "\n";
    for (const json::value& one : report.at("wrong").as_array())
        out += "  " + printable_text(one) + "\n";
    return out;
}

} // namespace

int run_drill(const dr_command& given, const std::string& text) {
    result<json::object> report = drill(given, text).play();
    if (!report) return complain(report.error());
    std::string readable = text_of(*report);
    auto write_report = [&](const std::string& base) {
        auto saved = write_file(base + ".txt", readable);
        return saved ? write_file(base + ".json", to_text(*report) + '\n') : saved;
    };
    (void)write_report((drills_folder(given.dir) / "last").string());
    auto written = given.report.empty() ? result<void>() : write_report(given.report);
    if (given.json) {
        print_content(to_text(*report));
    } else {
        print_lines(readable);
    }
    if (!written) return complain(written.error());
    return report->at("wrong").as_array().empty() ? done : data_problem;
}

std::optional<json::object> last_drill(const std::string& dir) {
    std::ifstream file(drills_folder(dir) / "last.json");
    std::string text((std::istreambuf_iterator<char>(file)), {});
    auto parsed = parse_json(text);
    if (!parsed || !parsed->is_object()) return std::nullopt;
    return parsed->as_object();
}

result<std::size_t> clean_drills(const std::string& dir) {
    std::size_t removed = 0;
    std::error_code failure;
    for (const auto& one : fs::directory_iterator(drills_folder(dir), failure)) {
        std::string name = one.path().filename().string();
        constexpr std::string_view copy = "copy-";
        if (!name.starts_with(copy)) continue;
        pid_t of = static_cast<pid_t>(std::strtol(name.c_str() + copy.size(), nullptr, 10));
        if (::kill(of, 0) == 0 || errno == EPERM) continue; // that drill is running
        fs::remove_all(one.path(), failure);
        if (failure) return fail(errc::io_failed, one.path().string() + ": " + failure.message());
        ++removed;
    }
    return removed;
}

} // namespace weft
