#include "replica/api/handles.hpp"

#include "replica/api/new_record.hpp"
#include "replica/state/shown_objects.hpp"

namespace weft {

result<void> object_handle::change(action what, value argument, std::int64_t amount,
                                   std::unique_ptr<operation_extra> extra) const {
    object_path::parts path(path_);
    operation op;
    op.path = path;
    op.type = type_;
    op.what = what;
    op.argument = std::move(argument);
    op.amount = amount;
    op.extra = std::move(extra);
    op.refuses_twin = is_set(type_.kind) && what != action::remove;
    return access_->write(std::move(op));
}

// A set of another type under the same name is a mistake of the caller, and not an empty set.
result<void> object_handle::find(const std::function<void(const object&)>& see) const {
    object_path::parts path(path_);
    std::optional<type_id> other_set;
    auto look = [&](const state_view& now) {
        other_set.reset();
        if (const object* there = find_shown(now, path, type_)) return see(*there);
        if (!is_set(type_.kind)) return;
        for (type_id one : now.objects.types_at(path)) {
            if (is_set(one.kind)) other_set = one;
        }
    };
    // A text or list remembers where it was read last: one thread at a time.
    if (is_sequence(type_.kind)) return access_->read_alone_at(path_, std::ref(look));
    auto done = access_->read_at(path_, std::ref(look));
    if (!done || !other_set) return done;
    return fail(errc::wrong_type, shown(path) + " is a " + to_string(*other_set) + ", not a " +
                                      to_string(type_) + "; read it with a handle of its type");
}

result<bool> object_handle::exists() const {
    bool there = false;
    auto done = find([&](const object& /*found*/) { there = true; });
    if (!done && done.error().code != errc::wrong_type) return fail(done.error());
    return there;
}

result<void> expire(store_access& in, const object_path& what, std::int64_t unix_ms) {
    object_path::parts path(what);
    operation op;
    op.path = path;
    op.type = {type_kind::expiry};
    op.what = action::write;
    op.argument = value::of_time_ms(unix_ms);
    return in.write(std::move(op));
}

result<void> expire(store_access& in, const object_path& what, std::chrono::milliseconds life) {
    object_path::parts path(what);
    operation op = operation_at(path, type_kind::expiry, action::write);
    op.amount = life.count() == 0 ? -1 : life.count(); // both end it at once
    return in.write(std::move(op));
}

result<std::optional<std::int64_t>> object_handle::expires_at() const {
    std::int64_t at_ms = never_ms;
    object_path::parts path(path_);
    auto was_read = access_->read_at(path_, [&](const state_view& now) {
        if (type_.kind != type_kind::bounded_counter && find_shown(now, path, type_) != nullptr)
            at_ms = now.objects.moment_of(path_.key());
    });
    if (!was_read) return fail(was_read.error());
    return at_ms == never_ms ? std::nullopt : std::optional(at_ms);
}

result<std::int64_t> counter_handle::read() const {
    return read_or<std::int64_t>([](const object* o) { return o->as<counter_store>().read(); }, 0);
}

result<std::vector<value>> object_handle::read_values() const {
    std::vector<value> out;
    object_path::parts path(path_);
    auto look = [&](const state_view& now) {
        const object* there = now.objects.find(path, type_);
        if (there == nullptr) return;
        const auto& writes = there->as<register_store<value>>();
        if (auto ruled = now.conflicts.read(path, type_, writes)) {
            out = std::move(ruled->values);
            return;
        }
        for (const auto& e : writes) {
            if (is_present(e.payload.content)) out.push_back(e.payload.content);
        }
    };
    auto done = access_->read_at(path_, std::ref(look));
    if (!done) return fail(done.error());
    return out;
}

result<std::optional<value>> object_handle::read_value() const {
    std::optional<value> out;
    object_path::parts path(path_);
    auto look = [&](const state_view& now) {
        if (auto flat = shown_flat_register(now, path, type_)) {
            if (!flat->is_absent()) out = std::move(flat);
            return;
        }
        const object* there = now.objects.find(path, type_);
        if (there == nullptr) return;
        const auto& writes = there->as<register_store<value>>();
        auto ruled = now.conflicts.read(path, type_, writes);
        if (!ruled || ruled->values.size() > 1) {
            out = latest<value>(writes)->payload.content;
        } else if (!ruled->values.empty()) {
            out = std::move(ruled->values.front());
        }
    };
    auto done = access_->read_at(path_, std::ref(look));
    if (!done) return fail(done.error());
    return out;
}

result<std::vector<sibling>> object_handle::read_siblings() const {
    std::vector<sibling> out;
    object_path::parts path(path_);
    auto look = [&](const state_view& now) {
        const object* there = now.objects.find(path, type_);
        if (there != nullptr) out = now.conflicts.siblings(there->as<register_store<value>>());
    };
    auto done = access_->read_at(path_, std::ref(look));
    if (!done) return fail(done.error());
    return out;
}

error object_handle::other_kind(const value& found) const {
    return {errc::wrong_type, shown(object_path::parts(path_)) + " holds a value of kind " +
                                  std::string(to_string(found.kind())) +
                                  ", which cannot be read as the requested type"};
}

namespace {

// -2^63 cannot be negated. Like any refused write, this error fails the transaction that it is in.
result<void> refuse_decrement(store_access& access) {
    return access.together(
        [](store_access&) -> result<void> { return fail(errc::over_limit, "decrement by -2^63"); });
}

error never_created(const object_path& path) {
    return {errc::not_found, "bounded counter '" + path.last() + "' was never created here"};
}

} // namespace

result<void> counter_handle::decrement(std::int64_t by) {
    return by == INT64_MIN ? refuse_decrement(*access_) : increment(-by);
}

result<void> bounded_counter_handle::create(std::int64_t bound, std::int64_t initial,
                                            bool at_most) {
    auto extra = std::make_unique<operation_extra>();
    auto was_read = access_->read(
        [&](const state_view& now) { extra->spec = {now.self, bound, initial, at_most}; });
    if (!was_read) return was_read;
    return change(action::create, {}, 0, std::move(extra));
}

result<void> bounded_counter_handle::create_at_least(std::int64_t bound, std::int64_t initial) {
    return create(bound, initial, false);
}

result<void> bounded_counter_handle::create_at_most(std::int64_t bound, std::int64_t initial) {
    return create(bound, initial, true);
}

// Reads and writes in one transaction. Otherwise a concurrent creation could replace the counter in between.
// A missing counter does not fail the transaction, which may go on and create it.
result<void> bounded_counter_handle::with_spec(action what, std::int64_t amount, replica_id to) {
    bool there = false;
    auto done = access_->together([&](store_access& all) -> result<void> {
        bounded_counter_handle here(all, path_);
        auto extra = std::make_unique<operation_extra>();
        auto was_read = here.find([&](const object& found) {
            extra->spec = found.as<bounded_store>().chosen()->spec;
            there = true;
        });
        if (!was_read || !there) return was_read;
        extra->to = to;
        return here.change(what, {}, amount, std::move(extra));
    });
    if (done && !there) return fail(never_created(path_));
    return done;
}

result<void> bounded_counter_handle::increment(std::int64_t by) {
    return with_spec(action::increment, by, {});
}

result<void> bounded_counter_handle::decrement(std::int64_t by) {
    return by == INT64_MIN ? refuse_decrement(*access_) : with_spec(action::increment, -by, {});
}

result<void> bounded_counter_handle::transfer(replica_id to, std::int64_t amount) {
    return with_spec(action::transfer, amount, to);
}

result<void> bounded_counter_handle::transfer(std::string_view member, std::int64_t amount) {
    return access_->together([&](store_access& all) -> result<void> {
        auto to = all.find_member(member);
        return to ? bounded_counter_handle(all, path_).transfer(*to, amount) : fail(to.error());
    });
}

result<std::int64_t> bounded_counter_handle::read() const {
    std::optional<std::int64_t> out;
    auto was_read =
        find([&](const object& found) { out = found.as<bounded_store>().chosen()->read(); });
    if (!was_read) return fail(was_read.error());
    if (!out) return fail(never_created(path_));
    return *out;
}

result<std::uint64_t> bounded_counter_handle::rights() const {
    std::uint64_t out = 0;
    object_path::parts path(path_);
    auto was_read = access_->read_alone_at(path_, [&](const state_view& now) {
        const object* found = now.objects.find(path, type_);
        if (found != nullptr)
            out = found->as<bounded_store>().chosen()->rights_of(now.rights.spendable());
    });
    if (!was_read) return fail(was_read.error());
    return out;
}

result<std::map<replica_id, std::uint64_t>> bounded_counter_handle::all_rights() const {
    std::map<replica_id, std::uint64_t> out;
    object_path::parts path(path_);
    auto was_read = access_->read_alone_at(path_, [&](const state_view& now) {
        const object* found = now.objects.find(path, type_);
        if (found == nullptr) return;
        const auto& chosen = *found->as<bounded_store>().chosen();
        for (const auto& [id, rights] : chosen.balances()) {
            if (!now.rights.spends(id))
                out[id] = rights < 0 ? 0 : static_cast<std::uint64_t>(rights);
        }
        out[now.self] = chosen.rights_of(now.rights.spendable());
    });
    if (!was_read) return fail(was_read.error());
    return out;
}

result<void> object_scope::remove(std::string_view name) const {
    object_path path = below(name);
    object_path::parts parts(path);
    return access_->together([&](store_access& all) -> result<void> {
        std::vector<type_id> types;
        auto was_read =
            all.read([&](const state_view& now) { types = now.objects.types_at(parts); });
        if (!was_read) return was_read;
        // The write fails if it is not known yet whether the name exists.
        if (types.empty()) types.push_back({type_kind::lww_register});
        for (type_id type : types) {
            if (type.kind == type_kind::bounded_counter) {
                return fail(errc::wrong_type,
                            "bounded counter '" + path.last() + "' cannot be removed");
            }
        }
        for (type_id type : types) {
            operation op;
            op.path = parts;
            op.type = type;
            op.what = action::remove;
            if (auto done = all.write(std::move(op)); !done) return done;
        }
        return {};
    });
}

// This reads only to save writes. So it also works before the first state has come.
result<void> map_handle::put_members(const member_tree& content) {
    return access_->together([&](store_access& all) {
        return put_new_record(all, path_, content, false)
                   ? result<void>()
                   : write_members(all, path_, nullptr, content);
    });
}

result<std::vector<std::string>> map_handle::names() const {
    std::vector<std::string> out;
    object_path::parts path(path_);
    auto was_read = access_->read_at(path_, [&](const state_view& now) {
        out.clear();
        std::optional<unreadable_object> failure;
        const stored_fields map(now.objects.find_map(path), path, &now.conflicts, failure);
        for (const std::string_view name : map.names()) out.emplace_back(name);
    });
    if (!was_read) return fail(was_read.error());
    return out;
}

} // namespace weft
