#include "base/bytes.hpp"
#include "base/ordered_map.hpp"
#include "base/random.hpp"

#include <boost/test/unit_test.hpp>
#include <rapidcheck/boost_test.h>

#include <array>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace weft {
namespace {

// Entries of 256 bytes and more, so that a page holds 16 of them and splits come soon.
struct wide {
    std::string text;
    std::array<std::uint64_t, 32> padding{};
};
using untagged = ordered_map<std::string, wide>;
struct with_tags : std::less<> { // few different ones, so that they are often the same
    static std::uint64_t head(std::string_view key) { return first_bytes(key.substr(0, 6)); }
    static std::uint8_t tag(std::string_view key) {
        return static_cast<std::uint8_t>(key.empty() ? 0 : key.back() % 4);
    }
    static bool equal(std::string_view a, std::string_view b) { return a == b; }
};
using tagged = ordered_map<std::string, wide, with_tags>;
struct with_hashes : with_tags { // so most hints lead to another key
    static std::uint64_t hash(std::string_view key) { return std::uint64_t{tag(key)} << 56U; }
};
using reference_map = std::map<std::string, std::string, std::less<>>;

std::string key_of(std::uint32_t choice) { return "key " + std::to_string(choice % 97 + 1'000); }

// The same entries in the same order, found by every way there is.
template <class Tested>
bool same(const Tested& mine, const reference_map& reference) {
    if (mine.size() != reference.size() || mine.empty() != reference.empty()) return false;
    auto at = mine.begin();
    for (const auto& [key, text] : reference) {
        if (at == mine.end() || at->key != key || at->value.text != text) return false;
        const wide* found = mine.find(std::string_view(key));
        if (found != &at->value) return false;
        if (!(mine.lower_bound(key) == at)) return false;
        if constexpr (std::same_as<Tested, tagged>) {
            std::string_view name = key;
            const auto* sighted = mine.sight(mine.approach(name), name);
            if (sighted == nullptr || with_tags::tag(sighted->key) != with_tags::tag(name))
                return false;
        }
        ++at;
    }
    return at == mine.end();
}

template <class Tested>
void put(Tested& mine, reference_map& reference, const std::string& key, std::uint32_t choice,
         const typename Tested::glimpse* from = nullptr) {
    bool fresh = !reference.contains(key);
    bool made = false;
    auto make = [&] {
        made = true;
        return wide{"made", {}};
    };
    auto untold = [](const std::string*, const std::string*) {};
    wide& there = mine.find_or_insert(std::string_view(key), make, untold, from);
    RC_ASSERT(made == fresh);
    RC_ASSERT(there.text == (fresh ? "made" : reference[key]));
    there.text = reference[key] = std::to_string(choice);
}

template <class Tested>
void does_what_a_map_does() {
    rc::detail::checkBoostTest([] {
        auto program = *rc::gen::container<std::vector<std::uint32_t>>(
            rc::gen::inRange<std::uint32_t>(0, 1U << 28U));
        Tested mine;
        reference_map reference;
        std::vector<std::pair<Tested, reference_map>> copies; // they stay as they were
        for (std::uint32_t word : program) {
            std::uint32_t choice = word / 8;
            std::string key = key_of(choice);
            switch (word % 8) {
                case 0:
                case 1:
                    for (std::uint32_t i = 0; i < choice / 97 % 40; ++i) { // rising, in steps
                        put(mine, reference, key_of(choice + i), choice);
                    }
                    break;
                case 2: { // scattered
                    std::vector<std::string> keys;
                    for (std::uint32_t i = 0; i < 10; ++i)
                        keys.push_back(key_of(choice * (2 * i + 1)));
                    if constexpr (std::same_as<Tested, tagged>) { // looked for together, some twice
                        std::vector<typename Tested::glimpse> seen(keys.size());
                        auto name = [&](std::size_t i) { return std::string_view(keys[i]); };
                        mine.approach(std::span(seen), name);
                        for (std::size_t i = 0; i < keys.size(); ++i) { // never, once or twice
                            for (std::size_t n = 0; n < i % 3; ++n)
                                (void)mine.sight(seen[i], name(i));
                        }
                        for (std::size_t i = 0; i < keys.size(); ++i) {
                            if (choice / 97 % 16 == i) reference.erase(keys.back());
                            if (choice / 97 % 16 == i) mine.erase(std::string_view(keys.back()));
                            put(mine, reference, keys[i], choice, &seen[i]);
                        }
                    } else {
                        for (const std::string& k : keys) put(mine, reference, k, choice);
                    }
                    break;
                }
                case 3:
                    RC_ASSERT(mine.erase(std::string_view(key)) == (reference.erase(key) == 1));
                    break;
                case 4: { // a whole stretch, and so whole pages
                    std::string end = key_of(choice / 97);
                    auto drop = [&](const auto& k) { return k >= key && k < end; };
                    mine.erase_if([&](auto& e) { return drop(e.key); });
                    std::erase_if(reference, [&](const auto& e) { return drop(e.first); });
                    break;
                }
                case 5: {
                    Tested copy = mine;
                    RC_ASSERT(same(copy, reference));
                    copy.clear();
                    RC_ASSERT(copy.empty() && copy.begin() == copy.end());
                    Tested moved = std::move(mine);
                    // NOLINTNEXTLINE(bugprone-use-after-move): what was moved from is empty
                    RC_ASSERT(mine.empty() && mine.begin() == mine.end());
                    mine = moved;
                    Tested& self = mine;
                    mine = self;
                    copies.emplace_back(mine, reference);
                    break;
                }
                case 6: { // between the keys, and beyond both ends
                    for (const std::string& bound : {key + "+", std::string(), std::string("z")}) {
                        auto at = std::as_const(mine).lower_bound(bound);
                        auto expected = reference.lower_bound(bound);
                        RC_ASSERT((at == std::as_const(mine).end()) ==
                                  (expected == reference.end()));
                        if (expected != reference.end()) RC_ASSERT(at->key == expected->first);
                        RC_ASSERT(mine.find(bound) == nullptr);
                        RC_ASSERT(!mine.erase(bound));
                    }
                    break;
                }
                default:
                    for (std::uint32_t i = 0; i < 20; ++i) { // one by one, until pages are empty
                        std::string next = key_of(choice + i);
                        RC_ASSERT(mine.erase(next) == (reference.erase(next) == 1));
                    }
            }
            RC_ASSERT(same(mine, reference));
        }
        // What one lets go of piece by piece the others still have.
        for (std::size_t turns = 0;; ++turns) {
            std::size_t left = 5;
            if (mine.release(left, [](wide&, std::size_t&) { return true; })) break;
            RC_ASSERT(left == 0U);
            RC_ASSERT(turns <= reference.size() / 5);
        }
        for (const auto& [copy, then] : copies) RC_ASSERT(same(copy, then));
    });
}

BOOST_AUTO_TEST_SUITE(ordered_map_test)

BOOST_AUTO_TEST_CASE(it_does_what_a_map_does) { does_what_a_map_does<untagged>(); }
BOOST_AUTO_TEST_CASE(with_tags_it_does_the_same) { does_what_a_map_does<tagged>(); }
BOOST_AUTO_TEST_CASE(with_hints_it_does_the_same) {
    does_what_a_map_does<ordered_map<std::string, wide, with_hashes>>();
}

BOOST_AUTO_TEST_CASE(a_glimpse_may_be_used_again_after_the_map_was_emptied) {
    tagged mine;
    auto make = [] { return wide{}; };
    for (std::string_view key : {"a", "b", "c"}) mine.find_or_insert(key, make);
    std::array<tagged::glimpse, 1> seen;
    auto last = [](std::size_t) { return std::string_view("c"); };
    mine.approach(seen, last);
    BOOST_REQUIRE(mine.sight(seen[0], last(0)) != nullptr);
    mine.clear();
    mine.approach(seen, last);
    mine.find_or_insert(last(0), make, [](const auto*, const auto*) {}, seen.data()).text = "again";
    BOOST_TEST(same(mine, {{"c", "again"}}));
}

// Several levels, whose nodes have beginnings of all lengths in common.
BOOST_AUTO_TEST_CASE(heads_behind_a_common_beginning_lead_to_the_same_entries) {
    struct by_text : std::less<> {
        static std::string_view text(std::string_view key) { return key; }
    };
    const std::array<std::string, 6> beginnings{"",
                                                "k",
                                                "session:0000",
                                                "session:0000:of:somebody:",
                                                std::string(9, '\xff'),
                                                std::string(9, '\0')};
    random_generator chance(1);
    auto some_key = [&] {
        return beginnings.at(chance.below(6)) +
               std::to_string(chance.below(std::uint64_t{1} << chance.below(17)));
    };
    ordered_map<std::string, wide, by_text> mine;
    std::set<std::string> reference;
    for (int step = 0; step < 40'000; ++step) {
        std::string key = some_key();
        if (chance.below(10) < (step < 25'000 ? 9U : 2U)) {
            (void)mine.find_or_insert(key, [] { return wide(); });
            reference.insert(key);
        } else {
            BOOST_REQUIRE(mine.erase(key) == (reference.erase(key) == 1));
        }
        if (step % 10'000 == 9'999) {
            mine.erase_if([&](auto& one) { return one.key.starts_with(key.substr(0, 2)); });
            std::erase_if(reference, [&](auto& one) { return one.starts_with(key.substr(0, 2)); });
        }
        std::string bound = some_key().substr(0, chance.below(30));
        auto found = mine.lower_bound(bound);
        auto wanted = reference.lower_bound(bound);
        BOOST_REQUIRE(wanted == reference.end() ? found == mine.end() : found->key == *wanted);
    }
    BOOST_TEST(mine.size() == reference.size());
}

BOOST_AUTO_TEST_CASE(entries_that_cannot_be_copied_leave_both_as_they_were) {
    struct fragile {
        int number = 0;
        explicit fragile(int n) : number(n) {}
        fragile(const fragile&) { throw std::bad_alloc(); }
        fragile(fragile&&) = default;
        fragile& operator=(const fragile&) = default;
        fragile& operator=(fragile&&) = default;
        ~fragile() = default;
    };
    ordered_map<int, fragile> one;
    one.find_or_insert(1, [] { return fragile(7); });
    auto two = one;
    BOOST_CHECK_THROW((void)two.find(1), std::bad_alloc);
    BOOST_CHECK_THROW((void)two.find_or_insert(2, [] { return fragile(8); }), std::bad_alloc);
    BOOST_TEST(std::as_const(two).find(1)->number == 7);
    BOOST_TEST(two.size() == 1U);
    BOOST_TEST(std::as_const(one).find(1)->number == 7);
}

// Run under ThreadSanitizer: what a copy reads in another thread, the original no longer changes.
BOOST_AUTO_TEST_CASE(a_copy_is_read_by_another_thread_while_the_original_goes_on) {
    ordered_map<int, int> original;
    constexpr int many = 2'000;
    for (int i = 0; i < many; ++i) original.find_or_insert(i, [] { return 0; });
    for (int round = 1; round <= 20; ++round) {
        auto copy = std::make_unique<ordered_map<int, int>>(original);
        std::atomic<bool> same = true;
        std::thread reader([&same, round, copy = std::move(copy)]() mutable {
            for (const auto& e : *copy) same = same && e.value == round - 1;
            copy.reset();
        });
        for (int i = 0; i < many; ++i) *original.find(i) = round;
        reader.join();
        BOOST_TEST(same);
    }
}

BOOST_AUTO_TEST_CASE(keys_that_come_in_order_or_in_reverse_are_all_there) {
    ordered_map<int, int> up;
    ordered_map<int, int> down;
    ordered_map<int, int> appended;
    constexpr int many = 5'000;
    for (int i = 0; i < many; ++i) {
        const ordered_map<int, int> before = i % 100 == 0 ? appended : ordered_map<int, int>();
        BOOST_REQUIRE_EQUAL(appended.append(i, int{i}), i);
        BOOST_REQUIRE(before.find(i) == nullptr);
        up.find_or_insert(i, [&] { return i; });
        down.find_or_insert(many - 1 - i, [&] { return many - 1 - i; });
    }
    for (const auto& m : {up, down, appended}) {
        BOOST_TEST(m.size() == static_cast<std::size_t>(many));
        int next = 0;
        for (const auto& e : m) {
            BOOST_REQUIRE_EQUAL(e.key, next);
            BOOST_REQUIRE_EQUAL(e.value, next++);
        }
        BOOST_TEST(next == many);
    }
}

BOOST_AUTO_TEST_CASE(a_new_entry_is_told_what_comes_before_and_after_it_if_that_is_at_hand) {
    ordered_map<int, int> m;
    std::map<int, int> reference;
    int told = 0;
    constexpr int many = 5'000;
    for (int i = 0; i < many; ++i) {
        int key = i < many / 2 ? i : static_cast<int>(i * 7'919LL % 100'003); // in order, then not
        auto after = reference.lower_bound(key);
        bool fresh = after == reference.end() || after->first != key;
        bool called = false;
        m.find_or_insert(
            key, [] { return 0; },
            [&](const int* before, const int* behind) {
                called = true;
                BOOST_REQUIRE(fresh);
                BOOST_REQUIRE((behind == nullptr) == (after == reference.end()));
                if (behind != nullptr) BOOST_REQUIRE_EQUAL(*behind, after->first);
                BOOST_REQUIRE((before == nullptr) == (after == reference.begin()));
                if (before != nullptr) BOOST_REQUIRE_EQUAL(*before, std::prev(after)->first);
            });
        if (i < many / 2)
            BOOST_REQUIRE(called); // at the end of all there is always a leaf to look in
        told += called ? 1 : 0;
        reference.emplace(key, 0);
    }
    BOOST_TEST(told > static_cast<int>(reference.size()) * 19 / 20);
}

BOOST_AUTO_TEST_CASE(finding_among_many_compares_few) {
    static std::size_t comparisons = 0;
    struct counting {
        bool operator()(int x, int y) const {
            ++comparisons;
            return x < y;
        }
    };
    ordered_map<int, int, counting> m;
    for (int i = 0; i < 100'000; ++i) m.find_or_insert(i * 2, [] { return 0; });
    comparisons = 0;
    BOOST_TEST(m.find(77'776) != nullptr);
    BOOST_TEST(m.find(77'777) == nullptr);
    BOOST_TEST(comparisons < 60U);
}

// Enough keys for three levels. Copies are kept, so that timers are also set in shared nodes.
BOOST_AUTO_TEST_CASE(timers_stay_with_their_entries_and_come_when_they_are_due) {
    using timers = map_timers<tagged>;
    using model = std::map<std::string, std::int64_t>; // of all keys; map_timer::unset for no timer
    auto agrees = [](const tagged& map, const model& with) {
        model has;
        for (auto at = map.begin(); at != map.end(); ++at) has[at->key] = at.timer().due();
        return has == with;
    };
    random_generator random(7);
    tagged map;
    model wanted;
    std::pair<tagged, model> copy;
    for (std::int64_t now = 0; now < 40'000; ++now) {
        std::string key = std::to_string(now % 3 == 0 ? 100'000 + now : random.between(0, 5'000));
        if (random.below(4) == 0) {
            map.erase(key);
            wanted.erase(key);
        } else {
            (void)map.find_or_insert(key, [] { return wide{}; });
            wanted.try_emplace(key, map_timer::unset);
            if (now > 3'000 && random.below(2) == 0)
                timers::set(map, map.locate(key),
                            {wanted[key] = now + random.between(1, 9'000), 0});
        }
        if (now % 1'000 != 0) continue;
        model taken;
        timers::take_due(map, now, [&](const auto& e, map_timer one) { taken[e.key] = one.due(); });
        model due;
        for (auto& [name, at] : wanted) {
            if (at <= now) due[name] = std::exchange(at, map_timer::unset);
        }
        BOOST_REQUIRE((taken == due && agrees(map, wanted) && agrees(copy.first, copy.second)));
        BOOST_REQUIRE(timers::earliest(map) > now);
        copy = {map, wanted};
    }
}

BOOST_AUTO_TEST_CASE(a_map_is_released_while_another_thread_drops_its_copy) {
    using map = ordered_map<std::string, std::shared_ptr<int>>;
    constexpr int rounds = 20'000;
    const auto counted = std::make_shared<int>();
    map copy;
    std::atomic<int> step = 0;
    auto await = [&](int wanted) { // it spins first, so that both threads go on at the same moment
        for (int spins = 0; step != wanted; ++spins) {
            if (spins > 5'000) step.wait(wanted - 1);
        }
    };
    auto advance = [&] {
        ++step;
        step.notify_one();
    };
    const std::jthread other([&] {
        for (int round = 0; round < rounds; ++round) {
            await(2 * round + 1);
            copy = {};
            advance();
        }
    });
    for (int round = 0; round < rounds; ++round) {
        map mine;
        const std::string key = "no address";
        mine.find_or_insert(key, [&] { return std::shared_ptr(counted); });
        copy = mine;
        advance();
        for (std::atomic<int> delay = round % 64; delay > 0;) --delay;
        std::size_t left = 5;
        (void)mine.release(left, [](auto&, std::size_t&) { return true; });
        await(2 * round + 2);
    }
    BOOST_TEST(counted.use_count() == 1);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft
