#pragma once
#include "recovery/archive/backup.hpp"
#include "replica/member/area_host.hpp"
#include "replica/runtime/driver.hpp"
#include "simulator/store.hpp"
#include "tests/sim/reference.hpp"
#include "tests/sim/story.hpp"
#include "tests/sim/workload.hpp"

#include <map>
#include <string>
#include <vector>

namespace weft::sim {

// Without what weft keeps for itself.
inline readings of_users(readings all) {
    std::erase_if(all,
                  [](const auto& line) { return line.first.find("weft") != std::string::npos; });
    return all;
}

// Some members that archive into one simulated store, and the plain model of what they did.
struct archived_world : story {
    store_contents store;

    explicit archived_world(std::uint64_t seed = seeds::unit)
        : store(timeline(), seed), load_(random().fork(), {}) {}

    host& open_archiving(const std::string& name, const std::vector<std::string>& peers) {
        host& fresh = add(name, peers);
        fresh.set_archive(store.environment());
        fresh.options().archive = {.url = "sim", .interval_ms = 200};
        start(fresh);
        return fresh;
    }

    // One random transaction there; nothing if its disk is full or it is down.
    void write(host& where) {
        if (!where.active()) return;
        std::vector<replica_id> ids;
        for (const auto& one : all()) {
            if (one->up()) ids.push_back((*one)->id());
        }
        (void)load_.write(*where, ids);
    }

    // Until the archive has all that every member who archives has, and marks of it.
    void wait_for_archive() {
        wait_until([this] {
            for (const auto& one : all()) {
                if (!one->up()) continue;
                auto now = (*one)->status();
                if (!now || (now->archive && now->archive->waiting.operations > 0)) return false;
            }
            return true;
        });
        run_ms(1'500); // a mark each second, and a round of the archive
    }

    result<backup_status> back_up(host& from, const backup_options& options = {}) {
        std::optional<result<backup_status>> made;
        auto engine = host_of(driver_of(*from)).port().shared();
        engine->run().post([&, engine] {
            begin_backup(engine, "sim", options,
                         [&](result<backup_status> done) { made = std::move(done); });
        });
        run_until([&] { return made.has_value() || !from.up(); }, 1'200'000);
        return made ? *made : fail(errc::closed, "its member died");
    }

    // What the members did up to there, by the plain model. Their logs have everything.
    readings expected(const version_vector& upto) {
        std::map<dot, bytes> runs;
        for (const auto& one : all()) {
            auto log = one->read_log();
            BOOST_REQUIRE(log.has_value());
            for (bytes& run : log->all) {
                auto header = read_run_header(run);
                if (header->end - 1 <= upto.at(header->origin))
                    runs[{header->origin, header->first}] = std::move(run);
            }
        }
        reference_model model;
        for (const auto& [first, run] : runs) model.add(**decode_run(run));
        return model.read();
    }

    // Everybody can tell what is restored from what there was.
    void expect_as_it_was(const keyspace& state, const version_vector& upto) {
        std::string differs = difference(expected(upto), read_all(state));
        BOOST_TEST(differs.empty(), differs);
    }

private:
    workload load_;
};

} // namespace weft::sim
