#include "transport/lan/found_members.hpp"
#include "transport/lan/packets.hpp"
#include "transport/lan/question_pace.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

using std::string_literals::operator""s;

const lan_instance till{"weft-1", 7411, "proof", "list"};
const std::string weft_service = "\5_weft\4_tcp\5local\0"s;

// The header of a query with one question, and with so many known answers.
std::string query_head(char known = 0) { return "\0\0\0\0\0\1\0"s + known + "\0\0\0\0"s; }
std::optional<lan_packet> parse_text(const std::string& packet) {
    return parse_lan_packet(as_bytes(packet));
}

BOOST_AUTO_TEST_SUITE(lan_packets)

BOOST_AUTO_TEST_CASE(questions_and_answers_are_read_as_they_were_written) {
    BOOST_TEST(as_text(lan_question()) == query_head() + weft_service + "\0\14\0\1"s);
    BOOST_TEST(parse_lan_packet(lan_question()).value().asks_for_all);
    lan_packet answer = parse_lan_packet(lan_answer(till, 0x0A000001)).value();
    BOOST_TEST((answer.answers == std::vector{till}));
    BOOST_TEST((!answer.asks_for_all && answer.known.empty()));
    BOOST_TEST(parse_lan_packet(lan_answer(till, 0x0A000001, true)).value().answers.empty());
}

BOOST_AUTO_TEST_CASE(a_browser_may_compress_names_change_their_case_and_name_what_it_knows) {
    auto with_life = [](char seconds) {
        return parse_text(query_head(1) + "\5_WEFT\4_tcp\5Local\0\0\14\200\1"s +
                          "\300\14\0\14\0\1\0\0\0"s + seconds + "\0\11\6weft-1\300\14"s)
            .value();
    };
    BOOST_TEST(with_life(100).asks_for_all);
    BOOST_TEST(with_life(100).known == std::vector<std::string>{"weft-1"});
    BOOST_TEST(with_life(59).known.empty(), "it is about to forget it");
    for (const std::string& name : {"\6weft-1" + weft_service, "\6weft-1\5local\0"s})
        BOOST_TEST(parse_text(query_head() + name + "\0\1\0\1"s).value().asked ==
                   std::vector<std::string>{"weft-1"});
    lan_packet printers = parse_text(query_head() + "\4_ipp\4_tcp\5local\0\0\14\0\1"s).value();
    BOOST_TEST((!printers.asks_for_all && printers.asked.empty()));
}

BOOST_AUTO_TEST_CASE(malformed_packets_are_refused) {
    const bytes whole = lan_answer(till, 1);
    for (std::size_t size = 0; size < whole.size(); ++size)
        BOOST_TEST(!parse_lan_packet(byte_view(whole).first(size)), size << " bytes");
    bytes padded = whole;
    padded.resize(limits::lan_packet_bytes_max + 1);
    BOOST_TEST(!parse_lan_packet(padded));
    std::string endless;
    for (int i = 0; i < 128; ++i) endless += "\1a";
    for (const std::string& name : {"\300\14"s,    // points at itself
                                    "\1a\300\14"s, // at its own start
                                    "\300\16\0"s,  // forwards
                                    "\100"s + std::string(64, 'a') + '\0', endless + '\0'})
        BOOST_TEST(!parse_text(query_head() + name + "\0\14\0\1"s), to_hex(as_bytes(name)));
}

BOOST_AUTO_TEST_CASE(dials_take_turns_among_the_members_that_have_answered_lately) {
    found_members found;
    const instant start{1};
    found.hear("b", "eth0", "tls://b", start);
    found.hear("a", "eth0", "tls://a", start.after_ms(10));
    found.hear("c", "wlan0", "tls://c", start.after_ms(20));
    std::string order;
    for (std::int64_t ms = 100; ms < 105; ++ms) {
        found_members::member* next = found.next("", start.after_ms(ms));
        next->dialed = start.after_ms(ms);
        order += next->url.back();
    }
    BOOST_TEST(order == "bacba");
    BOOST_TEST(found.next("wlan0", start.after_ms(200))->url == "tls://c");
    const instant later = start.after_ms(limits::lan_answer_life_ms + 100);
    BOOST_TEST(found.next("", later) == nullptr);
    BOOST_TEST(found.hear("a", "eth0", "tls://a", later).dialed.has_value());
    for (std::size_t i = 0; i < limits::lan_members_max; ++i)
        found.hear(std::to_string(i), "eth0", "tls://other", later.after_ms(1));
    BOOST_TEST(!found.hear("a", "eth0", "tls://a", later).dialed.has_value(), "it was forgotten");
}

BOOST_AUTO_TEST_CASE(pauses_between_questions_double_until_answers_need_a_refresh) {
    for (bool is_answered : {false, true}) {
        question_pace pace;
        std::vector<std::int64_t> asked;
        for (std::int64_t second = 0; second < 400; ++second) {
            const instant now = instant().after_ms(second * 1'000);
            if (!pace.is_due(now)) continue;
            pace.on_asked(now);
            if (is_answered) pace.on_answered();
            asked.push_back(second);
        }
        std::vector<std::int64_t> wanted{0, 1, 3, 7, 15, 31, 63, 127, is_answered ? 227 : 255};
        if (is_answered) wanted.push_back(327);
        BOOST_TEST(asked == wanted);
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
