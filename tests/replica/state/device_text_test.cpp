#include "base/random.hpp"
#include "replica/state/device_text.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

namespace weft {
namespace {

invitation sample_invitation() {
    return {
        "tab7",
        "north shops",
        {"tls://hub:7412", "wss://[::1]/devices"},
        std::string(32, 'a'),
        std::string(64, 'b'),
        {{.read = {"prices", "site:*"}, .write = {"tab:7"}}, {.area_bytes = 5}, 1'800'000'000'000}};
}

// All names of up to three letters a and b.
std::vector<std::string> short_area_names() {
    std::vector<std::string> out{"a", "b"};
    for (std::size_t i = 0; out[i].size() < 3; ++i) {
        for (char last : {'a', 'b'}) out.push_back(out[i] + last);
    }
    return out;
}

} // namespace

BOOST_AUTO_TEST_SUITE(device_texts)

BOOST_AUTO_TEST_CASE(an_invitation_is_read_as_people_save_it) {
    const std::string line = text_of_invitation(sample_invitation());
    BOOST_TEST(line.find_first_of(" \n") == line.npos);
    std::string wrapped = line;
    for (std::size_t at = 60; at < wrapped.size(); at += 64) wrapped.insert(at, "\r\n  ");
    for (const std::string& saved :
         {line, line + "\n", "\xEF\xBB\xBF" + line + "\r\n", "  " + wrapped})
        BOOST_TEST((read_invitation(saved) == sample_invitation()));
    BOOST_TEST(read_invitation("\xFF\xFEw").error().detail.find("UTF-16") != line.npos);
    BOOST_TEST(read_invitation("weft-secret-00").error().detail.find("weft device add") !=
               line.npos);
    BOOST_TEST(read_invitation("weft-invitation-2:AAAA").error().detail.find("newer release") !=
               line.npos);
}

BOOST_AUTO_TEST_CASE(a_cut_or_changed_invitation_is_refused) {
    const std::string line = text_of_invitation(sample_invitation());
    for (std::size_t at = 0; at < line.size(); ++at) {
        std::string changed = line;
        changed[at] = changed[at] == 'A' ? 'B' : 'A';
        BOOST_TEST(!read_invitation(changed), at);
        BOOST_TEST(!read_invitation(line.substr(0, at)), at);
    }
}

BOOST_AUTO_TEST_CASE(common_settings_allow_exactly_what_both_allow) {
    random_generator random(seeds::unit);
    const std::vector<std::string> names = short_area_names();
    auto draw = [&] {
        device_settings out;
        for (std::uint64_t left = random.below(6); left > 0; --left) {
            std::string entry = random.below(20) == 0 ? "*"
                                                      : names[random.below(names.size())] +
                                                            (random.below(2) == 0 ? "*" : "");
            (random.below(2) == 0 ? out.grants.read : out.grants.write).push_back(entry);
        }
        return checked_settings(out).value();
    };
    for (int round = 0; round < 500; ++round) {
        device_settings one = draw();
        device_settings other = draw();
        device_grants both = read_settings(text_of_settings(common_settings(one, other))).grants;
        BOOST_TEST((common_settings(one, other) == common_settings(other, one)));
        BOOST_TEST(!both.may_read(""));
        for (const std::string& area : names) {
            BOOST_TEST(both.may_read(area) ==
                       (one.grants.may_read(area) && other.grants.may_read(area)));
            BOOST_TEST(both.may_write(area) ==
                       (one.grants.may_write(area) && other.grants.may_write(area)));
        }
    }
}

BOOST_AUTO_TEST_CASE(wrong_names_and_grants_are_refused) {
    BOOST_TEST(plain_device_name("device/tab7").value() == "tab7");
    for (const std::string& name :
         {std::string(), std::string("a b"), std::string("device/device/a"), std::string(58, 'n')})
        BOOST_TEST(!plain_device_name(name), name);
    for (const char* entry : {"", "a*b", "**", "a b", "a\nwrite *"})
        BOOST_TEST(!checked_settings({{.read = {entry}}}), entry);
    BOOST_TEST(!checked_settings({.shut_out = "a\nwrite *"}));
    BOOST_TEST(!checked_settings({{.read = {"a", "b"}}, {.areas = 1}}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft
