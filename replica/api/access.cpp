#include "replica/types/access.hpp"

#include "base/limits.hpp"
#include "base/reserved_key.hpp"
#include "replica/api/replica.hpp"
#include "replica/core.hpp"
#include "replica/devices/device_door.hpp"
#include "replica/runtime/driver.hpp" // IWYU pragma: keep
#include "replica/state/device_pause.hpp"
#include "replica/state/token_pause.hpp"

#include <algorithm>
#include <array>
#include <charconv>

// Tokens are registers of the map `access_key`, in its field `tokens`, by their hashes. Each is a text of
// lines: role, time, member, name, prefix.
namespace weft {
namespace {

constexpr std::array roles = {access_role::read, access_role::write, access_role::operate};

const map_store* all_access_tokens(const keyspace& state) {
    std::array<std::string_view, 2> path = {access_key, access_tokens_field};
    const object* there = state.find(path, {type_kind::map});
    return there == nullptr ? nullptr : &there->as<map_store>();
}

std::optional<access_token> read_token(const object& from) {
    const auto* newest = latest(from.as<register_store<value>>());
    auto text = newest == nullptr ? std::nullopt : newest->payload.content.as_text();
    if (!text) return std::nullopt;
    std::string_view rest = *text;
    auto line = [&rest] {
        std::size_t end = std::min(rest.find('\n'), rest.size());
        std::string_view out = rest.substr(0, end);
        rest.remove_prefix(std::min(end + 1, rest.size()));
        return out;
    };
    auto role = parse_access_role(line());
    if (!role) return std::nullopt; // a role of a later release gives no access here
    access_token out;
    out.role = *role;
    std::string_view made = line();
    std::from_chars(made.data(), made.data() + made.size(), out.made_ms);
    out.made_at = line();
    out.name = line();
    out.prefix = rest;
    return out;
}

// The pauses that cover a token. Most often there are none.
std::vector<std::string> pauses_of_token(const keyspace& state, std::string_view hash) {
    std::vector<std::string> out;
    for (auto& [name, pause] : access_texts_in(state, paused_tokens_field)) {
        const object* token = all_access_tokens(state)->find({hash, {type_kind::lww_register}});
        if (tokens_of_pause(pause).covers(latest(token->as<register_store<value>>())->at))
            out.push_back(std::move(pause));
    }
    return out;
}

bool holds_one_of(const std::vector<std::string>& pauses, driver& member) {
    const auto holds = [&](core& c) -> result<bool> {
        return std::ranges::any_of(pauses, [&](const std::string& one) {
            return !is_untouched(one, c.name(), ids_of_directory(c));
        });
    };
    if (pauses.empty()) return false;
    return (member.inside() ? holds(member.unlocked_core()) : member.with_open_core(holds))
        .value_or(true);
}

} // namespace

std::string_view to_string(access_role role) {
    switch (role) {
        case access_role::read: return "read";
        case access_role::write: return "write";
        case access_role::operate: return "operate";
    }
    return "unknown";
}

std::optional<access_role> parse_access_role(std::string_view name) {
    auto found = std::find_if(roles.begin(), roles.end(),
                              [&](access_role one) { return to_string(one) == name; });
    if (found == roles.end()) return std::nullopt;
    return *found;
}

std::optional<access_token> find_access_token(const keyspace& state, std::string_view hash) {
    const map_store* all = all_access_tokens(state);
    const object* there = all == nullptr ? nullptr : all->find({hash, {type_kind::lww_register}});
    if (there == nullptr || !there->live()) return std::nullopt;
    return read_token(*there);
}

result<std::map<std::string, access_token>> replica::access_tokens() const {
    if (auto common = member(); common != driver_) return view_of(common)->access_tokens();
    std::map<std::string, access_token> out;
    std::map<std::string, std::vector<std::string>> pauses;
    auto read_all = read([&](const keyspace& state) {
        const map_store* all = all_access_tokens(state);
        if (all == nullptr) return;
        for (const auto& one : all->children()) {
            if (!one.value.live()) continue;
            if (auto token = read_token(one.value))
                out.emplace(std::string(one.key.name()), std::move(*token));
        }
        for (const auto& [hash, token] : out) pauses[hash] = pauses_of_token(state, hash);
    });
    if (!read_all) return fail(read_all.error());
    for (auto& [hash, token] : out) token.paused = holds_one_of(pauses[hash], *driver_);
    return out;
}

result<access_token> replica::check_access_token(std::string_view hash) const {
    if (auto common = member(); common != driver_) return view_of(common)->check_access_token(hash);
    std::optional<access_token> known;
    std::vector<std::string> pauses;
    auto was_read = read([&](const keyspace& state) {
        known = find_access_token(state, hash);
        if (known) pauses = pauses_of_token(state, hash);
    });
    if (!was_read) return fail(was_read.error());
    if (!known)
        return fail(errc::unauthenticated,
                    "this access token is not known here: it was revoked, or made at another "
                    "cluster, or this node has not heard of it yet");
    if (holds_one_of(pauses, *driver_))
        return fail(errc::forbidden,
                    "this access token is paused, because a restore has brought it back. On the "
                    "node's machine, revoke the tokens that were revoked after the backup, and "
                    "run 'weft token resume'");
    return *known;
}

result<commit> replica::resume_access_tokens() {
    return change_access([](core& c) { return writes_of_resume(c.state(), paused_tokens_field); });
}

result<commit> replica::allow_access_token(const std::string& hash, access_token what) {
    if (what.name.empty() || what.name.size() > limits::name_bytes_max ||
        what.name.find('\n') != what.name.npos)
        return fail(errc::invalid_argument, "an access token's name must be one line of 1 to " +
                                                std::to_string(limits::name_bytes_max) + " bytes");
    if (what.prefix.size() > limits::key_bytes_max)
        return fail(errc::over_limit, "the prefix is too long: a key has at most " +
                                          std::to_string(limits::key_bytes_max) + " bytes");
    auto there = access_tokens();
    if (!there) return fail(there.error());
    for (const auto& [other_hash, other] : *there) {
        if (other.name == what.name)
            return fail(errc::invalid_argument, "there is an access token '" + what.name +
                                                    "' already: revoke it, or choose another name");
    }
    what.made_ms = wall_ms();
    what.made_at = name();
    std::string text = std::string(to_string(what.role)) + '\n' + std::to_string(what.made_ms) +
                       '\n' + what.made_at + '\n' + what.name + '\n' + what.prefix;
    return change_tokens({{{std::string(access_tokens_field), hash}, value(text)}});
}

result<commit> replica::revoke_access_token(const std::string& name) {
    auto there = access_tokens();
    if (!there) return fail(there.error());
    std::vector<catalogue_write> writes;
    std::string names;
    for (const auto& [hash, token] : *there) {
        if (token.name == name)
            writes.push_back({{std::string(access_tokens_field), hash}, std::nullopt});
        names += (names.empty() ? "" : ", ") + token.name;
    }
    if (writes.empty())
        return fail(errc::not_found, "no access token '" + name + "'; there are " +
                                         (names.empty() ? "none" : names));
    return change_tokens(writes);
}

result<commit> replica::change_tokens(const std::vector<catalogue_write>& writes) {
    return change_access([&](core&) { return writes; });
}

result<commit>
replica::change_access(const std::function<result<std::vector<catalogue_write>>(core&)>& how) {
    if (auto common = member(); common != driver_) return view_of(common)->change_access(how);
    return transact_erased([&](transaction&) -> result<void> {
        core& open = driver_->unlocked_core();
        auto writes = how(open);
        if (!writes) return fail(writes.error());
        for (const catalogue_write& one : *writes) {
            if (auto done = open.data.changes.write_reserved(access_key, one); !done) return done;
        }
        return {};
    });
}

} // namespace weft
