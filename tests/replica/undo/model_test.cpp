// Random steps over all types that can be undone. The model is the list of the states that they have left.
#include "include/weft/weft.hpp"
#include "json/exported_object.hpp"
#include "tests/seed_range.hpp"
#include "tests/sim/device_story.hpp"

#include <boost/algorithm/string/erase.hpp>
#include <boost/json/serialize.hpp>
#include <boost/test/unit_test.hpp>

#include <map>
#include <string>
#include <vector>

namespace weft::undo_model_tests {

struct line {
    std::string id;
    int quantity = 0;
    std::string note = {};

    static constexpr auto weft_fields =
        std::tuple(field("id", &line::id).as_key(), field("quantity", &line::quantity),
                   field("note", &line::note).as_text());
};
struct order {
    std::string title;
    std::optional<std::string> remark = {};
    std::vector<line> lines = {};
    std::set<std::string> tags = {};
    int copies = 0;

    static constexpr auto weft_fields =
        std::tuple(field("title", &order::title), field("remark", &order::remark),
                   field("lines", &order::lines), field("tags", &order::tags),
                   field("copies", &order::copies).as_counter());
};

namespace {

const tests::seed_range undo_seeds(2'000);
constexpr std::int64_t far_ms = 4'000'000'000'000;

// Each write of the second writer has a character of its own.
std::string token(std::size_t number) {
    return {'\xE5', static_cast<char>(0x80U | number >> 6U),
            static_cast<char>(0x80U | (number & 63U))};
}

// Makes random writes under one prefix. `word` is what it writes as text.
// After a refused write, the reads of that transaction fail, too.
class scribbler {
public:
    scribbler(transaction& to, const std::string& prefix, random_generator& dice, std::string word)
        : t_(to), prefix_(prefix), dice_(dice), word_(std::move(word)) {}

    void write() {
        const std::uint64_t kind = dice_.below(13);
        if (kind >= 10) return write_order();
        const std::string name = "x" + std::to_string(kind);
        switch (dice_.below(5)) {
            case 0:
            case 1: return write_in(t_, prefix_ + name, kind, true);
            case 2: return write_in(t_.map(prefix_ + "map"), name, kind, false);
            case 3: return write_in(t_.map(prefix_ + "map").map("inner"), name, kind, false);
            default: break;
        }
        if (dice_.chance(0.5)) return (void)t_.map(prefix_ + "map").remove_field("inner");
        if (dice_.chance(0.5)) return (void)t_.remove(prefix_ + "map");
        expire(t_.map(prefix_ + "map"));
    }

private:
    std::uint64_t upto(std::size_t most) { return dice_.below(most + 1); }

    void expire(auto object) {
        if (object.exists().value_or(false))
            (void)object.expire_at(dice_.chance(0.3) ? never_ms : far_ms + dice_.between(0, 9));
    }

    void write_in(const object_scope& in, const std::string& name, std::uint64_t kind,
                  bool is_key) {
        if (dice_.chance(0.12)) return (void)in.remove(name);
        const bool adds = dice_.chance(0.65);
        auto edit = [&](auto set) {
            adds ? (void)set.add(word_) : (void)set.remove_element(word_);
        };
        auto toggle = [&](auto flag) { adds ? (void)flag.enable() : (void)flag.disable(); };
        switch (kind) {
            case 0:
                (void)in.lww_register<std::string>(name).set(word_);
                return is_key && !adds ? expire(in.lww_register<std::string>(name)) : void();
            case 1: return (void)in.mv_register<std::string>(name).set(word_);
            case 2:
                return adds ? (void)in.counter(name).increment(dice_.between(-3, 3))
                            : (void)in.counter(name).reset();
            case 3:
                if (!adds) return (void)in.lww_register<int>(name).set(static_cast<int>(upto(9)));
                return (void)in.lww_register<value>(name).increment(dice_.chance(0.5) ? value(2)
                                                                                      : value(0.1));
            case 4: return is_key ? toggle(in.flag(name)) : toggle(in.disable_wins_flag(name));
            case 5: return edit(in.set<std::string>(name));
            case 6:
                if (!is_key) return edit(in.remove_wins_set<std::string>(name));
                if (!adds) return (void)in.sorted_set(name).remove_member(word_);
                return dice_.chance(0.5) ? (void)in.sorted_set(name).set(word_, 1)
                                         : (void)in.sorted_set(name).increment(word_, 0.3);
            case 7:
            case 8: return write_text(in.text(name));
            default: return write_list(in.list<std::string>(name));
        }
    }

    void write_text(text_handle text) {
        const std::size_t size = text.size().value_or(0);
        const std::uint64_t at = upto(size);
        const std::uint64_t count = upto(size - at);
        switch (dice_.below(8)) {
            case 0:
            case 1: return (void)text.insert(at, word_ + "ab\xF0\x9F\x98\x80");
            case 2: return (void)text.erase(at, count);
            case 3: return (void)text.replace(at, count, word_);
            case 4: return (void)text.embed(at, word_);
            case 5: return (void)text.assign("one " + word_ + " three");
            default:
                (void)text.format(at, count, dice_.chance(0.7) ? "bold" : "size",
                                  dice_.chance(0.3) ? value() : value(dice_.between(1, 2)));
        }
    }

    // Its objects always keep some content.
    void write_list(list_handle<std::string> list) {
        const std::size_t size = list.size().value_or(0);
        const std::uint64_t at = dice_.below(std::max<std::size_t>(size, 1));
        const auto object = size == 0 ? fail(errc::not_found, "") : list.object_at(at);
        switch (size == 0 ? dice_.below(2) : dice_.below(6)) {
            case 0: return (void)list.insert(upto(size), word_);
            case 1:
                if (const auto made = list.insert_object(upto(size), type_kind::map))
                    (void)made->map().put("id", word_);
                return;
            case 2: return (void)list.erase(at, 1 + upto(std::min<std::size_t>(size - at - 1, 2)));
            case 3:
                return object ? (void)list.move(at, dice_.below(size))
                              : (void)list.replace(at, word_);
            case 4: return object ? (void)object->map().put("name", word_) : void();
            default: return object ? write_text(object->map().text("note")) : void();
        }
    }

    void write_order() {
        document_handle stored = t_.remove_wins_map(prefix_ + "order");
        const std::string id = word_ + std::to_string(dice_.next() % 100'000);
        if (!stored.exists().value_or(false) || dice_.chance(0.1))
            return (void)stored.put(order{word_, {}, {{id, 1, word_}}});
        if (dice_.chance(0.12)) return (void)stored.remove();
        if (dice_.chance(0.1)) return expire(stored);
        (void)stored.update<order>([&](order& one) {
            const std::size_t size = one.lines.size();
            const auto at = one.lines.begin() + static_cast<std::ptrdiff_t>(
                                                    dice_.below(std::max<std::size_t>(size, 1)));
            switch (dice_.below(size == 0 ? 5 : 9)) {
                case 0: one.title = word_; break;
                case 1: one.remark = one.remark ? std::nullopt : std::optional(word_); break;
                case 2: one.tags.erase(word_) > 0 ? void() : (void)one.tags.insert(word_); break;
                case 3: ++one.copies; break;
                case 4: one.lines.insert(at, {id, 2}); break;
                case 5: one.lines.erase(at); break;
                case 6: at->note += " " + word_; break;
                case 7: ++at->quantity; break;
                default: std::ranges::rotate(one.lines, at);
            }
        });
    }

    transaction& t_;
    const std::string& prefix_;
    random_generator& dice_;
    std::string word_;
};

// With types, formats and expiries.
std::string state_of(const replica& area, const std::string& prefix) {
    std::string out;
    area.read([&](const state_view& now) {
            for (auto at = key_cursor::with_prefix(now.objects, prefix); at; ++at) {
                if (!at->value.live()) continue;
                const auto one =
                    exported(at.around(), at->value, at->key.type(), at->key.name(), now.conflicts);
                out += boost::json::serialize(one.value()) + " " +
                       std::to_string(at.moments().moment_ms()) + "\n";
            }
        })
        .value();
    boost::erase_all(out, R"("moved":true,)"); // an object that has come back is at a new place
    return out;
}

// One transaction, or a group of some. Whether it was a step shows in the label.
bool make_step(undo_stack& edits, const std::string& label, const std::string& prefix,
               random_generator& dice) {
    std::optional<undo_group> group;
    if (dice.chance(0.2)) group = edits.group(label);
    for (std::uint64_t left = group ? 3 : 1; left > 0; --left) {
        const auto made = edits.transact(label, [&](transaction& t) {
            for (std::uint64_t writes = 1 + dice.below(4); writes > 0; --writes)
                scribbler(t, prefix, dice, "w" + std::to_string(dice.below(3))).write();
        });
        BOOST_REQUIRE_MESSAGE(made.has_value(), (made ? "" : to_string(made.error())));
    }
    return edits.undo_label() == label;
}

undo_report must_take(result<undo_report> done) {
    BOOST_REQUIRE_MESSAGE(done.has_value(), (done ? "" : to_string(done.error())));
    return std::move(*done);
}

void walk_alone(sim::story& world, const replica& area, std::uint64_t seed) {
    random_generator dice(seed);
    const std::string prefix = "s" + std::to_string(seed) + ":";
    undo_stack edits(area);
    std::vector<std::string> states{""};
    std::size_t at = 0;
    auto step = [&](bool is_redo) {
        const undo_report done = must_take(is_redo ? edits.redo() : edits.undo());
        BOOST_REQUIRE_MESSAGE(done.kept.empty(),
                              (done.kept.empty() ? "" : to_string(done.kept.front())));
        at = is_redo ? at + 1 : at - 1;
        BOOST_REQUIRE_EQUAL(state_of(area, prefix), states[at]);
        // A step whose writes have cancelled each other leaves nothing to turn back to.
        const bool has_inverse = (is_redo ? edits.undo_label() : edits.redo_label()) == done.label;
        if (!has_inverse) {
            BOOST_REQUIRE_EQUAL(states[is_redo ? at - 1 : at + 1], states[at]);
            states.erase(states.begin() + static_cast<std::ptrdiff_t>(is_redo ? at-- : at));
        }
        edits.check_invariants();
    };
    for (int round = 0; round < 16; ++round) {
        if (make_step(edits, std::to_string(round), prefix, dice)) {
            states.resize(++at);
            states.push_back(state_of(area, prefix));
        }
        BOOST_REQUIRE_EQUAL(state_of(area, prefix), states[at]);
        if (dice.chance(0.3)) world.run_ms(1); // packs keys
        if (!dice.chance(0.25)) continue;
        for (std::uint64_t left = dice.below(5); left > 0 && at > 0; --left) step(false);
        for (std::uint64_t left = dice.below(5); left > 0 && at + 1 < states.size(); --left)
            step(true);
    }
    while (at > 0) step(false);
    BOOST_REQUIRE(!edits.undo_label());
    while (at + 1 < states.size()) step(true);
    BOOST_REQUIRE(!edits.redo_label());
}

// Gives how many parts were kept.
std::size_t walk_beside_a_writer(sim::device_story& world, std::uint64_t seed) {
    random_generator dice(seed);
    const std::string prefix = "s" + std::to_string(seed) + ":";
    replica& mine = *world.hub.operator->();
    undo_stack edits(mine);
    std::array<std::vector<int>, 2> made_in; // the rounds of the steps to undo, and to redo
    std::map<std::string, int> came_in;      // the round in which a token was first shown here
    std::size_t tokens = 0;
    std::size_t kept = 0;
    for (int round = 0; round < 30; ++round) {
        const std::string before = state_of(mine, prefix);
        if (dice.chance(0.35)) {
            (void)world.other->transact([&](transaction& t) {
                for (int left = 3; left > 0; --left)
                    scribbler(t, prefix, dice, token(tokens++)).write();
            });
            if (dice.chance(0.7)) world.run_ms(5); // else the next step is concurrent
        } else if (dice.chance(0.5)) {
            const std::string label = std::to_string(round);
            const auto made = edits.transact(label, [&](transaction& t) {
                for (int left = 3; left > 0; --left) scribbler(t, prefix, dice, "w").write();
            });
            if (made && edits.undo_label() == label) {
                made_in[0].push_back(round);
                made_in[1].clear();
            }
        } else if (const bool is_redo = dice.chance(0.35); !made_in[is_redo].empty()) {
            const undo_report done = must_take(is_redo ? edits.redo() : edits.undo());
            const std::string after = state_of(mine, prefix);
            for (const auto& [one, came] : came_in) {
                BOOST_REQUIRE_MESSAGE(came <= made_in[is_redo].back() ||
                                          before.find(one) == before.npos ||
                                          after.find(one) != after.npos,
                                      one << " is lost:\n"
                                          << before << "\n"
                                          << after);
            }
            kept += done.kept.size();
            made_in[is_redo].pop_back();
            if ((is_redo ? edits.undo_label() : edits.redo_label()) == done.label)
                made_in[!is_redo].push_back(round);
        }
        const std::string now = state_of(mine, prefix);
        for (std::size_t number = 0; number < tokens; ++number) {
            if (now.find(token(number)) != now.npos) came_in.try_emplace(token(number), round);
        }
        edits.check_invariants();
    }
    return kept;
}

} // namespace

BOOST_AUTO_TEST_SUITE(undo_model)

BOOST_AUTO_TEST_CASE(an_offline_device_walks_through_exactly_the_earlier_states) {
    for (std::uint64_t seed = undo_seeds.first; seed < undo_seeds.end;) {
        sim::device_story world;
        sim::host& tablet = world.open_device("tablet", {.write = {"site"}});
        sim::device_story::add_in(world.hub, "site");
        world.expect_count(tablet, "site", 1);
        world.isolate(tablet);
        for (const std::uint64_t end = seed + 100; seed < end; ++seed) {
            BOOST_TEST_INFO_SCOPE("seed " << seed);
            walk_alone(world, tablet->area("site"), seed);
        }
        sim::device_story::add_in(tablet, "site");
        world.heal();
        world.expect_count(world.other, "site", 2, 120'000);
        BOOST_REQUIRE(state_of(world.other->area("site"), "s") ==
                      state_of(tablet->area("site"), "s"));
    }
}

BOOST_AUTO_TEST_CASE(no_later_value_of_a_second_writer_is_lost) {
    std::size_t kept = 0;
    for (std::uint64_t seed = undo_seeds.first; seed < undo_seeds.end;) {
        sim::device_story world;
        for (const std::uint64_t end = seed + 100; seed < end; ++seed) {
            BOOST_TEST_INFO_SCOPE("seed " << seed);
            kept += walk_beside_a_writer(world, seed);
        }
        world.expect_equal();
        world.hub->read([](const keyspace& state) { state.check_invariants(); }).value();
    }
    BOOST_TEST(kept > undo_seeds.size / 4);
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::undo_model_tests
