#include "replica/state/digest_ranges.hpp"
#include "replica/state/state_join.hpp"
#include "tests/replica/operations.hpp"

#include <boost/test/unit_test.hpp>

#include <list>

// The moments of keys in a keyspace, in both of their forms.
namespace weft::moment_tests {
namespace {

using tests::author;

keyspace through_an_image(const keyspace& from) {
    keyspace out;
    for (image_chunks chunks(from, 200); !chunks.done();) {
        BOOST_REQUIRE(read_image_chunk(chunks.next(), [&](image_part&& one) -> result<void> {
            out.load(one.path, one.type, std::move(one.fragment));
            return {};
        }));
    }
    return out;
}

void expect_same(const keyspace& one, const keyspace& other) {
    one.check_invariants();
    BOOST_REQUIRE((one.digest() == other.digest()));
    for (const char* key : {"a", "b", "c"})
        BOOST_REQUIRE_EQUAL(one.moment_of(key), other.moment_of(key));
}

// Two replicas write, set and carry moments, and hide at different times.
struct two_authors {
    explicit two_authors(std::uint64_t seed) : source(seed) {}

    void write(std::size_t who) {
        author& at = all.at(who);
        operation& op = operations.emplace_back(source.next(at.id));
        std::int64_t moment_ms = source.random().between(1, 100);
        std::uint64_t choice = source.random().below(8);
        if (choice < 2) op = operation_at(op.path.first(1), type_kind::lww_register, action::write);
        if (choice == 2) op = operation_at(op.path.first(1), type_kind::expiry, action::remove);
        if (choice == 3) {
            op = operation_at(op.path.first(1), type_kind::expiry, action::write,
                              value::of_time_ms(moment_ms));
        }
        bool may_carry = op.type.kind != type_kind::bounded_counter && op.what != action::remove;
        if (choice == 0) op.moment = moment_ms;
        if (choice > 4 && may_carry) op.moment = carried(moment_ms);
        if (op.what == action::remove && op.type.kind != type_kind::expiry &&
            !tests::allowed(at, op))
            return;

        const keyspace before = at.state;
        undo_log undo;
        at.state.apply(op, {at.id, at.next}, {1}, at.seen, &undo);
        at.state.check_invariants();
        at.state.roll_back(std::move(undo));
        expect_same(at.state, before);

        untold.at(who).push_back(at.write(op, at.next, nullptr));
        at.seen.advance(at.id, at.next - 1);
    }
    void exchange() {
        for (std::size_t who = 0; who < 2; ++who) {
            for (const auto& one : std::exchange(untold.at(who), {})) all.at(1 - who).read(one);
        }
    }

    tests::operation_source source;
    std::list<operation> operations;
    std::array<author, 2> all{1, 2};
    std::array<std::vector<author::change>, 2> untold;
};

BOOST_AUTO_TEST_SUITE(moments_test)

BOOST_AUTO_TEST_CASE(runs_joins_images_and_counts_agree_whatever_is_hidden) {
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
        BOOST_TEST_INFO_SCOPE("seed " << seed);
        two_authors two(seed);
        auto& [a, b] = two.all;
        for (int round = 0; round < 8; ++round) {
            for (int i = 0; i < 6; ++i) two.write(two.source.random().below(2));
            a.state.hide_upto(two.source.random().between(0, 60), {});
            state_join join({a.state, a.seen}, {b.state, b.seen}, seed % 2 == 0 ? 1 : 1'000);
            while (!join.done()) join.step(3);
            two.exchange();
            expect_same(a.state, b.state);
            expect_same(join.take(), b.state);
            expect_same(through_an_image(a.state), b.state);
            digest_count count(b.state, {{}}, 4);
            while (!count.done()) count.step(3);
            BOOST_REQUIRE((sum_of(count.take().front()) == a.state.digest()));
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::moment_tests
