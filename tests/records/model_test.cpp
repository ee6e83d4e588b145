// Three members write orders while they are apart. All readers and all copies must then agree with each
// other, and with who wrote what. docs/internals/testing.md, "The model of records".
#include "json/exported_object.hpp"
#include "json/text.hpp"
#include "replica/api/area_move.hpp"
#include "tests/records/members.hpp"
#include "tests/records/seeds.hpp"
#include "tests/sim/archiving_office.hpp"
#include "tests/sim/cache_budgets.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>

namespace weft::records {
namespace {

class record_world : sim::archiving_office {
public:
    explicit record_world(std::uint64_t seed) : seed_(seed), random_(seed) {}

    void run() {
        log += std::string(how_.documents ? "documents" : "a collection") + ", rule '" + how_.rule +
               "'" + (how_.keeps_removes ? ", keeps removes\n" : "\n");
        must(hub.stop());
        hub.options().conflict_rules = rules_of_world();
        hub.options().cache_bytes = sim::drawn_cache_bytes(seed_, 1);
        start(hub);
        for (const char* name : {"shop", "laptop"}) {
            sim::host& fresh = add(name, {});
            fresh.options().join = {"sim:hub"};
            fresh.options().cache_bytes = sim::drawn_cache_bytes(seed_, all().size());
            fresh.options().conflict_rules = rules_of_world();
            start(fresh);
        }
        wait_until([&] { return lists_all(member_count); });
        go_to("", "r");
        for (auto rounds = random_.between(3, 10); rounds > 0; --rounds) {
            play_round();
            if (random_.chance(0.25)) copy();
        }
    }

    std::string log; // what happened, for people

private:
    static record_settings draw_settings(random_generator& random) {
        const std::array<const char*, 4> all{"", "last_writer_wins", "priority(hub)", "manual"};
        record_settings out{random.chance(0.5), all.at(random.below(all.size()))};
        out.keeps_removes = !out.rule.empty() && random.chance(0.5);
        return out;
    }
    [[nodiscard]] rules rules_of_world() const {
        if (how_.rule.empty()) return {};
        return must(rules::make(
            {{.how = must(parse_resolver(how_.rule)), .keeps_removes = how_.keeps_removes}}));
    }
    [[nodiscard]] std::string key_of(std::string_view name) const {
        return table_ + ':' + std::string(name);
    }
    replica& office() { return *members_.front(); }

    // From now on the orders are the keys "TABLE:…" of that area.
    void go_to(const std::string& area, const std::string& table) {
        readers_.clear();
        members_.clear();
        table_ = table;
        for (std::size_t at = 0; at < member_count; ++at)
            members_.push_back(must(all()[at]->operator*().open_area(area)));
        sync();
        for (const auto& one : members_)
            readers_.push_back(std::make_unique<order_readers>(one, table_));
        run_ms(20);
        (void)read_everywhere();
    }
    void sync() {
        network().heal_all();
        run_ms(20);
        wait_until([&] {
            return std::ranges::all_of(members_, [&](const auto& one) {
                auto state = one->freeze();
                return state && !must(one->status()).awaits_state &&
                       state->applied() == must(office().freeze()).applied();
            });
        });
        run_ms(20); // for callbacks
    }
    json::object read_everywhere() {
        json::object out = readers_.front()->read_all();
        for (std::size_t at = 1; at < member_count; ++at)
            expect_same("the orders at " + all()[at]->name(), readers_[at]->read_all(), out);
        return out;
    }

    void play_round() {
        log += "round\n";
        std::map<std::string, record_deeds> deeds;
        for (const char* name : record_names)
            deeds.try_emplace(name, how_, flat_order(read_order(office(), key_of(name))));
        std::vector<std::size_t> turns;
        for (std::size_t member = 0; member < member_count; ++member) {
            for (std::size_t other = 0; other < member; ++other)
                cut(all()[member]->name(), all()[other]->name());
            for (auto count = random_.below(4); count > 0; --count)
                turns.insert(turns.begin() +
                                 static_cast<std::ptrdiff_t>(random_.below(turns.size() + 1)),
                             member);
        }
        for (std::size_t member : turns) {
            const char* name = record_names.at(random_.chance(0.8) ? 0 : 1);
            operate(member, name, deeds.at(name));
            run_ms(random_.between(0, 2));
        }
        if (random_.chance(0.3)) {
            run_ms(20);
            for (const auto& one : readers_) (void)one->read_all();
        }
        sync();
        log += "  merged: " + to_text(read_order(office(), key_of(record_names[0])).content) + '\n';
        (void)read_everywhere();
        for (const auto& [name, of_record] : deeds) {
            const flat_order merged(read_order(office(), key_of(name)));
            of_record.check(merged);
            check_traces(key_of(name), of_record.lost_writes(merged));
        }
        remove_lone_new_names();
    }

