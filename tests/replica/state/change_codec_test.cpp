#include "base/limits.hpp"
#include "replica/state/change_codec.hpp"
#include "tests/replica/operations.hpp"

#include <boost/test/unit_test.hpp>

using namespace weft;

namespace {

constexpr replica_id origin{0xA1};

struct made_run {
    bytes encoded;
    std::vector<std::vector<std::string>> described; // by change
};

std::string line_of(const operation& op) {
    std::string out;
    for (std::string_view part : op.path) out += std::string(part) + "/";
    out += " " + to_string(op.type) + " " + std::string(to_string(op.what)) + " " +
           to_string(op.argument) + " " + std::to_string(op.amount);
    if (op.extra) {
        out += " " + to_string(op.extra->spec.creator) + " " +
               std::to_string(op.extra->spec.initial) + " " +
               std::to_string(op.extra->rows.rows().size());
    }
    return out;
}

made_run make_run(std::uint64_t seed, codec packed, bool with_roll_backs) {
    tests::operation_source source(seed);
    run_encoder encoder;
    made_run out;
    std::uint64_t stamp = 1'000'000;
    std::size_t changes = 1 + source.random().below(6);
    for (std::size_t i = 0; i < changes; ++i) {
        stamp += source.random().below(3) == 0 ? 1 : source.random().below(1 << 20);
        std::vector<version_vector::entry> dependencies;
        if (source.random().chance(0.5))
            dependencies = {{replica_id{0xB2}, i + 1}, {replica_id{0xC3}, 7}};
        std::vector<operation> operations;
        for (std::size_t n = 1 + source.random().below(8); n > 0; --n)
            operations.push_back(source.next(origin));
        if (with_roll_backs) {
            encoder.begin_change({stamp + 99}, {});
            for (const operation& op : operations) encoder.add(op);
            encoder.roll_back_change();
        }
        encoder.begin_change({stamp}, dependencies);
        out.described.emplace_back();
        for (const operation& op : operations) {
            encoder.add(op);
            out.described.back().push_back(line_of(op));
        }
        encoder.end_change();
    }
    out.encoded = encoder.seal(origin, 1, {}, {"berlin", "eu", replica_id{9}}, packed);
    BOOST_TEST(encoder.empty());
    return out;
}

} // namespace

BOOST_AUTO_TEST_CASE(what_was_encoded_is_decoded) {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        auto packed = static_cast<codec>(seed % 4);
        made_run made = make_run(seed, packed, false);
        auto decoded = decode_run(made.encoded);
        BOOST_REQUIRE_MESSAGE(decoded, (decoded ? "" : to_string(decoded.error())));
        const decoded_run& run = **decoded;
        BOOST_TEST((run.header.origin == origin));
        BOOST_TEST(run.header.who->member == "berlin");
        BOOST_TEST(run.header.who->region == "eu");
        BOOST_TEST((run.header.who->predecessor == replica_id{9}));
        BOOST_REQUIRE_EQUAL(run.changes.size(), made.described.size());
        BOOST_TEST(run.header.changes == made.described.size());
        std::uint64_t counter = 1;
        for (std::size_t i = 0; i < run.changes.size(); ++i) {
            BOOST_TEST(run.changes[i].first == counter);
            BOOST_REQUIRE_EQUAL(run.changes[i].operations.size(), made.described[i].size());
            for (std::size_t n = 0; n < made.described[i].size(); ++n) {
                BOOST_TEST(line_of(run.changes[i].operations[n]) == made.described[i][n]);
            }
            counter = run.changes[i].end;
        }
        BOOST_TEST(run.header.end == counter);
    }
}

BOOST_AUTO_TEST_CASE(a_change_that_was_rolled_back_leaves_no_byte) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        BOOST_TEST((make_run(seed, codec::none, true).encoded ==
                    make_run(seed, codec::none, false).encoded));
    }
}

BOOST_AUTO_TEST_CASE(a_run_cut_anywhere_is_refused) {
    for (codec packed : {codec::none, codec::lz4, codec::zstd, codec::gzip}) {
        bytes whole = make_run(7, packed, false).encoded;
        for (std::size_t size = 0; size < whole.size(); ++size) {
            BOOST_TEST(!decode_run(byte_view(whole).first(size)));
        }
    }
}

BOOST_AUTO_TEST_CASE(a_damaged_run_is_refused_or_is_another_run_but_never_more) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        bytes whole = make_run(seed, static_cast<codec>(seed % 4), false).encoded;
        for (std::size_t at = 0; at < whole.size(); ++at) {
            for (unsigned bit : {0U, 3U, 7U}) {
                bytes damaged = whole;
                damaged[at] ^= static_cast<std::byte>(1U << bit);
                auto decoded = decode_run(damaged);
                if (!decoded) continue;
                BOOST_TEST((*decoded)->operations.size() ==
                           (*decoded)->header.end - (*decoded)->header.first);
            }
        }
    }
}

