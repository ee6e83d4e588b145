// The second half of a sparse world: every plan delivers.
#include "tests/sim/sparse_world.hpp"
#include "topology/plan.hpp"

#include <algorithm>
#include <memory>
#include <optional>

namespace weft::sim {
namespace {

constexpr std::int64_t fresh_split_ms_max = 30'000;
constexpr std::int64_t to_plan_ms_max = 180'000;
// Where only the majority can dial, each of several bridges may take a round of its slow search.
constexpr std::int64_t one_way_split_ms_max = 1'800'000;
constexpr std::int64_t keep_alives_max = 600; // for several rounds of a metered member
constexpr std::int64_t delivery_ms_max = 60'000;
// A link that replaces another one needs a moment to count.
constexpr std::int64_t unnoticed_split_ms = 1'000;

} // namespace

void sparse_world::check_delivery() {
    for (const auto& one : world_.all()) {
        if (!one->up()) start(*one);
    }
    if (!problems_.empty()) return;
    (void)(*world_.all().front())->area(named_area).counter("n").increment();
    connect_full_members();
    if (wait_until_joined(false)) check_new_plan();
    if (problems_.empty() && is_joined()) {
        note("the members swap their places");
        network_.shuffle();
        connect_full_members();
        if (wait_until_joined(true)) {
            for (const char* area : {"", named_area}) check_acknowledgement(area);
        }
    }
    if (problems_.empty()) check_whole_network();
}

bool sparse_world::run_until(const std::function<bool()>& holds, std::int64_t ms_max) {
    const std::int64_t end_ms = virtual_ms() + ms_max;
    while (!holds()) {
        if (virtual_ms() >= end_ms) return false;
        run_ms(5 * link_sample_ms);
    }
    return true;
}

bool sparse_world::has_metered() const {
    return std::ranges::any_of(world_.all(),
                               [this](const auto& one) { return is_metered(one->name()); });
}

// Whether links join all full members without partial ones, and each partial member with a full one.
bool sparse_world::is_joined() const {
    std::set<std::string> reached{host_name(0)};
    auto leads_on = [&](const std::string& name) {
        return reached.contains(name) && !world_.at(name).options().is_partial();
    };
    for (std::size_t before = 0; before < reached.size();) {
        before = reached.size();
        for (const auto& [one, other] : links_) {
            if (leads_on(one) || leads_on(other)) reached.insert({one, other});
        }
    }
    return reached.size() == hosts_;
}

plan_shape sparse_world::shape() const { return (*world_.all().front())->cluster()->shape; }

void sparse_world::connect_full_members() {
    std::vector<bool> full;
    for (const auto& one : world_.all()) full.push_back(!one->options().is_partial());
    network_.connect(full);
    world_.set_reach(network_.dials(), out_of_reach_);
    run_ms(2 * link_sample_ms);
}

// False if they stay apart, or if they are not bound to meet.
bool sparse_world::wait_until_joined(bool is_fresh) {
    const std::int64_t from_ms = virtual_ms();
    auto may_stay_apart = [this] {
        return std::ranges::any_of(world_.all(), [](const auto& one) {
            return !(*one)->cluster()->shape.allows_search();
        });
    };
    std::int64_t joined_from_ms = from_ms;
    auto has_ended = [&] {
        if (!is_joined()) joined_from_ms = virtual_ms();
        return virtual_ms() - joined_from_ms >= 15'000;
    };
    const std::int64_t ms_max =
        one_way_split_ms_max + (has_metered() ? keep_alives_max * keep_alive_ms_ : 0);
    bool is_joined_now = false;
    // A plan without a search may still be on its way to some members.
    while (!is_joined_now && virtual_ms() - from_ms < ms_max) {
        is_joined_now = run_until(has_ended, 60'000);
        if (is_joined_now || !may_stay_apart()) continue;
        wait_for_reports();
        return false;
    }
    if (!is_joined_now) {
        problems_.push_back("the members stay apart; links:" + text_of(links_));
        return false;
    }
    if (is_fresh && network_.is_two_way() && !has_metered() && !may_stay_apart()) {
        fresh_split_ms_ = joined_from_ms - from_ms;
        if (fresh_split_ms_ > fresh_split_ms_max)
            problems_.push_back("a fresh split lasts too long: " + std::to_string(fresh_split_ms_));
    }
    if (run_until([this] { return world_.equal(); }, delivery_ms_max)) return true;
    problems_.push_back("joined members do not converge; links:" + text_of(links_));
    return false;
}

void sparse_world::check_acknowledgement(const std::string& area) {
    std::vector<host*> holders;
    for (const auto& one : world_.all()) {
        const auto& hold = one->options().hold;
        if (area.empty() || !one->options().is_partial() || std::ranges::count(hold, area) > 0)
            holders.push_back(one.get());
    }
    host& writer = *holders[random_.below(holders.size())];
    note(writer.name() + " writes to '" + area + "', and waits for all holders");
    // A partial holder counts once it has the area, and has named itself there.
    for (host* one : holders) (void)(*one)->area(area).counter("n").increment();
    (void)run_until([this] { return world_.equal(); }, delivery_ms_max);
    auto outcome = std::make_shared<std::optional<result<void>>>();
    auto written =
        writer->area(area).transact([](transaction& t) { (void)t.counter("n").increment(); });
    if (!written) return problems_.push_back("a write fails: " + to_string(written.error()));
    // The map may reach a metered relay only with its next keep-alive.
    written->when(ack_level::replicated(static_cast<std::uint32_t>(holders.size())),
                  patience_ms({}), [outcome](const result<void>& how) { *outcome = how; });
    if (!run_until([&] { return outcome->has_value(); }, patience_ms({}) + 1'000) || !**outcome) {
        problems_.push_back("a write is not acknowledged by all holders: at " + writer.name() +
                            " in '" + area + "'; links:" + text_of(links_) +
                            (*outcome ? "; " + (*outcome)->error().detail : ""));
    }
}

void sparse_world::check_new_plan() {
    set_any_plan(*world_.all()[random_.below(hosts_)]);
    std::int64_t joined_ms = virtual_ms();
    auto is_split = [&] {
        const bool is_whole =
            shape().allows_search() ? is_joined() : group_of(host_name(0)).size() == hosts_;
        if (is_whole) joined_ms = virtual_ms();
        return virtual_ms() - joined_ms > unnoticed_split_ms;
    };
    if (run_until(is_split, 25'000))
        problems_.push_back("a new plan closes the only way; links:" + text_of(links_));
}

void sparse_world::check_whole_network() {
    note("the network is whole");
    std::vector<planned_link> all;
    for (const auto& one : world_.all()) {
        for (const auto& other : world_.all()) all.push_back({one->name(), other->name()});
    }
    world_.set_reach(all);
    const std::int64_t from_ms = virtual_ms();
    host_pairs planned;
    std::int64_t planned_from_ms = from_ms;
    auto has_only_planned = [&] {
        const cluster_status now = *(*world_.all().front())->cluster();
        std::vector<member> members;
        for (const member_status& m : now.members) members.push_back(m.planned());
        planned.clear();
        const link_plan made = plan(members, now.shape, 0).value();
        for (const planned_link& link : made.links())
            planned.insert(std::minmax(link.dialer, link.acceptor));
        // A search adds what listed links through partial members lack.
        const bool may_have_more = now.shape.search && has_both_kinds(members);
        if (may_have_more ? !std::ranges::includes(links_, planned) : links_ != planned)
            planned_from_ms = virtual_ms();
        return virtual_ms() - planned_from_ms >= 5'000;
    };
    if (!run_until(has_only_planned,
                   to_plan_ms_max + 5'000 + (has_metered() ? 4 * keep_alive_ms_ : 0))) {
        problems_.push_back("the links are not the planned ones:" + text_of(links_) +
                            "; planned:" + text_of(planned));
    }
    to_plan_ms_ = planned_from_ms - from_ms;
    // Listed links may lead through a partial member.
    if (is_joined() && !run_until([this] { return world_.equal(); }, delivery_ms_max))
        problems_.emplace_back("the members do not converge on the whole network");
}

} // namespace weft::sim
