// What the office does. Errors are exceptions, with weft's text.
#pragma once
#include "examples/inspections/inspection.hpp"

namespace inspections {

inline weft::replica_options office_options(const std::string& address) {
    weft::replica_options options{.name = "office"};
    options.listen_devices = {address};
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
