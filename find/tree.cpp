#include "find/tree.hpp"

#include "replica/trees/tree_access.hpp"

#include <exception>

namespace weft {

tree_nodes::tree_nodes(const replica& area, std::string prefix)
    : access_(std::make_shared<tree_access>(area, std::move(prefix))), keeps_area_(area) {}

const std::string& tree_nodes::prefix() const { return access_->prefix(); }

tree_nodes tree_nodes::in(transaction& open) const {
    tree_nodes out = *this;
    out.open_ = {&open, open.access_};
    return out;
}

result<void> tree_nodes::edit(const std::function<result<void>(tree_editor&)>& change) const {
    if (!open_) return access_->write(change);
    return open_->while_open->together(
        [&](store_access&) { return access_->write(*open_->which, change); });
}

result<void> tree_nodes::insert_with(std::string_view key, const node_writer& content,
                                     const tree_target& where) const {
    return edit([&](tree_editor& editor) { return editor.insert(key, where, content); });
}

result<void> tree_nodes::move(std::string_view key, const tree_target& where) const {
    return edit([&](tree_editor& editor) { return editor.move(key, where); });
}

result<void> tree_nodes::remove(std::string_view key) const {
    return edit([&](tree_editor& editor) { return editor.remove(key); });
}

result<void> tree_nodes::restore(std::string_view key) const {
    return edit([&](tree_editor& editor) { return editor.restore(key); });
}

result<std::size_t> tree_nodes::purge(std::string_view key) const {
    if (!key.empty()) return purge_subtree(key);
    auto refuse = [](tree_editor&) -> result<void> {
        return fail(errc::invalid_argument,
                    "purge needs the key of a node; empty_trash purges all");
    };
    return fail(edit(refuse).error());
}

result<std::size_t> tree_nodes::empty_trash() const { return purge_subtree({}); }

result<std::size_t> tree_nodes::purge_subtree(std::string_view key) const {
    for (std::size_t count = 0;;) {
        tree_editor::purged part;
        auto done = edit([&](tree_editor& editor) {
            return editor.purge(key, !open_).map([&](tree_editor::purged made) { part = made; });
        });
        if (!done && count > 0)
            done.error().detail += ". Before that, " + std::to_string(count) + " nodes were purged";
        if (!done) return fail(done.error());
        count += part.count;
        if (part.is_complete) return count;
    }
}

result<tree_view> tree_nodes::view() const {
    if (open_) {
        if (auto lives = open_->while_open->read([](const state_view&) {}); !lives)
            return fail(lives.error());
        return access_->part_of(*open_->which).and_then([&](transaction* part) {
            return tree_view::of(*part, prefix());
        });
    }
    auto now = access_->read();
    if (!now) return fail(now.error());
    return tree_view(std::move(*now), prefix());
}

tree_feed tree_nodes::feed(bool of_trash) const {
    (void)access_->prepare(); // `take` reports an error
    return {access_, of_trash};
}

result<scoped_subscription> tree_nodes::on_change(tree_callback callback) const {
    return follow(false, std::move(callback));
}

result<scoped_subscription> tree_nodes::on_trash_change(tree_callback callback) const {
    return follow(true, std::move(callback));
}

result<scoped_subscription> tree_nodes::follow(bool of_trash, tree_callback callback) const {
    const auto open = access_->of().lock();
    if (!open) return fail(open.error());
    // The first reading may take long, so it runs in the caller's thread and not in a callback.
    if (const auto now = access_->read(); !now && now.error().code != errc::not_here_yet)
        return fail(now.error());
    auto deliver = [tree = access_, changes = std::make_shared<tree_feed>(feed(of_trash)),
                    callback = std::move(callback)] {
        const auto still = tree->of().lock();
        if (!still) return;
        std::exception_ptr thrown; // the other differences are delivered all the same
        for (bool has_more = true; has_more && !touch_feed::has_subscription_ended(**still);) {
            const auto one = changes->next();
            if (!one &&
                (one.error().code == errc::over_limit || one.error().code == errc::over_budget))
                touch_feed::warn_of_tree(**still, tree->prefix(), one.error());
            if (!one || !*one) break;
            has_more = !(*one)->is_last;
            try {
                callback(**one);
            } catch (...) {
                thrown = std::current_exception();
            }
        }
        if (thrown) std::rethrow_exception(thrown);
    };
    return (*open)->on_touch(prefix(), std::move(deliver));
}

} // namespace weft
