#pragma once
#include "recovery/archive/revert.hpp"
#include "tests/records/writers.hpp"
#include "tests/sim/story.hpp"

namespace weft::records {

// All entries of a member's audit trail that match.
[[nodiscard]] std::vector<audit_entry> audited_at(sim::story& world, replica& member,
                                                  audit_query asked);

// Changes travel only in `sync`, so those between two calls are concurrent.
struct two_members : sim::story {
    sim::host& a = add("a", {"b"});
    sim::host& b = add("b", {"a"});

    explicit two_members(const std::vector<rule>& all = {}) {
        for (sim::host* one : {&a, &b}) {
            one->options().conflict_rules = must(rules::make(all));
            start(*one);
        }
        run_ms(2'000);
    }
    void sync() {
        network().heal_all();
        run_ms(100);
        expect_equal();
    }
    // What follows is later than what came before, and still concurrent with it.
    void later() {
        cut("a", "b");
        run_ms(10);
    }
    revert_report go_back(const revert_request& request) {
        std::optional<result<revert_report>> answer;
        revert(*a, request, [&](result<revert_report> done) { answer = std::move(done); });
        wait_until([&] { return answer.has_value(); });
        return must(*answer);
    }
    // A key as JSON; "null" if it is absent.
    static std::string shown_at(sim::host& member, std::string_view key);
};

} // namespace weft::records
