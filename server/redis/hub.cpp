#include "server/redis/hub.hpp"

#include "base/reserved_key.hpp"
#include "replica/api/replica_probe.hpp"
#include "replica/types/engine_options.hpp"
#include "replica/types/options.hpp"
#include "server/redis/arguments.hpp"
#include "server/redis/call.hpp"
#include "server/redis/key_events.hpp"

namespace weft {

// Cursors begin at a random number, so that one of an earlier process is not known. JavaScript reads them
// as doubles.
redis_hub::redis_hub(replica& of, redis_settings options, threads where, std::uint64_t seed)
    : node(of), settings(std::move(options)), post_to(std::move(where)),
      channels(node, post_to.own, post_to.later), random_(seed) {
    next_cursor_ = 1 + random_.below(std::uint64_t{1} << 50U);
}

// ---- areas

std::string redis_hub::area_name(int database) const {
    return database == 0 ? settings.area
                         : std::string(redis_area_prefix) + std::to_string(database);
}

result<std::shared_ptr<replica>> redis_hub::area(int database) {
    open_database& one = databases_.at(static_cast<std::size_t>(database));
    if (!one.area) {
        auto opened = node.open_area(area_name(database));
        if (!opened) return opened;
        one.area = std::move(*opened);
        if (notifies_events_) follow(database);
    }
    if (auto whole = one.area->check_synced(); !whole) return fail(whole.error());
    if (!one.was_whole && one.area->area_name().empty()) { // nearly every write reads first
        if (auto now = node.status(); now && now->awaits_state)
            return fail(errc::not_here_yet,
                        now->awaits_restore ? why_restore_is_awaited(now->name) : why_awaited({}));
    }
    one.was_whole = true;
    return one.area;
}

// `weft incr` must make registers here from the start, also before the area's state has come. In the common
// area the first write of a client sets the mark. It also does if this fails.
result<void> redis_hub::prepare_area() {
    if (node.status().value_or(replica_status()).areas.partial && !settings.area.empty()) {
        std::vector<area_status> held = node.areas().value_or(std::vector<area_status>());
        if (std::ranges::count(held, settings.area, &area_status::name) == 0) {
            return fail(errc::not_held, "this member does not hold the Redis server's area '" +
                                            settings.area +
                                            "'. Give --redis-area one of the areas of --hold");
        }
    }
    if (!settings.area.empty() && !settings.area.starts_with(redis_area_prefix))
        (void)node.area(settings.area).count_in_registers();
    return {};
}

bool redis_hub::is_arriving(int database) {
    open_database& one = databases_.at(static_cast<std::size_t>(database));
    if (one.was_whole) return false;
    auto opened = area(database);
    if (opened || opened.error().code != errc::not_here_yet) return false;
    auto now = std::chrono::steady_clock::now();
    if (!one.awaited_until)
        one.awaited_until = now + std::chrono::seconds(redis_bounds::area_wait_s);
    return now < *one.awaited_until;
}

result<void> redis_hub::prepare_write(int database) {
    open_database& one = databases_.at(static_cast<std::size_t>(database));
    if (one.takes_writes) return {};
    if (!one.area->area_name().starts_with(redis_area_prefix)) {
        if (auto marked = one.area->count_in_registers(); !marked) return fail(marked.error());
    }
    if (settings.ack == "memory") one.area->prefer_throughput();
    one.takes_writes = true;
    return {};
}

void redis_hub::note_failure(const error& why) {
    if (why.code != errc::closed && why.code != errc::not_held) return;
    for (open_database& one : databases_) {
        if (one.area && !one.area->position()) one = {};
    }
}

std::vector<int> redis_hub::used_databases() const {
    std::vector<area_status> held = node.areas().value_or(std::vector<area_status>());
    std::vector<int> out;
    for (int database = 0; database < redis_bounds::databases; ++database) {
        std::string name = area_name(database);
        if (name.empty() || std::ranges::count(held, name, &area_status::name) > 0)
            out.push_back(database);
    }
    return out;
}

result<void> redis_hub::admit(redis_client& client, std::string token_hash) const {
    auto known = node.check_access_token(token_hash);
    if (!known) return fail(known.error());
    client.token_hash = std::move(token_hash);
    client.role = known->role;
    client.prefix = known->prefix;
    return {};
}

// ---- keyspace events

std::string redis_hub::event_letters() const {
    std::lock_guard hold(mutex_);
    return event_letters_;
}

void redis_hub::set_event_letters(std::string letters) {
    notifies_events_ = letters.find_first_of("KE") != letters.npos;
    follows_changed_ = true;
    std::lock_guard hold(mutex_);
    event_letters_ = std::move(letters);
}

void redis_hub::note_subscription(std::string_view name) {
    if (!name.starts_with("__key") &&
        !std::string_view("__key").starts_with(beginning_of_pattern(name)))
        return;
    std::string_view behind = name.substr(name.find('@') + 1);
    auto number = database_in(behind.substr(0, behind.find('_'))); // nothing in a pattern for all
    for (int database = 0; database < redis_bounds::databases; ++database) {
        if (number.value_or(database) == database)
            databases_.at(static_cast<std::size_t>(database)).is_asked_for = true;
    }
    follows_changed_ = true;
}

void redis_hub::follow(int database) {
    open_database& one = databases_.at(static_cast<std::size_t>(database));
    if (one.events || !one.area) return;
    auto made = one.area->subscribe_prefix(
        "", [this, database](const change_event& change) { notify_change(database, change); });
    if (made) one.events.emplace(*one.area, *made);
}

// In the thread of the replica's callbacks.
void redis_hub::notify_change(int database, const change_event& change) {
    std::string letters = event_letters();
    // Only the changed keys are known, and not what was done to them.
    if (change.first.counter == 0 && !change.expired)
        return channels.close_subscribers_soon("__key");
    for (const auto& [name, what, group] : key_events_of(change)) {
        std::string store;
        if (wants_event(letters, group)) notify(database, letters, what, unescaped(name, store));
    }
}

void redis_hub::notify(int database, std::string_view letters, std::string_view what,
                       std::string_view key) {
    std::string place = "@" + std::to_string(database) + "__:";
    if (wants_event(letters, 'K'))
        channels.deliver_soon(std::string("__keyspace").append(place).append(key),
                              std::string(what));
    if (wants_event(letters, 'E'))
        channels.deliver_soon(std::string("__keyevent").append(place).append(what),
                              std::string(key));
}

void redis_hub::notify_misses(redis_call& of) {
    const redis_command& command = of.command;
    if (!command.is(redis_command::reads) || command.is(redis_command::writes) ||
        command.first_key == 0)
        return;
    std::string letters = event_letters();
    if (!wants_event(letters, 'm')) return;
    int last =
        command.last_key < 0 ? static_cast<int>(of.size()) + command.last_key : command.last_key;
    for (int at = command.first_key; at <= last; at += command.key_step) {
        auto place = static_cast<std::size_t>(at);
        if (of.db().find(of.key(place)) == nullptr)
            notify(of.client.database, letters, "keymiss", of.args[place]);
    }
}

// A client may use several connections, so a message follows the writes of all.
result<void> redis_hub::publish(std::string_view channel, std::string_view text) {
    std::vector<const replica*> written;
    for (const open_database& one : databases_) {
        if (one.takes_writes) written.push_back(one.area.get());
    }
    return channels.publish(channel, text, written);
}

void redis_hub::after_commands(bool succeeded) {
    for (const auto& [channel, text] : std::exchange(unpublished_, {})) {
        if (succeeded) (void)publish(channel, text);
    }
    if (!std::exchange(follows_changed_, false)) return;
    if (!notifies_events_) {
        for (open_database& one : databases_) one.events.reset();
        return;
    }
    std::vector<int> used = used_databases();
    for (int database = 0; database < redis_bounds::databases; ++database) {
        bool is_asked_for = databases_.at(static_cast<std::size_t>(database)).is_asked_for;
        if (database == 0 || is_asked_for || std::ranges::count(used, database) > 0)
            (void)area(database);
        follow(database);
    }
}

// ---- cursors and chance

std::uint64_t redis_hub::new_cursor(value behind) {
    std::lock_guard hold(mutex_);
    if (cursors_.size() == redis_bounds::cursors_max) cursors_.erase(cursors_.begin());
    cursors_.emplace(next_cursor_, std::move(behind));
    return next_cursor_++;
}

std::optional<value> redis_hub::use_cursor(std::uint64_t number) {
    std::lock_guard hold(mutex_);
    if (auto fresh = cursors_.extract(number)) {
        if (used_order_.size() == redis_bounds::cursors_max) {
            used_cursors_.erase(used_order_.front());
            used_order_.pop_front();
        }
        used_order_.push_back(number);
        used_cursors_.insert(std::move(fresh));
    }
    auto found = used_cursors_.find(number);
    return found == used_cursors_.end() ? std::nullopt : std::optional(found->second);
}

std::uint64_t redis_hub::chance() {
    std::lock_guard hold(mutex_);
    return random_.next();
}

void redis_hub::check_failure() const {
    if (auto runs = replica_probe(node).check_failure(); !runs)
        throw redis_error{redis_error_text(runs.error())};
}

} // namespace weft
