#include "node/drill/drill.hpp"

#include "base/system/files.hpp"
#include "base/system/paths.hpp"
#include "base/system/process.hpp"
#include "clock/system_time.hpp"
#include "clock/time_text.hpp"
#include "json/text.hpp"
#include "node/commands.hpp"
#include "node/drill/cluster_copy.hpp"
#include "node/drill/fence.hpp"
#include "node/drill/report.hpp"
#include "node/progress_line.hpp"
#include "node/terminal.hpp"
#include "node/wait_notice.hpp"
#include "recovery/keys.hpp"
#include "recovery/opening.hpp"
#include "recovery/stores/whole_url.hpp"
#include "replica/api/replica_probe.hpp"
#include "server/http/archive_json.hpp"
#include "server/runbooks/runbook_runner.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace weft {
namespace json = boost::json;
namespace fs = std::filesystem;
namespace {

class drill {
public:
    drill(const dr_command& args, std::string text, client& node, real_cluster real)
        : args_(args), text_(std::move(text)), node_(node), real_(std::move(real)) {}
    ~drill() {
        copy_.members.clear();
        std::error_code ignored;
        if (!args_.keep && !fence_.folder.empty())
            fs::remove_all(native_path(fence_.folder), ignored);
    }
    drill(const drill&) = delete;
    drill& operator=(const drill&) = delete;

    result<json::object> play() {
        for (auto step : {&drill::check_request, &drill::prepare, &drill::copy, &drill::work}) {
            if (auto made = (this->*step)(); !made) return fail(made.error());
        }
        auto goes_on = copy_.survivor() == nullptr ? open_restored() : result<void>{};
        if (goes_on) goes_on = wait_for_work_to_go_on();
        if (!progress_.is_done()) wrong_.emplace_back("the runbook did not come to its end");
        if (!goes_on) wrong_.emplace_back(goes_on.error().detail);
        check_targets();
        line_.clear();
        return report();
    }

private:
    void doing(const std::string& what) {
        line_.show("drill: " + what);
        waiting_.moved_on("the drill: " + what);
    }

    [[nodiscard]] bool is_hit(const std::string& region) const {
        return region == args_.lose ||
               (args_.lose == "all" &&
                std::ranges::count(real_.members, region, &real_member::region) > 0);
    }
    [[nodiscard]] bool is_gone(const real_member& one) const {
        return one.away || is_hit(one.region);
    }
    [[nodiscard]] bool uses(const std::string& variable) const {
        return text_.find("${" + variable + "}") != text_.npos;
    }

    result<void> check_request() {
        if (real_.status.at("areas").at("partial").as_bool())
            return fail(errc::invalid_argument,
                        "a partial member lacks data: run the drill at a full member");
        bool loses_region = args_.lose != "all" && args_.lose != "none";
        if (loses_region && real_.dr.at("regions").as_array().empty() &&
            !real_.status.at("peers").as_array().empty())
            return fail(errc::invalid_argument,
                        "this cluster has no list of members, so their regions are not known. "
                        "'weft topology set mesh' begins one");
        std::set<std::string> regions;
        for (const real_member& one : real_.members) regions.insert(one.region);
        if (!loses_region || regions.contains(args_.lose)) return {};
        regions.erase("");
        std::string all = comma_list(std::vector(regions.begin(), regions.end()));
        return fail(
            errc::not_found,
            "no member is in region '" + args_.lose + "'; " +
                (all.empty()
                     ? "none has a region: 'weft member set NAME --region REGION' gives it one"
                     : "there are " + all));
    }

    [[nodiscard]] bool is_encrypted() const {
        const json::value* key = real_.status.if_contains("dir_key");
        return key != nullptr && key->is_string();
    }

    // The copy lies on the node's disk, so it must not be easier to read than the node's own files.
    [[nodiscard]] result<encryption_key> key_of_copy() const {
        if (args_.dir_key.given() || !is_encrypted()) return load_key(args_.dir_key);
        if (!args_.keep) return random_key();
        return fail(errc::invalid_argument,
                    "the node's directory is encrypted, so --keep needs --dir-key FILE: the key "
                    "with which you will open the copy");
    }

