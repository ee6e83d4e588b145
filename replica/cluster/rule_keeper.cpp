#include "replica/cluster/rule_keeper.hpp"

#include "base/check.hpp"
#include "base/reserved_key.hpp"
#include "replica/state/device_list.hpp"

#include <algorithm>
#include <utility>

namespace weft {
namespace {

constexpr std::int64_t store_rules_again_ms = 5'000;
constexpr std::int64_t follow_lower_rules_ms = 20'000;

} // namespace

rule_keeper::rule_keeper(const engine_options& options, step_context& step, history& history,
                         local_changes& changes, const member_registration& registration,
                         const sessions& sessions)
    : options_(options), step_(step), history_(history), changes_(changes),
      registration_(registration), sessions_(sessions), given_(options.conflict_rules) {
    functions_.add(options.resolvers);
    functions_.add(given_);
}

void rule_keeper::start(rules given, former_options former) {
    former_ = former;
    const bool counts = !given.empty() || former.version == given.version();
    give(std::move(given), counts);
}

void rule_keeper::replace_given(rules given) {
    give(std::move(given), true);
    has_new_functions_ = true;
}

void rule_keeper::give(rules given, bool counts) {
    WEFT_CHECK(given.revision() == 0 || may_store());
    given_ = std::move(given);
    functions_.add(given_);
    is_stale_ = true;
    chooses_revision_ = counts && may_store() && given_.revision() == 0;
    if (!counts || !may_store() || former_.version == given_.version()) return;
    // The change replaces only the set that is stored now. So a member that was away cannot bring back rules
    // that the cluster has tried and taken back meanwhile.
    const stored_rules now = stored_rules_in(history_.state());
    const bool replaces = now.version != given_.version() &&
                          (former_.version == now.version || former_.replaces == now.rank());
    former_ = {given_.version(), (replaces ? now : stored_rules()).rank()};
    ++news_;
}

bool rule_keeper::is_unstored() const {
    return given_.revision() > stored_.revision ||
           (chooses_revision_ && stored_.revision == 0 && !given_.empty());
}

bool rule_keeper::tick() {
    if (is_unstored()) store_given();
    return follow_members() || (lower_ && follow_lower());
}

// A replica that cannot store its rules must not be the only one that reads by them.
bool rule_keeper::follow_members() {
    if (may_store() || given_.empty() || stored_.revision > 0) return false;
    auto is_stated = [this](std::uint64_t version) {
        return std::ranges::any_of(sessions_, [version](const auto& e) {
            return e.second.open && e.second.greeting.rules_version == version;
        });
    };
    const bool none = is_stated(0) || (former_.members_have_none && !is_stated(given_.version()));
    if (none == former_.members_have_none) return false;
    former_.members_have_none = none;
    ++news_;
    is_stale_ = true;
    return true;
}

void rule_keeper::hear(stored_rules told, std::uint64_t restored_ms) {
    WEFT_CHECK(options_.is_device());
    if (std::pair(restored_ms, told.rank()) <= std::pair(restored_ms_, stored_.rank())) {
        if (told.rank() != stored_.rank() && (!lower_ || lower_->set.rank() != told.rank()))
            lower_ = {std::move(told), restored_ms};
        return;
    }
    stored_ = std::move(told);
    restored_ms_ = restored_ms;
    lower_.reset();
    is_stale_ = true;
}

bool rule_keeper::follow_lower() {
    std::size_t stating = 0;
    std::size_t linked = 0;
    for (const auto& [id, s] : sessions_) {
        if (!s.open) continue;
        ++linked;
        const std::uint64_t revision = s.greeting.rules_revision;
        if (std::pair(revision, revision == 0 ? 0 : s.greeting.rules_version) == lower_->set.rank())
            ++stating;
    }
    const bool is_agreed = stating > 0 && stating == linked;
    lower_->due = is_agreed ? std::min(lower_->due, step_.now.after_ms(follow_lower_rules_ms))
                            : instant::never();
    if (step_.now < lower_->due) return false;
    stored_ = std::move(lower_->set);
    restored_ms_ = lower_->restored_ms;
    lower_.reset();
    is_stale_ = true;
    return true;
}

std::optional<rules> rule_keeper::choose() {
    if (!options_.is_device()) {
        stored_rules now = stored_rules_in(history_.state(), &rivals_);
        is_stale_ = is_stale_ || now.rank() != stored_.rank();
        stored_ = std::move(now);
    }
    if (!std::exchange(is_stale_, false)) return std::nullopt;
    unreadable_.reset();
    if (chooses_revision_) {
        const bool replaces = stored_.revision > 0 && former_.replaces == stored_.rank();
        given_ = given_.at_revision(replaces ? stored_.revision + 1 : 0);
    }
    rules chosen = former_.members_have_none && !may_store() ? rules() : given_;
    const bool is_stored = stored_.revision > 0 && stored_.revision >= given_.revision();
    if (is_stored && stored_.version == given_.version()) {
        chosen = given_.at_revision(stored_.revision);
    } else if (is_stored) {
        auto decoded = decode_rules(stored_.content, functions_);
        if (!decoded) {
            unreadable_ = decoded.error();
            return std::nullopt;
        }
        chosen = decoded->at_revision(stored_.revision);
    }
    report(chosen);
    // A start has replayed by these rules, and storing them changes nothing either.
    const bool has_new_functions = std::exchange(has_new_functions_, false);
    if (!has_new_functions && chosen.revision() == in_force().revision() &&
        chosen.version() == in_force().version())
        return std::nullopt;
    ++news_;
    return chosen;
}

void rule_keeper::report(const rules& chosen) {
    const std::string revision = "revision " + std::to_string(chosen.revision());
    if (chosen.revision() != in_force().revision() ||
        (chosen.revision() > 0 && chosen.version() != in_force().version())) {
        step_.report(severity::info, "rules.adopted",
                     chosen.revision() > 0 ? revision + " of the stored conflict rules is in force"
                                           : "the cluster has no stored conflict rules any more");
    }
    if (given_.empty() || given_.version() == chosen.version()) return;
    step_.report(
        severity::warning, "rules.overridden",
        chosen.revision() == 0
            ? "the members have no conflict rules, so those of this replica's options do not "
              "hold: it cannot store them. Run 'weft rules set FILE' at a member that may write"
            : "the conflict rules of this replica's options differ from " + revision +
                  " in the cluster, which holds. To replace it, run 'weft rules set FILE', or "
                  "raise rules_revision above that number");
}

result<rules> rule_keeper::as_next(const rules& fresh) const {
    if (options_.is_device())
        return fail(errc::forbidden, "a device cannot set conflict rules: do that at a member");
    rule_functions known = functions_;
    known.add(fresh);
    auto out = decode_rules(encode_rules(fresh), known);
    if (!out) return out;
    const std::uint64_t newest = std::max(in_force().revision(), stored_.revision);
    if (newest == UINT64_MAX) return fail(errc::over_limit, "the revision of the rules overflows");
    return out->at_revision(newest + 1);
}

result<void> rule_keeper::store_next(const rules& fresh) {
    auto next = as_next(fresh);
    if (!next) return fail(next.error());
    if (auto joined = registration_.check_joined(); !joined) return joined;
    if (auto written = write(to_stored(*next)); !written) return written;
    functions_.add(fresh);
    return {};
}

result<void> rule_keeper::write(const stored_rules& fresh) {
    for (const catalogue_write& one : writes_of(fresh, history_.state())) {
        if (auto done = changes_.write_reserved(rules_key, one); !done) return done;
    }
    return {};
}

void rule_keeper::store_given() {
    if (step_.now < due()) return;
    next_try_ = step_.now.after_ms(store_rules_again_ms);
    const rules next = given_.at_revision(std::max<std::uint64_t>(given_.revision(), 1));
    if (stored_rules_in(history_.state()).revision >= next.revision()) return;
    auto done = changes_.make(step_.wall_ms, [&] { return write(to_stored(next)); });
    if (done) {
        next_try_ = {};
    } else {
        step_.report_rate_limited(severity::warning, "rules.not_stored",
                                  "revision " + std::to_string(next.revision()),
                                  done.error().detail);
    }
}

instant rule_keeper::due() const {
    if (lower_) return lower_->due;
    if (!is_unstored()) return instant::never();
    // A replica that is alone may join a cluster later, or replace a lost member. Its rules would then
    // compete with those of the cluster.
    const bool is_empty_and_alone =
        history_.applied().empty() &&
        std::ranges::none_of(sessions_, [](const auto& e) { return e.second.caught_up; });
    if (chooses_revision_ && stored_.revision == 0 &&
        (is_empty_and_alone || !registration_.has_readers()))
        return instant::never();
    return std::max(next_try_, registration_.writes_from());
}

bool rule_keeper::overrides_given() const {
    return !given_.empty() && given_.version() != in_force().version();
}

std::vector<std::string> rule_keeper::warnings() const {
    std::vector<std::string> out;
    const std::string revision = "revision " + std::to_string(stored_.revision);
    if (unreadable_) {
        out.push_back(revision +
                      " of the stored rules cannot be read, so this replica may read "
                      "other values. Upgrade it (" +
                      unreadable_->detail + ")");
    }
    if (rivals_ > 0 && stored_.revision >= given_.revision()) {
        out.push_back(std::to_string(rivals_ + 1) +
                      " sets of rules were stored at the same time, and only " + revision +
                      " holds. Check it with 'weft rules', and set the right rules again");
    }
    if (given_.revision() > stored_.revision) {
        out.push_back(
            "revision " + std::to_string(given_.revision()) +
            " of this member's options is in force here, but is not stored in the cluster yet");
    }
    std::string names;
    for (const std::string& name : in_force().missing_functions())
        names += (names.empty() ? "'" : ", '") + name + "'";
    if (!names.empty()) {
        out.push_back("this replica lacks functions that the rules name: " + names +
                      ". Conflicts that they would decide wait here, and cannot be overwritten");
    }
    return out;
}

void rule_keeper::check_invariants() const {
    if (is_stale_ || unreadable_ || history_.reserved_changed()) return;
    WEFT_CHECK(in_force().revision() == std::max(given_.revision(), stored_.revision));
    const bool is_stored = stored_.revision > 0 && stored_.revision >= given_.revision();
    WEFT_CHECK(is_stored || former_.members_have_none || in_force().version() == given_.version());
}

} // namespace weft
