// A desktop program starts often, and never runs for long.
#include "recovery/disk/mark_log.hpp"
#include "recovery/disk/posix_disk.hpp"
#include "recovery/disk/silent_events.hpp"
#include "recovery/open_replica.hpp"
#include "tests/recovery/temporary_directory.hpp"
#include "transport/asio_loop.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <thread>

namespace weft {
namespace {

struct desktop : temporary_directory {
    [[nodiscard]] std::vector<std::filesystem::path> files(std::string_view prefix) const {
        std::vector<std::filesystem::path> out;
        for (const auto& one : std::filesystem::directory_iterator(path))
            if (one.path().filename().string().starts_with(prefix)) out.push_back(one.path());
        return out;
    }
    void type_a_letter() const {
        auto r = open_replica(path, {.name = "a"}).value();
        BOOST_REQUIRE(r->text("note").append("x"));
        BOOST_REQUIRE(r->area("drafts").text("note").append("x"));
    }
};

BOOST_FIXTURE_TEST_SUITE(short_runs, desktop)

BOOST_AUTO_TEST_CASE(a_start_leaves_no_file) {
    for (int i = 0; i < 3; ++i) type_a_letter();
    std::size_t before = files("").size();
    for (int i = 0; i < 10; ++i) type_a_letter();
    BOOST_TEST(files("").size() == before);
}

BOOST_AUTO_TEST_CASE(the_snapshot_interval_counts_while_the_program_is_closed) {
    type_a_letter();
    type_a_letter();
    BOOST_TEST(files("snapshot").empty());
    std::this_thread::sleep_for(std::chrono::milliseconds(600));
    replica_options options{.name = "a", .snapshot_interval_ms = 500};
    options.close_ms_max = 60'000;
    BOOST_REQUIRE(open_replica(path, options));
    auto r = open_replica(path, {.name = "a"}).value();
    BOOST_TEST(files("snapshot").size() == 1U);
    BOOST_TEST(r->text("note").str().value() == "xx");
}

BOOST_AUTO_TEST_CASE(marks_go_on_in_their_file_unless_its_end_is_torn) {
    asio_loop run;
    silent_events nobody;
    auto directory = open_posix_disk(path, run).value();
    std::vector<time_mark> model;
    for (std::uint64_t start = 1; start <= 6; ++start) {
        if (start == 4) {
            auto only = files("marks").at(0);
            std::filesystem::resize_file(only, std::filesystem::file_size(only) - 1);
            model.pop_back();
        }
        auto store = open_marks(*directory, nobody, "c", log_index{100}).value();
        model.push_back(
            {start, false, log_index{start}, {{replica_id{start}, 1, run_hash{1}}}, {}});
        store->add(model.back());
        BOOST_TEST((store->read({}, 100).value() == model));
        BOOST_TEST(files("marks").size() == (start < 4 ? 1U : 2U));
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
