#include "crdt/json_scanner.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

namespace weft {

BOOST_AUTO_TEST_SUITE(json_scanner_test)

BOOST_AUTO_TEST_CASE(the_end_of_a_value_is_found_wherever_the_text_is_split) {
    for (std::string_view whole : {R"("a\"]\\")", R"({"}":["\\",{}],"\"":1})", "-1.5e3", " true"}) {
        std::string text = std::string(whole) + ",2]";
        for (std::size_t split = 0; split < whole.size(); ++split) {
            json_end end;
            BOOST_TEST(end.find(text.substr(0, split), 0) == std::string_view::npos);
            BOOST_TEST(end.find(text.substr(split), 0) == whole.size() - split);
        }
    }
}

BOOST_AUTO_TEST_CASE(escapes_become_utf8) {
    BOOST_TEST(json_unescaped(R"(a\"\\\/\b\f\n\r\t\u00e9\uD83D\ude00)") ==
               "a\"\\/\b\f\n\r\t\xC3\xA9\xF0\x9F\x98\x80");
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