    result<void> prepare() {
        if (is_windows) return fail(needs_linux("a drill", "run it at a member there"));
        auto key = key_of_copy();
        if (!key) return fail(key.error());
        const std::string folder =
            drills_folder(args_.dir) + "/copy-" + std::to_string(process_id());
        std::error_code failure;
        fs::remove_all(native_path(folder), failure); // of an earlier process with this id
        if (auto made = make_directories(folder); !made) return made;
        fence_ = {canonical_path(folder), plain(real_.status.at("cluster"))};
        fence_.key = std::move(*key);
        std::string named = text_ + plain(real_.status.at("name"));
        for (const auto& [name, content] : args_.variables) named += " " + content;
        copy_.cast(real_, fence_.folder, named);
        for (const played_member& one : copy_.members)
            fence_.members[one.real.name] = fence_.members[one.real.http] = one.dir;
        fence_.members.erase("");
        for (const auto& [place, region] : real_.settings.places) {
            if (is_hit(region)) fence_.lost_places.push_back(place);
        }
        for (const real_member& one : real_.members) {
            if (is_hit(one.region) && real_.status.at("name") == one.name.c_str())
                fence_.lost_places.push_back(whole_url(args_.dir));
            if (one.away)
                notes_.emplace_back(
                    "'" + one.name +
                    "' is away, also in the drill. What only it has is not counted");
        }
        for (const json::value& one : real_.dr.at("regions").as_array()) {
            if (plain(one.at("region")) == args_.lose) missing_ = one;
        }
        choose_archive();
        return {};
    }

    // The one that the user names, or else the node's first that the disaster leaves.
    void choose_archive() {
        auto named = args_.variables.find("archive");
        bool is_named = named != args_.variables.end() && !named->second.empty();
        const auto& stores = real_.settings.stores;
        auto known = std::ranges::find_if(stores, [&](const archive_options& one) {
            return is_named ? whole_url(one.url) == whole_url(named->second)
                            : !fence_.is_lost(one.url);
        });
        if (known != stores.end()) archive_ = *known;
        if (is_named) archive_.url = named->second;
        for (auto field :
             {&store_options::key_file, &store_options::endpoint, &store_options::region,
              &store_options::credentials_file, &store_options::ca_file}) {
            if (!(args_.store.*field).empty()) archive_.store.*field = args_.store.*field;
        }
        archive_.store.path_style = archive_.store.path_style || args_.store.path_style;
    }

    // Survivors have the data that the node has now. Without a full one, only the archive is left.
    result<void> copy() {
        if (std::ranges::all_of(real_.members, [&](const real_member& one) {
                return is_gone(one) || !one.is_full();
            })) {
            auto vectors = real_.vectors(node_);
            if (!vectors) return fail(vectors.error());
            real_vectors_ = std::move(*vectors);
            return {};
        }
        doing("copying the data");
        std::string scratch = fence_.folder + "/backup";
        json::object request{{"url", scratch}, {"scratch", true}};
        archive_options copied{scratch};
        if (is_encrypted()) {
            copied.store.key = fence_.key;
            request["key"] = to_hex(fence_.key.secret().value_or(bytes()));
        }
        result<json::value> saved =
            fail(errc::invalid_argument, "give the node's directory, and not its URL");
        if (args_.dir.find("://") == args_.dir.npos)
            saved = node_.ask("POST", target_of({"backup"}), to_text(request));
        auto made = saved ? restore_copy(copied) : fail(saved.error());
        std::error_code ignored;
        fs::remove_all(native_path(scratch), ignored);
        if (!made && !archive_.url.empty()) {
            notes_.emplace_back("the copy is from " + archive_.url +
                                ", because the node gave none: " + made.error().detail);
            made = restore_copy(archive_);
        }
        if (!made) return made;
        doing("starting " + counted(copy_.members.size(), "member"));
        return copy_.start(real_, fence_.key);
    }

    result<void> restore_copy(const archive_options& from) {
        restore_options options;
        options.as_cluster = cluster_;
        options.name = copy_.members.front().real.name;
        options.store = from.store;
        options.dir_key = fence_.key;
        options.without_attachments = true;
        options.waits = [this](const std::string& why) { waiting_.is_hindered_by(why); };
        auto made = restore(from.url, copy_.members.front().dir, options);
        if (!made) return fail(made.error());
        restored_ms_ = made->writable_ms;
        objects_ = made->objects;
        return {};
    }

