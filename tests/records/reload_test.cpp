// A state reads the same after it was saved and loaded.
#include "tests/records/members.hpp"
#include "tests/sanitized.hpp"

namespace weft::records {
namespace {

constexpr std::uint64_t reloaded_keys = 200;

// Many of these are refused, for example while the key is absent.
void change_at_random(replica& in, std::uint64_t number, random_generator& random) {
    constexpr std::array kinds{type_kind::remove_wins_set,   type_kind::add_wins_set,
                               type_kind::counter,           type_kind::text,
                               type_kind::disable_wins_flag, type_kind::lww_register,
                               type_kind::remove_wins_set};
    const type_kind kind = kinds.at(number % kinds.size());
    const untyped_handle key = in.untyped(std::to_string(number));
    const untyped_handle one = (number % 2 == 0 ? key : key.field("f")).as(type_id{kind});
    const std::array element{value(std::to_string(random.below(3)))};
    if (random.chance(0.15))
        return (void)key.expire_after(std::chrono::hours(random.between(1, 9)));
    if (random.chance(0.2)) return (void)(random.chance(0.7) ? key : one).remove();
    if (is_set(kind))
        return (void)(random.chance(0.5) ? one.add(element) : one.remove_members(element));
    if (kind == type_kind::counter) return (void)one.increment(1);
    (void)one.set(kind == type_kind::disable_wins_flag ? value(random.chance(0.5)) : element[0]);
}

// Each key with its content and its expiry.
std::vector<std::string> keys_as_read(sim::host& at) {
    std::vector<std::string> out;
    for (const std::string& key : must(at->keys(""))) {
        out.push_back(key + ' ' + two_members::shown_at(at, key) + ' ');
        must(at->read([&](const state_view& now) {
            out.back() += std::to_string(now.objects.moment_of(key));
        }));
    }
    return out;
}

BOOST_FIXTURE_TEST_CASE(a_state_reads_the_same_everywhere_and_after_it_was_loaded, two_members) {
    random_generator random(tests::this_turn());
    for (int round = 0; round < 30; ++round) {
        later();
        for (std::uint64_t each = 0; each < 6 * reloaded_keys; ++each)
            change_at_random(each % 2 == 0 ? *a : *b, random.below(reloaded_keys), random);
        sync();
        const std::vector<std::string> before = keys_as_read(a);
        BOOST_TEST(before.size() > reloaded_keys / 4);
        BOOST_TEST_REQUIRE(keys_as_read(b) == before, boost::test_tools::per_element());
        bool is_saved = false;
        a->snapshot([&](const result<snapshot_info>& done) { is_saved = done.has_value(); });
        wait_until([&] { return is_saved; });
        must(a.stop());
        start(a);
        BOOST_TEST_REQUIRE(keys_as_read(a) == before, boost::test_tools::per_element());
    }
}

} // namespace
} // namespace weft::records
