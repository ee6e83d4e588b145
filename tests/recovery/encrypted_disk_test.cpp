#include "recovery/disk/encrypted_disk.hpp"
#include "recovery/disk/identity.hpp"
#include "tests/recovery/log_world.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

encryption_key key_full_of(std::uint8_t one) {
    return encryption_key::of_bytes(bytes(32, std::byte{one}));
}

struct keyed_directory {
    sim_directory directory{home()};
    test_loop loop;
    event_list events;

    result<std::unique_ptr<disk>> open(const encryption_key& key) {
        return open_with_key(std::make_unique<sim_disk>(directory, loop, loop, [] { return 0; }),
                             key, events);
    }
    void write(const encryption_key& key, const std::string& name, std::string_view text) {
        auto files = open(key).value();
        auto made = files->create(name).value();
        made->append(as_bytes(text)).value();
        made->sync().value();
    }
    // The stored name of a file.
    [[nodiscard]] std::string stored(const std::string& name) const {
        std::vector<std::string> names = directory.names();
        auto found = std::ranges::find_if(
            names, [&](const std::string& one) { return one.starts_with(name); });
        BOOST_REQUIRE(found != names.end());
        return *found;
    }
    void expect_refusal(const encryption_key& key, errc code, std::string_view words) {
        bool changed = false;
        directory.on_change = [&] { changed = true; };
        auto opened = open(key);
        directory.on_change = nullptr;
        BOOST_REQUIRE(!opened);
        BOOST_TEST((opened.error().code == code), to_string(opened.error()));
        BOOST_TEST(opened.error().detail.find(words) != std::string::npos, opened.error().detail);
        BOOST_TEST(!changed);
    }
};

BOOST_FIXTURE_TEST_SUITE(encrypted_disks, keyed_directory)