    // The runbook's variables. Those that the user did not set are filled in where the drill knows a value.
    [[nodiscard]] runbook_variables variables() {
        runbook_variables out = args_.variables;
        auto offer = [&](const char* name, const std::string& content) {
            if (uses(name)) out.try_emplace(name, content);
        };
        offer("archive", archive_.url);
        offer("cluster", cluster_ + "-restored");
        if (uses("into")) out["into"] = fence_.folder + "/restored"; // never where the user said
        for (const real_member& one : real_.members) {
            if (args_.lose == "none" && one.votes && !one.away &&
                real_.primary.at("primary") != one.name.c_str())
                offer("to", one.name);
        }
        offer("to", copy_.survivor() == nullptr ? "a survivor" : copy_.survivor()->real.name);
        for (const real_member& one : real_.members) {
            if (is_hit(one.region) && out.contains("to") && out["to"] == one.name)
                wrong_.emplace_back("'" + one.name + "' is in the region that is lost");
        }
        offer("from", plain_or_dash(real_.primary.at("primary")));
        return out;
    }

    result<void> work() {
        doing("losing " + args_.lose);
        if (auto lost = copy_.lose([&](const real_member& one) { return is_gone(one); }); !lost)
            return lost;
        lost_at_ = time_.now();
        runbook_variables with = variables();
        auto parsed = parse_runbook(text_, args_.book, with);
        if (!parsed) return fail(parsed.error());
        book_ = std::move(*parsed);
        progress_ = {args_.book, text_, with, {}, "the drill"};
        progress_.steps.resize(book_.steps.size());
        if (uses("archive")) use_archive();
        if (!understands(book_, fence_.folder))
            wrong_.emplace_back("a weft command of the runbook is not valid");
        if (!wrong_.empty()) return {};
        played_member* left = copy_.survivor();
        for (played_member& one : copy_.members) {
            if (one.runs() && real_.status.at("name") == one.real.name.c_str()) left = &one;
        }
        if (left != nullptr) (void)has_lasting_primary(left->dir); // as the real run begins
        steps_.fence = fence_.encode();
        auto show = [this](const runbook_progress& now) -> result<void> {
            for (std::size_t i = 0; i < now.steps.size(); ++i) {
                if (now.steps[i].state == step_state::begun) doing(book_.steps[i].name);
            }
            return {};
        };
        return work_through(book_, progress_,
                            {left == nullptr ? fence_.folder + "/restored" : left->dir,
                             {path_of_program()},
                             show,
                             &steps_},
                            {});
    }

    void use_archive() {
        if (archive_.url.empty()) {
            wrong_.emplace_back(
                "this node knows no archive and no backup that would be left. Make one "
                "with 'weft backup URL', or name one with --set archive=URL");
            return;
        }
        add_store_arguments(book_, archive_.url, archive_.store);
        std::string needs = "--set archive=" + archive_.url;
        for (const std::string& one : store_arguments(archive_.store)) needs += " " + one;
        notes_.emplace_back("the real run needs these, so keep them off the members' machines: " +
                            needs);
        if (fence_.is_lost(archive_.store.key_file))
            wrong_.emplace_back("the key " + archive_.store.key_file + " would be lost, too");
    }

    // Starts a member on what the runbook restored last.
    result<void> open_restored() {
        std::ifstream file(native_path(fence_.restore_report_file()));
        auto made = parse_json(std::string(std::istreambuf_iterator<char>(file), {}));
        if (!made)
            return fail(errc::not_found,
                        "no full member is left, and the runbook restored nothing");
        std::string dir = plain(made->at("dir"));
        copy_.members.clear();
        played_member& fresh =
            copy_.members.emplace_back(real_member{default_member_name(dir), ""}, dir);
        if (auto opened = fresh.open(
                {.cluster = cluster_of(dir, fence_.key), .dir_key = fence_.key}, real_.settings);
            !opened)
            return opened;
        objects_ = made->at("objects").to_number<std::uint64_t>();
        restored_ms_ = made->at("writable_ms").to_number<std::int64_t>();
        return compare_restored(fresh.at(), age_of(*made));
    }

    // How old a change can be that the restore lacks.
    [[nodiscard]] json::value age_of(const json::value& restored) {
        const json::value& complete = restored.at("complete_until");
        auto until = parse_time(
            plain_or_dash(complete.is_null() ? restored.at("newest_change") : complete), begun_ms_);
        if (!until) return nullptr;
        auto age_ms = static_cast<std::int64_t>(begun_ms_ - std::min(*until, begun_ms_));
        const json::value& own = real_.status.at("archive");
        if (!own.is_object() || !uses("archive") ||
            whole_url(plain(own.at("url"))) != whole_url(archive_.url))
            return age_ms;
        if (!own.at("error").is_null()) {
            wrong_.emplace_back("the archive fails: " + plain(own.at("error")));
            return age_ms;
        }
        // While nothing is written, a healthy archive notes the time only once a minute.
        return age_ms < 60'000 + 2 * archive_.interval_ms ? std::min(age_ms, archive_.interval_ms)
                                                          : age_ms;
    }

