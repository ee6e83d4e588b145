#include "server/redis/database.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "json/values.hpp"
#include "replica/state/shown_objects.hpp"

#include <cmath>

namespace weft {
namespace {

type_id usual_type(redis_type of) {
    switch (of) {
        case redis_type::hash: return {type_kind::map};
        case redis_type::set: return {type_kind::add_wins_set, element_kind::text};
        case redis_type::zset: return {type_kind::sorted_set};
        default: return {type_kind::lww_register};
    }
}

bool is_plain_register(const child_entry* there) {
    return there != nullptr && there->key.type().kind == type_kind::lww_register;
}

const value& newest_of(const child_entry& plain_register) {
    return latest(*plain_register.value.writes())->payload.content;
}

} // namespace

std::string_view to_string(redis_type type) {
    constexpr std::array names{"none", "string", "hash", "set", "zset", "list"};
    return names.at(static_cast<std::size_t>(type));
}

redis_type redis_type_of(type_id type) {
    if (type.kind == type_kind::map) return redis_type::hash;
    if (type.kind == type_kind::sorted_set) return redis_type::zset;
    if (type.kind == type_kind::list) return redis_type::list;
    return is_set(type.kind) ? redis_type::set : redis_type::string;
}

std::string redis_error_text(const error& why) {
    switch (why.code) {
        case errc::read_only: return "READONLY You can't write against a read only replica.";
        case errc::over_budget: return "OOM " + why.detail;
        case errc::disk_full: return "MISCONF " + why.detail;
        case errc::not_here_yet: return "LOADING " + why.detail;
        case errc::wrong_type: return "WRONGTYPE " + why.detail;
        default: return "ERR " + to_string(why);
    }
}

void refuse_type() {
    throw redis_error{"WRONGTYPE Operation against a key holding the wrong kind of value"};
}

void check_value_size(std::size_t size) {
    if (size <= limits::value_bytes_max) return;
    throw redis_error{"ERR string exceeds maximum allowed size: weft keeps values of up to " +
                      std::to_string(limits::value_bytes_max) + " bytes"};
}

// ---- reads

redis_database::redis_database(const frozen_state& state, std::int64_t now_ms)
    : state_(state.view()) {
    state_->now_ms = now_ms;
}

const state_view& redis_database::read_state() {
    must(area_->read([this](const state_view& now) { state_.emplace(now); }));
    return *state_;
}

std::size_t redis_database::size() { return count_users_objects(state()); }

const child_entry* redis_database::find(std::string_view key, redis_type likely) {
    const conflict_index* rules = &state().conflicts;
    if (likely != redis_type::string) { // `first_shown` tries a register first
        const child_entry* usual =
            root_of(key).children().find_entry(child_ref{key, usual_type(likely)});
        if (usual != nullptr && is_shown(*usual, {}, rules)) return usual;
    }
    return first_shown(root_of(key), {}, key, rules);
}

const child_entry* redis_database::find_as(std::string_view key, redis_type wanted) {
    const child_entry* there = find(key, wanted);
    if (there == nullptr) return nullptr;
    type_id type = there->key.type();
    if (redis_type_of(type) == wanted && type.kind != type_kind::remove_wins_set) return there;
    if (!is_behind_) refuse_type();
    catch_up(); // in a type clash, the wanted object may live only by a deferred write
    return find_as(key, wanted);
}

const value& redis_database::content(const child_entry& string, value& made) {
    return content_at(root_of(string.key.name()), string, string.key.name(), made);
}

const value& redis_database::content(const child_entry& hash, const child_entry& field,
                                     value& made) {
    return content_at(hash.value.as<map_store>(), field, {hash.key.name(), field.key.name()}, made);
}

const value& redis_database::content_at(const map_store& around, const child_entry& one,
                                        redis_path where, value& made) {
    std::span<const std::string_view> path = where;
    type_id type = one.key.type();
    if (const auto* writes = one.value.writes()) {
        auto ruled = state().conflicts.read(path, type, *writes);
        if (ruled && ruled->values.size() == 1) return made = ruled->values.front();
        return latest(*writes)->payload.content;
    }
    if (const value* single = single_value(one.value, type, made)) return *single;
    auto whole = json_of(around, one.value, type, {path.begin(), path.end()}, state().conflicts);
    return made = to_text(whole.value_or(nullptr));
}

// ---- writes

transaction& redis_database::change() {
    WEFT_CHECK(change_ != nullptr);
    state_.reset();
    return *change_;
}

void redis_database::must(const result<void>& done) {
    if (!done) throw refused_write{done.error()};
    if (change_ != nullptr && change_->failure()) throw refused_write{*change_->failure()};
}

void redis_database::apply(redis_path where, type_id type, action what, value argument,
                           std::int64_t amount) {
    bool is_deferred =
        defers_ && (what == action::add || (what == action::write && is_register(type.kind)));
    is_behind_ = is_behind_ || is_deferred;
    must((is_deferred ? *change_ : change())
             .apply({where, type, what, false, std::move(argument), amount, nullptr}));
}

void redis_database::put(redis_path where, const child_entry* there, value content) {
    if (there != nullptr && !is_plain_register(there))
        apply(where, there->key.type(), action::remove);
    apply(where, {type_kind::lww_register}, action::write, std::move(content));
}

void redis_database::put_expiring(std::string_view key, value content, std::int64_t moment_ms) {
    operation op =
        operation_at({&key, 1}, type_kind::lww_register, action::write, std::move(content));
    op.moment = moment_ms;
    must(change().apply(std::move(op)));
}

bool redis_database::is_only_writer() const {
    auto now = area_->status();
    return now && std::ranges::all_of(now->vector.entries(), [&](const auto& one) {
               return one.replica == now->id || one.replica == now->predecessor;
           });
}

void redis_database::add(redis_path where, const child_entry* there, std::int64_t now,
                         std::int64_t by) {
    type_id type = there == nullptr ? type_id{type_kind::lww_register} : there->key.type();
    if (type.kind == type_kind::bounded_counter) {
        auto counter = change().bounded_counter(std::span<const std::string_view>(where).front());
        return must(counter.increment(by));
    }
    // A text that looks like a number is first overwritten with that number. Members that do so concurrently
    // write the same number.
    if (there != nullptr && !applies_to(action::increment, type.kind)) refuse_type();
    value_kind has = is_plain_register(there) ? newest_of(*there).kind() : value_kind::integer;
    constexpr std::int64_t exact_max = std::int64_t{1} << 52U; // of a double
    bool stays_exact = std::max(now, by) < exact_max && std::min(now, by) > -exact_max;
    if (has != value_kind::integer && !(has == value_kind::real && stays_exact))
        apply(where, type, action::write, now);
    apply(where, type, action::increment, {}, by);
}

std::optional<double> redis_database::number_at(redis_path where) {
    const object* there = state().objects.find(where, {type_kind::lww_register});
    if (there == nullptr) return std::nullopt;
    return value_traits<double>::unwrap(latest(*there->writes())->payload.content);
}

// A register adds its fractions in another order than Redis does, and may round differently. A second
// increment makes up for that. If the result still differs, the sum is written.
void redis_database::raise(redis_path where, const child_entry* there, double now, double sum) {
    constexpr type_id plain{type_kind::lww_register};
    if (there != nullptr && !is_plain_register(there)) refuse_type();
    if (there != nullptr && !value_traits<double>::unwrap(newest_of(*there)))
        apply(where, plain, action::write, now);
    for (int tries = 0; tries < 2 && std::isfinite(sum - now); ++tries) {
        apply(where, plain, action::increment, sum - now);
        now = number_at(where).value_or(0);
        if (now == sum) return;
    }
    apply(where, plain, action::write, sum);
}

bool redis_database::remove(std::string_view key) {
    bool is_hidden = state().objects.is_hidden(key);
    if (is_hidden) apply(key, {type_kind::expiry}, action::remove);
    std::vector<type_id> types = shown_types(state(), {&key, 1});
    for (type_id type : types) apply(key, type, action::remove);
    return !types.empty() && !is_hidden;
}

void redis_database::tidy(std::string_view key) {
    if (moment_of(key) != never_ms && !state().objects.is_hidden(key) && find(key) == nullptr)
        apply(key, {type_kind::expiry}, action::remove);
}

void redis_database::expire_at(std::string_view key, std::int64_t moment_ms) {
    if (moment_ms == never_ms && moment_of(key) == never_ms) return;
    if (moment_ms <= now_ms()) {
        (void)remove(key);
    } else {
        apply(key, {type_kind::expiry}, action::write, value::of_time_ms(moment_ms));
    }
}

} // namespace weft
