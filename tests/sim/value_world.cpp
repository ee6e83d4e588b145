#include "tests/sim/value_world.hpp"

#include "base/limits.hpp"
#include "tests/sim/difference_check.hpp"

#include <algorithm>
#include <array>
#include <cstdio>

namespace weft::sim {
namespace {

using verb = value_model::verb;

constexpr std::int64_t minute_ms = 60'000;
constexpr std::array value_keys = {"number", "other", "map", "doc", "doc2"};

bool is_document(const std::string& key) { return key.starts_with("doc"); }
bool has_fields(const std::string& key) { return key == "map" || is_document(key); }

// Quarters add up without rounding, in any order.
value number_of(double number) {
    auto whole = static_cast<std::int64_t>(number);
    return static_cast<double>(whole) == number ? value(whole) : value(number);
}

// Fields: "n" is a register, "c" a counter, "t" a text, "s" and "r" are sets of both kinds.
result<void> perform(transaction& t, const value_model::deed& what) {
    map_handle map =
        is_document(what.key) ? map_handle(t.remove_wins_map(what.key)) : t.map(what.key);
    auto number = has_fields(what.key) ? map.lww_register("n") : t.lww_register(what.key);
    auto whole = static_cast<std::int64_t>(what.number);
    switch (what.what) {
        case verb::set: return number.set(number_of(what.number));
        case verb::add:
            return what.field == "c" ? map.counter("c").increment(whole)
                                     : number.increment(number_of(what.number));
        case verb::put_in:
            if (what.field == "t")
                return map.text("t").append(std::string(1, static_cast<char>(whole)));
            return what.field == "s" ? map.set<std::int64_t>("s").add(whole)
                                     : map.remove_wins_set<std::int64_t>("r").add(whole);
        case verb::take_out: return map.set<std::int64_t>("s").remove_element(whole);
        case verb::remove:
            return what.field.empty() ? t.remove(what.key) : map.remove_field(what.field);
        case verb::create: return t.remove_wins_map(what.key).put({});
        case verb::expire: return t.untyped(what.key).expire_at(whole == 0 ? never_ms : whole);
    }
    return {};
}

std::string line_of(std::optional<double> number) {
    return number ? std::to_string(*number) : "nothing";
}

template <class All>
std::string line_of_all(All all, bool each_once) {
    std::ranges::sort(all);
    if (each_once) all.erase(std::unique(all.begin(), all.end()), all.end());
    std::string out;
    for (auto one : all) out += " " + std::to_string(one);
    return out;
}

std::string read_in(const object_scope& at, const std::string& key) {
    map_handle map = at.map(key);
    auto number =
        (has_fields(key) ? map.lww_register<double>("n") : at.lww_register<double>(key)).get();
    if (!(has_fields(key) ? map.exists().value() : number.value().has_value())) return "not there";
    std::string out = line_of(number.value());
    if (!is_document(key)) return out;
    return out + ", c " + std::to_string(map.counter("c").read().value()) + ", t" +
           line_of_all(map.text("t").str().value(), false) + ", s" +
           line_of_all(map.set<std::int64_t>("s").elements().value(), false) + ", r" +
           line_of_all(map.remove_wins_set<std::int64_t>("r").elements().value(), false);
}

std::string read_in(const value_model& model, const version_vector& has, const std::string& key) {
    if (!model.is_there(has, key)) return "not there";
    std::string out = line_of(model.number(has, key, has_fields(key) ? "n" : ""));
    if (!is_document(key)) return out;
    return out + ", c " +
           std::to_string(static_cast<std::int64_t>(model.number(has, key, "c").value_or(0))) +
           ", t" + line_of_all(model.elements(has, key, "t"), false) + ", s" +
           line_of_all(model.elements(has, key, "s"), true) + ", r" +
           line_of_all(model.elements(has, key, "r"), true);
}

std::size_t leftovers_in(const map_store& map) {
    std::size_t out = 0;
    for (const auto& child : map.children()) {
        const object& one = child.value.unhidden();
        if (const auto* below = std::get_if<map_store>(&one.data())) out += leftovers_in(*below);
        if (one.summed() == nullptr) continue;
        for (const sum_row& row : one.summed()->rows()) out += row.live() ? 0 : 1;
    }
    return out;
}

} // namespace

value_world::value_world(const world_options& options)
    : options_(options),
      world_({options.seed, {.latency_us_min = 500, .latency_us_max = 40'000}, options.print}),
      first_is_ahead_(options.seed % 2 == 0) {
    std::vector<std::string> all;
    for (std::size_t i = 0; i < std::max<std::size_t>(options.replicas, 3); ++i)
        all.emplace_back(1, static_cast<char>('a' + i));
    for (const std::string& name : all) {
        replica_options how;
        how.name = name;
        for (const std::string& other : all) {
            if (other != name) how.peers.push_back("sim:" + other);
        }
        how.snapshot_log_bytes = 600;
        how.log_segment_bytes = 300;
        how.log_bytes_max = 1'000 + 1'000 * below(3);
        world_.add(std::move(how));
    }
    if (first_is_ahead_) world_.all().front()->set_skew_ms(180 * minute_ms);
}

std::string value_world::describe() const {
    return "seed " + std::to_string(options_.seed) + ": values at " +
           std::to_string(world_.all().size()) + " members" +
           (first_is_ahead_ ? "; the clock of a is ahead" : "") + "\n";
}

std::string value_world::summary() const {
    std::size_t states = 0;
    for (const auto& one : world_.all()) states += one->count("transfer.done");
    return std::to_string(changes_) + " changes, " + std::to_string(states) + " states joined";
}

std::int64_t value_world::time_ms() const {
    return static_cast<std::int64_t>(sim_time(world_.timeline(), 0, jumped_ms_).wall_ms());
}

bool value_world::is_expired(const version_vector& has, const std::string& key) const {
    return model_.moment_ms(has, key).value_or(never_ms) <= time_ms();
}

value_model::deed value_world::draw_write(const std::string& key) {
    auto small = static_cast<double>(below(9));
    std::string number = has_fields(key) ? "n" : "";
    switch (below(is_document(key) ? 11 : 4)) {
        case 0: return {verb::set, key, number, 100 * small};
        case 1: return {verb::add, key, number, small / 4};
        case 2:
        case 3: return {verb::add, key, number, small - 3};
        case 4:
        case 5: return {verb::add, key, "c", small + 1};
        case 6:
        case 7: return {verb::put_in, key, "t", 'a' + small};
        case 8: return {verb::put_in, key, below(2) == 0 ? "s" : "r", small};
        case 9: return {verb::take_out, key, "s", small};
        default: return {verb::remove, key, std::string(1, "nctsr"[below(5)])};
    }
}

// What a caller asks for. Where it writes to an object that has expired, that object goes first.
value_world::deeds value_world::draw_change(const version_vector& has) {
    std::string key = value_keys.at(below(value_keys.size()));
    bool is_there = model_.is_there(has, key) && !is_expired(has, key);
    std::uint64_t choice = below(14);
    if (is_there && choice < 2) return {{verb::remove, key, ""}};
    auto life_ms = below(3) == 0 ? 90 * minute_ms : static_cast<std::int64_t>(1 + below(6'000));
    value_model::deed expire{verb::expire, key, "", static_cast<double>(time_ms() + life_ms)};
    if (is_there && choice == 2) return {expire};
    if (is_there && choice == 3) return {{verb::expire, key, "", 0}};
    deeds out;
    if (is_document(key) && !is_there) out.push_back({verb::create, key, ""});
    out.push_back(draw_write(key));
    if (below(3) == 0) out.push_back(draw_write(key));
    if (choice == 4 || choice == 5) out.push_back(expire);
    return out;
}

void value_world::write(host& at) {
    version_vector has = at->freeze().value().applied();
    deeds asked = draw_change(has);
    const std::string key = asked.front().key;
    bool is_there = model_.is_there(has, key) && !is_expired(has, key);
    if (is_document(key) && !is_there && at->remove_wins_map(key).put("late", 1))
        problems_.push_back(at.name() + " took a write to '" + key + "', which is not there");
    // The model does not know when the cluster has removed what expired.
    bool is_removed = false;
    (void)at->read([&](const keyspace& state) { is_removed = state.moments_of(key).empty(); });
    bool rolls_back = below(10) == 0;
    auto done = at->transact([&](transaction& t) {
        for (const auto& one : asked) (void)perform(t, one);
        if (rolls_back) t.abort("by the test");
    });
    if (!done) {
        errc why = done.error().code;
        if (why != errc::aborted && why != errc::unreachable && why != errc::outdated)
            problems_.push_back(at.name() + " refused a write: " + to_string(done.error()));
        return;
    }
    if (done->end() == done->id().counter) return;
    if (!is_there && model_.moment_ms(has, key)) {
        if (!is_removed) asked.insert(asked.begin(), {verb::expire, key, "", 0});
        asked.insert(asked.begin(), {verb::remove, key, ""});
    }
    auto created = std::ranges::find(asked, verb::create, &value_model::deed::what);
    if (created != asked.end()) asked.insert(created + 1, {verb::expire, key, "", 0});
    model_.add(done->id(), done->stamp(), has, asked);
    ++changes_;
    if (!options_.print) return;
    for (const auto& one : asked) {
        std::printf("%lld %s %s: deed %d of %s/%s, %f\n", static_cast<long long>(world_.now_ms()),
                    at.name().c_str(), to_string(done->id()).c_str(), static_cast<int>(one.what),
                    one.key.c_str(), one.field.c_str(), one.number);
    }
}

void value_world::start(host& one) {
    if (auto started = one.start(); !started)
        return problems_.push_back(to_string(started.error()));
    replica_id id = one->id();
    model_.lose_behind({id, one.applied().at(id)});
}

void value_world::cause_trouble() {
    host& one = *world_.all()[below(world_.all().size())];
    std::uint64_t choice = below(10);
    if (!one.up()) {
        start(one);
    } else if (choice < 3) {
        std::vector<std::string> group{one.name(),
                                       world_.all()[below(world_.all().size())]->name()};
        world_.partition(group, below(2) == 0 ? sim_partition::stall : sim_partition::lose);
    } else if (choice < 7) {
        world_.network().heal_all();
    } else if (choice == 7) {
        one.kill(below(2) == 0);
    } else if (choice == 8) {
        (void)one.stop();
    }
}

void value_world::print_moments(host& at, const std::string& key, const version_vector& has) const {
    std::string line = at.name() + " has " + to_string(has) + "; the model's moment is " +
                       std::to_string(model_.moment_ms(has, key).value_or(never_ms)) + ", its own";
    (void)at->read([&](const keyspace& state) {
        line += " " + std::to_string(state.moment_of(key)) + " from";
        for (const auto& one : state.moments_of(key))
            line += " " + to_string(one.at) + "=" + std::to_string(one.payload);
    });
    std::puts(line.c_str());
}

// The handles of the replica read before anything else has looked at the time.
void value_world::compare(host& at) {
    if (host& other = *world_.all()[changes_ % world_.all().size()]; other.active()) {
        state_image mine = frozen_at(at);
        state_image theirs = frozen_at(other);
        std::string wrong =
            difference_trial(mine, theirs, mine.header.vector(), changes_).problem(theirs);
        if (!wrong.empty())
            problems_.push_back("the difference of " + at.name() + " and " + other.name() + ": " +
                                wrong);
    }
    std::vector<std::string> read;
    for (const char* key : value_keys) read.push_back(read_in(*at, key));
    frozen_state now = at->freeze().value();
    std::size_t there = 0;
    for (std::size_t i = 0; i < value_keys.size(); ++i) {
        std::string key = value_keys.at(i);
        std::string wanted =
            is_expired(now.applied(), key) ? "not there" : read_in(model_, now.applied(), key);
        there += wanted == "not there" ? 0 : 1;
        if (read[i] == wanted) continue;
        if (options_.print) print_moments(at, key, now.applied());
        problems_.push_back("at " + std::to_string(world_.now_ms()) + " ms " + at.name() +
                            " reads '" + key + "' as " + read[i] + ", the model as " + wanted);
    }
    if (now.size() != there && problems_.empty())
        problems_.push_back(at.name() + " counts " + std::to_string(now.size()) + " objects of " +
                            std::to_string(there));
}

void value_world::expect_quiet() {
    if (!world_.run_until([this] { return world_.equal(); }))
        problems_.emplace_back("the members do not become equal");
    for (const auto& one : world_.all()) {
        one->check_invariants();
        compare(*one);
    }
}

void value_world::run() {
    for (const auto& one : world_.all()) start(*one);
    world_.run_ms(2'000);
    std::size_t first = first_is_ahead_ ? 1 : 0; // that writes, and whose reads are checked
    for (std::int64_t end_ms =
             world_.now_ms() + (options_.fault_ms > 0 ? options_.fault_ms : 40'000);
         world_.now_ms() < end_ms && problems_.empty();) {
        world_.run_ms(static_cast<std::int64_t>(below(below(2) == 0 ? 20 : 400)));
        if (below(12) == 0) cause_trouble();
        host& one = *world_.all()[first + below(world_.all().size() - first)];
        if (one.active()) compare(one);
        if (one.active()) write(one);
    }
    if (!problems_.empty()) return;
    world_.network().heal_all();
    for (const auto& one : world_.all()) {
        if (!one->up()) start(*one);
    }
    world_.run_ms(30'000);
    expect_quiet();
    for (const auto& one : world_.all()) {
        (void)(*one)->read([&](const keyspace& state) {
            if (leftovers_in(state.root()) > 0)
                problems_.push_back(one->name() + " keeps leftovers");
        });
    }

    jumped_ms_ = limits::expired_kept_ms + 5 * minute_ms;
    for (const auto& one : world_.all()) one->set_skew_ms(jumped_ms_);
    world_.run_ms(20 * limits::expiry_poll_ms);
    expect_quiet();
    for (const auto& one : world_.all()) {
        (void)(*one)->read([&](const keyspace& state) {
            if (state.expiries().hides_any())
                problems_.push_back(one->name() + " keeps what has expired");
        });
    }
    for (std::string& one : check_reports(world_.all())) problems_.push_back(std::move(one));
}

} // namespace weft::sim
