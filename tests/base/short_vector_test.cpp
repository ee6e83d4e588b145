#include "base/random.hpp"
#include "base/short_vector.hpp"
#include "tests/seeds.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

namespace weft {
namespace {

template <std::size_t Inside>
void compare_with_vector() {
    random_generator random(seeds::unit);
    short_vector<std::string, Inside> tried;
    std::vector<std::string> model;
    for (int step = 0; step < 3'000; ++step) {
        const std::string item = std::string(random.below(40), 'x') + std::to_string(step);
        const std::size_t at = random.below(model.size() + 1);
        const auto place = model.begin() + static_cast<std::ptrdiff_t>(at);
        const std::uint64_t what = random.below(7);
        if (what == 0) {
            model.push_back(tried.push_back(item));
        } else if (what < 3) {
            tried.insert(at, item);
            model.insert(place, item);
        } else if (what == 3 && at < model.size()) {
            tried.erase(at);
            model.erase(place);
        } else if (what == 4) {
            tried.shorten(at);
            model.resize(at);
        } else if (what == 5) {
            const auto copy = tried;
            tried = copy;
        } else {
            auto moved = std::move(tried);
            tried = std::move(moved);
        }
        BOOST_REQUIRE(std::ranges::equal(tried, model));
    }
}

BOOST_AUTO_TEST_CASE(a_short_vector_behaves_as_a_vector) {
    compare_with_vector<0>();
    compare_with_vector<2>();
}

BOOST_AUTO_TEST_CASE(a_short_vector_allocates_only_beyond_its_own_space) {
    short_vector<int, 2> numbers;
    numbers.push_back(1);
    numbers.push_back(2);
    BOOST_TEST(numbers.heap_bytes() == 0U);
    numbers.push_back(3);
    BOOST_TEST(numbers.heap_bytes() >= 3 * sizeof(int));
    BOOST_TEST(sizeof(short_vector<int>) == 16U);
}

} // namespace
} // namespace weft
