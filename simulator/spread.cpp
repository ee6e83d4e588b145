#include "simulator/spread.hpp"

#include "base/reserved_key.hpp"
#include "replica/core.hpp"
#include "replica/primary/primary_copy.hpp"
#include "replica/runtime/driver.hpp"
#include "simulator/simulation.hpp"
#include "topology/cost.hpp"
#include "topology/link_graph.hpp"
#include "topology/plan.hpp"
#include "transport/message.hpp"

#include <algorithm>
#include <map>

namespace weft::sim {
namespace {

constexpr const char* key = "change";
constexpr std::int64_t patience_ms = 60'000;
constexpr std::int64_t settling_ms = 15'000;

class spreading {
public:
    explicit spreading(const spread_scenario& what)
        : what_(what), world_({.seed = what.seed, .network = {.loss = what.loss_percent / 100.0}}) {
        for (const member& m : what_.members) by_name_[m.name] = &m;
    }

    result<spread> run() {
        if (auto good = check_possible(what_.members, what_.shape); !good)
            return fail(good.error());
        auto made = plan(what_.members, what_.shape, 0);
        if (!made) return fail(made.error());
        auto first = start_all(*made);
        if (!first) return fail(first.error());
        watch();
        spread out;
        auto came = spread_one(*first);
        if (!came) return fail(came.error());
        out.arrivals_ms = std::move(*came);
        out.messages = messages_;
        out.duplicates = duplicates_;
        for (const member& m : what_.members) {
            const traffic& by = sent_[m.name];
            out.messages_by.push_back(by.messages);
            out.bytes_by.push_back(by.bytes);
            out.bytes += by.bytes;
            if (by.bytes <= out.busiest_bytes) continue;
            out.busiest = m.name;
            out.busiest_bytes = by.bytes;
        }
        if (what_.dies.empty()) return out;
        world_.at(what_.dies).kill(false);
        auto again = spread_one(*first);
        if (!again) return fail(again.error());
        out.recovered_ms = *std::max_element(again->begin(), again->end());
        return out;
    }

private:
    // The first member has the whole list. Each other one joins through its neighbour on the way to the
    // first.
    result<std::size_t> start_all(const link_plan& made) {
        auto place = [this](const std::string& name) {
            auto found = std::find_if(what_.members.begin(), what_.members.end(),
                                      [&](const member& m) { return m.name == name; });
            return static_cast<std::size_t>(found - what_.members.begin());
        };
        std::size_t origin = what_.from.empty() ? 0 : place(what_.from);
        for (const std::string* name : {&what_.from, &what_.dies}) {
            if (!name->empty() && place(*name) == what_.members.size())
                return fail(errc::invalid_argument, "no member is named '" + *name + "'");
        }
        if (what_.members[origin].name == what_.dies)
            return fail(errc::invalid_argument,
                        "the member that writes cannot be the one that is killed");
        world_.network().traits_of = [this](const std::string& from, const std::string& to) {
            bool same_region = by_name_.at(from)->region == by_name_.at(to)->region;
            double delay_ms = same_region ? what_.delay_ms : what_.region_delay_ms;
            return sim_network::link_traits{static_cast<std::int64_t>(delay_ms * 1000),
                                            std::int64_t{what_.megabytes_per_s} * 1000};
        };
        link_graph graph(what_.members, made);
        link_graph::ways ways;
        graph.find_ways(origin, ways);
        std::uint32_t hops = 0;
        for (std::size_t next : ways.order) {
            if (ways.hops[next] != hops) { // all that are equally far join at once
                if (auto joined = all_joined(); !joined) return fail(joined.error());
                hops = ways.hops[next];
            }
            const member& m = what_.members[next];
            replica_options options{
                .name = m.name, .region = m.region, .sync = sync_policy::interval};
            if (m.partial) options.hold = {""};
            if (next != origin) options.join = {"sim:" + what_.members[ways.before[next]].name};
            host& one = world_.add(std::move(options), !m.url.empty());
            if (auto started = one.start(); !started) return fail(started.error());
            if (next != origin) continue;
            if (auto listed = list_all(one); !listed) return fail(listed.error());
        }
        if (auto joined = all_joined(); !joined) return fail(joined.error());
        // Some links are needed only while members join. So the links are checked twice, with a pause in
        // which those are given up.
        bool linked = false;
        for (int attempt = 0; attempt < 2; ++attempt) {
            linked_ = 0;
            linked =
                world_.run_until([&] { return all_linked(made) && world_.equal(); }, patience_ms);
            if (attempt == 0) world_.run_ms(settling_ms);
        }
        if (!linked) return fail(errc::timed_out, "the members did not link as planned");
        return origin;
    }

