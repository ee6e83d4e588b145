#include "tests/replica/place.hpp"

#include <atomic>
#include <sstream>
#include <weft/weft.hpp>

// A program as it was written against version 0.4.0. What it uses keeps its name and its meaning in every
// later release: nothing here is changed, only added.
namespace {

struct site_visit {
    std::string site;
    std::optional<weft::attachment> photo;
};

} // namespace

template <>
struct weft::fields<site_visit> {
    static constexpr auto list = std::tuple(weft::field("site", &site_visit::site),
                                            weft::field("photo", &site_visit::photo));
};

BOOST_AUTO_TEST_SUITE(released_0_4_0)

BOOST_AUTO_TEST_CASE(a_device_uploads_a_photo_and_is_revoked) {
    weft::tests::place here;
    std::atomic<bool> is_refused = false;
    weft::durable_replica office =
        here.open("office", {}, {}, {.listen_devices = {"inproc:released-office"}});
    auto added = office->add_device("tab", {.grants = {.read = {"prices"}, .write = {"site:1"}}});
    BOOST_REQUIRE(added.has_value());
    auto opened =
        weft::open_replica((here.path / "tab").string(), {.invitation = added->invitation});
    BOOST_REQUIRE(opened.has_value());
    weft::durable_replica tablet = std::move(*opened);
    BOOST_REQUIRE(tablet->wait_until_synced("site:1").has_value());
    BOOST_TEST(weft::tests::code_of(tablet->area("prices").counter("milk").increment()) ==
               weft::errc::forbidden);

    std::istringstream photo("a pump");
    auto made = weft::attach(tablet->area("site:1"), "visit:1", photo,
                             {.media_type = "image/png", .writes_reference = false});
    BOOST_REQUIRE(made.has_value());
    auto visits = tablet->area("site:1").documents<site_visit>("visit:");
    BOOST_REQUIRE(visits.put("visit:1", {.site = "Pump 3", .photo = made->what}).has_value());
    BOOST_REQUIRE(
        tablet->area("site:1").last_commit()->wait(weft::ack_level::replicated(2)).has_value());
    BOOST_REQUIRE(weft::wait_until_kept(tablet->area("site:1"), made->what).has_value());

    auto found = weft::attachment_at(office->area("site:1"), {"visit:1", "photo"});
    std::ostringstream copy;
    BOOST_REQUIRE(weft::read_attachment(office->area("site:1"), found.value(), copy).has_value());
    BOOST_TEST(copy.str() == "a pump");
    BOOST_TEST(found->media_type == "image/png");

    auto told = tablet->on_waiting([&](const std::vector<weft::device_wait>& waits) {
        if (!waits.empty() && waits[0].why.code == weft::errc::forbidden) is_refused = true;
    });
    BOOST_REQUIRE(office->revoke_device("tab").has_value());
    weft::tests::wait_until([&] { return is_refused.load(); });
}

BOOST_AUTO_TEST_CASE(an_encrypted_directory_keeps_a_moved_object) {
    weft::tests::place here;
    weft::replica_options options;
    options.dir_key = weft::encryption_key::of_bytes(weft::bytes(32, std::byte{7}));
    options.ack = weft::ack_level::disk();
    {
        weft::durable_replica r = here.open("a", {}, {}, options);
        auto steps = r->list("steps");
        for (const char* title : {"serve", "wash", "cut"}) {
            auto step = steps.insert_object(*steps.size(), weft::type_kind::map);
            BOOST_REQUIRE(step.value().map().put("title", title).has_value());
        }
        BOOST_REQUIRE(steps.move(0, 2).has_value());
    }
    BOOST_TEST(weft::tests::code_of(weft::open_replica((here.path / "a").string(), {})) ==
               weft::errc::wrong_key);
    weft::durable_replica r = here.open("a", {}, {}, options);
    BOOST_TEST((r->list("steps").object_at(2)->map().get("title").value() == weft::value("serve")));
}

BOOST_AUTO_TEST_CASE(a_document_of_an_editor_is_read) {
    using namespace std::string_view_literals;
    weft::tests::place here;
    weft::durable_replica r = here.open("a");
    // What Yjs encodes for getText("body").insert(0, "Hi") of the client 7.
    constexpr std::string_view update = "\1\1\7\0\4\1\4body\2Hi\0"sv;
    const auto* first = reinterpret_cast<const std::byte*>(update.data());
    BOOST_REQUIRE(
        r->map("notes").put("yjs.first", weft::bytes(first, first + update.size())).has_value());
    BOOST_TEST(weft::read_yjs(*r, "notes").value() == "Hi");
    BOOST_TEST(weft::read_yjs(*r, "notes", weft::yjs_form::json, "body").value() == "\"Hi\"");
    BOOST_TEST(weft::tests::code_of(weft::read_yjs(*r, "notes", weft::yjs_form::text, "title")) ==
               weft::errc::not_found);
}

BOOST_AUTO_TEST_SUITE_END()
