#include "replica/trees/tree_access.hpp"

#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp"
#include "replica/trees/kept_outline.hpp"

#include <utility>

namespace weft {

tree_access::tree_access(const replica& area, std::string prefix)
    : of_(area), area_(area.area_name()), prefix_(std::move(prefix)) {}

result<std::shared_ptr<kept_outline>> tree_access::outline_in(core& locked) {
    if (kept_) return kept_;
    auto found = kept_outline::of(locked, prefix_);
    if (found) kept_ = *found;
    return found;
}

result<std::shared_ptr<replica>> tree_access::prepare() {
    auto open = of_.lock();
    if (!open || touch_feed::is_inside_call(**open)) return open;
    const auto kept = driver_of(**open).with_open_core([this](core& c) { return outline_in(c); });
    if (!kept) return fail(kept.error());
    if (!(*open)->check_synced()) return open;
    if (auto done = (*kept)->read_ahead(**open); !done) return fail(done.error());
    return open;
}

result<tree_state> tree_access::read(touch_feed* feed) {
    const auto open = prepare();
    if (!open) return fail(open.error());
    replica& area = **open;
    if (auto alone = area.check_alone(); !alone) return fail(alone.error());
    return driver_of(area).with_open_core([&](core& c) -> result<tree_state> {
        const auto records = area.freeze();
        if (!records) return fail(records.error());
        const auto nodes = outline_in(c).and_then([&](const auto& kept) { return kept->now(c); });
        if (!nodes) return fail(nodes.error());
        auto touched = feed != nullptr ? feed->take(area) : touched_keys();
        if (!touched) return fail(touched.error());
        return tree_state{**nodes, *records, std::move(*touched)};
    });
}

result<void> tree_access::write(const edit& change) {
    const auto open = of_.lock();
    if (!open) return fail(open.error());
    if (driver_of(**open).inside()) {
        return fail(driver_of(**open).refuse_inside(
            {errc::nested_transaction, "an edit of the tree of '" + prefix_ +
                                           "' inside a transaction or a read: use the open "
                                           "transaction, as in scene.in(t).move(...)"}));
    }
    bool is_behind = false;
    auto made = (*open)->transact([&](transaction& t) -> result<void> {
        const auto kept = outline_in(t.core_);
        if (!kept) return fail(kept.error());
        is_behind = (*kept)->is_far_behind(t.core_);
        tree_editor editor(t, *kept);
        return is_behind ? result<void>() : change(editor);
    });
    if (is_behind) {
        if (const auto ready = prepare(); !ready) return fail(ready.error());
        made = (*open)->transact([&](transaction& t) { return write(t, change); });
    }
    return made ? result<void>() : fail(made.error());
}

result<tree_state> tree_access::read(transaction& open, const std::string& prefix) {
    const auto nodes =
        tree_editor::open(open, prefix).and_then([](tree_editor editor) { return editor.now(); });
    if (!nodes) return fail(nodes.error());
    return tree_state{**nodes, replica::frozen(open.core_)};
}

result<transaction*> tree_access::part_of(transaction& open) const {
    transaction& part = open.area(area_);
    const auto area = of_.lock();
    if (!area) return fail(area.error());
    if (&driver_of(**area).unlocked_core() == &part.core_) return &part;
    return fail(part.failure().value_or(error{
        errc::invalid_argument, "the tree and the transaction belong to different replicas"}));
}

result<void> tree_access::write(transaction& open, const edit& change) {
    const auto part = part_of(open);
    return (part ? **part : open).together([&](store_access&) -> result<void> {
        if (!part) return fail(part.error());
        const auto kept = outline_in((*part)->core_);
        if (!kept) return fail(kept.error());
        tree_editor editor(**part, *kept);
        return change(editor);
    });
}

} // namespace weft
