#include "election/primary_record.hpp"

#include "base/limits.hpp"
#include "base/whole_characters.hpp"

#include <array>
#include <utility>

namespace weft {
namespace {

constexpr std::size_t why_bytes_max = 512;
constexpr std::array promotion_names{
    std::pair{promotion::priority, "priority"}, std::pair{promotion::lag, "lag"},
    std::pair{promotion::load, "load"}, std::pair{promotion::hand, "hand"}};

void write(byte_writer& out, const failover& what) {
    out.u64(what.token);
    out.text(what.from);
    out.text(what.to);
    out.text(whole_characters(what.why, why_bytes_max));
    out.u64(what.missed_ms);
    out.u64(what.elected_ms);
    out.u64(what.caught_up_ms);
    out.u64(static_cast<std::uint64_t>(what.missing_first.replica));
    out.u64(what.missing_first.counter);
    out.varint(what.missing);
}

failover read_failover(byte_reader& in) {
    failover out;
    out.token = in.u64();
    out.from = in.text(limits::name_bytes_max);
    out.to = in.text(limits::name_bytes_max);
    out.why = in.text(why_bytes_max);
    out.missed_ms = in.u64();
    out.elected_ms = in.u64();
    out.caught_up_ms = in.u64();
    out.missing_first.replica = replica_id{in.u64()};
    out.missing_first.counter = in.u64();
    out.missing = in.varint();
    return out;
}

} // namespace

std::string_view to_string(promotion how) {
    return promotion_names.at(static_cast<std::size_t>(how)).second;
}

std::optional<promotion> parse_promotion(std::string_view name) {
    for (auto [how, known] : promotion_names) {
        if (known == name) return how;
    }
    return std::nullopt;
}

result<void> check(const primary_settings& what) {
    constexpr std::int64_t day_ms = 86'400'000;
    auto refuse = [](const char* why) { return fail(errc::invalid_argument, why); };
    const raft_times& times = what.times;
    if (times.heartbeat_ms < 5 || times.heartbeat_ms > 10'000)
        return refuse("the heartbeat interval must be 0.005 to 10 seconds");
    if (times.silence_ms < 4 * times.heartbeat_ms || times.silence_ms > 60'000)
        return refuse("the silence timeout must be 4 heartbeats at least, and 60 seconds at most");
    if (what.stop_ms < 0 || what.stop_ms > day_ms)
        return refuse("the time for work on the primary to stop must be 0 seconds to a day");
    if (what.failback_ms > 365 * day_ms) return refuse("the failback delay must be a year at most");
    return {};
}

void write_settings(byte_writer& out, const primary_settings& what) {
    out.zigzag(what.times.heartbeat_ms);
    out.zigzag(what.times.silence_ms);
    out.u8(static_cast<std::uint8_t>(what.by));
    out.zigzag(what.failback_ms);
    out.zigzag(what.stop_ms);
    out.u8(what.stays_in_region ? 1 : 0);
}

primary_settings read_settings(byte_reader& in) {
    primary_settings out;
    out.times.heartbeat_ms = in.zigzag();
    out.times.silence_ms = in.zigzag();
    std::uint8_t by = in.u8();
    if (by >= promotion_names.size()) in.reject("unknown promotion policy");
    out.by = promotion{by};
    out.failback_ms = in.zigzag();
    out.stop_ms = in.zigzag();
    out.stays_in_region = in.u8() != 0;
    if (in.good() && !check(out)) in.reject("invalid election timeouts");
    return out;
}

std::string encode_record(const primary_record& what) {
    byte_writer out;
    out.u64(what.group);
    out.u64(what.at.term);
    out.u64(what.at.index);
    out.varint(what.wanted.size());
    for (const std::string& name : what.wanted) out.text(name);
    out.varint(what.voting.size());
    for (const std::string& name : what.voting) out.text(name);
    out.text(what.holder);
    out.text(what.region);
    out.u64(what.token);
    out.u64(what.since_ms);
    out.text(whole_characters(what.why, why_bytes_max));
    out.text(what.next);
    out.u8(what.released ? 1 : 0);
    out.u8(what.off ? 1 : 0);
    write_settings(out, what.settings);
    out.u64(static_cast<std::uint64_t>(what.runs_on_ms));
    out.varint(what.past.size());
    for (const failover& one : what.past) write(out, one);
    out.varint(what.elections);
    out.text(what.runbook);
    out.u8(what.runbook_runs ? 1 : 0);
    out.varint(what.failed.number);
    if (what.failed.number != 0) {
        out.text(what.failed.to);
        out.text(whole_characters(what.failed.why, why_bytes_max));
    }
    return std::string(as_text(out.view()));
}

result<primary_record> decode_record(std::string_view from) {
    byte_reader in(as_bytes(from));
    primary_record out;
    out.group = in.u64();
    out.at.term = in.u64();
    out.at.index = in.u64();
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.wanted.emplace_back(in.text(limits::name_bytes_max));
    for (std::size_t left = in.count(1); left > 0 && in.good(); --left)
        out.voting.emplace_back(in.text(limits::name_bytes_max));
    out.holder = in.text(limits::name_bytes_max);
    out.region = in.text(limits::name_bytes_max);
    out.token = in.u64();
    out.since_ms = in.u64();
    out.why = in.text(why_bytes_max);
    out.next = in.text(limits::name_bytes_max);
    out.released = in.u8() != 0;
    out.off = in.u8() != 0;
    out.settings = read_settings(in);
    out.runs_on_ms = static_cast<std::int64_t>(in.u64());
    for (std::size_t left = in.count(30); left > 0 && in.good(); --left)
        out.past.push_back(read_failover(in));
    out.elections = in.varint();
    out.runbook = in.text(limits::raft_content_bytes_max);
    out.runbook_runs = in.u8() != 0;
    if (in.left() > 0) out.failed.number = in.varint(); // releases up to 0.6.0 end before it
    if (out.failed.number != 0) {
        out.failed.to = in.text(limits::name_bytes_max);
        out.failed.why = in.text(why_bytes_max);
    }
    if (!in.good()) return fail(errc::bad_message, in.problem());
    return out;
}

} // namespace weft
