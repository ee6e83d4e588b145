#include "recovery/archive/rebuild.hpp"

#include "base/reserved_key.hpp"
#include "clock/time_text.hpp"
#include "recovery/archive/base_state.hpp"
#include "recovery/archive/void_check.hpp"

#include <algorithm>
#include <charconv>

namespace weft {
namespace {

error digest_differs(const past& built, const time_mark& stated) {
    return {errc::log_damaged,
            "the state that was rebuilt is not the one that the cluster had: digest " +
                to_string(built.digest()) + ", and a member had " + to_string(stated.digest) +
                " after the same changes, at " + time_text(stated.wall_ms)};
}

void note_joint_part(byte_view run, rebuilt_state& into) {
    if (!is_of_format_3(run)) return;
    auto header = read_run_header(run);
    if (header && header->joint)
        into.joint_parts[{header->origin, header->first}] = {*header->joint, header->oldest.ms()};
}

} // namespace

result<std::uint64_t> listed_time(archive_reader& in, std::uint64_t wall_ms) {
    if (auto branch = in.on_ended_branch(wall_ms); !branch) return fail(branch.error());
    auto ranges = in.ranges();
    if (!ranges) return fail(ranges.error());
    std::string others;
    for (const time_range& one : *ranges) {
        // Listed times are whole seconds, and the first moment may be within one.
        std::uint64_t from_ms = one.first_ms - one.first_ms % 1000;
        if (from_ms <= wall_ms && wall_ms <= one.last_ms) return std::max(wall_ms, one.first_ms);
        others += (others.empty() ? "; every moment from " : ", and from ") +
                  time_text(one.first_ms) + " to " + time_text(one.last_ms);
    }
    others +=
        others.empty()
            ? "; only the moments of backups can be restored, by their names: 'weft backups list'"
            : " can be restored, and 'latest'";
    return fail(errc::not_found, "the archive does not have " + time_text(wall_ms) + others);
}

std::optional<dot> parse_dot(std::string_view text) {
    std::size_t colon = text.find(':');
    if (colon == text.npos) return std::nullopt;
    auto id = parse_replica_id(text.substr(0, colon));
    std::uint64_t counter = 0;
    const char* end = text.data() + text.size();
    auto read = std::from_chars(text.data() + colon + 1, end, counter);
    if (!id || read.ec != std::errc() || read.ptr != end || counter == 0) return std::nullopt;
    return dot{*id, counter};
}

std::optional<version_vector> parse_vector(std::string_view text) {
    if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
    version_vector out;
    while (!text.empty()) {
        std::size_t end = std::min(text.find_first_of(", "), text.size());
        auto one = parse_dot(text.substr(0, end));
        if (!one) return std::nullopt;
        out.advance(one->replica, one->counter);
        text.remove_prefix(std::min(end + 1, text.size()));
        while (text.starts_with(' ')) text.remove_prefix(1);
    }
    if (out.empty()) return std::nullopt;
    return out;
}

error not_a_change(const std::string& text) {
    return {errc::invalid_argument,
            "'" + text +
                "' is not a valid change id; ids look like 00c0ffee00c0ffee:42, as 'weft revert "
                "--dry-run' prints them"};
}

result<moment> find_moment(archive_reader& in, const wanted_moment& wanted, std::uint64_t now_ms) {
    if (!wanted.before.empty()) {
        auto change = parse_dot(wanted.before);
        return change ? in.before(*change) : fail(not_a_change(wanted.before));
    }
    if (wanted.at == "latest") return in.latest();
    if (auto backup = in.find(wanted.at)) return archive_reader::at_backup(**backup);
    if (auto vector = parse_vector(wanted.at)) return moment{std::move(*vector), {}};
    auto time = parse_time(wanted.at, now_ms);
    if (time) {
        auto listed = listed_time(in, *time);
        return listed ? in.at_exactly(*listed) : fail(listed.error());
    }
    bool like_a_time = !wanted.at.empty() && wanted.at.front() >= '0' && wanted.at.front() <= '9';
    return fail(like_a_time ? time.error() : in.find(wanted.at).error());
}

result<rebuilt_state> rebuild(archive_reader& from, const moment& when, bool latest,
                              const key_filter& wanted, const progress_function& progress,
                              const paging& pages) {
    if (auto ended = from.for_ended_branch(when))
        return rebuild(*ended, when, latest, wanted, progress, pages);
    auto bases = bases_for(from, when.upto, latest);
    if (!bases) return fail(bases.error());
    const listed_backup* newest = bases->empty() ? nullptr : bases->front();
    if (auto one = from.check_one_branch(when.marks, newest); !one) return fail(one.error());
    key_filter built_keys; // the notes on forks say which runs are void
    if (wanted) built_keys = [&](std::string_view key) { return key == forks_key || wanted(key); };
    rebuilt_state out;
    auto start = load_bases(from, *bases, built_keys, progress, out, pages);
    if (!start) return fail(start.error());

    past built(std::move(*start), built_keys, pages);
    std::uint64_t first = built.applied().operations_beyond({});
    std::uint64_t all = when.upto.operations_beyond({}) - first;
    auto runs = [&, next = from.run_source()](dot operation) {
        if (progress) progress("operations", built.applied().operations_beyond({}) - first, all);
        auto run = next(operation);
        if (run && *run) note_joint_part((**run).view, out);
        return run;
    };
    // The marks on the way, as far as one follows another.
    std::vector<const time_mark*> marks;
    for (const time_mark& mark : when.marks) {
        if (when.upto.covers(mark.vector())) marks.push_back(&mark);
    }
    std::sort(marks.begin(), marks.end(), [](const time_mark* a, const time_mark* b) {
        return a->vector().operations_beyond({}) < b->vector().operations_beyond({});
    });
    const time_mark* last = marks.empty() ? nullptr : marks.back();
    std::uint64_t checked = 0; // changes
    version_vector checked_upto = built.applied();
    for (const time_mark* mark : marks) {
        version_vector there = mark->vector();
        if (wanted || !there.covers(built.applied()) || !last->vector().covers(there)) continue;
        if (auto went = built.go_to(there, runs); !went) return fail(went.error());
        if (built.digest() != mark->digest) return fail(digest_differs(built, *mark));
        out.compared = true;
        checked = built.changes();
        checked_upto = std::move(there);
    }
    // A run that no mark covers may be of a side of a fork that was given up.
    version_vector sure = latest ? version_vector() : when.upto;
    if (!latest && when.wall_ms != UINT64_MAX) {
        sure = {};
        for (const time_mark* mark : marks) sure.join(mark->vector());
    }
    auto went = built.go_to(sure, runs);
    if (went) went = built.go_towards(when.upto, runs);
    for (const listed_backup* base : *bases) {
        if (!went) break;
        if (bases->size() > 1) checked_upto = base->what.state->vector();
        went =
            check_valid_base(base->what.moment, built.objects(), checked_upto, from.run_source());
    }
    if (!went) return fail(went.error());
    std::erase_if(out.joint_parts,
                  [&](const auto& one) { return !built.applied().covers(one.first); });
    out.changes = built.changes();
    out.unchecked = built.changes() - checked;
    out.image = built.take_image();
    return out;
}

} // namespace weft
