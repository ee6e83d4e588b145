#pragma once
#include "tests/sim/member_story.hpp"

#include <optional>
#include <set>

// Members whose directories are put back, and the calls that mend their forks.
namespace weft::sim::forking {

using words = std::set<std::string>;

inline void add_word(host& where, const std::string& what) {
    auto done = where->transact([&](transaction& t) { (void)t.set<std::string>("s").add(what); });
    BOOST_REQUIRE(done.has_value());
}

inline words members(host& where) {
    words out;
    auto all = where->set<std::string>("s").elements().value();
    out.insert(all.begin(), all.end());
    return out;
}

// It does that, and then its directory is put back to before, which nothing shows. It is stopped.
template <class F>
void lose(host& where, const F& something) {
    BOOST_REQUIRE(where.stop());
    auto old = where.directory().copy(fresh_facts(7));
    story::start(where);
    something();
    BOOST_REQUIRE(where.stop());
    where.directory().restore_in_place(*old);
}

template <class Outcome, class Call>
result<Outcome> answer_of_call(story& s, Call call) {
    std::optional<result<Outcome>> answer;
    call([&](result<Outcome> done) { answer = std::move(done); });
    s.wait_until([&] { return answer.has_value(); });
    return *answer;
}

inline result<reset_summary> reset(story& s, replica& at, const reset_options& asked) {
    return answer_of_call<reset_summary>(s, [&](auto done) { at.reset(asked, done); });
}

inline std::vector<void_change> void_at(story& s, replica& at) {
    return answer_of_call<std::vector<void_change>>(s, [&](auto done) { at.void_changes(done); })
        .value();
}

inline std::uint64_t settle(story& s, replica& at, void_action what) {
    return answer_of_call<std::uint64_t>(s, [&](auto done) { at.settle_void(what, {}, done); })
        .value();
}

// A gateway that is rolled back while the office cannot be reached. `lost` and `forked` write in the areas.
struct rolled_back : member_story {
    using writing = std::function<void(replica&)>;
    rolled_back(std::vector<std::string> names, bool is_partial, bool office_forgets = false)
        : areas(std::move(names)) {
        office = office_forgets ? &open_forgetful(*this, "office", {}) : &join("office", "");
        gateway = &add("gateway", {});
        gateway->options().join = {"sim:office"};
        if (is_partial) gateway->options().hold = areas;
        start(*gateway);
        wait_until([this] { return lists_all(2); });
    }
    static std::shared_ptr<replica> area_at(host& at, const std::string& name) {
        return std::shared_ptr<replica>(new replica(at->area(name)));
    }
    void write(const writing& what) {
        for (const std::string& name : areas) what(*area_at(*gateway, name));
        run_ms(3'000);
    }
    void fork(const writing& before, const writing& lost, const writing& forked) {
        for (const std::string& name : areas) (void)area_at(*gateway, name);
        run_ms(3'000);
        write(before);
        lose(*gateway, [&] {
            run_ms(3'000);
            write(lost);
        });
        cut("gateway", "office");
        start(*gateway);
        write(forked);
    }
    // Both have one state of each area, in which that holds.
    void expect_everywhere(const std::function<bool(replica&)>& holds) {
        auto in_area = [&](const std::string& name) {
            auto here = area_at(*gateway, name);
            auto there = area_at(*office, name);
            return here->status()->digest == there->status()->digest && holds(*here);
        };
        wait_until([&] { return std::ranges::all_of(areas, in_area); }, 120'000);
        run_ms(5'000);
        BOOST_TEST(std::ranges::all_of(areas, in_area));
    }

    std::vector<std::string> areas;
    host* office = nullptr;
    host* gateway = nullptr;
};

} // namespace weft::sim::forking
