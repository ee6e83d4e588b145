#include "replica/trees/tree_editor.hpp"

#include "replica/core.hpp"
#include "replica/state/restorable.hpp"
#include "replica/state/shown_objects.hpp"
#include "replica/trees/kept_outline.hpp"
#include "replica/trees/stored_places.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace weft {
namespace {

constexpr const char* only_the_new_node = " inside the function of insert_with, which may write "
                                          "only the new node: do that after the insertion";

// An undo takes a new node to the trash as a whole, so no other write may hide in its insertion.
class new_node_guard final : public write_observer {
public:
    explicit new_node_guard(std::string_view key) : key_(key) {}

    result<void> write(core& into, operation&& op) override {
        if (op.path.front() == key_) return into.apply(std::move(op));
        return fail(errc::invalid_argument, "a write to " + shown(op.path) + only_the_new_node);
    }
    void on_move(core& /*in*/, std::string_view /*key*/, node_move&& /*move*/) override {}
    void on_commit() override {}

private:
    std::string_view key_;
};

} // namespace

result<tree_editor> tree_editor::open(transaction& in, const std::string& prefix) {
    auto kept = kept_outline::of(in.core_, prefix);
    if (!kept) return fail(kept.error());
    return tree_editor(in, std::move(*kept));
}

result<const outline*> tree_editor::now() {
    auto read = tree_->now(t_.core_);
    if (read) now_ = *read;
    return read;
}

// ---- names

std::string tree_editor::key_of(std::string_view id) const {
    return tree_->prefix() + std::string(id);
}

std::string tree_editor::quoted(std::string_view id) const {
    const std::string key = key_of(id);
    return shown(std::array<std::string_view, 1>{key});
}

result<std::string_view> tree_editor::id_of(std::string_view key) const {
    const std::string& prefix = tree_->prefix();
    if (!is_utf8(key)) return fail(errc::invalid_argument, "the key of a node is not UTF-8");
    if (key.starts_with(prefix)) return key.substr(prefix.size());
    return fail(errc::invalid_argument,
                "the key lacks this tree's prefix '" + prefix + "': give " + quoted(key));
}

result<std::string_view> tree_editor::find_node(std::string_view key) {
    auto id = id_of(key);
    if (!id) return id;
    if (auto read = now(); !read) return fail(read.error());
    if (now_->contains(*id)) return id;
    return fail(errc::not_found, "the node " + quoted(*id) + " does not exist, or was purged");
}

// `id` is the node that goes there.
result<tree_editor::slot> tree_editor::slot_of(const tree_target& where,
                                               std::string_view id) const {
    const bool is_below = where.what == tree_target::kind::below;
    if (is_below && where.key.empty()) return slot{std::string(tree_top), where.index};
    const auto named = id_of(where.key);
    if (!named) return fail(named.error());
    const std::string role = is_below ? "the parent " : "the sibling ";
    const auto entry = now_->entry_of(*named);
    if (!entry)
        return fail(errc::not_found, role + quoted(*named) + " does not exist, or was purged");
    if (now_->root_of(*named) == tree_trash)
        return fail(errc::not_found, role + quoted(*named) + " is in the trash: restore it first");
    if (is_below) return slot{std::string(*named), where.index};

    const std::string_view parent = entry->parent();
    if (parent != tree_top && !now_->contains(parent))
        return fail(errc::not_found,
                    role + quoted(*named) + " is an orphan: move or restore it first");
    std::size_t index = now_->order().index_of(*entry);
    const auto own = now_->entry_of(id);
    if (own && own->parent() == parent && own->text() < entry->text()) --index;
    return slot{std::string(parent),
                index + (where.what == tree_target::kind::after && *named != id ? 1 : 0)};
}

// ---- places

result<tree_editor::placing> tree_editor::plan_at(std::string_view id, std::string_view parent,
                                                  child_position position) const {
    const auto now_ms = static_cast<std::int64_t>(t_.core_.data.history.own().so_far().stamp.ms());
    if (auto planned = plan_place(*now_, id, parent, std::move(position), now_ms))
        return placing{std::move(*planned)};
    if (parent == id) return fail(errc::invalid_argument, quoted(id) + " cannot be its own parent");
    return fail(errc::invalid_argument, quoted(id) + " cannot go below " + quoted(parent) +
                                            ", which is one of its descendants");
}

