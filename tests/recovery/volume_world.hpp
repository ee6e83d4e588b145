#pragma once
#include "recovery/disk/numbered_file.hpp"
#include "recovery/disk/volume.hpp"
#include "recovery/disk/volume_checkpoint.hpp"
#include "simulator/disk.hpp"
#include "tests/recovery/test_loop.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace weft {

// (directory, name) -> contents
using volume_contents = std::map<std::pair<std::string, std::string>, std::string>;

// A volume on a simulated directory, opened and stopped at will. Steps that must work throw if they do not.
struct volume_world {
    struct no_chance final : random_source {
        std::uint64_t draw() override { return 4; }
    };

    sim_directory directory{{"machine", 1, 2, 3}};
    test_loop loop;
    event_list events;
    no_chance chance;
    volume_options options{.cluster = "cluster", .segment_bytes = 2000};
    std::unique_ptr<sim_disk> real;
    std::unique_ptr<area_store> store;

    result<void> open() {
        store.reset();
        real = std::make_unique<sim_disk>(directory, loop, loop, [] { return 5; });
        env environment{loop, chance, *real, loop, events};
        auto opened = open_volume(environment, options);
        if (!opened) return fail(opened.error());
        store = std::move(*opened);
        return {};
    }
    void kill() {
        directory.kill();
        store.reset();
    }
    void power_cut(random_generator& random) {
        directory.crash(random);
        store.reset();
    }
    void restart() {
        store->close().value();
        open().value();
    }

    // Makes the file if it is not there.
    void append(const std::string& area, const std::string& name, std::string_view text) const {
        auto files = store->directory(area);
        auto opened = files->open(name);
        if (!opened) opened = files->create(name);
        opened.value()->append(as_bytes(text)).value();
    }
    result<void> sync() {
        auto outcome = std::make_shared<result<void>>(fail(errc::timed_out, "no answer"));
        store->sync_later([outcome](const result<void>& synced) { *outcome = synced; });
        run_for_ms(100);
        return *outcome;
    }
    // On a full disk the loop never runs out of work.
    void run_for_ms(std::int64_t ms) {
        bool over = false;
        auto alarm = loop.make_timer([&] { over = true; });
        alarm->set(loop.now().after_ms(ms));
        while (!over) loop.run_one();
    }

    [[nodiscard]] volume_contents contents() const {
        volume_contents out;
        for (const std::string& area : store->names()) {
            auto files = store->directory(area);
            for (const std::string& name : files->list().value())
                out[{area, name}] = as_text(read_file(*files, name).value());
        }
        return out;
    }
    [[nodiscard]] bool has_checkpoint() const {
        return std::ranges::count(directory.names(), volume_checkpoint_file) > 0;
    }
    [[nodiscard]] std::string real_bytes() const {
        std::string out;
        for (const std::string& name : directory.names()) out += as_text(directory.contents(name));
        return out;
    }
};

} // namespace weft
