#include "tests/sim/copy_world.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/area_move.hpp"
#include "replica/state/copy_notes.hpp"
#include "replica/undo/undo_stack.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>

namespace weft::sim {
namespace {

constexpr std::size_t copying_members = 3;
constexpr std::int64_t original_minutes = 30;
constexpr const char* original_notes = "Leaks at the pump.";

} // namespace

copy_world::copy_world(const world_options& options)
    : options_(options),
      world_({options.seed,
              {.latency_us_min = 100, .latency_us_max = options.seed % 3 == 0 ? 80'000 : 5'000},
              options.print}) {}

std::string copy_world::describe() const {
    return fmt::format("seed {}: concurrent copies\n", options_.seed);
}

std::string copy_world::summary() const { return fmt::format("{}", counts_); }

void copy_world::build() {
    const bool has_short_logs = below(2) == 0;
    auto start = [&](replica_options options, bool listens) {
        if (has_short_logs) {
            options.snapshot_log_bytes = 2'000;
            options.log_segment_bytes = 500;
            options.log_bytes_max = listens ? 4'000 : options.log_bytes_max;
        }
        options.dir_key = options_.key_of(all_.size());
        all_.push_back(&world_.add(std::move(options), listens));
        must(all_.back()->start());
    };
    for (const std::string name : {"a", "b", "c"}) {
        replica_options options{.name = name, .peers = {"sim:a", "sim:b", "sim:c"}};
        std::erase(options.peers, "sim:" + name);
        options.listen_devices = {"sim:" + name + "-door"};
        options.conflict_rules = rules::make({{.key = "settle*",
                                               .field = "minutes",
                                               .type = type_kind::counter,
                                               .max = value(100)}})
                                     .value();
        start(std::move(options), true);
    }
    world_.run_ms(10'000);
    for (const std::string door : {"a", "b"}) {
        replica_options options{.name = "d" + door};
        options.invitation =
            (*all_[0])
                ->add_device(options.name, {{.write = {"work"}}}, {"sim:" + door + "-door"})
                .value()
                .invitation;
        world_.run_ms(2'000);
        start(std::move(options), false);
    }
}

void copy_world::cut_all() {
    for (const host* one : all_) world_.partition(std::vector{one->name()}, sim_partition::stall);
}

void copy_world::meet() {
    for (std::uint64_t left = below(12); left > 0; --left) {
        host& one = *all_[below(all_.size())];
        const host& other = *all_[below(all_.size())];
        if (!one.up()) {
            must(one.start());
        } else if (below(5) == 0) {
            one.kill(below(2) == 0);
        } else {
            world_.network().heal(one.name(), other.name());
            world_.network().heal(other.name(), one.name());
        }
        world_.run_ms(world_.random().between(0, below(2) == 0 ? 50 : 5'000));
    }
    world_.heal();
    for (host* one : all_) {
        if (!one->up()) must(one->start());
    }
    world_.run_ms(45'000);
    if (!world_.run_until([this] { return world_.equal(); }, 120'000))
        problems_.push_back(key_ + ": the replicas do not become equal");
}

void copy_world::write_original(way how) {
    replica area = (*all_[0])->area(how == way::move ? "pool" : "work");
    must(area.transact([&](transaction& t) {
        if (how != way::convert && below(2) == 0) (void)t.remove_wins_map(key_).put({});
        map_handle job = t.map(key_);
        (void)job.put("title", "Pump");
        (void)job.counter("minutes").increment(how == way::settle ? 150 : original_minutes);
        if (how == way::convert) {
            (void)job.put("notes", original_notes);
            (void)job.put("steps", value::of_json(R"(["drain","dry"])").value());
        } else {
            (void)job.text("notes").append(original_notes);
            (void)job.list<std::string>("steps").push_back({"drain", "dry"});
        }
    }));
}

void copy_world::copy_at(host& at, way how, expected& model) {
    replica area = at->area("work");
    if (how == way::undo) {
        undo_stack edits(area);
        must(edits.transact("Delete", [&](transaction& t) { return t.remove(key_); }));
        must(edits.undo());
    } else if (how == way::move) {
        replica pool = at->area("pool");
        must(move_to_area(pool, {.to = "work", .key = key_, .force = true}));
    } else if (how == way::convert) {
        must(area.untyped(key_).field("notes").convert(type_kind::text));
        must(area.untyped(key_).field("steps").convert(type_kind::list));
    } else {
        for (const conflict& one : conflicts_at(at))
            must(area.resolve(one, {.content = value(original_minutes)}));
    }
    const bool has_copied_notes = how != way::settle;
    const std::uint64_t then = below(8);
    if (options_.print)
        std::printf("---- %s copies %s, then %d\n", at.name().c_str(), key_.c_str(), int(then));
    if (then == 0 && (how == way::undo || how == way::move)) return must(area.remove(key_));
    model.is_there = true;
    if (below(2) == 0) {
        const std::int64_t more = world_.random().between(1, 9);
        must(area.map(key_).counter("minutes").increment(more));
        model.minutes += more;
    }
    if (then > 3 || !has_copied_notes) return;
    text_handle notes = area.map(key_).text("notes");
    const std::string word = " " + at.name();
    must(then == 1   ? notes.append(word)
         : then == 2 ? notes.insert(0, word)
                     : notes.assign(word + " pump."));
    model.edited_notes.insert(notes.str().value_or(""));
}

std::vector<conflict> copy_world::conflicts_at(host& at) const {
    std::vector<conflict> out;
    (void)at->area("work").read([&](const state_view& now) {
        for (const auto& [where, one] : now.conflicts.all()) {
            if (one.waits()) out.push_back(one.what);
        }
    });
    return out;
}

// People who choose different sides at once make a conflict again.
void copy_world::settle(const expected& model) {
    for (bool is_first = true; converged(); is_first = false) {
        const std::vector<conflict> open = conflicts_at(*all_[0]);
        if (open.empty() && !is_first) return;
        std::set<std::string> sides;
        for (const sibling& one : open.size() == 1 ? open[0].siblings : std::vector<sibling>())
            sides.emplace(one.content.value_or(value()).as_text().value_or(""));
        if (sides.size() < 2 || !std::ranges::includes(model.edited_notes, sides) ||
            (is_first && sides != model.edited_notes))
            return problems_.push_back(fmt::format("{}: the conflict has {}, and the edits were {}",
                                                   key_, sides, model.edited_notes));
        cut_all();
        for (std::uint64_t first = below(all_.size()), left = 1 + below(2); left > 0; --left) {
            host& at = *all_[(first + left) % all_.size()];
            const std::vector<sibling>& all = open[0].siblings;
            must(at->area("work").resolve(open[0], {.take = all[below(all.size())].at}));
            ++counts_["settlements"];
        }
        world_.run_ms(1'000);
        meet();
    }
}

void copy_world::compare(way how, const expected& model) {
    for (host* at : all_) {
        map_handle job = (*at)->area("work").map(key_);
        const std::int64_t minutes = job.counter("minutes").read().value_or(-1);
        const std::string notes = job.text("notes").str().value_or("?");
        const auto steps =
            job.list<std::string>("steps").elements().value_or(std::vector<std::string>{"?"});
        const bool is_right =
            !model.is_there ? minutes == 0 && notes.empty() && steps.empty()
                            : minutes == original_minutes + model.minutes &&
                                  steps == std::vector<std::string>{"drain", "dry"} &&
                                  (model.edited_notes.empty() ? notes == original_notes
                                                              : model.edited_notes.contains(notes));
        if (is_right && conflicts_at(*at).empty()) continue;
        return problems_.push_back(
            fmt::format("{}: after copies of kind {}, {} has {} minutes, '{}', {} and {} "
                        "conflicts; {} were added, and the edits were {}",
                        key_, std::to_underlying(how), at->name(), minutes, notes, steps,
                        conflicts_at(*at).size(), model.minutes, model.edited_notes));
    }
}

void copy_world::play_round(way how) {
    write_original(how);
    world_.run_ms(1'000);
    meet();
    cut_all();
    expected model;
    const std::size_t able = how == way::move ? copying_members : all_.size();
    for (std::size_t first = below(able), left = 1 + below(3); left > 0 && converged(); --left) {
        copy_at(*all_[(first + left) % able], how, model);
        ++counts_["copies"];
    }
    world_.run_ms(1'000);
    meet();
    if (converged() && model.edited_notes.size() > 1) settle(model);
    if (converged()) compare(how, model);
}

void copy_world::run() {
    build();
    for (int round = 0; round < 4 && converged(); ++round) {
        const auto how = static_cast<way>(below(4));
        key_ = fmt::format("{}:{}", how == way::settle ? "settle" : "job", round);
        play_round(how);
    }
    // The devices are linked with different members, so neither of those hears both.
    for (const char* name : {"da", "db"}) must((*all_[0])->revoke_device(name));
    auto has_notes = [](host* at) {
        bool out = true;
        (void)(*at)->area("work").read(
            [&](const keyspace& state) { out = copy_notes_in(state) != nullptr; });
        return out;
    };
    const auto members = std::span(all_).first(copying_members);
    if (converged() && !world_.run_until([&] { return std::ranges::none_of(members, has_notes); }))
        problems_.emplace_back("notes of copies are left");
}

} // namespace weft::sim