    // Property 6: at each member, a write that lost is a sibling, or stands in the audit trail.
    void check_traces(const std::string& key, const std::set<std::string>& lost) {
        for (std::size_t at = 0; at < member_count && !lost.empty(); ++at) {
            std::set<std::string> left = lost;
            auto strike = [&](const value& one) {
                left.erase(std::string(one.as_text().value_or("")));
            };
            for (const open_conflict& one : must(members_[at]->conflicts(key))) {
                for (const sibling& each : one.what.siblings)
                    strike(each.content.value_or(value()));
            }
            for (const audit_entry& one : audited_at(*this, *members_[at], {.key = key})) {
                for (const audited_sibling& each : one.siblings)
                    strike(each.content.value_or(audited_value{}).content);
            }
            if (!left.empty())
                throw violation(*left.begin() + " has lost, and left no trace at " +
                                all()[at]->name());
        }
    }

    void operate(std::size_t member, const std::string& name, record_deeds& deeds) {
        replica& in = *members_[member];
        const std::string key = key_of(name);
        log += "  " + all()[member]->name() + ", " + key + ": ";
        const flat_order before(read_order(in, key));
        auto form = forms_.extract({member, name});
        if (form && random_.chance(0.7)) {
            deeds.note_moves(member, before, writers_.save(in, key, form.mapped()));
        } else if (!random_.chance(0.2) || !resolve_one(member, key, deeds)) {
            writers_.write(in, key);
        }
        stored_order now = read_order(in, key);
        log += " -> " + to_text(now.content) + '\n';
        deeds.note(member, before, flat_order(now));
        if (auto opened = random_.chance(0.2) ? writers_.open_form(in, key) : std::nullopt)
            forms_.try_emplace({member, name}, std::move(*opened));
    }

    // A person settles the conflict of a former name, or of a field that has only one name.
    bool resolve_one(std::size_t member, const std::string& key, record_deeds& deeds) {
        replica& in = *members_[member];
        const flat_order before(read_order(in, key));
        for (const open_conflict& one : must(in.conflicts(key))) {
            std::string path;
            for (const std::string& part : std::span(one.what.path).subspan(1))
                path += (path.empty() ? "" : "/") + part;
            const sibling& chosen = one.what.siblings[random_.below(one.what.siblings.size())];
            if (is_new_name(one.what.path.back()) || !chosen.content ||
                !before.values.contains(path))
                continue;
            log += "resolves " + path;
            must(in.resolve(one.what, {.take = chosen.at, .who = "a person"}));
            deeds.note_resolution(member, path, flat_order(read_order(in, key)));
            return true;
        }
        return false;
    }

    // A kept remove cannot hide a new name that its member has never seen. docs/structs.md names this limit.
    void remove_lone_new_names() {
        if (!how_.keeps_removes) return;
        for (const char* name : record_names) {
            const json::value content = read_order(office(), key_of(name)).content;
            if (content.is_null()) continue;
            auto clean = [&](const json::object& map, json::array field) {
                for (const char* former : {"name", "price", "note"}) {
                    if (map.contains(former) || !map.contains(new_name_of(former))) continue;
                    field.emplace_back(new_name_of(former));
                    apply_json(office(),
                               {{"op", "delete"}, {"key", key_of(name)}, {"field", field}});
                    field.pop_back();
                }
            };
            const json::value* lines = content.as_object().if_contains("lines");
            for (std::size_t at = lines == nullptr ? 0 : lines->as_array().size(); at-- > 0;) {
                const json::object& line = lines->at(at).as_object();
                if (line.size() == 1 && line.contains(new_name_of("note"))) {
                    apply_json(
                        office(),
                        {{"op", "remove"}, {"key", key_of(name)}, {"field", "lines"}, {"at", at}});
                } else {
                    clean(line, {"lines", at});
                }
            }
            clean(content.as_object(), {});
        }
        sync();
    }

    // ---- copies

    // The new name of a renamed member is removed, so that it cannot win over the former name.
    void settle_conflicts() {
        for (const open_conflict& one : must(office().conflicts(table_))) {
            resolution how{.who = "a person"};
            auto written = std::ranges::find_if(
                one.what.siblings, [](const sibling& s) { return s.content.has_value(); });
            if (!is_new_name(one.what.path.back())) how.take = written->at;
            must(office().resolve(one.what, how));
        }
        sync();
    }