BOOST_AUTO_TEST_CASE(a_header_that_declares_too_much_is_refused_before_memory_is_taken) {
    byte_writer lying;
    lying.u8(1);
    lying.u8(static_cast<std::uint8_t>(codec::zstd));
    lying.u64(1);
    lying.varint(2);
    lying.varint(limits::run_operations_max + 1);
    lying.varint(1);
    lying.u64(1);
    lying.u64(1);
    lying.varint(100);
    BOOST_TEST(!read_run_header(lying.view()));
    byte_writer bomb;
    bomb.u8(1);
    bomb.u8(static_cast<std::uint8_t>(codec::zstd));
    bomb.u64(1);
    bomb.varint(2);
    bomb.varint(1);
    bomb.varint(1);
    bomb.u64(1);
    bomb.u64(1);
    bomb.varint(limits::run_bytes_max + 1);
    BOOST_TEST(!read_run_header(bomb.view()));
}

// What no replica of ours would write: it would speak for others.
BOOST_AUTO_TEST_CASE(an_operation_beyond_its_origin_is_refused) {
    static constexpr std::string_view key = "k";
    auto decodes = [](const operation& op) {
        run_encoder encoder;
        encoder.begin_change({1}, {});
        encoder.add(op);
        encoder.end_change();
        return decode_run(encoder.seal(origin, 1, {}, {"m", "", {}}, codec::none)).has_value();
    };
    operation reset;
    reset.path = {&key, 1};
    reset.type = {type_kind::counter};
    reset.what = action::reset;
    reset.extra = std::make_unique<operation_extra>();
    reset.extra->rows = counter_store(counter_store::row{replica_id{7}, 0, 0, 3, 30});
    BOOST_TEST(decodes(reset));
    reset.extra->rows = counter_store(counter_store::row{replica_id{7}, 9, 1'000, 3, 30});
    BOOST_TEST(!decodes(reset), "a reset that increments");
    operation create;
    create.path = {&key, 1};
    create.type = {type_kind::bounded_counter};
    create.what = action::create;
    create.extra = std::make_unique<operation_extra>();
    create.extra->spec = {origin, 0, 10};
    BOOST_TEST(decodes(create));
    create.extra->spec.creator = replica_id{7};
    BOOST_TEST(!decodes(create), "a counter whose rights begin with another");
}

// One change that increments `k` by 1, as a part of a change in two areas.
static const std::string golden_format_3 = "03"               // format
                                           "00"               // codec
                                           "a100000000000000" // origin
                                           "050101"           // first, operations, changes
                                           "0700000000000000" // hash of the run before
                                           "0900000000000000" // stamp
                                           "01"               // fields: the joint part
                                           "efbeadde00000000" // its number
                                           "02"               // its parts
                                           "00"               // the change
                                           "3612016b02"       // the operation
                                           "00";              // the end of the change

static bytes run_of_hex(const std::string& hex) {
    bytes out;
    for (std::size_t i = 0; i < hex.size(); i += 2)
        out.push_back(static_cast<std::byte>(std::stoi(hex.substr(i, 2), nullptr, 16)));
    return out;
}

// The golden run with other bytes in one place.
static bytes golden_with(const std::string& old_part, const std::string& new_part) {
    std::string hex = golden_format_3;
    return run_of_hex(hex.replace(hex.find(old_part), old_part.size(), new_part));
}

static bool is_refused_as(errc code, const bytes& run) {
    auto decoded = decode_run(run);
    return !decoded && decoded.error().code == code;
}

static void add_change(run_encoder& encoder, type_kind kind, action what) {
    static constexpr std::string_view key = "k";
    operation op;
    op.path = {&key, 1};
    op.type = {kind};
    op.what = what;
    op.amount = 1;
    encoder.begin_change({9}, {});
    encoder.add(op);
}

static bytes seal_fifth(run_encoder& encoder) {
    return encoder.seal(origin, 5, run_hash{7}, {}, codec::none);
}

BOOST_AUTO_TEST_CASE(a_part_of_a_change_has_format_3_and_the_next_run_format_2) {
    run_encoder encoder;
    add_change(encoder, type_kind::counter, action::increment);
    encoder.end_change();
    encoder.join({0xDEADBEEF, 2});
    const bytes golden = run_of_hex(golden_format_3);
    BOOST_TEST((seal_fifth(encoder) == golden));
    auto decoded = decode_run(golden);
    BOOST_REQUIRE(decoded);
    BOOST_TEST(((*decoded)->header.joint == joint_part{0xDEADBEEF, 2}));
    BOOST_TEST((*decoded)->operations.at(0).amount == 1);
    for (std::size_t size = 1; size < golden.size(); ++size)
        BOOST_TEST(is_refused_as(errc::bad_run, run_of_hex(golden_format_3.substr(0, 2 * size))));

    add_change(encoder, type_kind::counter, action::increment);
    encoder.end_change();
    bytes plain = golden_with("01efbeadde0000000002", "");
    plain[0] = std::byte{2};
    BOOST_TEST((seal_fifth(encoder) == plain));
}

BOOST_AUTO_TEST_CASE(a_type_beyond_four_bits_is_escaped_unless_its_change_is_rolled_back) {
    run_encoder encoder;
    add_change(encoder, type_kind{200}, action::remove);
    encoder.end_change();
    add_change(encoder, type_kind::counter, action::increment);
    encoder.roll_back_change();
    bytes escaped = seal_fifth(encoder);
    BOOST_TEST(
        (escaped == golden_with("01efbeadde0000000002003612016b02", "0000ffc8010a0012016b")));
    BOOST_TEST(is_refused_as(errc::incompatible, escaped));

    add_change(encoder, type_kind::counter, action::increment);
    encoder.end_change();
    add_change(encoder, type_kind{15}, action::remove);
    encoder.roll_back_change();
    BOOST_TEST(!is_of_format_3(seal_fifth(encoder)));
}

BOOST_AUTO_TEST_CASE(a_moment_follows_its_operation_and_is_announced_in_the_header) {
    for (std::int64_t moment : {std::int64_t{1}, never_ms - 1, never_ms, carried(1'234'567)}) {
        run_encoder encoder;
        add_change(encoder, type_kind::counter, action::increment);
        encoder.set_moment(carried(77));
        encoder.set_moment(moment);
        encoder.end_change();
        const bytes run = seal_fifth(encoder);
        BOOST_TEST(decode_run(run).value()->operations.at(0).moment == moment);
        BOOST_TEST(read_run_header(run).value().has_moments);
        for (std::size_t size = 1; size < run.size(); ++size)
            BOOST_TEST(!decode_run(byte_view(run).first(size)));
    }
    run_encoder encoder;
    add_change(encoder, type_kind::counter, action::increment);
    encoder.end_change();
    add_change(encoder, type_kind::counter, action::increment);
    encoder.set_moment(5);
    encoder.roll_back_change();
    BOOST_TEST(!is_of_format_3(seal_fifth(encoder)));
}

BOOST_AUTO_TEST_CASE(what_a_later_release_adds_is_incompatible_and_no_damage) {
    for (const char* lead : {
             "26",                         // an increment of an mv_register
             "ff110100",                   // a type
             "ff031000",                   // an action
             "ff81020100",                 // a type whose lowest byte is a known one
             "ff030602",                   // a field
             "ff030680808080808080808001", // the last field
         })
        BOOST_TEST(is_refused_as(errc::incompatible, golden_with("36", lead)), lead);
    BOOST_TEST(is_refused_as(errc::incompatible, golden_with("01efbe", "05efbe")), "in the header");
    BOOST_TEST(is_refused_as(errc::incompatible, golden_with("0300a1", "0400a1")), "a format");
}

BOOST_AUTO_TEST_CASE(what_no_release_writes_is_a_bad_run) {
    for (const char* lead :
         {"06", "30", "ff000f00", "ff0f0000", "ff030600", "ff8f000100", "ff030601"})
        BOOST_TEST(is_refused_as(errc::bad_run, golden_with("36", lead)), lead);
    BOOST_TEST(is_refused_as(errc::bad_run, golden_with("01efbeadde0000000002", "00")),
               "format 3 without a need");
    for (const std::string lead : {"16", "ff0f0100"}) {
        bytes narrow = golden_with("01efbeadde00000000020036", "00" + lead);
        narrow[0] = std::byte{2};
        BOOST_TEST(is_refused_as(errc::bad_run, narrow), "format 2 has no " << lead);
    }
}

BOOST_AUTO_TEST_CASE(one_increment_alone_and_in_a_run_stays_small) {
    std::string key = "visits";
    std::vector<std::string_view> path = {key};
    auto increment = [&](run_encoder& encoder, std::uint64_t stamp) {
        operation op;
        op.path = path;
        op.type = {type_kind::counter};
        op.what = action::increment;
        op.amount = 1;
        encoder.begin_change({stamp}, {});
        encoder.add(op);
        encoder.end_change();
    };
    run_encoder one;
    increment(one, 1);
    BOOST_TEST(one.seal(origin, 100'000, run_hash{1}, {}, codec::none).size() <= 48U);
    run_encoder hundred;
    for (std::uint64_t i = 0; i < 100; ++i) increment(hundred, i << 16U); // one each millisecond
    BOOST_TEST(hundred.seal(origin, 100'000, run_hash{1}, {}, codec::none).size() <= 100 * 12U);
}
