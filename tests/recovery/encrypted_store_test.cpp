#include "recovery/stores/encrypted_store.hpp"
#include "recovery/stores/store_url.hpp"
#include "tests/recovery/temporary_directory.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>

namespace weft {
namespace {

constexpr store_key own_key{std::byte{1}, std::byte{2}};
constexpr std::size_t stored_block = encrypted_block_bytes + encrypted_tag_bytes;

// Three blocks, the last with 7 bytes.
bytes three_blocks() {
    bytes out(2 * encrypted_block_bytes + 7);
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = static_cast<std::byte>(i * 5 >> 4U);
    return out;
}

// A encrypted store whose objects a test can also reach as they are stored.
struct two_views {
    void replace(const std::string& name, byte_view stored) {
        BOOST_REQUIRE(below->remove(name).has_value());
        BOOST_REQUIRE(below->put(name, stored).value());
    }
    errc failure(const std::string& name, std::uint64_t offset, std::uint64_t size) {
        auto read =
            open_encrypted_store(open_directory_store(root.path), own_key)->get(name, offset, size);
        BOOST_REQUIRE(!read.has_value());
        BOOST_TEST(read.error().detail.starts_with(root.path + "/" + name + ": "));
        return read.error().code;
    }

    temporary_directory root;
    std::unique_ptr<object_store> below = open_directory_store(root.path);
    std::unique_ptr<object_store> encrypted_above =
        open_encrypted_store(open_directory_store(root.path), own_key);
};

} // namespace

BOOST_AUTO_TEST_CASE(every_range_of_an_encrypted_object_is_that_of_its_content) {
    two_views both;
    bytes content = three_blocks();
    BOOST_TEST(both.encrypted_above->put("a", content).value());
    std::size_t whole = content.size();
    const std::size_t edge = encrypted_block_bytes;
    for (std::size_t first :
         {std::size_t{0}, std::size_t{1}, edge - 1, edge, edge + 1, 2 * edge - 1, 2 * edge,
          whole - 1, whole, whole + 1, 3 * edge, 9 * edge, ~std::size_t{0}}) {
        for (std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{2}, edge - 1, edge,
                                 edge + 1, 2 * edge, whole, ~std::size_t{0}}) {
            BOOST_TEST_CONTEXT(first << " and " << size << " more") {
                auto read = both.encrypted_above->get("a", first, size);
                BOOST_REQUIRE(read.has_value());
                byte_view expected = byte_view(content).subspan(std::min(first, whole));
                BOOST_TEST(equal(*read, expected.first(std::min(size, expected.size()))));
            }
        }
    }
    BOOST_TEST(both.encrypted_above->list("").value().at(0).size_bytes == whole);
}

