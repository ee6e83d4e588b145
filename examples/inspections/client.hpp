// What an inspector can do. It opens no directory and starts no thread, so the simulator can run it, too.
// Errors are exceptions, with weft's text.
#pragma once
#include "examples/inspections/inspection.hpp"

namespace inspections {

inline weft::replica_options tablet_options(const std::string& invitation,
                                            const weft::encryption_key& key) {
    weft::replica_options options;
    options.invitation = invitation;
    options.dir_key = key;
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