BOOST_AUTO_TEST_CASE(a_file_reads_like_a_plain_one_after_any_appends_cuts_and_rewrites) {
    random_generator random(seeds::unit);
    auto files = open(key_full_of(1)).value();
    auto written = files->create("a.weft").value();
    bytes model;
    auto some = [&] {
        bytes out(random.below(random.chance(0.05) ? 9'000 : 40));
        for (std::byte& one : out) one = static_cast<std::byte>(random.next());
        return out;
    };
    for (int step = 0; step < 3'000; ++step) {
        std::size_t at = random.below(model.size() + 1);
        switch (random.below(6)) {
            case 0: written = files->open("a.weft").value(); break;
            case 1:
                written->truncate(at).value();
                model.resize(at);
                break;
            case 2:
                written
                    ->overwrite(at,
                                byte_view(model).subspan(at, random.below(model.size() - at + 1)))
                    .value();
                break;
            default:
                bytes first = some();
                bytes second = some();
                written->append_all(std::array<byte_view, 2>{first, second}).value();
                for (const bytes* part : {&first, &second})
                    model.insert(model.end(), part->begin(), part->end());
        }
        BOOST_REQUIRE(written->size().value() == model.size());
        BOOST_REQUIRE(written->read(0, SIZE_MAX).value() == model);
        at = random.below(model.size() + 20);
        std::size_t size = random.below(70);
        byte_view wanted = byte_view(model).subspan(std::min(at, model.size()));
        BOOST_REQUIRE(
            equal(written->read(at, size).value(), wanted.first(std::min(size, wanted.size()))));
    }
}

// Made with `openssl kdf` and `openssl enc -aes-256-cfb`, as docs/internals/formats.md describes.
BOOST_AUTO_TEST_CASE(the_format_is_the_documented_one) {
    directory.overwrite(
        "a.weft.enc-dc964b4b6ae3a021",
        parse_hex_bytes("000102030405060708090a0b0c0d0e0f"
                        "6af0865d861c0277afa0cd24ff4efe94cc8390462aee7c0bde6530cc0ac162a566d3")
            .value());
    auto files = open(key_full_of(1)).value();
    BOOST_TEST(files->key_name() == "dc964b4b6ae3a021");
    BOOST_TEST(as_text(read_file(*files, "a.weft").value()) ==
               "Nobody reads this without the key.");
}

BOOST_AUTO_TEST_CASE(equal_contents_are_stored_differently) {
    const std::string text(100, 'x');
    write(key_full_of(1), "a.weft", text);
    write(key_full_of(1), "b.weft", text);
    bytes before = directory.contents(stored("a.weft"));
    BOOST_TEST(before.size() == text.size() + 16);
    BOOST_TEST(!equal(byte_view(before).last(16),
                      byte_view(directory.contents(stored("b.weft"))).last(16)));
    auto files = open(key_full_of(1)).value();
    auto again = files->open("a.weft").value();
    again->truncate(0).value();
    again->append(as_bytes(text)).value();
    BOOST_TEST(!equal(byte_view(before).last(16),
                      byte_view(directory.contents(stored("a.weft"))).last(16)));
}

BOOST_AUTO_TEST_CASE(damage_spoils_at_most_31_bytes_more_and_keeps_all_offsets) {
    const std::string text(100, 'x');
    write(key_full_of(1), "a.weft", text);
    const bytes whole = directory.contents(stored("a.weft"));
    auto files = open(key_full_of(1)).value();
    for (std::size_t at = 0; at < whole.size(); ++at) {
        bytes damaged = whole;
        damaged[at] ^= std::byte{1};
        directory.alter(stored("a.weft"), damaged);
        std::string found(as_text(read_file(*files, "a.weft").value()));
        BOOST_REQUIRE(found.size() == text.size());
        BOOST_REQUIRE(found != text);
        BOOST_TEST(found.find_first_not_of('x') + 16 >= at);
        BOOST_TEST(found.find_last_not_of('x') + 16 <= at + 31);
    }
}

BOOST_AUTO_TEST_CASE(bytes_that_a_failed_sync_has_lost_are_durable_when_they_are_written_again) {
    const std::string text(50, 'x');
    auto files = open(key_full_of(1)).value();
    auto made = files->create("a.weft").value();
    files->sync_directory().value();
    made->append(as_bytes(text)).value();
    directory.fail(sim_fault{.of = sim_operations::syncs});
    BOOST_REQUIRE(!made->sync());
    made = files->open("a.weft").value();
    made->overwrite(0, as_bytes(text)).value();
    made->sync().value();
    made.reset();
    random_generator random(seeds::unit);
    directory.crash(random);
    BOOST_TEST(as_text(read_file(*open(key_full_of(1)).value(), "a.weft").value()) == text);
}

BOOST_AUTO_TEST_CASE(only_the_directorys_own_key_opens_it) {
    BOOST_TEST(open(key_full_of(2)).has_value(), "an empty directory takes any key");
    BOOST_TEST(directory.names().empty());
    write(key_full_of(1), "a.weft", "x");
    sim_disk as_stored(directory, loop, loop, [] { return 0; });
    BOOST_TEST((load_identity(as_stored).error().code == errc::wrong_key));
    for (int lost = 0; lost < 3; ++lost) { // with its guard, with a damaged one, and with none
        if (lost == 1) directory.alter("identity.weft", bytes(28));
        if (lost == 2) directory.erase("identity.weft");
        expect_refusal({}, errc::wrong_key, "is encrypted, and no key was given");
        expect_refusal(key_full_of(2), errc::wrong_key, "but the given key is");
    }
    write(key_full_of(1), "b.weft", "x");
    BOOST_TEST((load_identity(as_stored).error().code == errc::wrong_key), "the guard is back");
    BOOST_TEST(events.seen.empty());
}

BOOST_AUTO_TEST_CASE(a_key_for_a_plain_directory_is_refused_also_if_that_was_empty_at_first) {
    auto late = open(key_full_of(1)).value();
    write({}, "a.weft", "x");
    expect_refusal(key_full_of(1), errc::wrong_key, "weft rekey");
    BOOST_TEST((late->lock().error().code == errc::wrong_key));
}

BOOST_AUTO_TEST_CASE(files_of_another_key_are_hidden_and_never_guessed_between) {
    write(key_full_of(1), "a.weft", "x");
    directory.overwrite("b.weft", {});
    directory.overwrite("notes.txt", {});
    BOOST_TEST(open(key_full_of(1)).value()->list().value() ==
               (std::vector<std::string>{"a.weft", "notes.txt"}));
    BOOST_REQUIRE(events.seen.size() == 1U);
    BOOST_TEST(events.seen[0].what == "directory.leftovers");
    directory.erase("identity.weft");
    expect_refusal(key_full_of(1), errc::log_damaged, "move the other kind");
    expect_refusal({}, errc::log_damaged, "move the other kind");
}

BOOST_AUTO_TEST_CASE(an_unfinished_rekey_is_warned_of_also_in_a_plain_directory) {
    write({}, "a.weft", "x");
    directory.overwrite("rekey.weft", {});
    BOOST_TEST(open({}).value()->list().value() == std::vector<std::string>{"a.weft"});
    BOOST_REQUIRE(events.seen.size() == 1U);
    BOOST_TEST(events.seen[0].text.find("run the same command again") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_key_that_came_out_empty_never_gives_a_plain_directory) {
    expect_refusal(encryption_key::of_bytes({}), errc::invalid_argument, "the key has 0 bytes");
    expect_refusal(encryption_key::of_bytes(bytes(31)), errc::invalid_argument, "give 32 bytes");
    expect_refusal("", errc::invalid_argument, "is empty");
    expect_refusal(static_cast<const char*>(nullptr), errc::invalid_argument, "is empty");
    std::string text = "\xEF\xBB\xBF" + to_hex(bytes(32, std::byte{1})) + "\r\n";
    BOOST_TEST((load_key(encryption_key::of_bytes(as_bytes(text))).value() == key_full_of(1)));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
