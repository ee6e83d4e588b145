// The tests of examples/inspections, in one file with the headers that they use.

// The records that the office and the tablets share. docs/device-tutorial.md explains this application.
#include <weft/weft.hpp>

namespace inspections {

// One line of a checklist.
struct check {
    std::string item;
    std::string finding = {};

    static constexpr auto weft_fields = std::tuple(weft::field("item", &check::item).as_key(),
                                                   weft::field("finding", &check::finding));
};

struct inspection {
    std::string site;
    std::string notes = {};
    std::vector<check> checklist = {};
    std::vector<weft::attachment> photos = {};
    bool done = false;

    static constexpr auto weft_fields =
        std::tuple(weft::field("site", &inspection::site),               // the last writer wins
                   weft::field("notes", &inspection::notes).as_text(),   // merges by words
                   weft::field("checklist", &inspection::checklist),     // merges by item
                   weft::field("photos", &inspection::photos).as_list(), // keeps the photos of all
                   weft::field("done", &inspection::done));
};

// Each inspector has an area, because a device can read all of an area or nothing of it.
inline std::string area_of(const std::string& inspector) { return "inspector:" + inspector; }

inline auto inspections_in(const weft::replica& area) { return area.documents<inspection>("job:"); }

inline inspection read(const weft::replica& area, const std::string& key) {
    auto found = inspections_in(area).get(key).value();
    if (!found) throw std::runtime_error(area.area_name() + " has no " + key);
    return *found;
}

} // namespace inspections

// What an inspector can do. It opens no directory and starts no thread, so the simulator can run it, too.
// Errors are exceptions, with weft's text.

namespace inspections {

inline weft::replica_options tablet_options(const std::string& invitation,
                                            const weft::encryption_key& key) {
    weft::replica_options options;
    options.invitation = invitation;
    options.dir_key = key;
    options.ack = weft::ack_level::disk(); // a saved form survives an empty battery
    return options;
}

using rows = std::vector<weft::keyed<inspection>>;

// The parts of the user interface that follow the data.
struct screen {
    std::function<void(const rows&)> show_list;
    std::function<void(const std::string&)> show_sync;
};

inline std::string sync_label(const weft::pending_status& now) {
    std::string label(weft::to_string(now.state));
    if (now.state == weft::sync_state::blocked) label += " (" + now.reason + ")";
    label += now.uploaded ? ", all uploaded" : ", NOT uploaded";
    if (now.attachments > 0) label += ", photos to send: " + std::to_string(now.attachments);
    return label;
}

class client {
public:
    client(weft::replica& device, const std::string& inspector, screen shown)
        : device_(device), area_(device.area(area_of(inspector))), screen_(std::move(shown)) {
        auto show = [this](const weft::pending_status& now) { screen_.show_sync(sync_label(now)); };
        indicator_ = device.on_pending(show).value();
        search("");
    }

    void search(const std::string& typed, std::size_t rows_max = 50) {
        auto open_jobs =
            jobs_.live(weft::where(&inspection::done) == false,
                       weft::search(typed, &inspection::site, &inspection::notes),
                       weft::order_by(&inspection::site).folded(), weft::first(rows_max));
        list_ = open_jobs.on_items(screen_.show_list).value();
    }

    [[nodiscard]] inspection open(const std::string& key) const { return read(area_, key); }

    void save(const std::string& key, const inspection& as_opened, const inspection& edited) {
        jobs_.update(key, as_opened, edited).value();
    }

    void add_photo(const std::string& key, std::istream& jpeg) {
        const weft::attach_options how{
            .media_type = "image/jpeg", .writes_reference = false, .in_document = true};
        const weft::attachment photo = weft::attach(area_, key, jpeg, how).value().what;
        jobs_.update(key, [&](inspection& job) { job.photos.push_back(photo); }).value();
    }

    void load_photo(const weft::attachment& photo, std::ostream& into) const {
        weft::read_attachment(area_, photo, into).value();
    }

    // True if the office has all of this tablet's work, so the directory can be erased.
    [[nodiscard]] bool upload(std::chrono::seconds patience) const {
        return device_.wait_until_uploaded(patience).has_value();
    }

private:
    weft::replica& device_;
    weft::replica area_;
    weft::collection_handle<inspection> jobs_ = inspections_in(area_);
    screen screen_;
    // Last, so the callbacks end before what they use.
    weft::scoped_subscription indicator_;
    weft::scoped_subscription list_;
};

} // namespace inspections

// What the office does. Errors are exceptions, with weft's text.

namespace inspections {

inline weft::replica_options office_options(const std::string& address) {
    weft::replica_options options{.name = "office"};
    options.listen_devices = {address};
    options.ack = weft::ack_level::disk();
    return options;
}

class office {
public:
    explicit office(weft::replica& member) : member_(member) {}

    std::string invite(const std::string& inspector) {
        return member_.add_device(inspector, {.grants = {.write = {area_of(inspector)}}})
            .value()
            .invitation;
    }
    void revoke(const std::string& inspector) { member_.revoke_device(inspector).value(); }

    void plan(const std::string& inspector, const std::string& key, const std::string& site) {
        member_.devices(inspector).value(); // throws if the name is mistyped
        auto jobs = jobs_of(inspector);
        if (jobs.get(key).value()) throw std::runtime_error(key + " exists already");
        jobs.put(key, {.site = site, .checklist = {{"roof"}, {"wiring"}}}).value();
    }
    void add_note(const std::string& inspector, const std::string& key, const std::string& note) {
        jobs_of(inspector)
            .update(key, [&](inspection& job) { job.notes.insert(0, note + " "); })
            .value();
    }

    // False while the tablet may have work on this job that the office lacks.
    [[nodiscard]] bool reassign(const std::string& from, const std::string& key,
                                const std::string& to) {
        member_.devices(to).value(); // throws if the name is mistyped
        auto area = member_.area(area_of(from));
        auto moved =
            weft::move_to_area(area, {.to = area_of(to), .key = key, .if_synced = true}).value();
        if (moved.left.empty()) return true;
        const weft::error& why = moved.left.front().why;
        if (why.code == weft::errc::unreachable) return false;
        throw std::runtime_error(why.detail);
    }

    // A job cannot move without its photos, and those of a lost tablet will never come.
    void drop_missing_photos(const std::string& inspector, const std::string& key) {
        const auto area = member_.area(area_of(inspector));
        const inspection as_read = read(area, key);
        inspection edited = as_read;
        std::erase_if(edited.photos, [&](const weft::attachment& photo) {
            return !weft::find_attachment(area, photo.sha256).value().is_here;
        });
        inspections_in(area).update(key, as_read, edited).value();
    }

    [[nodiscard]] inspection open(const std::string& inspector, const std::string& key) const {
        return read(member_.area(area_of(inspector)), key);
    }

private:
    [[nodiscard]] weft::collection_handle<inspection> jobs_of(const std::string& inspector) const {
        return inspections_in(member_.area(area_of(inspector)));
    }

    weft::replica& member_;
};

} // namespace inspections

// Tests of the office and the client on simulated machines. They need no disk, no network and no waiting.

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
