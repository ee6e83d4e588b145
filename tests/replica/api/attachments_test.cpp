#include "base/limits.hpp"
#include "recovery/attach.hpp"
#include "recovery/open_replica.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <unistd.h>

// Attachments with real files and threads.
namespace weft {
namespace {

struct attaching_replicas {
    attaching_replicas() { std::filesystem::create_directories(place); }
    ~attaching_replicas() { std::filesystem::remove_all(place); }
    attaching_replicas(const attaching_replicas&) = delete;
    attaching_replicas& operator=(const attaching_replicas&) = delete;

    [[nodiscard]] durable_replica open(const std::string& name,
                                       replica_options options = {}) const {
        options.name = name;
        return open_replica(place / name, options).value();
    }
    [[nodiscard]] std::string content_of(const std::string& name) const {
        std::ostringstream out;
        out << std::ifstream(place / name, std::ios::binary).rdbuf();
        return out.str();
    }

    const std::filesystem::path place =
        std::filesystem::temp_directory_path() / ("weft-attach-" + std::to_string(::getpid()));
};

} // namespace

BOOST_AUTO_TEST_SUITE(attached_files)

BOOST_AUTO_TEST_CASE(references_have_one_form) {
    const attachment photo{std::string(64, 'a'), 12, "image/svg+xml"};
    BOOST_TEST(photo.text() == "weft-attachment:1:" + photo.sha256 + ":12:image/svg+xml");
    BOOST_TEST((attachment::parse(photo.text()).value() == photo));
    for (const char* rest :
         {"", ":12", ":12:", ":012:a/b", ":-1:a/b", ":12:a", ":12:a/b\r\nX: y", ":12:A/b"})
        BOOST_TEST(!attachment::parse("weft-attachment:1:" + photo.sha256 + rest), rest);
    BOOST_TEST(!attachment::parse(""));
    BOOST_TEST(media_type_of("IMG_1.JPG") == "image/jpeg");
    BOOST_TEST(media_type_of("jpg") == "application/octet-stream");
    BOOST_TEST(plain_media_type("Text/Plain ; charset=utf-8").value() == "text/plain");
}

BOOST_FIXTURE_TEST_CASE(a_file_and_a_stream_go_to_another_replica, attaching_replicas) {
    std::string file(limits::attachment_part_bytes + 5, 'x');
    std::ofstream(place / "holiday.jpg", std::ios::binary) << file;
    durable_replica a = open("a", {.listen = {"inproc:attaching"}, .hold = {"user:7"}});
    std::uint64_t shown = 0;
    auto show = [&](std::uint64_t done, std::uint64_t all) {
        BOOST_TEST((done >= std::exchange(shown, done) && all == file.size()));
        return true;
    };
    attached photo =
        attach(a->area("user:7"), {"note:1", "photo"}, place / "holiday.jpg", {.progress = show})
            .value();
    BOOST_TEST(shown == file.size());
    BOOST_TEST(photo.what.media_type == "image/jpeg");
    std::istringstream text("abc");
    attached note = attach(a->area("user:7"), "note:2", text, {.writes_reference = false}).value();
    BOOST_TEST(note.what.sha256 ==
               "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"); // FIPS 180
    BOOST_TEST((attachment_at(a->area("user:7"), "note:2").error().code == errc::not_here_yet));
    BOOST_TEST(
        (wait_until_kept(a->area("user:7"), photo.what, 1, 0).error().code == errc::timed_out));

    durable_replica b = open("b", {.peers = {"inproc:attaching"}});
    BOOST_REQUIRE(wait_until_kept(a->area("user:7"), photo.what, 1, 60'000));
    shown = 0;
    BOOST_REQUIRE(
        read_attachment(b->area("user:7"), photo.what, place / "copy.jpg", {.progress = show}));
    BOOST_TEST((content_of("copy.jpg") == file));
    std::ostringstream copy;
    BOOST_REQUIRE(read_attachment(b->area("user:7"), note.what, copy));
    BOOST_TEST(copy.str() == "abc");

    auto stop = [](std::uint64_t, std::uint64_t) { return false; };
    BOOST_TEST(
        (read_attachment(b->area("user:7"), note.what, place / "copy.jpg", {.progress = stop})
             .error()
             .code == errc::aborted));
    BOOST_TEST((content_of("copy.jpg") == file));
}

BOOST_FIXTURE_TEST_CASE(misuse_is_refused, attaching_replicas) {
    durable_replica a = open("a");
    BOOST_TEST((attach(*a, "k", place / "missing").error().code == errc::not_found));
    BOOST_TEST((attach(*a, "k", place).error().code == errc::invalid_argument));
    std::ifstream unopened(place / "missing");
    BOOST_TEST((attach(*a, "k", unopened).error().code == errc::io_failed));
    BOOST_TEST(!a->transact([&](transaction&) {
        std::istringstream text("abc");
        BOOST_TEST((attach(*a, "k", text).error().code == errc::nested_transaction));
    }));
    attachment_upload upload = attachment_upload::begin(*a, "k").value();
    BOOST_REQUIRE(upload.finish());
    BOOST_TEST(!upload.append(as_bytes("more")));
    BOOST_TEST(!upload.finish());
    attachment_upload open = attachment_upload::begin(*a, "k").value();
    BOOST_REQUIRE(open.append(bytes(limits::attachment_part_bytes)));
    BOOST_REQUIRE(a->close());
    BOOST_TEST((open.finish().error().code == errc::closed));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