result<std::vector<tree_editor::placing>> tree_editor::plan(std::string_view id,
                                                            const slot& to) const {
    planned_position room = plan_position(*now_, id, to.parent, to.index, t_.core_.data.ids.id());
    room.renumbered.push_back({std::string(id), std::move(room.position)});
    std::vector<placing> out;
    for (child_node& one : room.renumbered) {
        auto planned = plan_at(one.id, to.parent, std::move(one.position));
        if (!planned) return fail(planned.error());
        if (one.id != id) planned->as = node_move::kind::renumbered;
        out.push_back(std::move(*planned));
    }
    return out;
}

result<void> tree_editor::store(const place_write& one) {
    const std::string key = key_of(one.id);
    const std::array<std::string_view, 2> path{key, place_field};
    // A tool may have stored the field as a text. A read could take that, and not the register.
    std::vector<type_id> others = t_.core_.state().types_at(path);
    std::erase(others, type_id{type_kind::lww_register});
    for (const type_id type : others) {
        operation removal = operation_at(path, type.kind, action::remove);
        removal.type = type;
        if (auto done = t_.write(std::move(removal)); !done) return done;
    }
    return t_.write(operation_at(path, type_kind::lww_register, action::write,
                                 encode_places(one.places, one.is_quiet)));
}

result<void> tree_editor::write_places(const std::vector<placing>& all,
                                       const node_writer* content) {
    if (dynamic_cast<new_node_guard*>(t_.observer_) != nullptr)
        return fail(errc::invalid_argument, std::string("an edit of a tree") + only_the_new_node);
    struct unobserved {
        transaction& t;
        write_observer* observer = std::exchange(t.observer_, nullptr);
        ~unobserved() { t.observer_ = observer; }
    } const writes{t_};

    // Both the observer and `content` may read the tree, so all that needs the outline comes first.
    std::vector<place_write> changed = plan_settling(*now_);
    std::vector<std::pair<std::string, node_move>> moves;
    for (const placing& one : all) {
        const std::string& id = one.write.id;
        const bool is_new = !now_->contains(id);
        node_place old = is_new ? node_place() : now_->place_of(id);
        if (!is_new && old.is_same_spot(one.write.places.front())) continue;
        std::erase_if(changed, [&](const place_write& settled) { return settled.id == id; });
        changed.push_back(one.write);
        changed.back().is_quiet = one.as == node_move::kind::renumbered;
        if (writes.observer == nullptr) continue;
        if (const std::string key = key_of(id); !changed.back().is_quiet) {
            const std::array<std::string_view, 2> field{key, place_field};
            if (auto may = check_restorable(t_.core_.view(), field, {}); !may) return may;
        }
        const std::string_view root = now_->root_of(old.parent);
        const bool was_in_trash = root == tree_trash;
        const bool was_orphan = root == old.parent && root != tree_top && root != tree_trash;
        moves.emplace_back(key_of(id), node_move{tree_, std::move(old), one.write.places.front(),
                                                 one.as, was_in_trash, was_orphan});
    }
    if (auto done =
            content != nullptr ? create(key_of(all.back().write.id), *content) : result<void>();
        !done)
        return done;
    for (auto& [key, move] : moves) writes.observer->on_move(t_.core_, key, std::move(move));
    for (const place_write& one : changed) {
        if (auto done = store(one); !done) return done;
    }
    return {};
}

// The caller restores the transaction's observer.
result<void> tree_editor::create(const std::string& key, const node_writer& content) {
    new_node_guard guard(key);
    t_.observer_ = &guard;
    auto made = t_.remove_wins_map(key).put({});
    if (made && content) made = content(t_.remove_wins_map(key));
    t_.observer_ = nullptr;
    return made;
}

result<void> tree_editor::move_to(std::string_view id, const slot& to) {
    const auto planned = plan(id, to);
    return planned ? write_places(*planned) : fail(planned.error());
}

// ---- calls