BOOST_AUTO_TEST_CASE(what_is_stored_tells_nothing_of_the_content) {
    two_views both;
    std::string content(1'000, 'x');
    BOOST_TEST(both.encrypted_above->put("a", as_bytes(content)).value());
    BOOST_TEST(both.encrypted_above->put("b", as_bytes(content)).value());
    bytes first = both.below->get("a", 0, 2'000).value();
    bytes second = both.below->get("b", 0, 2'000).value();
    BOOST_TEST(is_encrypted(first));
    BOOST_TEST(!is_encrypted(as_bytes(content)));
    BOOST_TEST(as_text(first).find("xxx") == std::string_view::npos);
    BOOST_TEST(!equal(byte_view(first).subspan(16), byte_view(second).subspan(16)));
}

BOOST_AUTO_TEST_CASE(every_changed_byte_is_noticed) {
    two_views both;
    BOOST_TEST(both.encrypted_above->put("a", as_bytes("some words")).value());
    bytes good = both.below->get("a", 0, 1'000).value();
    for (std::size_t at = 0; at < good.size(); ++at) {
        bytes changed = good;
        changed[at] ^= std::byte{1};
        both.replace("a", changed);
        errc expected =
            at < 16 ? errc::invalid_argument : errc::log_damaged; // no magic, or another key's name
        BOOST_TEST((both.failure("a", 0, 100) == expected));
    }
    for (std::size_t size = 0; size < good.size(); ++size) {
        both.replace("a", byte_view(good).first(size));
        BOOST_TEST(
            (both.failure("a", 0, 100) == (size < 8 ? errc::invalid_argument : errc::log_damaged)));
    }
}

BOOST_AUTO_TEST_CASE(blocks_that_were_cut_off_moved_or_renamed_are_refused) {
    two_views both;
    BOOST_TEST(both.encrypted_above->put("a", three_blocks()).value());
    BOOST_TEST(both.encrypted_above->put("b", three_blocks()).value());
    bytes good = both.below->get("a", 0, 1U << 20U).value();
    auto block = [&](std::size_t number) {
        return byte_view(good)
            .subspan(encrypted_header_bytes + number * stored_block)
            .first(stored_block);
    };

    // Cut off after the first or the second block: neither what is left nor what is gone can be read.
    for (std::size_t blocks : {1U, 2U}) {
        both.replace("a", byte_view(good).first(encrypted_header_bytes + blocks * stored_block));
        BOOST_TEST(
            (both.failure("a", (blocks - 1) * encrypted_block_bytes, 10) == errc::log_damaged));
        BOOST_TEST((both.failure("a", blocks * encrypted_block_bytes, 10) == errc::log_damaged));
        BOOST_TEST((both.failure("a", 5 * encrypted_block_bytes, 10) == errc::log_damaged));
    }
    bytes swapped = good;
    std::copy(block(0).begin(), block(0).end(),
              swapped.begin() + encrypted_header_bytes + stored_block);
    std::copy(block(1).begin(), block(1).end(), swapped.begin() + encrypted_header_bytes);
    both.replace("a", swapped);
    BOOST_TEST((both.failure("a", 0, 1) == errc::log_damaged));
    BOOST_TEST((both.failure("a", encrypted_block_bytes, 1) == errc::log_damaged));
    bytes longer = good;
    longer.insert(longer.end(), block(0).begin(), block(0).end());
    both.replace("a", longer);
    BOOST_TEST((both.failure("a", 2 * encrypted_block_bytes, 10) == errc::log_damaged));
    both.replace("b", good); // whole, but of another name
    BOOST_TEST((both.failure("b", 0, 10) == errc::log_damaged));
}

BOOST_AUTO_TEST_CASE(an_object_that_was_written_anew_is_read_anew) {
    two_views both;
    BOOST_TEST(both.encrypted_above->put("a", three_blocks()).value());
    BOOST_TEST(both.encrypted_above->get("a", 0, 1).value().size() == 1U);
    auto other = open_encrypted_store(open_directory_store(both.root.path), own_key);
    BOOST_TEST(other->remove("a").has_value());
    BOOST_TEST(other->put("a", three_blocks()).value());
    BOOST_TEST(both.encrypted_above->get("a", encrypted_block_bytes, 1).value().size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_wrong_key_and_a_missing_one_are_told_apart) {
    two_views both;
    BOOST_TEST(both.encrypted_above->put("encrypted", as_bytes("x")).value());
    BOOST_TEST(both.below->put("open", as_bytes("a plain object")).value());
    auto read = open_encrypted_store(open_directory_store(both.root.path), store_key{})
                    ->get("encrypted", 0, 1);
    BOOST_REQUIRE(!read.has_value());
    BOOST_TEST((read.error().code == errc::invalid_argument));
    BOOST_TEST(read.error().detail.find("encrypted with another key") != std::string::npos);
    read = both.encrypted_above->get("open", 0, 1);
    BOOST_REQUIRE(!read.has_value());
    BOOST_TEST((read.error().code == errc::invalid_argument));
    BOOST_TEST(read.error().detail.find("written without a key file") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(a_key_file_may_come_from_any_editor) {
    temporary_directory root;
    std::string path = root.path + "/key";
    std::string digits = "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF";
    for (const std::string& text :
         {digits, digits + "\n", "\xEF\xBB\xBF" + digits + "\r\n", " \n\t" + digits + " \n\n"}) {
        std::ofstream(path) << text;
        auto key = read_key_file(path);
        BOOST_REQUIRE(key.has_value());
        BOOST_TEST(to_hex(*key) ==
                   "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff");
    }
    for (const std::string& text :
         {std::string(), digits.substr(1), digits + "0", digits.substr(1) + "g",
          digits.substr(2) + "-1", digits.substr(2) + " 1", std::string(10'000, '0')}) {
        std::ofstream(path) << text;
        auto key = read_key_file(path);
        BOOST_REQUIRE(!key.has_value());
        BOOST_TEST((key.error().code == errc::invalid_argument));
        BOOST_TEST(key.error().detail.starts_with(path + ": "));
        BOOST_TEST(key.error().detail.find("openssl rand -hex 32") != std::string::npos);
        BOOST_TEST(key.error().detail.find("2233") == std::string::npos);
    }
    BOOST_TEST(!read_key_file(root.path + "/none").has_value());
}

BOOST_AUTO_TEST_CASE(a_key_file_turns_encryption_on) {
    temporary_directory root;
    std::ofstream(root.path + "/key") << std::string(64, '5');
    auto store = open_store(root.path + "/store", {.key_file = root.path + "/key"});
    BOOST_REQUIRE(store.has_value());
    BOOST_TEST((*store)->put("a", as_bytes("x")).value());
    BOOST_TEST(is_encrypted(open_store(root.path + "/store").value()->get("a", 0, 100).value()));
    BOOST_TEST(!open_store(root.path + "/store", {.key_file = root.path + "/none"}).has_value());
}

// Made with Python's cryptography after docs/internals/formats.md.
BOOST_AUTO_TEST_CASE(the_format_is_that_of_the_documentation) {
    constexpr std::string_view stored = "776566746f626a313b6768596ea6469d000102030405060708090a0b0c"
                                        "0d0e0f101112131415161718191a1b1c1d1e1f"
                                        "7003f2e28e0544534c872a1a667fd7d1d64d78e8f8";
    bytes object;
    for (std::size_t at = 0; at < stored.size(); at += 2)
        object.push_back(
            static_cast<std::byte>(std::stoi(std::string(stored.substr(at, 2)), nullptr, 16)));
    two_views both;
    BOOST_TEST(both.below->put("runs/a", object).value());
    BOOST_TEST(as_text(both.encrypted_above->get("runs/a", 0, 100).value()) == "hello");
}

} // namespace weft