    result<void> compare_restored(replica& restored, json::value age_ms) {
        std::uint64_t missing = 0;
        std::uint64_t all = 0;
        json::array parts;
        for (const auto& [name, vector] : real_vectors_) {
            replica area = restored.area(name);
            auto state = area.freeze();
            if (!state) return fail(state.error());
            for (const auto& [id, counter] : vector) {
                replica_id origin{std::strtoull(std::string(id).c_str(), nullptr, 16)};
                std::uint64_t has = state->applied().at(origin);
                auto had = counter.to_number<std::uint64_t>();
                all += had;
                if (has >= had) continue;
                missing += had - has;
                parts.push_back(json::object{{"member", replica_probe(area).member_of(origin)},
                                             {"area", name},
                                             {"from", to_string(dot{origin, has + 1})},
                                             {"operations", had - has}});
            }
        }
        missing_ = json::object{{"region", args_.lose},
                                {"missing", json_of(missing_part{missing, missing, 0})},
                                {"age_ms", missing == 0 ? json::value(0) : std::move(age_ms)},
                                {"parts", std::move(parts)}};
        if (missing > 0 && missing == all)
            return fail(errc::not_found, "what was restored has no change of this cluster");
        return {};
    }

    // Until a write is accepted, all who are left are equal, and there is a primary where one is wanted.
    result<void> wait_for_work_to_go_on() {
        doing("waiting for work to go on");
        replica& node = copy_.survivor()->at();
        auto wrote =
            node.transact([](transaction& t) { (void)t.counter("weft-drill").increment(); });
        if (!wrote) return fail(wrote.error());
        if (auto kept = wrote->wait(); !kept) return kept;
        auto is_led = [&] { return !node.primary().enabled || copy_.has_primary(); };
        auto most = progress_.is_done() ? cluster_copy::patience : std::chrono::seconds(5);
        if (!cluster_copy::wait([&] { return is_led() && copy_.is_equal(); }, most))
            return fail(errc::timed_out, is_led() ? "the surviving members did not converge"
                                                  : "no surviving member is the primary");
        rto_ms_ = time_.now().ms_since(lost_at_);
        if (node.primary().enabled) {
            const auto waits = std::chrono::ceil<std::chrono::seconds>(
                std::chrono::milliseconds(2 * node.primary().settings.runs_on_ms()));
            if (!cluster_copy::wait([&] { return copy_.job_runs(); },
                                    cluster_copy::patience + waits))
                return fail(errc::timed_out, "the job of the primary did not run again");
            job_ms_ = time_.now().ms_since(lost_at_);
        }
        if (objects_ == 0 &&
            (real_.status.at("objects") != 0 || real_.status.at("areas").at("objects") != 0))
            return fail(errc::not_found, "the copy has none of the real cluster's objects");
        return {};
    }