result<void> tree_editor::insert(std::string_view key, const tree_target& where,
                                 const node_writer& content) {
    const auto id = id_of(key);
    if (!id) return fail(id.error());
    if (auto read = now(); !read) return fail(read.error());
    if (now_->contains(*id)) {
        return fail(errc::invalid_argument,
                    "the node " + quoted(*id) +
                        (now_->root_of(*id) == tree_trash
                             ? " exists in the trash: restore or purge it, or take another key"
                             : " exists already: move it, or take another key"));
    }
    if (const auto others = shown_types(t_.core_.view(), {&key, 1}); !others.empty())
        return fail(errc::invalid_argument, "the key " + quoted(*id) + " holds a " +
                                                to_string(others.front()) + ": take another key");
    if (auto fits = check_tree_size(tree_->prefix(), now_->size() + 1); !fits) return fits;
    const auto to = slot_of(where, *id);
    if (!to) return fail(to.error());
    auto planned = plan(*id, *to);
    if (!planned) return fail(planned.error());
    planned->back().as = node_move::kind::inserted;
    return write_places(*planned, &content);
}

result<void> tree_editor::move(std::string_view key, const tree_target& where) {
    const auto id = find_node(key);
    if (!id) return fail(id.error());
    const auto to = slot_of(where, *id);
    return to ? move_to(*id, *to) : fail(to.error());
}

result<void> tree_editor::remove(std::string_view key) {
    const auto id = find_node(key);
    if (!id) return fail(id.error());
    if (now_->place_of(*id).parent == tree_trash) return {};
    return move_to(*id, {std::string(tree_trash)});
}

result<void> tree_editor::restore(std::string_view key) {
    const auto id = find_node(key);
    if (!id) return fail(id.error());
    if (now_->root_of(*id) == tree_top) return {};
    const std::vector<node_place> places = now_->places_of(*id);
    if (places.size() > 1 && places[0].parent == tree_trash &&
        now_->root_of(places[1].parent) == tree_top)
        return put_back(*id, places[1], node_move::kind::moved);
    return move_to(*id, {std::string(tree_top)});
}

result<void> tree_editor::put_back(std::string_view id, const node_place& to, node_move::kind as) {
    auto planned = as == node_move::kind::withdrawn
                       ? plan(id, {std::string(tree_trash)})
                       : plan_at(id, to.parent, to.position).map([](placing one) {
                             return std::vector{std::move(one)};
                         });
    if (!planned) return fail(planned.error());
    planned->back().as = as;
    return write_places(*planned);
}

result<tree_editor::purged> tree_editor::purge(std::string_view key, bool in_part) {
    // Its redo would delete the children of a node that somebody has restored since.
    if (t_.observer_ != nullptr) {
        return fail(errc::wrong_type, "a purge cannot be undone. Make it in a transaction that is "
                                      "not made through the undo_stack");
    }
    const auto top =
        key.empty() ? now().map([](const outline*) { return tree_trash; }) : find_node(key);
    if (!top) return fail(top.error());
    if (now_->root_of(*top) != tree_trash)
        return fail(errc::invalid_argument,
                    "the node " + quoted(*top) + " is not in the trash: remove it first");
    if (auto settled = write_places({}); !settled) return fail(settled.error());

    // `now_` stays as it is meanwhile, because nothing reads the tree.
    purged out;
    // Each node comes behind its children, and the last child first.
    const child_order& order = now_->order();
    auto deepest = [&](std::string_view id) {
        while (const auto child = order.last_child(id)) id = child->id();
        return id;
    };
    for (std::string_view id = deepest(*top); id != tree_trash;) {
        const auto& written = t_.core_.data.history.own().run();
        if (in_part && out.count > 0 &&
            (t_.is_full() || written.change_operations() >= limits::purge_operations))
            return purged{out.count, false};
        if (auto done = t_.map(key_of(id)).remove(); !done) return fail(done.error());
        ++out.count;
        if (id == *top) break;
        const node_entry entry = now_->entry_of(id).value();
        const auto before = order.previous_sibling(entry);
        id = before ? deepest(before->id()) : entry.parent();
    }
    return out;
}

} // namespace weft