    void export_and_import(const std::string& table) {
        for (const char* name : record_names) {
            const std::string key = key_of(name);
            std::optional<json::object> record;
            must(office().read([&](const state_view& now) {
                std::string_view path[] = {key};
                if (const object* map = now.objects.find(path, {type_kind::map}))
                    record =
                        exported(now.objects.root(), *map, {type_kind::map}, key, now.conflicts);
            }));
            if (!record) continue;
            json::value parsed = must(parse_json(to_text(*record), verbatim::values));
            must(office().transact([&](transaction& t) {
                return write_exported(t, table + ':' + name, parsed.as_object());
            }));
        }
    }

    // What HTTP gives is put back. That changes nothing.
    void put_back() {
        for (const std::string& key : must(office().keys(table_ + ':'))) {
            const std::vector<type_id> types =
                must(office().untyped(key).field("approval").types());
            apply_json(office(), {{"op", "put"},
                                  {"key", key},
                                  {"type", "remove_wins_map"},
                                  {"value", read_order(office(), key).content}});
            if (must(office().untyped(key).field("approval").types()) != types)
                throw violation("a put of " + key + " has taken its approval apart");
        }
        sync();
    }

    void revert_after(bool deletion) {
        const std::string moment = to_string(must(office().freeze()).applied());
        if (deletion) {
            for (const std::string& key : must(office().keys(table_ + ':')))
                must(office().remove(key));
        } else {
            play_round();
        }
        sync();
        must(revert_in(hub, office().area_name(),
                       {.prefixes = {table_ + ':'}, .to = {moment}, .deleted = deletion}));
        sync();
    }

    json::object read_restored() {
        run_ms(3'000);
        sim::host& copy = restored({});
        must(copy.stop());
        copy.options().conflict_rules = rules_of_world();
        start(copy);
        json::object out;
        {
            order_readers readers(must(copy->open_area(office().area_name())), table_);
            run_ms(20);
            out = readers.read_all();
        }
        must(copy.stop());
        return out;
    }

    // Property 3. All readers agree with JSON, so it is enough that JSON reads the copy as its source.
    void copy() {
        settle_conflicts();
        const json::object source = read_everywhere();
        if (must(office().keys(table_ + ':')).empty()) return;
        const std::string number = std::to_string(++copies_);
        const std::array<const char*, 6> kinds{
            "export and import",    "area move", "revert",
            "revert of a deletion", "restore",   "put of their JSON"};
        const std::size_t kind = random_.below(kinds.size() - (how_.documents ? 0 : 1));
        log += std::string("copy: ") + kinds.at(kind) + '\n';
        if (kind == 0) {
            export_and_import("r" + number);
            go_to(std::string(office().area_name()), "r" + number);
        } else if (kind == 1) {
            moved_batch moved =
                must(move_to_area(office(), {.prefix = table_ + ':', .to = "area" + number}));
            if (!moved.left.empty()) throw violation(moved.left.front().why.detail);
            go_to("area" + number, std::string(table_));
        } else if (kind == 5) {
            put_back();
        } else if (kind != 4) {
            revert_after(kind == 3);
        }
        expect_same(std::string("the orders after ") + kinds.at(kind),
                    kind == 4 ? read_restored() : read_everywhere(), source);
    }

    std::uint64_t seed_;
    random_generator random_;
    record_settings how_ = draw_settings(random_);
    order_writers writers_{random_, how_, log};
    std::string table_;
    std::vector<std::shared_ptr<replica>> members_; // in the area of the orders
    std::vector<std::unique_ptr<order_readers>> readers_;
    std::map<std::pair<std::size_t, std::string>, order_writers::form>
        forms_; // by member and record
    int copies_ = 0;
};

BOOST_AUTO_TEST_SUITE(record_model)

BOOST_DATA_TEST_CASE(readers_and_copies_agree_with_who_wrote_what, record_seeds(), seed) {
    record_world world(seed);
    try {
        world.run();
        BOOST_TEST(world.log.find("merged") != world.log.npos);
    } catch (const std::exception& why) {
        BOOST_ERROR(world.log << "\nviolation: " << why.what() << "\nreplay: WEFT_RECORD_SEEDS="
                              << seed << " build/plain/tests/test_records --run_test=record_model");
    }
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace
} // namespace weft::records
