#include "recovery/archive/revert_request.hpp"

#include "base/reserved_key.hpp"
#include "replica/state/fork_notes.hpp"

#include <set>

namespace weft {

result<void> check_request(const revert_request& r) {
    if (std::ranges::any_of(r.prefixes, &std::string::empty))
        return fail(
            errc::invalid_argument,
            "a prefix is empty, and would take all keys: if that is meant, give all (--all)");
    int ways = (r.all ? 1 : 0) + (r.keys.empty() && r.prefixes.empty() ? 0 : 1);
    if (!r.change.empty()) {
        if (!parse_dot(r.change)) return fail(not_a_change(r.change));
        if (r.to.is_latest() && r.since.empty() && ways < 2) return {};
        return fail(errc::invalid_argument,
                    "give either one change to undo or a moment to go back to, not both");
    }
    if (ways != 1)
        return fail(errc::invalid_argument,
                    "nothing to revert is named: give keys, prefixes, or all");
    if (r.to.is_latest())
        return fail(errc::invalid_argument,
                    "the moment to go back to is missing: give a time, an age (90s, 30m, 2h, 7d), "
                    "a backup, a version vector, or before which change");
    return {};
}

result<void> check_named_changes(const revert_request& r, const locked_state& locked) {
    for (const std::string* name : {&r.change, &r.to.before}) {
        auto named = parse_dot(*name);
        if (!named || !was_used_twice(locked.objects(), *named)) continue;
        return fail(errc::dot_reused,
                    "two changes may have had the id " + *name +
                        ", on the two sides of a fork: name keys and a time instead");
    }
    if (r.since.empty()) return {};
    const auto since = parse_vector(r.since);
    if (!since)
        return fail(errc::invalid_argument,
                    "'since' must be a version vector, not '" + r.since + "'");
    if (!locked.seen().covers(*since))
        return fail(errc::invalid_argument, "'since' has changes that are not here yet");
    return {};
}

std::set<std::string, std::less<>>
prefixes_to_read(const revert_request& r, const std::shared_ptr<const named_change>& change) {
    std::set<std::string, std::less<>> out{std::string(rules_key), std::string(copies_key)};
    if (!r.change.empty() && change) {
        out.insert(change->keys.begin(), change->keys.end());
        return out;
    }
    if (r.all) out.emplace();
    out.insert(r.keys.begin(), r.keys.end());
    out.insert(r.prefixes.begin(), r.prefixes.end());
    return out;
}

key_filter keys_to_revert(const revert_request& r,
                          const std::shared_ptr<const named_change>& change) {
    using names = std::set<std::string, std::less<>>;
    names prefixes; // none of them begins with another one
    for (const std::string& one : names(r.prefixes.begin(), r.prefixes.end())) {
        if (prefixes.empty() || !one.starts_with(*prefixes.rbegin())) prefixes.insert(one);
    }
    return [keys = names(r.keys.begin(), r.keys.end()), prefixes = std::move(prefixes), all = r.all,
            undone = r.change.empty() ? nullptr : change](std::string_view key) {
        if (is_reserved(key) || (undone && !undone->keys.contains(key))) return false;
        // Only the last prefix that is not behind the key can be one of it.
        auto behind = prefixes.upper_bound(key);
        bool begins = behind != prefixes.begin() && key.starts_with(*std::prev(behind));
        return all || keys.contains(key) || begins;
    };
}

} // namespace weft
