// The commands of redis_session that take more than one lock, or wait.
#include "base/unreadable_block.hpp"
#include "replica/api/caller_acknowledges.hpp"
#include "replica/runtime/waited_for.hpp"
#include "server/redis/session.hpp"

#include <thread>

namespace weft {
namespace {

constexpr std::int64_t acknowledgement_ms_max = 30'000;
constexpr std::int64_t without_end_ms = 1'000'000'000'000;

// Calls `done` once: with the first failure, or when all changes are as safe as that.
void when_all_reach(const std::vector<commit>& changes, ack_level level, std::int64_t timeout_ms,
                    const std::function<void(result<void>)>& done) {
    if (changes.empty()) return done({});
    struct tally {
        std::atomic<std::size_t> left;
        std::atomic<bool> has_failed = false;
    };
    auto counted = std::make_shared<tally>(changes.size());
    for (const commit& one : changes) {
        one.when(level, timeout_ms, [counted, done](const result<void>& reached) {
            if (reached ? --counted->left == 0 : !counted->has_failed.exchange(true)) done(reached);
        });
    }
}

// Removes only some keys in each change, so that other clients can go on.
result<void> remove_all_keys(replica& area, const std::string& prefix,
                             const std::atomic<bool>& stops) {
    const caller_acknowledges by_request;
    std::string after;
    for (bool more = true; more;) {
        if (stops) return fail(errc::closed, "the node stops");
        auto made = area.transact([&](transaction& t) -> result<void> {
            redis_database db(area, &t);
            try {
                more = remove_some_keys(db, prefix, after, redis_bounds::elements_at_once / 4, &t);
            } catch (const refused_write& refused) {
                return fail(refused.why);
            }
            return {};
        });
        if (!made) return fail(made.error());
        // A thread that waits for the lock is asleep. The pause lets it get the lock first.
        if (more) std::this_thread::sleep_for(std::chrono::microseconds(50));
    }
    return {};
}

} // namespace

template <class Outcome>
std::function<void(Outcome)> redis_session::wait_then(std::function<void(Outcome)> then) {
    waits_ = true;
    return [weak = weak_from_this(), post = hub_.post_to.own,
            then = std::move(then)](Outcome outcome) {
        post([weak, then, outcome = std::move(outcome)]() mutable {
            auto self = weak.lock();
            if (!self || self->has_ended_) return;
            self->waits_ = self->waits_for_others_ = false;
            then(std::move(outcome));
            self->client.wake();
        });
    };
}

void redis_session::acknowledge(const std::optional<commit>& change, std::size_t from,
                                std::size_t count) {
    if (!change || ack_.what == ack_level::kind::memory) return;
    std::string held = client.out.bytes.substr(from);
    client.out.bytes.resize(from);
    // The answer goes to the server's thread, so it need not queue behind the application's callbacks.
    const bool outer = std::exchange(caller_waits(), true);
    change->when(
        ack_, acknowledgement_ms_max,
        wait_then<result<void>>([this, held = std::move(held), count](const result<void>& safe) {
            if (safe) client.out.bytes += held;
            for (std::size_t left = safe ? 0 : count; left > 0; --left)
                client.out.error(redis_error_text(safe.error()));
        }));
    caller_waits() = outer;
}

// The other thread gets copies of all that it reads, for the client may go meanwhile.
void redis_session::read_aside(const request& one) {
    auto area = hub_.area(client.database);
    std::int64_t now_ms = 0;
    if (area) (void)(*area)->read([&](const state_view& now) { now_ms = now.now_ms; });
    auto state = area ? (*area)->freeze() : fail(area.error());
    if (!state) return client.out.error(redis_error_text(state.error()));
    redis_client reader{.database = client.database};
    reader.prefix = client.prefix;
    reader.out.is_resp3 = client.out.is_resp3;
    using shared_answer = std::shared_ptr<std::string>;
    auto done = wait_then<shared_answer>([this](const shared_answer& answer) {
        client.out.bytes.empty() ? client.out.bytes.swap(*answer)
                                 : (void)client.out.bytes.append(*answer);
    });
    hub_.post_to.aside(
        [&hub = hub_, command = one.command, state = *state, now_ms, reader, done,
         asker = weak_from_this(),
         kept = std::vector<std::string>(one.args.begin(), one.args.end())]() mutable {
            if (asker.expired()) return;
            std::vector<std::string_view> args(kept.begin(), kept.end());
            redis_database db(state, now_ms);
            redis_databases with{};
            with.at(static_cast<std::size_t>(reader.database)) = &db;
            redis_call call{*command, args, reader.out, reader, hub, with};
            try {
                command->run(call);
            } catch (const redis_error& why) {
                std::string().swap(reader.out.bytes);
                reader.out.error(why.text);
            } catch (const unreadable_block& why) {
                std::string().swap(reader.out.bytes);
                reader.out.error(redis_error_text(why.error()));
            } catch (const std::bad_alloc&) {
                std::string().swap(reader.out.bytes);
                reader.out.error("OOM the node has no memory for this answer");
            }
            done(std::make_shared<std::string>(std::move(reader.out.bytes)));
        });
}

void redis_session::pause() {
    hub_.post_to.later([goes_on = wait_then<bool>([](bool) {})] { goes_on(true); });
}

void redis_session::exec() {
    if (!client.queued) refuse("EXEC without MULTI");
    auto publishes = [](const auto& args) { return is_keyword(args[0], "publish"); };
    if (hub_.channels.is_held_up() && std::ranges::any_of(client.queued->commands, publishes)) {
        --next_;
        return pause();
    }
    redis_client::queue queued = *std::exchange(client.queued, std::nullopt);
    auto watched = std::exchange(client.watched, {});
    if (queued.is_spoiled)
        throw redis_error{"EXECABORT Transaction discarded because of previous errors."};

    std::vector<std::vector<std::string_view>> all;
    database_set which;
    bool writes = false;
    int selected = client.database;
    for (const std::vector<std::string>& kept : queued.commands) {
        const auto& args = all.emplace_back(kept.begin(), kept.end());
        const redis_command& what = *find_redis_command(args[0]);
        if (what.is(redis_command::reads | redis_command::writes))
            which |= databases_of({&what, args}, selected);
        writes = writes || what.is(redis_command::writes);
        if (what.name == "select") selected = database_in(args[1]).value_or(selected);
    }
    for (const auto& [place, held] : watched) which.set(static_cast<std::size_t>(place.first));

    std::size_t from = client.out.bytes.size();
    int before = client.database;
    hub_.in_transaction = true;
    auto made = locked(which, writes, [&](const redis_databases& with) {
        for (const auto& [place, held] : watched) {
            if (held.has_changed(*with.at(static_cast<std::size_t>(place.first)), place.second))
                return client.out.null_array();
        }
        client.out.array(all.size());
        for (const auto& args : all) perform({find_redis_command(args[0]), args}, with, false);
    });
    hub_.in_transaction = false;
    if (made) {
        acknowledge(*made, from, 1);
    } else {
        client.database = before;
        client.out.bytes.resize(from);
        client.out.error("EXECABORT Transaction discarded because of: " +
                         redis_error_text(made.error()));
    }
    hub_.after_commands(made.has_value());
}

void redis_session::flush(const request& one) {
    check_flush_args(one.args);
    std::vector<std::shared_ptr<replica>> areas;
    for (int database :
         one.command->name == "flushall" ? hub_.used_databases() : std::vector{client.database}) {
        auto opened = hub_.area(database);
        if (!opened) throw redis_error{redis_error_text(opened.error())};
        areas.push_back(std::move(*opened));
        written_.set(static_cast<std::size_t>(database));
    }
    auto done = wait_then<result<void>>([this](const result<void>& removed) {
        if (removed) return client.out.ok();
        hub_.note_failure(removed.error());
        client.out.error(redis_error_text(removed.error()));
    });
    hub_.post_to.flushing([&stops = hub_.stops, areas, prefix = client.prefix, ack = ack_, done] {
        std::vector<commit> changes;
        for (const auto& area : areas) {
            auto removed = remove_all_keys(*area, prefix, stops);
            auto last = removed ? area->last_commit() : fail(removed.error());
            if (!last) return done(fail(last.error()));
            changes.push_back(*last);
        }
        when_all_reach(changes, ack, acknowledgement_ms_max, done);
    });
}

void redis_session::wait_for_members(const request& one) {
    const redis_databases none{};
    redis_call call{*one.command, one.args, client.out, client, hub_, none};
    std::int64_t wanted = call.integer(1);
    std::int64_t timeout_ms =
        call.integer(2, INT64_MIN, "timeout is not an integer or out of range");
    if (timeout_ms < 0) refuse("timeout is negative");
    std::vector<commit> changes;
    std::uint32_t members = 1; // as many as there are, and no more than are wanted
    for (int database = 0; database < redis_bounds::databases; ++database) {
        if (written_.any() ? !written_[static_cast<std::size_t>(database)]
                           : database != client.database)
            continue;
        auto area = hub_.area(database);
        auto last = area ? (*area)->last_commit() : fail(area.error());
        if (!last) throw redis_error{redis_error_text(last.error())};
        changes.push_back(*last);
        while (members <= wanted && (*area)->check(ack_level::replicated(members + 1))) ++members;
    }
    when_all_reach(changes, ack_level::replicated(members),
                   timeout_ms == 0 ? without_end_ms : std::min(timeout_ms, without_end_ms),
                   wait_then<result<void>>([this, changes, members](const auto& reached) {
                       count_members(changes, reached ? members : 1);
                   }));
    waits_for_others_ = true;
}

// `known` members have the changes, this one among them.
void redis_session::count_members(const std::vector<commit>& changes, std::uint32_t known) {
    // No change at all is on any number of disks.
    if (std::ranges::all_of(changes,
                            [](const commit& one) { return one.end() == one.id().counter; })) {
        const auto status = hub_.node.status();
        if (!status) return client.out.error(redis_error_text(status.error()));
        return client.out.integer(
            std::ranges::count(status->peers, peer_state::active, &peer_status::state));
    }
    when_all_reach(changes, ack_level::replicated(known + 1), 0,
                   wait_then<result<void>>([this, changes, known](const auto& reached) {
                       reached ? count_members(changes, known + 1) : client.out.integer(known - 1);
                   }));
}

} // namespace weft