    void check_targets() {
        const dr_settings& wanted = real_.settings;
        auto miss = [&](const std::string& what, std::uint64_t seconds) {
            wrong_.emplace_back(what + ", and " + std::to_string(seconds) + " s are wanted");
        };
        if (wanted.rto_s > 0 && rto_ms_ && std::cmp_greater(*rto_ms_, wanted.rto_s * 1'000))
            miss("work went on after " + std::to_string(*rto_ms_) + " ms", wanted.rto_s);
        else if (wanted.rto_s > 0 && real_.has_jobs() && job_ms_ &&
                 std::cmp_greater(*job_ms_, wanted.rto_s * 1'000))
            miss("the job ran again after " + std::to_string(*job_ms_) + " ms", wanted.rto_s);
        if (wanted.rpo_s == 0 || missing_.is_null() || missing_.at("missing").at("operations") == 0)
            return;
        const json::value& age_ms = missing_.as_object()["age_ms"];
        const json::value* unknown = missing_.as_object().if_contains("unknown");
        auto is_unseen = [&](const real_member& one) {
            return is_gone(one) ||
                   std::ranges::count(unknown->as_array(), json::value(one.name)) > 0;
        };
        if (unknown != nullptr && real_vectors_.empty() &&
            std::ranges::all_of(real_.members, is_unseen)) {
            wrong_.emplace_back("what would be missing is not known here: drill at a member that "
                                "has a link with another region");
        } else if (age_ms.is_null()) {
            miss("changes of unknown age would be missing", wanted.rpo_s);
        } else if (age_ms.to_number<std::uint64_t>() > wanted.rpo_s * 1'000) {
            miss("changes of the last " + plain(age_ms) + " ms would be missing", wanted.rpo_s);
        }
    }

    // What the survivors need from the lost region: places that [dr] puts there, and voters.
    [[nodiscard]] json::array needs_in_lost_region() const {
        json::array out;
        if (!real_vectors_.empty() && rto_ms_) return out; // a restore has replaced the cluster
        for (auto [field, name] : {std::pair{"archive", "the archive "}, {"backup", "backups "}}) {
            const json::value& store = real_.status.at(field);
            if (store.is_object() && fence_.is_lost(plain(store.at("url"))))
                out.emplace_back(name + plain(store.at("url")));
        }
        auto voters = std::ranges::count_if(real_.members, &real_member::votes);
        auto lost = std::ranges::count_if(
            real_.members, [&](const real_member& one) { return one.votes && is_gone(one); });
        if (voters > 0 && 2 * lost >= voters && real_vectors_.empty() && !rto_ms_)
            out.emplace_back(std::to_string(lost) + " of the " + std::to_string(voters) +
                             " members that elect the primary");
        return out;
    }

    json::object report() {
        json::array needs = needs_in_lost_region();
        if (!needs.empty())
            wrong_.emplace_back("something that the other members need is in that region");
        return {{"at", time_text(begun_ms_)},
                {"runbook", json_of(progress_, book_)},
                {"lost", args_.lose},
                {"members", copy_.members.size()},
                {"objects", objects_},
                {"restored_ms", restored_ms_},
                {"rto_ms", rto_ms_ ? json::value(*rto_ms_) : json::value()},
                {"job_ms", job_ms_ ? json::value(*job_ms_) : json::value()},
                {"job_is_fenced", real_.jobs_are_fenced()},
                {"wanted_rto_s", real_.dr.at("rto_s")},
                {"wanted_rpo_s", real_.dr.at("rpo_s")},
                {"missing", missing_},
                {"needed", std::move(needs)},
                {"left_out", json::value_from(steps_.left_out)},
                {"outside_checks", json::value_from(steps_.outside_checks)},
                {"notes", notes_},
                {"verdict", wrong_.empty() ? "good" : "not good enough"},
                {"wrong", wrong_}};
    }

    const dr_command& args_;
    std::string text_;
    client& node_;
    real_cluster real_;
    std::map<std::string, json::object> real_vectors_; // only if no full member is left
    progress_line line_ = progress_line::for_terminal();
    wait_notice waiting_{"the drill"};
    system_time time_;
    std::uint64_t begun_ms_ = time_.wall_ms();
    std::string cluster_ = "drill-" + std::to_string(begun_ms_);
    archive_options archive_;
    drill_fence fence_;
    cluster_copy copy_;
    runbook book_;
    runbook_progress progress_;
    runbook_drill steps_;

    std::uint64_t objects_ = 0;
    std::int64_t restored_ms_ = 0;
    instant lost_at_;
    std::optional<std::int64_t> rto_ms_;
    std::optional<std::int64_t> job_ms_;
    json::value missing_;
    json::array notes_;
    json::array wrong_;
};

} // namespace

int run_drill(const dr_command& args, const std::string& text) {
    auto node = client::connect(args.dir);
    if (!node) return complain(node.error());
    auto real = real_cluster::read(*node);
    if (!real) return complain(real.error());
    auto report = drill(args, text, *node, std::move(*real)).play();
    return report ? publish_drill(args, *report) : complain(report.error());
}

std::vector<std::string> left_by_drills(const std::string& dir) {
    std::vector<std::string> out;
    std::error_code failure;
    for (const auto& one : fs::directory_iterator(native_path(drills_folder(dir)), failure)) {
        std::string name = utf8_path(one.path().filename());
        constexpr std::string_view copy = "copy-";
        if (!name.starts_with(copy)) continue;
        if (process_exists(std::strtol(name.c_str() + copy.size(), nullptr, 10)))
            continue; // that drill is running
        out.push_back(utf8_path(one.path()));
    }
    return out;
}

result<std::size_t> clean_drills(const std::string& dir) {
    std::vector<std::string> copies = left_by_drills(dir);
    for (const std::string& copy : copies) {
        std::error_code failure;
        fs::remove_all(native_path(copy), failure);
        if (failure) return fail(errc::io_failed, copy + ": " + failure.message());
    }
    return copies.size();
}

} // namespace weft
