#include "node/drill/cluster_copy.hpp"

#include "json/text.hpp"
#include "node/commands.hpp"
#include "replica/api/replica_probe.hpp"
#include "server/http/control_port.hpp"
#include "server/http/primary_json.hpp"

#include <algorithm>
#include <future>
#include <set>
#include <thread>

namespace weft {

result<void> played_member::open(replica_options options, const dr_settings& dr) {
    options.name = real.name;
    options.region = real.region;
    options.priority = real.priority;
    options.observer = real.observer;
    options.hold = real.hold;
    options.close_ms_max = 0;
    auto opened = open_replica(dir, options, [](const log_event&) {});
    if (!opened) return fail(opened.error());
    node_.emplace(std::move(*opened));
    health_ = std::make_unique<health>(at());
    routes_ = std::make_unique<api>(at());
    routes_->set_health(*health_);
    routes_->expects(dr);
    health_->expect({.rto_s = dr.rto_s});
    auto served = http_server::open(*routes_, {.control_path = control_path_in(dir)});
    if (!served) return fail(served.error());
    server_ = std::move(*served);
    return {};
}

result<void> played_member::add_job(bool fenced) {
    auto job = at().while_primary(
        [this](std::uint64_t, const std::stop_token& stop) {
            job_runs_ = true;
            std::stop_callback ends(stop, [this] {
                job_runs_ = false;
                job_runs_.notify_one();
            });
            job_runs_.wait(true);
        },
        {.name = "drill", .fenced = fenced});
    if (!job) return fail(job.error());
    job_ = std::move(*job);
    return {};
}

void played_member::lose() {
    std::promise<void> gone;
    replica_probe probe(at());
    probe.post([&] {
        probe.crash();
        gone.set_value();
    });
    gone.get_future().wait();
    close();
}

void played_member::close() {
    job_.reset();
    if (node_) (void)at().close();
    server_.reset();
    routes_.reset();
    health_.reset();
    node_.reset();
}

bool cluster_copy::wait(const std::function<bool()>& reached, std::chrono::seconds most) {
    auto until = std::chrono::steady_clock::now() + most;
    while (!reached()) {
        if (std::chrono::steady_clock::now() >= until) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
    }
    return true;
}

void cluster_copy::cast(const real_cluster& real, const std::string& folder,
                        const std::string& text) {
    constexpr std::size_t small_cluster = 12;
    std::vector<real_member> all = real.members;
    std::ranges::sort(all, {}, [](const real_member& one) {
        return std::tuple(!one.is_full(), !one.listens, one.away, !one.votes, one.name);
    });
    std::set<std::pair<std::string, bool>> kinds;
    for (real_member& one : all) {
        bool is_first = kinds.emplace(one.region, one.is_full()).second;
        if (all.size() > small_cluster && !is_first && !one.votes &&
            text.find(one.name) == text.npos)
            continue;
        // A name may be any text, and the path of a socket must be short.
        std::string dir =
            folder + "/" + std::to_string(members.size()) + "-" + as_name(one.name).substr(0, 8);
        members.emplace_back(std::move(one), std::move(dir));
    }
}

result<void> cluster_copy::start(const real_cluster& real, const encryption_key& key) {
    played_member& first = members.front();
    std::string cluster = cluster_of(first.dir, key);
    std::size_t number = 0;
    for (played_member& one : members) {
        replica_options options;
        options.cluster = cluster;
        options.dir_key = key;
        if (number == 0 || one.real.listens)
            options.listen = {"inproc:drill/" + std::to_string(number)};
        if (number++ > 0) options.join = {"inproc:drill/0"};
        if (auto opened = one.open(options, real.settings); !opened) return opened;
    }
    auto has_met = [&] {
        auto listed = first.at().cluster();
        return listed && (members.size() == 1 || listed->members.size() == members.size()) &&
               is_equal();
    };
    if (!wait(has_met)) return fail(errc::timed_out, "the members of the copy did not converge");
    if (!wait([&] { return has_all_areas(); }))
        return fail(errc::timed_out, "the members of the copy did not get all areas");
    if (real.primary.at("enabled").as_bool()) {
        if (auto elected = elect(real); !elected) return elected;
    }
    if (members.size() == real.members.size() && real.plan.at("kind") != "mesh") {
        auto node = client::connect(first.dir);
        auto set = node ? node->ask("POST", target_of({"topology"}), to_text(real.plan))
                        : fail(node.error());
        if (!set) return fail(set.error());
    }
    if (wait([&] { return is_equal(); })) return {};
    return fail(errc::timed_out, "the members of the copy did not converge");
}

bool cluster_copy::has_all_areas() const {
    auto first = members.front().at().status();
    return first && std::ranges::all_of(members, [&](const played_member& one) {
               auto now = one.at().status();
               return now && now->areas.not_here_yet == 0 &&
                      (!one.real.is_full() || now->areas.held == first->areas.held);
           });
}

// Until the disaster, the members that do not vote in the real cluster are observers.
result<void> cluster_copy::elect(const real_cluster& real) {
    played_member* first = survivor();
    std::size_t voters = 0;
    for (played_member& one : members) {
        if (real.primary.at("primary") == one.real.name.c_str()) first = &one;
        voters += one.real.votes ? 1 : 0;
    }
    for (played_member& one : members) {
        if (one.real.votes || one.real.observer || &one == first) continue;
        if (auto set = first->at().set_member(one.real.name, {.observer = true}); !set)
            return fail(set.error());
        kept_from_voting_.push_back(one.real.name);
    }
    primary_settings how;
    if (auto read = read_primary_settings(real.primary.at("settings"), how); !read) return read;
    if (auto made = first->at().enable_primary(how); !made) return made;
    for (played_member& one : members) {
        if (auto added = one.add_job(real.jobs_are_fenced()); !added) return added;
    }
    // A member that has not heard of a voter yet would refuse to make it the primary.
    auto knows = [&](const played_member& one) {
        return one.at().primary().voters.size() >= voters;
    };
    if (wait([&] { return std::ranges::all_of(members, knows) && job_runs(); })) return {};
    return fail(errc::timed_out, "the copy did not get the voters of the real cluster. If they are "
                                 "just changing, try again: see 'weft primary'");
}

result<void> cluster_copy::lose(const std::function<bool(const real_member&)>& is_lost) {
    for (played_member& one : members) {
        if (one.runs() && is_lost(one.real)) one.lose();
    }
    played_member* left = survivor();
    if (left == nullptr) return {};
    for (const std::string& name : kept_from_voting_) {
        if (auto set = left->at().set_member(name, {.observer = false}); !set)
            return fail(set.error());
    }
    return {};
}

played_member* cluster_copy::survivor() {
    auto best = std::ranges::max_element(members, {}, [](const played_member& one) {
        return std::tuple(one.runs(), one.real.is_full(), !one.real.observer, one.real.votes,
                          one.real.priority);
    });
    return best->runs() && best->real.is_full() ? &*best : nullptr;
}

bool cluster_copy::has_primary() const {
    return std::ranges::any_of(members, [this](const played_member& one) {
        primary_status now = one.runs() ? one.at().primary() : primary_status();
        auto left = std::ranges::count_if(members, [&](const played_member& other) {
            return other.runs() &&
                   std::ranges::count(now.voters, other.real.name, &voter_status::name) > 0;
        });
        return now.here && 2 * left > std::ssize(now.voters);
    });
}

bool cluster_copy::job_runs() const {
    return std::ranges::any_of(members, &played_member::job_runs);
}

bool cluster_copy::is_equal() const {
    std::optional<state_digest> first;
    for (const played_member& one : members) {
        if (!one.runs()) continue;
        auto status = one.at().status();
        if (!status || status->awaits_state || (first && *first != status->digest)) return false;
        first = status->digest;
    }
    return true;
}

} // namespace weft
