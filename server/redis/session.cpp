#include "server/redis/session.hpp"

#include "replica/api/caller_acknowledges.hpp"
#include "server/redis/prefetch.hpp"

#include <algorithm>

namespace weft {
namespace {

using flag = redis_command::flag;

std::string unknown_command(std::span<const std::string_view> args) {
    constexpr std::size_t shown_max = 128;
    auto shown = [](std::string_view arg, std::size_t most) {
        return std::string(arg.substr(0, std::min(most, arg.find('\0'))));
    };
    std::string others;
    for (std::size_t at = 1; at < args.size() && others.size() < shown_max; ++at)
        others += "'" + shown(args[at], shown_max - others.size()) + "' ";
    return "ERR unknown command '" + shown(args[0], shown_max) +
           "', with args beginning with: " + others;
}

// Finds commands in a row that cannot see each other's writes: the same command, each time for another name.
class independent_writes {
public:
    void before(const redis_command& next, std::span<const std::string_view> args,
                redis_database& in) {
        bool defers = next.is(flag::one_key | flag::one_element) && std::ssize(args) == -next.arity;
        std::size_t name =
            defers ? hash_of(args[next.is(flag::one_key) ? 1 : 2]) >> (64 - name_bits) : 0;
        if (command_ != nullptr && (!defers || &next != command_ || names_[name])) {
            in.catch_up();
            names_.reset();
        }
        in.defer_writes(defers);
        command_ = defers ? &next : nullptr;
        if (defers) names_.set(name);
    }

private:
    static constexpr unsigned name_bits = 11;
    const redis_command* command_ = nullptr;
    std::bitset<1U << name_bits> names_; // by their hashes
};

} // namespace

redis_session::redis_session(redis_hub& hub, ack_level ack, std::string address,
                             bool needs_access_token)
    : client{.id = ++hub.clients_ever, .address = std::move(address)}, hub_(hub), ack_(ack) {
    client.needs_access_token = needs_access_token;
    hub.clients[client.id] = &client;
}

void redis_session::end() {
    if (std::exchange(has_ended_, true)) return;
    hub_.channels.unsubscribe_all(client);
    hub_.clients.erase(client.id);
    client.wake = [] {};
}

void redis_session::take(std::string_view more) {
    if (next_ < requests_.size() || waits_ || !arrived_.empty()) {
        arrived_ += more;
        return;
    }
    input_.erase(0, std::exchange(read_, 0));
    input_ += more;
}

// False if no request is whole.
bool redis_session::read_requests() {
    requests_.clear();
    args_.clear();
    next_ = unbatched_end_ = 0;
    if (read_ == input_.size()) {
        read_ = 0;
        input_.clear();
        if (input_.capacity() > redis_bounds::own_bytes) {
            std::string().swap(input_);
            std::vector<std::string_view>().swap(args_);
        }
    }
    std::array<std::size_t, redis_bounds::commands_at_once> ends; // NOLINT(*-member-init)
    // AUTH decides how large the next request may be.
    std::size_t most = client.is_admitted() ? ends.size() : 1;
    std::size_t count = 0;
    using outcome = redis_request_reader::outcome;
    while (count < most && reader_.problem().empty()) {
        std::span<char> rest = std::span(input_).subspan(read_);
        std::size_t before = args_.size();
        outcome found = reader_.read(rest, client.is_admitted(), args_);
        read_ = input_.size() - rest.size();
        if (found == outcome::whole) {
            if (args_.size() > before) ends[count++] = args_.size();
        } else if (count == 0 && !arrived_.empty()) {
            take(std::exchange(arrived_, {}));
        } else {
            break;
        }
    }
    for (std::size_t at = 0, first = 0; at < count; first = ends[at++]) {
        bool repeats = at > 0 && same_name(args_[first], requests_.back().args[0]);
        requests_.push_back({repeats ? requests_.back().command : find_redis_command(args_[first]),
                             std::span(args_).subspan(first, ends[at] - first)});
    }
    if (count == 0 && !reader_.problem().empty()) {
        client.out.error(reader_.problem() +
                         (client.is_admitted() ? "" : ". " + std::string(how_to_log_in)));
        client.leaves = true;
    }
    return count > 0;
}

bool redis_session::work() {
    if (waits_ || client.leaves || (next_ == requests_.size() && !read_requests())) return false;
    std::size_t enough = client.out.bytes.size() + redis_bounds::answer_bytes_at_once;
    while (next_ < requests_.size() && !waits_ && !client.leaves &&
           client.out.bytes.size() < enough)
        run_next();
    return !waits_ && !client.leaves &&
           (next_ < requests_.size() || input_bytes() > 0 || !reader_.problem().empty());
}

// Empty if the command may run.
std::string redis_session::refusal_of(const request& one) const {
    if (one.command == nullptr) return unknown_command(one.args);
    const redis_command& what = *one.command;
    auto arg_count = static_cast<int>(one.args.size());
    if (what.arity > 0 ? arg_count != what.arity : arg_count < -what.arity)
        return "ERR " + wrong_count_of(what.name);
    if (what.is(flag::before_auth)) return {};
    if (!client.is_admitted())
        return "NOAUTH Authentication required. " + std::string(how_to_log_in);
    if ((what.is(flag::writes) && client.role == access_role::read) ||
        (what.is(flag::whole_node) && !client.prefix.empty()))
        return "NOPERM this user has no permissions to run the '" + std::string(what.name) +
               "' command";
    if (client.subscriptions() > 0 && !client.out.is_resp3 && !what.is(flag::while_subscribed)) {
        return "ERR Can't execute '" + std::string(what.name) +
               "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in "
               "this context";
    }
    return {};
}

void redis_session::run_next() {
    const request& one = requests_[next_];
    // A web page can make a browser send a request of HTTP here, with commands in its body.
    if (one.command == nullptr &&
        (is_keyword(one.args[0], "post") || is_keyword(one.args[0], "host:"))) {
        client.leaves = true;
        return;
    }
    if (std::string why = refusal_of(one); !why.empty()) {
        ++next_;
        if (client.queued && one.command != nullptr && one.command->name == "exec") {
            client.queued.reset();
            client.watched.clear();
            why = "EXECABORT Transaction discarded because of: " +
                  why.substr(why.starts_with("ERR ") ? 4 : 0);
        }
        if (client.queued) client.queued->is_spoiled = true;
        return client.out.error(why);
    }
    const redis_command& what = *one.command;
    if (client.queued && !what.is(flag::at_once)) return queue(requests_[next_++]);
    if (what.is(flag::reads | flag::writes | flag::of_session) && hub_.is_arriving(client.database))
        return pause();
    auto is_simple = [this](const request& next) {
        return next.command != nullptr && next.command->is(flag::reads | flag::writes) &&
               !next.command->is(flag::of_session) && refusal_of(next).empty();
    };
    if (what.is(flag::reads | flag::writes) && !what.is(flag::of_session)) {
        std::size_t count = 1;
        // Keyspace events are published for each change.
        bool is_alone = next_ < unbatched_end_ || client.queued || hub_.notifies_events();
        while (!is_alone && next_ + count < requests_.size() && is_simple(requests_[next_ + count]))
            ++count;
        return run_together(count);
    }
    ++next_;
    if (!what.is(flag::of_session)) {
        try {
            perform(one, {}, false);
        } catch (const not_just_now&) {
            --next_;
            return pause();
        }
        return hub_.after_commands(true);
    }
    ++hub_.commands_ever;
    try {
        if (what.name == "exec") return exec();
        what.name == "wait" ? wait_for_members(one) : flush(one);
    } catch (const redis_error& why) {
        client.out.error(why.text);
    }
}

void redis_session::queue(const request& one) {
    redis_client::queue& to = *client.queued;
    for (std::string_view arg : one.args) to.bytes += arg.size() + sizeof(std::string);
    if (to.bytes > redis_bounds::request_bytes_max) {
        to.is_spoiled = true;
        return client.out.error("ERR the commands of one transaction have at most " +
                                std::to_string(redis_bounds::request_bytes_max >> 20U) + " MiB");
    }
    to.commands.emplace_back(one.args.begin(), one.args.end());
    client.out.status("QUEUED");
}

void redis_session::perform(const request& one, const redis_databases& with, bool may_move_aside) {
    redis_call call{*one.command, one.args, client.out, client, hub_, with, may_move_aside};
    std::size_t from = client.out.bytes.size();
    auto lift = [](redis_reply_writer* out) { out->size_at_once_max = SIZE_MAX; };
    std::unique_ptr<redis_reply_writer, decltype(lift)> bounded(&client.out, lift);
    if (may_move_aside) bounded->size_at_once_max = from + redis_bounds::read_bytes_at_once;
    try {
        one.command->run(call);
        if (hub_.notifies_events()) hub_.notify_misses(call);
    } catch (const redis_error& why) {
        client.out.bytes.resize(from);
        client.out.error(why.text);
    }
    ++hub_.commands_ever;
}

redis_session::database_set redis_session::databases_of(const request& one, int selected) const {
    database_set out;
    out.set(static_cast<std::size_t>(selected));
    bool copies = one.command->name == "copy";
    if (!copies && one.command->name != "move") return out;
    for (std::size_t at = 2; at < one.args.size(); ++at) {
        auto other = !copies || is_keyword(one.args[at - 1], "db") ? database_in(one.args[at])
                                                                   : std::nullopt;
        if (other) out.set(static_cast<std::size_t>(*other));
    }
    return out;
}

void redis_session::run_together(std::size_t count) {
    std::span<const request> some = std::span(requests_).subspan(next_, count);
    database_set which;
    bool writes = false;
    for (const request& one : some) {
        which |= databases_of(one, client.database);
        writes = writes || one.command->is(flag::writes);
    }
    std::string& answers = client.out.bytes;
    std::size_t from = answers.size();
    std::size_t done = 0;
    bool moves_aside = false;
    auto made = locked(which, writes, [&](const redis_databases& with) {
        redis_database& selected = *with.at(static_cast<std::size_t>(client.database));
        independent_writes series;
        if (count > 1) {
            std::array<std::span<const std::string_view>, redis_bounds::commands_at_once> args;
            std::ranges::transform(some, args.begin(), &request::args);
            prefetch_commands(selected.state().objects.resident(), std::span(args).first(count));
        }
        for (; done < count && answers.size() - from < redis_bounds::answer_bytes_at_once; ++done) {
            std::size_t before = answers.size();
            series.before(*some[done].command, some[done].args, selected);
            try {
                perform(some[done], with, !some[done].command->is(flag::writes));
            } catch (const too_much_at_once&) {
                answers.resize(before);
                moves_aside = done == 0;
                return;
            }
        }
    });
    if (!made) {
        answers.resize(from);
        unbatched_end_ = std::max(unbatched_end_, next_ + count);
        if (count > 1) return;
        ++next_;
        return client.out.error(redis_error_text(made.error()));
    }
    if (moves_aside) return read_aside(requests_[next_++]);
    next_ += done;
    acknowledge(*made, from, done);
}

result<std::optional<commit>> redis_session::locked(database_set which, bool writes,
                                                    const locked_work& work) {
    const caller_acknowledges by_request;
    std::array<std::shared_ptr<replica>, redis_bounds::databases> areas;
    replica* first = nullptr;
    std::vector<std::string> others;
    for (std::size_t at = 0; at < areas.size(); ++at) {
        if (!which[at]) continue;
        auto opened = hub_.area(static_cast<int>(at));
        if (!opened) return fail(opened.error());
        areas[at] = std::move(*opened);
        if (auto may = writes ? hub_.prepare_write(static_cast<int>(at)) : result<void>(); !may)
            return fail(may.error());
        if (first != nullptr) others.push_back(areas[at]->area_name());
        if (first == nullptr) first = areas[at].get();
    }
    auto run = [&](transaction* change) -> result<void> {
        std::array<std::optional<redis_database>, redis_bounds::databases> views;
        redis_databases with{};
        for (std::size_t at = 0; at < areas.size(); ++at) {
            if (!areas[at]) continue;
            with[at] = &views[at].emplace(
                *areas[at], change == nullptr ? nullptr : &change->area(areas[at]->area_name()));
        }
        try {
            work(with);
        } catch (const refused_write& refused) {
            return fail(refused.why);
        }
        return {};
    };
    result<std::optional<commit>> out;
    if (first == nullptr || (!writes && others.empty())) {
        result<void> done;
        auto read = first == nullptr ? run(nullptr)
                                     : first->read([&](const state_view&) { done = run(nullptr); });
        if (!read || !done) out = fail(read ? done.error() : read.error());
    } else {
        auto change = [&](transaction& t) { return run(&t); };
        auto made =
            others.empty() ? first->transact(change) : first->transact(std::move(others), change);
        out = made ? decltype(out)(*made) : fail(made.error());
        written_ |= which;
    }
    if (!out) hub_.note_failure(out.error());
    return out;
}

} // namespace weft
