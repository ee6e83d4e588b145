#include "server/http/reader.hpp"
#include "tests/fuzz/http_node.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <stdexcept>
#include <string>
#include <string_view>

// What requests over real sockets cannot choose: how bytes arrive, and a handler that throws.
using namespace weft;
using weft::fuzz::http_node;

namespace {

// Reads a request that arrives in pieces of that size. Gives its body, or the status that refuses it.
std::string read_in_pieces(std::string_view request, std::size_t size) {
    http_reader reader;
    std::string arrived;
    while (!reader.is_whole() && !reader.refused()) {
        std::size_t taken = reader.take(arrived);
        arrived.erase(0, taken);
        if (taken > 0 || reader.refused()) continue;
        if (request.empty()) return "more is needed";
        arrived += request.substr(0, size);
        request.remove_prefix(std::min(size, request.size()));
    }
    if (reader.refused()) return std::to_string(reader.refused()->status);
    return reader.release().body;
}

const std::string header = "POST /v1/ops HTTP/1.1\r\nHost: a\r\n";
const std::string chunked = header + "Transfer-Encoding: chunked\r\n\r\n";

} // namespace

BOOST_AUTO_TEST_SUITE(http)

BOOST_AUTO_TEST_CASE(a_request_is_the_same_in_pieces_of_any_size) {
    const std::pair<std::string, std::string> all[] = {
        {header + "Content-Length: 5\r\n\r\nhello", "hello"},
        {header + "\r\n", ""},
        {chunked + "0\r\n\r\n", ""},
        {chunked + "5\r\nhello\r\n0\r\n\r\n", "hello"},
        {chunked + "2;a=b\r\nhe\r\n3\r\nllo\r\n00\r\nX: y\r\nZ: 1\r\n\r\n", "hello"},
        {chunked + "x\r\n\r\n", "400"},
        {header + "Content-Length: 8388609\r\n\r\n", "413"},
        {chunked + "800001\r\n\r\n", "413"},
        {header + "X: " + std::string(140'000, 'a') + "\r\n\r\n", "431"},
        {header + "X: " + std::string(130'000, 'a') + "\r\n\r\n", ""},
        {chunked + "0\r\nX: " + std::string(200'000, 'a') + "\r\n\r\n", "431"},
    };
    for (const auto& [request, wanted] : all) {
        for (std::size_t size : {1U, 2U, 3U, 4U, 5U, 7U, 64U, 1'000'000U}) {
            if (size < 64 && request.size() > 1'000) continue;
            BOOST_TEST(read_in_pieces(request, size) == wanted, request.substr(0, 100)
                                                                    << " in pieces of " << size);
        }
    }
}

BOOST_AUTO_TEST_CASE(what_a_handler_throws_is_answered_and_told_and_the_node_goes_on) {
    http_node node;
    node.routes().on_reload = []() -> http_response { throw std::length_error("too long"); };
    const std::string get = "GET /v1/keys HTTP/1.1\r\nHost: a\r\n\r\n";
    std::string answer = node.talk(http_node::entrance::control,
                                   "POST /v1/reload HTTP/1.1\r\nHost: a\r\n\r\n" + get);
    BOOST_TEST(answer.starts_with("HTTP/1.1 500 "));
    BOOST_TEST(answer.find("too long") != answer.npos);
    BOOST_TEST(answer.find("200 OK") == answer.npos); // that connection ends
    BOOST_REQUIRE(node.events().size() == 1U);
    BOOST_TEST(node.events().front().what == "http.threw");
    BOOST_TEST(node.talk(http_node::entrance::control, get).starts_with("HTTP/1.1 200 "));
}

BOOST_AUTO_TEST_SUITE_END()
