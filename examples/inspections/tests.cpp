// Tests of the office and the client on simulated machines. They need no disk, no network and no waiting.
#include "examples/inspections/client.hpp"
#include "examples/inspections/office.hpp"

#include <iostream>
#include <source_location>
#include <sstream>
#include <weft/simulator.hpp>

using namespace inspections;
using namespace std::chrono_literals;

namespace {

void expect(bool holds, std::source_location where = std::source_location::current()) {
    if (!holds) throw std::runtime_error("line " + std::to_string(where.line()));
}

weft::sim::host& started(weft::sim::host& machine) {
    machine.start().value();
    return machine;
}

struct tablet {
    tablet(weft::sim::simulation& world, office& desk, std::string name)
        : inspector(std::move(name)),
          machine(world.add(tablet_options(desk.invite(inspector), key))) {
        switch_on();
    }
    void switch_on() {
        app = std::make_unique<client>(*started(machine), inspector,
                                       screen{[this](const rows& now) { list = now; },
                                              [this](const std::string& now) { label = now; }});
    }
    void lose_power() {
        app.reset();
        machine.kill(true);
    }
    void edit(const std::function<void(inspection&)>& how) const {
        const inspection as_opened = app->open("job:1");
        inspection edited = as_opened;
        how(edited);
        app->save("job:1", as_opened, edited);
    }
    void take_photo(const std::string& content) const {
        std::istringstream jpeg(content);
        app->add_photo("job:1", jpeg);
    }

    weft::encryption_key key = weft::encryption_key::of_bytes(weft::bytes(32, std::byte{7}));
    std::string inspector;
    weft::sim::host& machine;
    rows list;
    std::string label;
    std::unique_ptr<client> app;
};

struct company {
    explicit company(std::uint64_t seed) : world({.seed = seed, .blocking_calls = true}) {
        desk.plan("ada", "job:1", "Old Mill");
        settle();
    }
    void settle() {
        world.heal();
        world.run_ms(60'000);
        expect(world.equal());
    }

    weft::sim::simulation world;
    office desk{*started(world.add(office_options("sim:office")))};
    tablet ada{world, desk, "ada"};
    tablet bob{world, desk, "bob"};
};

void offline_work_survives_an_empty_battery(company& c) {
    c.world.isolate(c.ada.machine);
    c.ada.take_photo("a roof");
    c.ada.edit([](inspection& job) { job.checklist[0].finding = "leaks"; });
    c.ada.lose_power();
    c.ada.switch_on();
    expect(!c.ada.app->upload(30s));
    expect(c.ada.label == "offline, NOT uploaded, photos to send: 1");

    c.world.heal();
    expect(c.ada.app->upload(120s));
    expect(c.desk.open("ada", "job:1").checklist[0].finding == "leaks");
}

void an_open_form_keeps_what_the_office_wrote(company& c) {
    c.ada.edit([&](inspection& job) {
        c.desk.add_note("ada", "job:1", "Ring twice.");
        c.settle();
        job.done = true;
    });
    c.settle();
    const inspection job = c.desk.open("ada", "job:1");
    expect(job.done && job.notes == "Ring twice. " && c.ada.list.empty());
}

void the_list_follows_the_search_and_the_office(company& c) {
    expect(c.ada.list.size() == 1);
    c.ada.app->search("cafe");
    c.settle();
    expect(c.ada.list.empty());
    c.desk.plan("ada", "job:2", "Café Central");
    c.settle();
    expect(c.ada.list.size() == 1 && c.ada.list[0].key == "job:2" && c.bob.list.empty());
}

void a_reassignment_waits_for_unsent_work(company& c) {
    c.ada.edit([](inspection& job) { job.notes = "Begun."; });
    c.world.run_ms(100);
    c.world.isolate(c.ada.machine);
    c.ada.take_photo("a roof");
    expect(!c.desk.reassign("ada", "job:1", "bob"));
    c.settle();
    expect(c.desk.reassign("ada", "job:1", "bob"));
    c.settle();
    std::ostringstream jpeg;
    c.bob.app->load_photo(c.bob.app->open("job:1").photos.at(0), jpeg);
    expect(jpeg.str() == "a roof" && c.ada.list.empty());
}

void the_job_of_a_lost_tablet_moves_without_its_unsent_photo(company& c) {
    c.world.network().slow("ada", "office", 10);
    std::string noise(300'000, ' ');
    for (char& one : noise) one = static_cast<char>(c.world.random().next());
    c.ada.take_photo(noise);
    expect(c.world.run_until([&] { return c.desk.open("ada", "job:1").photos.size() == 1; }));
    c.ada.lose_power();
    c.desk.revoke("ada");
    c.desk.drop_missing_photos("ada", "job:1");
    expect(c.desk.reassign("ada", "job:1", "bob"));
    expect(c.desk.open("bob", "job:1").photos.empty());
}

void a_revoked_tablet_gets_nothing_more(company& c) {
    c.desk.revoke("ada");
    c.desk.add_note("ada", "job:1", "The code is 1234.");
    c.world.run_ms(60'000);
    expect(c.ada.app->open("job:1").notes.empty() && c.ada.label.starts_with("blocked"));
}

} // namespace

int main() {
    int passed = 0;
    int failed = 0;
    for (auto* test :
         {offline_work_survives_an_empty_battery, an_open_form_keeps_what_the_office_wrote,
          the_list_follows_the_search_and_the_office, a_reassignment_waits_for_unsent_work,
          the_job_of_a_lost_tablet_moves_without_its_unsent_photo,
          a_revoked_tablet_gets_nothing_more}) {
        for (std::uint64_t seed = 1; seed <= 10; ++seed) {
            try {
                company fresh(seed);
                test(fresh);
                ++passed;
            } catch (const std::exception& why) {
                std::cerr << "seed " << seed << ": " << why.what() << '\n';
                ++failed;
            }
        }
    }
    std::cout << passed << " runs passed, " << failed << " failed\n";
    return failed == 0 ? 0 : 1;
}