    result<void> all_joined() {
        bool done = world_.run_until(
            [&] {
                while (joined_ < world_.all().size() &&
                       !(*world_.all()[joined_])->status()->awaits_state)
                    ++joined_;
                return joined_ == world_.all().size();
            },
            patience_ms);
        if (done) return {};
        return fail(errc::timed_out, "'" + world_.all()[joined_]->name() + "' did not join");
    }

    result<void> list_all(host& first) {
        return first->engine().with_core([&](core& c) -> result<void> {
            std::vector<catalogue_write> writes = writes_of(what_.shape);
            for (const member& m : what_.members) {
                member_settings states{m.url, m.region};
                if (m.partial) states.partial = states.observer = true;
                auto more = writes_of(m.name, states, true);
                auto cost = writes_of(m.name, {{}, {}, m.cost}, false);
                writes.insert(writes.end(), more.begin(), more.end());
                writes.insert(writes.end(), cost.begin(), cost.end());
            }
            return c.data.changes.make(first->wall_ms(), [&] {
                auto done = c.common->member_registration.write_catalogue(writes);
                return done ? list_voters(c) : done;
            });
        });
    }

    // Members that elect a primary have links with each other, too.
    result<void> list_voters(core& c) const {
        primary_record listed;
        listed.at.index = 1;
        for (const member& m : what_.members) {
            if (m.votes) listed.wanted.push_back(m.name);
        }
        if (listed.wanted.empty()) return {};
        std::string content = encode_record(listed);
        return c.data.changes.write_reserved(
            primary_key, {{record_of_primary}, value::of_bytes(as_bytes(content))});
    }

    // Whether every member has its planned links. A later call goes on at the first member that lacked one.
    bool all_linked(const link_plan& made) {
        while (linked_ < world_.all().size()) {
            host& one = *world_.all()[linked_];
            auto status = one->status();
            std::size_t up = 0;
            for (const peer_status& peer : status->peers)
                up +=
                    peer.state == peer_state::active && made.linked(one.name(), peer.name) ? 1 : 0;
            if (up < made.neighbours(one.name()).size()) return false;
            ++linked_;
        }
        return true;
    }

    void watch() {
        for (const auto& one : world_.all()) {
            std::size_t place = index_of_.size();
            index_of_[one->name()] = place;
            (void)(*one)->subscribe_key(key, [this, place](const change_event&) {
                arrivals_ms_[place] =
                    static_cast<double>((world_.timeline().now().ns - written_at_.ns)) / 1e6;
                ++arrived_;
            });
        }
        arrivals_ms_.resize(index_of_.size());
        world_.network().on_frame = [this](const std::string& from, const std::string& to,
                                           byte_view body) {
            auto decoded = decode_message(shared_bytes(bytes(body.begin(), body.end())));
            if (!decoded || !std::holds_alternative<runs_message>(*decoded)) return;
            ++messages_;
            ++sent_[from].messages;
            sent_[from].bytes += body.size();
            if (arrivals_ms_[index_of_.at(to)] >= 0) ++duplicates_;
        };
    }

    // When a change came to each member, in the order of the scenario.
    result<std::vector<double>> spread_one(std::size_t origin) {
        std::fill(arrivals_ms_.begin(), arrivals_ms_.end(), -1);
        arrived_ = 0;
        written_at_ = world_.timeline().now();
        auto done = world_.at(what_.members[origin].name)->counter(key).increment();
        if (!done) return fail(done.error());
        std::size_t living = 0;
        for (const auto& one : world_.all()) living += one->up() ? 1 : 0;
        if (!world_.run_until([&] { return arrived_ == living; }, patience_ms)) {
            return fail(errc::timed_out, "after " + std::to_string(patience_ms / 1000) +
                                             " s the change was at " + std::to_string(arrived_) +
                                             " of " + std::to_string(living) + " members");
        }
        std::vector<double> out;
        for (const member& m : what_.members) out.push_back(arrivals_ms_[index_of_.at(m.name)]);
        return out;
    }

    const spread_scenario& what_;
    std::map<std::string, const member*> by_name_;
    simulation world_;
    std::size_t joined_ = 0; // how many hosts, from the first on, have joined
    std::size_t linked_ = 0; // how many, from the first on, have their planned links
    std::map<std::string, std::size_t> index_of_;
    std::vector<double> arrivals_ms_;
    std::size_t arrived_ = 0;
    instant written_at_;
    struct traffic {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };
    std::map<std::string, traffic> sent_; // by each member
    std::uint64_t messages_ = 0;
    std::uint64_t duplicates_ = 0;
};

} // namespace

result<spread> simulate_spread(const spread_scenario& what) {
    if (what.members.size() > spread_members_max) {
        return fail(errc::over_limit, "a simulation has at most " +
                                          std::to_string(spread_members_max) + " members, not " +
                                          std::to_string(what.members.size()));
    }
    if (what.megabytes_per_s == 0)
        return fail(errc::invalid_argument, "megabytes_per_s is 0: no link would carry anything");
    return spreading(what).run();
}

} // namespace weft::sim
