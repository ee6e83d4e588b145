#include "base/reserved_key.hpp"
#include "crdt/sequence/object_name.hpp"
#include "crdt/sequence/sequence_edit.hpp"
#include "replica/state/admission.hpp"
#include "replica/state/attachment_table.hpp"
#include "replica/state/fork_notes.hpp"
#include "replica/state/limits.hpp"
#include "replica/state/start_marks.hpp"
#include "tests/run_forger.hpp"
#include "tests/run_judge.hpp"

#include <boost/test/unit_test.hpp>

#include <set>

namespace weft::admission_tests {
namespace {

using rule = admission_rule;
using tests::run_forger;

constexpr hlc stamp{1'000};
constexpr replica_id of_hub{9};

// The hub and the device have each written two increments.
struct area {
    area() {
        for (run_forger* one : {&hub, &device}) {
            for (int i = 0; i < 2; ++i)
                one->add({"n"}, type_kind::counter, action::increment).amount = 1;
            take(one->write(stamp));
        }
    }
    void take(const shared_bytes& run) {
        BOOST_REQUIRE(apply_run(state, *read_run_header(run.view), run));
    }
    [[nodiscard]] std::vector<rule> broken_by(const shared_bytes& run) {
        std::vector<rule> out;
        for (const broken_rule& one : tests::judge(state, run, "device/tab7", ids_max).broken)
            out.push_back(one.rule);
        return out;
    }

    shared_bytes run(const version_vector& causes = {}) { return device.draft(stamp, causes); }
    static shared_bytes plain_run_of(run_forger& one, const version_vector& causes = {}) {
        one.add({"k"}, type_kind::lww_register, action::write, 1);
        return one.draft(stamp, causes);
    }
    static shared_bytes first_run(replica_id id, incarnation who = {"device/tab7", "", {}}) {
        run_forger fresh(id);
        fresh.who = std::move(who);
        return plain_run_of(fresh);
    }
    shared_bytes writes(std::vector<std::string> path, value content = 1) {
        device.add(std::move(path), type_kind::lww_register, action::write, std::move(content));
        return run();
    }
    shared_bytes resets(dot upto, const version_vector& causes, std::int64_t sum = 2) {
        device.add({"n"}, type_kind::counter, action::reset).extra->rows =
            counter_store({upto.replica, 0, 0, upto.counter, sum});
        return run(causes);
    }
    shared_bytes takes_sums(dot upto) {
        byte_writer rows;
        sum_row row{upto.replica, 1, 0, {}, {}, upto.counter, {}};
        encode_taken(rows, {&row, 1});
        device.add({"r"}, type_kind::lww_register, action::reset, value::of_bytes(rows.view()));
        return run();
    }
    shared_bytes forgets(replica_id whose) {
        device.add({"r"}, type_kind::lww_register, action::forget).extra->to = whose;
        return run();
    }
    shared_bytes repeats(std::size_t times, type_kind kind, action what,
                         const value& argument = {}) {
        for (; times > 0; --times) device.add({"m"}, kind, what, argument);
        return run();
    }
    void mark(action what, dot of) {
        std::vector<std::string> path = fields_of_start_mark(of);
        path.insert(path.begin(), std::string(starts_key));
        device.add(std::move(path), type_kind::lww_register, what, 77);
    }
    // A new mark, and the removal of the one at that counter.
    shared_bytes replaces_mark(std::size_t marks_before, std::uint64_t counter) {
        for (; marks_before > 0; --marks_before) {
            mark(action::write, {device.id, device.next});
            take(device.write(stamp));
        }
        mark(action::write, {device.id, device.next});
        mark(action::remove, {device.id, counter});
        return run();
    }
    shared_bytes notes(const char* field, const std::string& branch) {
        return writes({std::string(forks_key), field, branch, "x"});
    }

    static void add_to_table(run_forger& by, const catalogue_write& what) {
        std::vector<std::string> path = what.fields;
        path.insert(path.begin(), std::string(attachments_key));
        by.add(std::move(path), type_kind::lww_register,
               what.content ? action::write : action::remove, what.content.value_or(value()));
    }
    // The hub has attached `listed`.
    shared_bytes writes_to_table(const std::vector<catalogue_write>& all) {
        for (const catalogue_write& one : writes_of_attaching(listed, "hub", "k"))
            add_to_table(hub, one);
        take(hub.write(stamp));
        for (const catalogue_write& one : all) add_to_table(device, one);
        return run();
    }
    shared_bytes attaches(std::string sha256, std::uint64_t size, std::size_t parts,
                          const std::string& by = "device/tab7") {
        return writes_to_table(writes_of_attaching(
            {std::move(sha256), size, std::vector<sha256_digest>(parts)}, by, "k"));
    }

    const attachment_entry listed{sha256_hex("listed"), 5'000'000, {{}, {}}};
    state_image state;
    run_forger hub{of_hub, "hub"};
    run_forger device;
    std::uint64_t ids_max = 10;
};

struct example {
    const char* name;
    std::vector<rule> broken;
    std::function<shared_bytes(area&)> make;
};

std::vector<example> examples_of_headers() {
    return {
        {"the next run", {}, [](area& a) { return a.plain_run_of(a.device, {{of_hub, 2}}); }},
        {"a new id",
         {},
         [](area& a) { return a.first_run(replica_id{6}, {"device/tab7", "", a.device.id}); }},
        {"a predecessor that was lost",
         {},
         [](area& a) { return a.first_run(replica_id{6}, {"device/tab7", "", replica_id{7}}); }},
        {"a member's id", {rule::own_id}, [](area& a) { return a.plain_run_of(a.hub); }},
        {"the id 0",
         {rule::own_id},
         [](area& a) { return a.first_run({}, {"device/tab7", "", a.device.id}); }},
        {"a member's name",
         {rule::own_id},
         [](area& a) { return a.first_run(replica_id{6}, {"hub", "", {}}); }},
        {"a member's id as predecessor",
         {rule::own_predecessor},
         [](area& a) { return a.first_run(replica_id{6}, {"device/tab7", "", of_hub}); }},
        {"an id too many",
         {rule::id_quota},
         [](area& a) {
             a.ids_max = 1;
             return a.first_run(replica_id{6});
         }},
        {"a table that is half full",
         {rule::id_table},
         [](area& a) {
             for (std::uint64_t id = 100;
                  a.state.header.origins.size() < limits::vector_entries_max / 2; ++id)
                 a.state.header.origins.push_back({replica_id{id}, 1, {}, {"hub", "", {}}});
             return a.first_run(replica_id{6});
         }},
        {"a gap",
         {rule::chain},
         [](area& a) {
             ++a.device.next;
             return a.plain_run_of(a.device);
         }},
        {"an overlap",
         {rule::chain},
         [](area& a) {
             --a.device.next;
             return a.plain_run_of(a.device);
         }},
        {"another history",
         {rule::chain},
         [](area& a) {
             a.device.last = run_hash{1};
             return a.plain_run_of(a.device);
         }},
        {"a void run",
         {rule::chain},
         [](area& a) {
             shared_bytes run = a.plain_run_of(a.device);
             catalogue_write verdict = write_of_verdict({a.device.id, 3, hash_of(run.view)}, 1);
             verdict.fields.insert(verdict.fields.begin(), std::string(forks_key));
             a.hub.add(verdict.fields, type_kind::lww_register, action::write, *verdict.content);
             a.take(a.hub.write(stamp));
             return run;
         }},
        {"a part",
         {rule::one_area},
         [](area& a) {
             a.device.joint = {1, 2};
             return a.plain_run_of(a.device);
         }},
        {"most operations",
         {},
         [](area& a) {
             return a.repeats(limits::device_run_operations_max, type_kind::enable_wins_flag,
                              action::enable);
         }},
        {"an operation too many",
         {rule::size},
         [](area& a) {
             return a.repeats(limits::device_run_operations_max + 1, type_kind::enable_wins_flag,
                              action::enable);
         }},
        {"too many bytes",
         {rule::size},
         [](area& a) {
             return a.repeats(4, type_kind::lww_register, action::write,
                              std::string(limits::value_bytes_max, 'x'));
         }},
        {"a run that is cut off",
         {rule::decodes},
         [](area& a) {
             shared_bytes whole = a.plain_run_of(a.device);
             return shared_bytes(bytes(whole.view.begin(), whole.view.end() - 1));
         }},
        {"a cause that is not here", {rule::causes}, [](area& a) {
             return a.plain_run_of(a.device, {{of_hub, 3}});
         }}};
}

std::vector<example> examples_of_operations() {
    const std::string branch = "0000000000000009-0000000000000001";
    return {
        {"most removes",
         {},
         [](area& a) {
             return a.repeats(limits::device_removes_max, type_kind::map, action::remove);
         }},
        {"removes of a register",
         {},
         [](area& a) { return a.repeats(500, type_kind::lww_register, action::remove); }},
        {"a remove too many",
         {rule::removes},
         [](area& a) {
             return a.repeats(limits::device_removes_max + 1, type_kind::add_wins_set,
                              action::remove);
         }},
        {"a bounded counter",
         {rule::bounded_counter},
         [](area& a) {
             a.device.add({"b"}, type_kind::bounded_counter, action::create).extra->spec = {
                 a.device.id, 0, 10, false};
             return a.run();
         }},
        {"the list of holders",
         {rule::reserved_key},
         [](area& a) { return a.writes({std::string(holders_key), "x"}); }},
        {"a new attachment",
         {},
         [](area& a) { return a.attaches(sha256_hex("new"), 9'000'000, 3); }},
        {"a listed attachment",
         {},
         [](area& a) { return a.attaches(a.listed.sha256, a.listed.size, 2); }},
        {"other parts of a listed attachment",
         {rule::reserved_key},
         [](area& a) { return a.attaches(a.listed.sha256, 6'000'000, 2); }},
        {"more parts than its size has",
         {rule::reserved_key},
         [](area& a) { return a.attaches(sha256_hex("new"), 5'000'000, 3); }},
        {"an only part of another hash",
         {rule::reserved_key},
         [](area& a) { return a.attaches(sha256_hex("new"), 9, 1); }},
        {"an attachment in another's name",
         {rule::reserved_key},
         [](area& a) { return a.attaches(sha256_hex("new"), 9'000'000, 3, "hub"); }},
        {"a note that it keeps an attachment",
         {rule::reserved_key},
         [](area& a) { return a.writes_to_table({write_of_note(a.listed, "device/tab7", true)}); }},
        {"the removal of an attachment",
         {rule::reserved_key},
         [](area& a) { return a.writes_to_table({{{a.listed.sha256, "parts"}, {}}}); }},
        {"its own note",
         {},
         [branch](area& a) { return a.notes("spans", branch_of_device("device/tab7", branch)); }},
        {"a note about a member",
         {rule::reserved_key},
         [branch](area& a) { return a.notes("spans", branch); }},
        {"another's note",
         {rule::reserved_key},
         [branch](area& a) {
             return a.notes("written", branch_of_device("device/tab77", branch));
         }},
        {"a verdict",
         {rule::reserved_key},
         [branch](area& a) {
             return a.notes("verdicts", branch_of_device("device/tab7", branch));
         }},
        {"a mark that pushes out the oldest",
         {},
         [](area& a) { return a.replaces_mark(start_marks_max, 3); }},
        {"a mark that pushes out another",
         {rule::start_marks},
         [](area& a) { return a.replaces_mark(start_marks_max, 4); }},
        {"a mark that goes too early",
         {rule::start_marks},
         [](area& a) { return a.replaces_mark(1, 3); }},
        {"a member's mark",
         {rule::start_marks},
         [](area& a) {
             a.mark(action::write, {of_hub, a.device.next});
             return a.run();
         }},
        {"a reset of what it saw",
         {},
         [](area& a) { return a.resets({of_hub, 2}, {{of_hub, 2}}); }},
        {"a reset of what it saw before",
         {},
         [](area& a) {
             shared_bytes earlier = a.plain_run_of(a.device, {{of_hub, 2}});
             a.device.keep(earlier);
             a.take(earlier);
             return a.resets({of_hub, 2}, {});
         }},
        {"a reset of more",
         {rule::seen_resets},
         [](area& a) { return a.resets({of_hub, 2}, {{of_hub, 1}}); }},
        {"a reset of what has yet to come",
         {rule::causes},
         [](area& a) { return a.resets({of_hub, 99}, {{of_hub, 99}}); }},
        {"a reset with a wrong sum",
         {rule::seen_resets},
         [](area& a) { return a.resets({of_hub, 2}, {{of_hub, 2}}, 1); }},
        {"an element of no type",
         {rule::valid_content},
         [](area& a) {
             const value element = value::of_object(object_name(0, {}));
             byte_writer edit;
             encode_insertion(
                 edit, {.first = no_item, .kind = item_kind::element, .values = {&element, 1}},
                 false);
             a.device.add({"l"}, type_kind::list, action::insert, value::of_bytes(edit.view()));
             return a.run();
         }},
        {"a reset of its own future",
         {rule::seen_resets},
         [](area& a) { return a.resets({a.device.id, 3}, {}); }},
        {"a register's own increments", {}, [](area& a) { return a.takes_sums({a.device.id, 2}); }},
        {"a register's unseen increments",
         {rule::seen_resets},
         [](area& a) { return a.takes_sums({of_hub, 2}); }},
        {"its own tombstones", {}, [](area& a) { return a.forgets(a.device.id); }},
        {"a member's tombstones", {rule::own_forget}, [](area& a) { return a.forgets(of_hub); }},
        {"a reference as a value",
         {rule::valid_content},
         [](area& a) { return a.writes({"k"}, value::of_object(object_name(11, {}))); }},
        {"a key that is no text", {rule::decodes}, [](area& a) { return a.writes({"\xFF"}); }},
        {"a score that is no number", {rule::valid_content}, [](area& a) {
             return a.writes({"z", member_name("m")}, "high");
         }}};
}

} // namespace

BOOST_AUTO_TEST_SUITE(admission_of_runs)

BOOST_AUTO_TEST_CASE(each_rule_has_a_run_that_only_it_refuses) {
    std::set<rule> shown;
    for (const auto& some : {examples_of_headers(), examples_of_operations()}) {
        for (const example& one : some) {
            area fresh;
            shared_bytes run = one.make(fresh);
            BOOST_TEST((fresh.broken_by(run) == one.broken), one.name);
            shown.insert(one.broken.begin(), one.broken.end());
        }
    }
    BOOST_TEST(shown.size() == static_cast<std::size_t>(rule::valid_content) + 1);
}

BOOST_AUTO_TEST_CASE(resets_of_one_increment_with_two_sums_give_one_counter_in_both_orders) {
    const counter_store low({of_hub, 0, 0, 2, -5});
    const counter_store high({of_hub, 0, 0, 2, 7});
    counter_store one = low;
    counter_store other = high;
    one.join(high);
    other.join(low);
    BOOST_TEST((one == other));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace weft::admission_tests
