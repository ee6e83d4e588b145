// When large keys are packed, and when they stay in the tree.
#include "replica/state/paging/cold_keys.hpp"
#include "replica/state/paging/job_pager.hpp"
#include "tests/replica/state/packed_objects.hpp"

#include <boost/test/unit_test.hpp>

namespace weft::paging_tests {

BOOST_AUTO_TEST_SUITE(large_keys)

BOOST_AUTO_TEST_CASE(a_replay_keeps_large_keys_hot_for_a_minute_of_its_changes) {
    constexpr std::uint64_t keys = 80;
    const value content(std::string(large_key_bytes, 'x'));
    auto replayed = [&](std::uint64_t pause_ms, std::uint64_t rounds) {
        keyspace out;
        job_pager pager({std::make_shared<key_cache>(1U << 20U)});
        for (std::uint64_t turn = 1; turn <= rounds * keys; ++turn) {
            const std::string key = "k" + std::to_string(turn % keys);
            const std::string_view name = key;
            const hlc stamp = hlc::at_ms(turn * pause_ms);
            (void)out.apply(
                operation_at({&name, 1}, type_kind::lww_register, action::write, content),
                {replica_id{1}, turn}, stamp, {}, nullptr);
            pager.keep_budget(out, stamp);
        }
        return out;
    };
    BOOST_TEST(replayed(10, 3).cold()->table().blocks().size() < 5U); // those that came first
    BOOST_TEST(packed_objects(replayed(20'000, 1)) > keys - 12);
}

BOOST_AUTO_TEST_CASE(many_large_keys_stay_in_memory_only_within_the_allowance) {
    constexpr std::uint64_t keys = 60;
    constexpr std::uint64_t key_bytes = 1'000'000;
    const auto cache = std::make_shared<key_cache>(0);
    keyspace state;
    for (std::uint64_t number = 1; number <= keys; ++number) {
        const std::string key = std::to_string(number);
        const std::string_view name = key;
        (void)state.apply(operation_at({&name, 1}, type_kind::lww_register, action::write,
                                       value(std::string(key_bytes, 'x'))),
                          {replica_id{1}, number}, {}, {}, nullptr);
        state.evict(cache, 0, 10 * key_bytes, 0);
    }
    BOOST_TEST(state.memory_bytes() > cache->allowance_bytes());
    BOOST_TEST(state.memory_bytes() < cache->allowance_bytes() + (5 * key_bytes));

    state.evict(cache, 0, 2 * keys * key_bytes, 2 * large_key_stays_ms);
    BOOST_TEST(packed_objects(state) == keys);
    std::vector<std::weak_ptr<const keyspace>> read;
    for (std::uint64_t number = 1; number <= keys; ++number)
        read.push_back(state.decoded(std::to_string(number)));
    BOOST_TEST(!read.back().expired());
    std::erase_if(read, [](const auto& one) { return one.expired(); });
    BOOST_TEST((read.size() > 25 && read.size() * key_bytes <= cache->allowance_bytes()));
    cache->check_invariants();
}

BOOST_AUTO_TEST_CASE(keys_of_several_megabytes_stay_while_they_are_written_in_turn) {
    const auto cache = std::make_shared<key_cache>(0);
    keyspace state;
    for (std::uint64_t turn = 1; turn <= 80; ++turn) {
        const std::string key = std::to_string(turn % 4);
        const std::string field = std::to_string(turn);
        const std::array<std::string_view, 2> path{key, field};
        (void)state.apply(operation_at(path, type_kind::lww_register, action::write,
                                       value(std::string(1'000'000, 'x'))),
                          {replica_id{1}, turn}, {}, {}, nullptr);
        state.evict(cache, 0, 1U << 30U, static_cast<std::int64_t>(turn) * 1'000);
        BOOST_REQUIRE(turn <= 4 || packed_objects(state) == 0);
    }
}

BOOST_AUTO_TEST_CASE(a_huge_key_is_packed_only_once_it_has_shrunk) {
    const auto cache = std::make_shared<key_cache>(0);
    keyspace state;
    std::uint64_t counter = 0;
    auto write_and_wait = [&](std::size_t field_bytes) {
        for (int number = 0; number < 35; ++number) {
            const std::string field = std::to_string(number);
            const std::array<std::string_view, 2> path{"huge", field};
            (void)state.apply(operation_at(path, type_kind::lww_register, action::write,
                                           value(std::string(field_bytes, 'x'))),
                              {replica_id{1}, ++counter}, {}, {}, nullptr);
        }
        for (std::uint64_t minute = counter; minute < counter + 3; ++minute)
            state.evict(cache, 0, 1U << 30U,
                        static_cast<std::int64_t>(minute) * large_key_stays_ms);
    };
    write_and_wait(1'000'000);
    BOOST_TEST((packed_objects(state) == 0 && state.evictable_bytes() == 0));
    write_and_wait(10'000);
    BOOST_TEST(packed_objects(state) == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::paging_tests
