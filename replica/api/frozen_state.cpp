#include "replica/api/frozen_state.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/runtime/driver.hpp" // IWYU pragma: keep
#include "replica/state/object_content.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft {

const value* frozen_object::read_value(value& made) const {
    if (object_.is_record()) return nullptr;
    const object& there = object_.entry().value;
    if (const auto* writes = there.writes()) {
        if (of_->ruled != nullptr) {
            std::string_view name = object_.key();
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

frozen_range::iterator::iterator(std::shared_ptr<const frozen_part> of, std::string_view first,
                                 std::string end, std::string_view after)
    : of_(std::move(of)), at_(*of_->state, std::max(first, after), std::move(end)) {
    while (at_ && (!is_shown(*at_, of_->ruled) || is_reserved(at_->key()) || at_->key() <= after))
        ++at_;
}

frozen_range::iterator& frozen_range::iterator::operator++() {
    ++at_;
    while (at_ && !is_shown(*at_, of_->ruled)) ++at_;
    return *this;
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

std::shared_ptr<const frozen_part> frozen_state::part() const {
    const conflict_index& with = content_->conflicts;
    return std::make_shared<const frozen_part>(
        frozen_part{content_, &content_->objects, with.rules().empty() ? nullptr : &with});
}

// No key has the byte 0xFF.
frozen_range frozen_state::objects(std::string_view prefix, std::string_view after) const {
    return frozen_range({part(), prefix, std::string(prefix) + '\xFF', after});
}

frozen_range frozen_state::between(std::string_view first, std::string_view end) const {
    return frozen_range({part(), first, std::string(end.empty() ? "\xFF" : end), {}});
}

std::optional<frozen_object> frozen_state::find_map(std::string_view key) const {
    const keyspace& state = content_->objects;
    if (const read_scope pins(state); state.is_flat(key))
        return frozen_object(part(), scanned_object::record_at(state, key));
    auto decoded = state.decoded(key);
    const child_entry* found = (decoded ? *decoded : state)
                                   .resident()
                                   .children()
                                   .find_entry(child_ref{key, {type_kind::map}});
    if (found == nullptr || !is_shown(*found, {}, &content_->conflicts) || is_reserved(key))
        return std::nullopt;
    return frozen_object(part(), {state, std::move(decoded), found});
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
