#include "replica/step/formats.hpp"

#include "base/limits.hpp"
#include "base/plain_text.hpp"
#include "replica/state/change_codec.hpp"
#include "replica/types/devices.hpp"

#include <algorithm>

namespace weft {
namespace {

// No member has such a name: it is too much like a sentence.
constexpr std::string_view search_prefix = "readers that dial ";

std::uint32_t level_of(const object& one) {
    return std::visit(
        [](const auto& store) {
            using kind = std::decay_t<decltype(store)>;
            std::uint32_t out = 1;
            auto see = [&](const value& content) {
                out = std::max(out, weft::level_of(content.kind()));
            };
            if constexpr (std::same_as<kind, register_store<value>>) {
                for (const auto& sibling : store) see(sibling.payload.content);
            } else if constexpr (std::same_as<kind, add_wins_store<value>>) {
                for (const auto& element : store) see(element.key);
            } else if constexpr (std::same_as<kind, remove_wins_elements>) {
                for (const auto& element : store.marks()) see(element.key);
            } else if constexpr (std::same_as<kind, map_store>) {
                out = level_in(store);
            }
            return out;
        },
        one.data());
}

} // namespace

std::uint32_t level_in(const map_store& state) {
    std::uint32_t out = 1;
    for (const auto& child : state.children()) {
        out = std::max({out, level_of(child.key.type().kind), level_of(child.value)});
        if (out >= types_level) break;
    }
    return out;
}

std::uint32_t level_of_object(const operation& op) {
    bool in_list =
        op.path.size() > 1 && std::any_of(op.path.begin() + 1, op.path.end(), is_object_name);
    return in_list ? 3 : level_of(op.type.kind);
}

std::uint32_t level_of(const operation& op) {
    return std::max(level_of(op.argument.kind()), level_of_object(op));
}

std::uint32_t level_of(std::span<const operation> all) {
    std::uint32_t out = 1;
    for (const operation& op : all) out = std::max(out, level_of(op));
    return out;
}

bool is_readable(byte_view run, std::uint32_t level) {
    if (is_of_format_3(run)) {
        auto header = read_run_header(run);
        return level >= (header && header->has_moments ? moments_level : run_format_3_level);
    }
    if (level >= types_level) return true;
    auto whole = decode_run(run);
    return !whole || level_of((*whole)->operations) <= level;
}

void member_formats::start(std::string self, std::span<const member_format> kept, bool searches) {
    self_ = std::move(self);
    (void)learn(kept);
    state_own();
    std::string readers = readers_at(self_);
    auto begun = members_.find(readers); // by a process that ended before the search did
    bool goes_on = begun != members_.end() && begun->second.level == 1;
    searches_ = searches || goes_on;
    // Others may have let it lapse meanwhile, and are to wait once more.
    if (goes_on) (void)learn(std::vector<member_format>{{readers, 1, begun->second.version + 3}});
    if (searches_) (void)meet_silent(readers);
}

std::string member_formats::readers_at(const std::string& member) {
    std::string out = std::string(search_prefix) + member;
    return out.size() <= limits::name_bytes_max ? out : std::string(search_prefix) + "a member";
}

void member_formats::end_search() {
    searches_ = false;
    (void)leave_out(readers_at(self_));
}

bool member_formats::let_searches_lapse(instant now) {
    if (now < next_lapse_ && lapses_checked_at_ == revision_) return false;
    next_lapse_ = instant::never();
    std::vector<std::string> over;
    for (auto at = members_.lower_bound(std::string(search_prefix));
         at != members_.end() && is_search(at->first); ++at) {
        auto& [name, search] = *at;
        if (search.level == uncounted || (searches_ && name == readers_at(self_))) continue;
        if (search.lapses == instant{}) search.lapses = now.after_ms(search_ms);
        if (now >= search.lapses) {
            over.push_back(name);
        } else {
            next_lapse_ = std::min(next_lapse_, search.lapses);
        }
    }
    for (const std::string& name : over) (void)leave_out(name);
    lapses_checked_at_ = revision_;
    return !over.empty();
}

bool member_formats::remove(const std::string& member) {
    bool counted = false;
    for (const std::string& older : below(uncounted)) {
        if (older == member || (older == readers_at(member) && member != self_))
            counted = leave_out(older) || counted;
    }
    return counted;
}

void member_formats::know(replica_id id, const incarnation& who) {
    if (is_device_name(who.member)) return; // it is no member, and reads what it is given
    if (who.member.empty() || !names_.emplace(id, who.member).second) return;
    too_old_checked_at_ = 0;
    lowest_level_.reset();
    knowledge& member = members_[who.member];
    member.wrote = true;
    member.newest += replaced_.contains(id) ? 0 : 1;
    if (who.predecessor == replica_id{} || !replaced_.insert(who.predecessor).second) return;
    auto before = names_.find(who.predecessor);
    if (before != names_.end()) --members_[before->second].newest;
}

// Others may have an older statement about this replica. A statement that it is uncounted may be about the
// release that ran here before, so it is corrected once. If the data is of a higher level than this release
// reads, members of a later release repeat the statement, and then it stays.
void member_formats::state_own() {
    knowledge& own = members_[self_];
    if (own.version > 0 && own.level == format_level) return;
    if (own.level == uncounted && std::exchange(own_level_corrected_, true)) return;
    take(own, format_level, own.version + 1);
}

void member_formats::take(knowledge& member, std::uint32_t level, std::uint64_t version) {
    member.level = level;
    member.version = version;
    member.revision = ++revision_;
    member.lapses = {};
    member.passed_over = false;
    lowest_level_.reset();
}

bool member_formats::learn(std::span<const member_format> stated) {
    if (of_area_) return false;
    std::uint64_t before = revision_;
    for (const member_format& statement : stated) {
        auto found = members_.find(statement.member);
        if (found == members_.end()) {
            if (members_.size() >= limits::vector_entries_max) continue;
            found = members_.emplace(statement.member, knowledge{}).first;
        }
        knowledge& here = found->second;
        bool newer = statement.version > here.version ||
                     (statement.version == here.version && statement.level < here.level);
        if (newer) take(here, statement.level, statement.version);
    }
    if (revision_ == before) return false;
    state_own();
    return true;
}

bool member_formats::meet_silent(const std::string& member) {
    auto found = members_.find(member);
    std::uint64_t version = found == members_.end() ? 0 : found->second.version;
    bool known = version > 0 && (found->second.level == 1 || found->second.level == uncounted);
    if (known) return false;
    return learn(std::vector<member_format>{{member, 1, version + 1}});
}

bool member_formats::leave_out(const std::string& member) {
    auto found = members_.find(member);
    std::uint64_t version = found == members_.end() ? 0 : found->second.version;
    if (version > 0 && found->second.level == uncounted) return false;
    // A replica that meets that member meanwhile states its level with version + 1. At equal versions the
    // lower level wins, so this takes version + 2.
    return learn(std::vector<member_format>{{member, uncounted, version + 2}});
}

std::uint32_t member_formats::held_level(const keyspace& state) {
    if (std::exchange(knows_held_, true)) return held_;
    held_ = 1;
    for (key_cursor at(state); at && held_ < types_level; ++at)
        held_ = std::max({held_, level_of(at->key.type().kind), level_of(at->value)});
    return held_;
}

void member_formats::hold(std::span<const operation> applied) {
    if (!knows_held_ || held_ >= types_level) return;
    std::uint32_t before = std::exchange(held_, std::max(held_, level_of(applied)));
    if (held_ > before) too_old_checked_at_ = 0;
}

bool member_formats::leave_out_too_old(const keyspace& state, bool holds_level_4) {
    if (std::exchange(held_level_4_, holds_level_4) != holds_level_4) too_old_checked_at_ = 0;
    if (std::exchange(too_old_checked_at_, revision_) == revision_) return false;
    if (!holds_level_4 && unable_to_read(types_level).empty()) return false;
    bool news = false;
    for (const std::string& name :
         unable_to_read(holds_level_4 ? run_format_3_level : held_level(state))) {
        knowledge& member = members_.at(name);
        member.passed_over = member.version == 0;
        lowest_level_.reset();
        if (!member.passed_over) news = leave_out(name) || news;
    }
    too_old_checked_at_ = revision_;
    return news;
}

bool member_formats::is_search(std::string_view name) { return name.starts_with(search_prefix); }

std::vector<std::string> member_formats::unable_to_read(std::uint32_t level) const {
    std::vector<std::string> out = below(level);
    if (!of_area_)
        std::erase_if(out, [this](const auto& name) { return members_.at(name).passed_over; });
    return out;
}

std::vector<std::string> member_formats::below(std::uint32_t level) const {
    std::vector<std::string> out;
    if (of_area_) return level > areas_level ? older_holders_ : out;
    for (const auto& [name, member] : members_) {
        bool renamed = member.wrote && member.newest == 0;
        if (member.level < level && !renamed && name != self_) out.push_back(name);
    }
    return out;
}

bool member_formats::all_read(std::uint32_t level) {
    if (of_area_) return unable_to_read(level).empty();
    if (!lowest_level_) {
        lowest_level_ = uncounted;
        for (const std::string& name : unable_to_read(uncounted))
            lowest_level_ = std::min(*lowest_level_, members_.at(name).level);
    }
    return *lowest_level_ >= level;
}

std::vector<std::string> member_formats::known_below(std::uint32_t level) const {
    std::vector<std::string> out = unable_to_read(level);
    if (!of_area_)
        std::erase_if(out, [this](const auto& name) { return members_.at(name).version == 0; });
    return out;
}

std::vector<std::string> member_formats::counted() const {
    std::vector<std::string> out = below(uncounted);
    std::erase_if(out, is_search);
    return out;
}

result<void> member_formats::check_readable(std::uint32_t level, std::string_view what) const {
    std::vector<std::string> unable = unable_to_read(level);
    if (unable.empty()) return {};
    if (std::all_of(unable.begin(), unable.end(), is_search)) {
        return fail(errc::outdated,
                    std::string(what) + " is not written in the first " +
                        std::to_string(search_ms / 1000) +
                        " s after the upgrade of a member, for " + unable.front() +
                        " may be of an older release and come back: try again then");
    }
    std::erase_if(unable, is_search);
    std::string names;
    for (const std::string& name : unable) add_quoted(names, name);
    bool is_guess = !of_area_ && members_.at(unable.front()).version == 0;
    return fail(errc::incompatible,
                std::string(what) + " cannot be read by " + names + ", of an older release" +
                    (is_guess ? ". After a restore, every member counts as older until one of them "
                                "has linked again: wait for that. Otherwise"
                              : ":") +
                    " upgrade it. If it is gone for good, 'weft member remove \"" + unable.front() +
                    "\"' takes it out");
}

std::vector<member_format> member_formats::stated(std::uint64_t since) const {
    std::vector<member_format> out;
    for (const auto& [name, member] : members_) {
        if (member.version > 0 && member.revision > since)
            out.push_back({name, member.level, member.version});
    }
    return out;
}

std::vector<member_format> member_formats::stated_in_hello() const {
    std::vector<member_format> out = stated();
    for (member_format& one : out) {
        if (one.member == self_ && one.level == uncounted) one = {self_, format_level, 1};
    }
    return out;
}

} // namespace weft
