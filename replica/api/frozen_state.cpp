#include "replica/api/frozen_state.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp" // IWYU pragma: keep
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft {

const value* frozen_object::read_value(value& made) const {
    const object& there = entry_->value;
    if (const auto* writes = there.writes()) {
        if (of_->ruled != nullptr) {
            std::string_view name = entry_->key.name();
            auto ruled = one_value_in(there, {&name, 1}, type(), *of_->ruled);
            return ruled ? &(made = std::move(*ruled)) : nullptr;
        }
        const auto* newest = latest(*writes);
        return newest == nullptr ? nullptr : &newest->payload.content;
    }
    if (!there.live()) return nullptr;
    if (const auto* counter = std::get_if<counter_store>(&there.data())) {
        made = counter->read();
    } else if (const auto* marks = std::get_if<flag_store>(&there.data())) {
        made = any_enabled(*marks);
    } else {
        return nullptr;
    }
    return &made;
}

namespace {

std::shared_ptr<const frozen_part> with_window(frozen_part of, key_window window) {
    of.all = &(window.decoded ? *window.decoded : *of.state).resident().children();
    of.window = std::move(window);
    return std::make_shared<const frozen_part>(std::move(of));
}

} // namespace

frozen_range::frozen_range(frozen_part of, std::string_view from, std::string_view after) {
    key_window first = of.state->window(std::max({from, after, std::string_view(of.prefix)}));
    first_ = first.at;
    of_ = with_window(std::move(of), std::move(first));
    pass_over(of_, first_);
    while (!ends(*of_, first_) && (is_reserved(first_->key.name()) || first_->key.name() <= after))
        pass_over(of_, ++first_);
}

bool frozen_range::ends(const frozen_part& of, const iterator::place& at) {
    if (at == of.all->end()) return true;
    std::string_view key = at->key.name();
    return !key.starts_with(of.prefix) || (!of.end.empty() && key >= of.end);
}

void frozen_range::pass_over(std::shared_ptr<const frozen_part>& of, iterator::place& at) {
    for (;; ++at) {
        if (at == of->window.end && !of->window.next.empty()) {
            of = with_window(*of, of->state->window(of->window.next));
            at = of->window.at;
        }
        if (at == iterator::place() || is_shown(*at, {}, of->ruled) || ends(*of, at)) return;
    }
}

struct frozen_state::content final : store_access, std::enable_shared_from_this<content> {
    content(keyspace all, replica_id who, conflict_index with, own_rights spends,
            version_vector upto)
        : objects(std::move(all)), self(who), conflicts(std::move(with)), rights(std::move(spends)),
          applied(std::move(upto)) {}

    result<void> write(operation&& op) override {
        return fail(errc::read_only, "a write to " + shown(op.path) +
                                         " of a frozen state: write to the "
                                         "replica");
    }
    result<void> together(const std::function<result<void>(store_access&)>& /*what*/) override {
        return fail(errc::read_only, "a transaction on a frozen state: write to the replica");
    }
    result<void> read(const std::function<void(const state_view&)>& visitor) const override try {
        const read_scope pins(objects);
        visitor(view());
        return {};
    } catch (const unreadable_block& why) {
        return fail(why.error());
    }
    [[nodiscard]] state_view view() const { return {objects, self, conflicts, rights}; }

    keyspace objects;
    replica_id self;
    conflict_index conflicts;
    own_rights rights;
    version_vector applied;
};

frozen_state::frozen_state(std::shared_ptr<content> of)
    : object_scope(access_ref(*of, of), {}), content_(std::move(of)) {}

// Each copy has a reference count of its own, so threads with separate copies do not write to one counter.
frozen_state::frozen_state(const frozen_state& other)
    : frozen_state(std::shared_ptr<content>(
          std::make_shared<std::shared_ptr<content>>(other.content_->shared_from_this()),
          other.content_.get())) {}

frozen_part frozen_state::part(std::string_view prefix, std::string_view end) const {
    const conflict_index& with = content_->conflicts;
    return {content_,
            nullptr,
            with.rules().empty() ? nullptr : &with,
            std::string(prefix),
            std::string(end),
            &content_->objects};
}

frozen_range frozen_state::objects(std::string_view prefix, std::string_view after) const {
    return {part(prefix, {}), {}, after};
}

frozen_range frozen_state::between(std::string_view first, std::string_view end) const {
    return {part({}, end), first, {}};
}

std::optional<frozen_object> frozen_state::find_map(std::string_view key) const {
    auto of = with_window(part({}, {}), {content_->objects.decoded(key), {}});
    const child_entry* found = of->all->find_entry(child_ref{key, {type_kind::map}});
    if (found == nullptr || !is_shown(*found, {}, &content_->conflicts) || is_reserved(key))
        return std::nullopt;
    return frozen_object(std::move(of), found);
}

state_view frozen_state::view() const { return content_->view(); }

std::size_t frozen_state::size() const { return count_users_objects(view()); }

const version_vector& frozen_state::applied() const& { return content_->applied; }

result<frozen_state> replica::freeze() const {
    if (auto whole = check_synced(); !whole) return fail(whole.error());
    if (auto alone = check_alone(); !alone) return fail(alone.error());
    return driver_->with_open_core([](core& c) -> result<frozen_state> { return frozen(c); });
}

frozen_state replica::frozen(core& of) {
    state_view now = of.view();
    return frozen_state(std::make_shared<frozen_state::content>(
        now.objects, now.self, now.conflicts.of_same_rules(), now.rights, of.data.history.seen()));
}

result<std::vector<frozen_state>>
replica::freeze_together(std::span<const std::shared_ptr<replica>> areas) {
    WEFT_CHECK(std::ranges::is_sorted(areas, {}, &replica::area_name)); // as transactions lock them
    for (const auto& one : areas) {
        if (auto whole = one->check_synced(); !whole) return fail(whole.error());
        if (auto alone = one->check_alone(); !alone) return fail(alone.error());
    }
    std::vector<frozen_state> out;
    if (auto done = freeze_rest(areas, out); !done) return fail(done.error());
    return out;
}

result<void> replica::freeze_rest(std::span<const std::shared_ptr<replica>> areas,
                                  std::vector<frozen_state>& into) {
    if (into.size() == areas.size()) return {};
    return areas[into.size()]->driver_->with_open_core([&](core& c) {
        into.push_back(frozen(c));
        return freeze_rest(areas, into);
    });
}

} // namespace weft
