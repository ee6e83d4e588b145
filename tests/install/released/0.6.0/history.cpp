#include <weft/weft.hpp>
#include <future>
#include <iostream>

struct job {
    std::string state;
    std::vector<std::string> history = {};

    static constexpr auto weft_fields = std::tuple(weft::field("state", &job::state),
                                                   weft::field("history", &job::history).as_list());
};

int main() {
    auto r = weft::open_replica("./weft-history", {.name = "office"}).value();
    auto jobs = r->documents<job>("job:");

    std::promise<weft::change_event> seen;
    weft::scoped_subscription watching(*r, r->subscribe_prefix("job:", [&](const weft::change_event& change) {
        seen.set_value(change);
    }));
    jobs.put("job:1", {"planned"}).value();
    weft::change_event change = seen.get_future().get();
    watching.end();
    std::cout << change.member << " wrote " << change.objects[0].key << '\n';  // office wrote job:1

    weft::undo_stack edits(*r);  // or r->area("site:7")
    edits.transact("Finish", [&](weft::transaction& t) {
        t.remove_wins_map("job:1").update<job>([](job& one) { one.state = "done"; });
        t.counter("finished").increment();
        t.text("log").append("Roof mended.");
    }).value();
    std::cout << "Undo " << *edits.undo_label() << '\n';  // Undo Finish
    edits.undo().value();
    std::cout << jobs.get("job:1").value()->state << '\n';  // planned
    edits.redo().value();

    jobs.update("job:1", [](job& one) { one.state = "paid"; }).value();  // a colleague
    const weft::undo_report done = edits.undo().value();
    std::cout << to_string(done.kept[0]) << '\n';  // 'job:1' field 'state' was changed by somebody else
    std::cout << r->counter("finished").read().value() << '\n';  // 0

    {
        const weft::undo_group drag = edits.group("Drag");
        for (int x = 1; x <= 50; ++x)
            edits.transact("", [&](weft::transaction& t) { t.map("pin").put("x", x); }).value();
    }
    std::cout << *edits.undo().value().label << '\n';  // Drag

    jobs.update("job:1", [](job& one) {
        one.state = "cancelled";
        one.history.push_back("Ada cancelled it");
    }).value();
    std::cout << jobs.get("job:1").value()->history.back() << '\n';  // Ada cancelled it
}
