// The records that the office and the tablets share. docs/device-tutorial.md explains this application.
#pragma once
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
