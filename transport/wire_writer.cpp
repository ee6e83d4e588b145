#include "base/check.hpp"
#include "base/codec.hpp"
#include "base/limits.hpp"
#include "transport/kj_clang.hpp" // NOLINT(misc-include-cleaner): for the headers below
#include "transport/message.hpp"
#include "transport/wire.capnp.h"
#include "transport/words.hpp"

#include <capnp/message.h>

#include <algorithm>
#include <span>

// Messages as bytes; wire.cpp reads them.
namespace weft {
namespace {

// Enough for the fixed parts of any message. More would cost time to zero, and memory while a frame waits in
// a queue.
constexpr std::size_t fixed_words = 32;

std::size_t variable_words(const std::vector<member_format>& formats) {
    std::size_t words = 1; // the list's tag
    for (const member_format& f : formats) words += 3 + words_for(f.member.size() + 1);
    return words;
}
std::size_t variable_words(const hello_message& m) {
    return m.rights.size() + m.claims.size() + 3 * m.applied.size() + 2 * m.floor.size() +
           words_for(m.cluster.size() + 1) + words_for(m.name.size() + 1) +
           words_for(m.url.size() + 1) + words_for(m.region.size() + 1) +
           words_for(m.token.size() + 1) + variable_words(m.formats);
}
std::size_t variable_words(const interest_message& m) {
    return m.except.size() + 2 * m.applied.size();
}
std::size_t variable_words(const runs_message& m) {
    std::size_t words = 0;
    for (const shared_bytes& run : m.runs) words += 1 + words_for(run.view.size());
    return words;
}
std::size_t variable_words(const ack_message& m) {
    return 2 * (m.applied.size() + m.durable.size());
}
std::size_t variable_words(const address_message& m) {
    return words_for(m.listens.size() + 1) + words_for(m.reached.size() + 1) +
           words_for(std::min(m.failed.size(), notice_bytes_max) + 1);
}
std::size_t variable_words(const heartbeat_message& m) {
    std::size_t words = 2 * m.applied.size() + variable_words(m.formats);
    for (const clock_ahead& one : m.clocks.ahead) words += 3 + words_for(one.member.size() + 1);
    return words;
}
std::size_t
variable_words(const notice_message& m) { // its code is a text, too, of one or two words
    return 4 + words_for(std::min(m.detail.size(), notice_bytes_max) + 1);
}
std::size_t variable_words(const digests_message& m) {
    std::size_t words = 0;
    for (const range_digest& r : m.ranges) {
        words += 4 + words_for(r.first.size() + 1) + words_for(r.end.size() + 1);
    }
    return words;
}
std::size_t variable_words(const check_message& m) {
    if (const auto* begin = std::get_if<check_begin>(&m.step)) return 2 * begin->applied.size();
    if (const auto* answer = std::get_if<check_answer>(&m.step)) return 2 * answer->applied.size();
    const auto* why = std::get_if<error>(&m.step);
    return why == nullptr ? 0 : 4 + words_for(std::min(why->detail.size(), notice_bytes_max) + 1);
}
std::size_t variable_words(const state_request&) { return 0; }
std::size_t variable_words(const state_chunk& m) { return words_for(m.data.view.size()); }
std::size_t variable_words(const presence_message& m) { return words_for(m.records.view.size()); }
std::size_t variable_words(const difference_message& m) { return words_for(m.data.view.size()); }
std::size_t variable_words(const detour_message& m) { return words_for(m.content.view.size()); }
std::size_t variable_words(const link_map_message& m) { return words_for(m.content.view.size()); }
std::size_t variable_words(const preface_message&) { return 0; }
std::size_t variable_words(const fork_message& m) {
    std::size_t words = 4 + 2 * (m.verdicts.size() + m.stamps.size() + m.archived.size()) +
                        3 * m.points.size() + words_for(m.findings.size());
    for (const std::string& name : m.writers) words += 1 + words_for(name.size() + 1);
    return words;
}
std::size_t variable_words(const relay_message& m) {
    std::size_t words = 1 + m.awaited.size();
    for (const auto& one : m.confirmed) words += 3 + words_for(one.member.size() + 1);
    return words;
}
std::size_t variable_words(const removals_message& m) {
    std::size_t words = 1;
    for (const removal& one : m.all)
        words += 6 + words_for(one.member.size() + 1) + 2 * one.known.size();
    return words;
}
std::size_t variable_words(const raft_message& m) {
    return words_for(m.entry.size()) + m.successors.size();
}
std::size_t variable_words(const unknown_message&) { return 0; }

// Builds a message of one segment in place, behind its segment table, so that runs are copied once.
class body_builder final : public capnp::MessageBuilder {
public:
    explicit body_builder(std::size_t words) : body_((1 + words) * word_bytes) {}

    kj::ArrayPtr<capnp::word> allocateSegment(capnp::uint minimum) override {
        std::size_t words = body_.size() / word_bytes - 1;
        WEFT_CHECK(!given_ && minimum <= words);
        given_ = true;
        return {reinterpret_cast<capnp::word*>(body_.data() + word_bytes), words};
    }

    bytes take() {
        std::size_t words = getSegmentsForOutput()[0].size();
        // The segment table: bytes 0 to 3 stay 0 for one segment, then its words.
        store_u32(body_.data() + 4, static_cast<std::uint32_t>(words));
        body_.resize((1 + words) * word_bytes);
        return std::move(body_);
    }

private:
    bytes body_;
    bool given_ = false;
};

template <class Number>
auto raw(Number id) {
    return static_cast<std::uint64_t>(id);
}

capnp::Text::Reader text_of(const std::string& text) { return {text.c_str(), text.size()}; }

template <class List>
void write_entries(List to, std::span<const version_vector::entry> from) {
    for (capnp::uint i = 0; i < to.size(); ++i) {
        to[i].setReplica(raw(from[i].replica));
        to[i].setCounter(from[i].counter);
    }
}

capnp::uint count(std::size_t size) {
    WEFT_CHECK(size <= limits::vector_entries_max);
    return static_cast<capnp::uint>(size);
}

void write(capnp::List<wire::MemberFormat>::Builder to, const std::vector<member_format>& from) {
    for (capnp::uint i = 0; i < to.size(); ++i) {
        to[i].setMember(text_of(from[i].member));
        to[i].setLevel(from[i].level);
        to[i].setVersion(from[i].version);
    }
}

void write_ids(capnp::List<std::uint64_t>::Builder to, const std::vector<replica_id>& ids) {
    for (capnp::uint i = 0; i < to.size(); ++i) to.set(i, raw(ids[i]));
}

void write(wire::Message::Builder out, const hello_message& m) {
    auto to = out.initHello();
    to.setProtocolMin(m.protocol_min);
    to.setProtocolMax(m.protocol_max);
    to.setCluster(text_of(m.cluster));
    to.setId(raw(m.id));
    to.setName(text_of(m.name));
    to.setProcessNonce(m.process_nonce);
    auto applied = to.initApplied(count(m.applied.size()));
    for (capnp::uint i = 0; i < applied.size(); ++i) {
        applied[i].setOrigin(raw(m.applied[i].origin));
        applied[i].setCounter(m.applied[i].counter);
        applied[i].setLast(raw(m.applied[i].last));
    }
    to.setCodecs(m.codecs);
    to.setFeatures(m.features);
    to.setClock(m.clock.raw);
    write_entries(to.initFloor(count(m.floor.size())), m.floor.entries());
    to.setRulesVersion(m.rules_version);
    to.setRulesRevision(m.rules_revision);
    if (!m.formats.empty()) write(to.initFormats(count(m.formats.size())), m.formats);
    write_ids(to.initRights(count(m.rights.size())), m.rights);
    write_ids(to.initClaims(count(m.claims.size())), m.claims);
    to.setClusterId(m.cluster_id);
    to.setJoins(m.joins);
    to.setNamed(m.named);
    if (!m.url.empty()) to.setUrl(text_of(m.url));
    if (!m.region.empty()) to.setRegion(text_of(m.region));
    to.setObserver(m.observer);
    to.setKeepAliveMs(m.keep_alive_ms);
    if (!m.token.empty()) to.setToken(text_of(m.token));
}

void write(wire::Message::Builder out, const interest_message& m) {
    auto to = out.initInterest();
    to.setOnlyOwn(m.only_own);
    write_ids(to.initExcept(count(m.except.size())), m.except);
    write_entries(to.initApplied(count(m.applied.size())), m.applied.entries());
    to.setResend(m.resend);
}

capnp::Data::Reader data_of(const shared_bytes& run) {
    return {reinterpret_cast<const capnp::byte*>(run.view.data()), run.view.size()};
}

void write(wire::Message::Builder out, const runs_message& m) {
    if (m.runs.size() == 1) {
        out.setRun(data_of(m.runs.front()));
        return;
    }
    auto runs = out.initRuns(count(m.runs.size()));
    for (capnp::uint i = 0; i < runs.size(); ++i) runs.set(i, data_of(m.runs[i]));
}

void write(wire::Message::Builder out, const ack_message& m) {
    auto to = out.initAck();
    write_entries(to.initApplied(count(m.applied.size())), m.applied);
    write_entries(to.initDurable(count(m.durable.size())), m.durable);
    to.setTakenBytes(m.taken_bytes);
    to.setWaiting(m.waiting);
}

void write(wire::Message::Builder out, const relay_message& m) {
    auto to = out.initRelay();
    write_ids(to.initAwaited(count(m.awaited.size())), m.awaited);
    auto confirmed = to.initConfirmed(count(m.confirmed.size()));
    for (capnp::uint i = 0; i < confirmed.size(); ++i) {
        confirmed[i].setMember(text_of(m.confirmed[i].member));
        confirmed[i].setOrigin(raw(m.confirmed[i].origin));
        confirmed[i].setCounter(m.confirmed[i].counter);
    }
}

void write(wire::Message::Builder out, const removals_message& m) {
    auto all = out.initRemovals().initAll(count(m.all.size()));
    for (capnp::uint i = 0; i < all.size(); ++i) {
        all[i].setMember(text_of(m.all[i].member));
        auto by = all[i].initBy();
        by.setReplica(raw(m.all[i].by.replica));
        by.setCounter(m.all[i].by.counter);
        write_entries(all[i].initKnown(count(m.all[i].known.size())), m.all[i].known.entries());
    }
}

void write(wire::Message::Builder out, const address_message& m) {
    auto to = out.initAddress();
    to.setListens(text_of(m.listens));
    to.setReached(text_of(m.reached));
    to.setFailed(text_of(presentable(m.failed, notice_bytes_max)));
}

void write(wire::Message::Builder out, const heartbeat_message& m) {
    auto to = out.initHeartbeat();
    to.setPing(m.ping);
    to.setPong(m.pong);
    to.setClock(m.clocks.newest.raw);
    to.setWallMs(m.clocks.wall_ms);
    to.setAgreedMs(m.clocks.agreed_ms);
    to.setClocks(m.clocks.clocks);
    write_entries(to.initApplied(count(m.applied.size())), m.applied.entries());
    to.setAppliedHash(m.applied_hash);
    to.setDigestLow(m.digest[0]);
    to.setDigestHigh(m.digest[1]);
    if (!m.formats.empty()) write(to.initFormats(count(m.formats.size())), m.formats);
    if (m.clocks.ahead.empty()) return;
    auto ahead = to.initAhead(count(m.clocks.ahead.size()));
    for (capnp::uint i = 0; i < ahead.size(); ++i) {
        ahead[i].setMember(text_of(m.clocks.ahead[i].member));
        ahead[i].setAheadMs(m.clocks.ahead[i].ahead_ms);
        ahead[i].setAgeMs(m.clocks.ahead[i].age_ms);
    }
}

void write(wire::Message::Builder out, const notice_message& m) {
    auto to = out.initNotice();
    to.setCode(text_of(std::string(to_string(m.code))));
    to.setDetail(text_of(presentable(m.detail, notice_bytes_max)));
    to.setFatal(m.fatal);
}

void write(wire::Message::Builder out, const digests_message& m) {
    auto to = out.initDigests();
    to.setAppliedHash(m.applied_hash);
    WEFT_CHECK(m.ranges.size() <= limits::digest_ranges_max);
    auto ranges = to.initRanges(static_cast<capnp::uint>(m.ranges.size()));
    for (capnp::uint i = 0; i < ranges.size(); ++i) {
        ranges[i].setFirst(text_of(m.ranges[i].first));
        ranges[i].setEnd(text_of(m.ranges[i].end));
        ranges[i].setDigestLow(m.ranges[i].digest[0]);
        ranges[i].setDigestHigh(m.ranges[i].digest[1]);
    }
    to.setFound(m.found);
}

void write(wire::Check::Builder to, const check_begin& m) {
    write_entries(to.initBegin(count(m.applied.size())), m.applied.entries());
}

void write(wire::Check::Builder to, const check_answer& m) {
    write_entries(to.initAnswer(count(m.applied.size())), m.applied.entries());
}

void write(wire::Check::Builder to, const check_digest& m) {
    auto digest = to.initDigest();
    digest.setAppliedHash(m.applied_hash);
    digest.setCountedLow(m.counted[0]);
    digest.setCountedHigh(m.counted[1]);
    digest.setKeptLow(m.kept[0]);
    digest.setKeptHigh(m.kept[1]);
}

void write(wire::Check::Builder to, const error& why) {
    auto ended = to.initEnded();
    ended.setCode(text_of(std::string(to_string(why.code))));
    ended.setDetail(text_of(presentable(why.detail, notice_bytes_max)));
}

void write(wire::Message::Builder out, const check_message& m) {
    auto to = out.initCheck();
    to.setNumber(m.number);
    std::visit([&](const auto& step) { write(to, step); }, m.step);
}

void write(wire::Snapshot::Builder to, const snapshot_ref& name) {
    to.setAt(raw(name.at));
    to.setSize(name.size);
}

void write(wire::Message::Builder out, const state_request& m) {
    auto to = out.initStateRequest();
    write(to.initSnapshot(), m.snapshot);
    to.setFrom(m.from);
    to.setUntil(m.until);
}

void write(wire::Message::Builder out, const state_chunk& m) {
    auto to = out.initStateChunk();
    write(to.initSnapshot(), m.snapshot);
    to.setOffset(m.offset);
    to.setData(data_of(m.data));
}

void write(wire::Message::Builder out, const presence_message& m) {
    auto to = out.initPresence();
    if (!m.records.view.empty()) to.setRecords(data_of(m.records));
    to.setSent(m.sent);
    to.setTaken(m.taken);
}

void write(wire::Message::Builder out, const difference_message& m) {
    auto to = out.initDifference();
    to.setWhat(static_cast<std::uint8_t>(m.what));
    to.setNumber(m.number);
    to.setRound(m.round);
    to.setOffset(m.offset);
    to.setSize(m.size);
    if (!m.data.view.empty()) to.setData(data_of(m.data));
}

void write(wire::Message::Builder out, const link_map_message& m) {
    out.setLinkMap(data_of(m.content));
}

void write(wire::Message::Builder out, const detour_message& m) {
    out.setDetour(data_of(m.content));
}

void write(wire::Message::Builder out, const preface_message& m) {
    auto to = out.initPreface();
    to.setFormats(m.formats);
    to.setApplied(m.applied);
}

void write(wire::Message::Builder out, const fork_message& m) {
    auto to = out.initFork();
    to.setKnowsAllHolders(m.knows_all_holders);
    to.setArchiveUnknown(m.archive_unknown);
    if (!m.archived.empty())
        write_entries(to.initArchived(count(m.archived.size())), m.archived.entries());
    if (!m.writers.empty()) {
        auto writers = to.initWriters(count(m.writers.size()));
        for (capnp::uint i = 0; i < writers.size(); ++i) writers.set(i, text_of(m.writers[i]));
    }
    to.setNumber(m.number);
    to.setWhat(static_cast<std::uint8_t>(m.what));
    write_entries(to.initVerdicts(count(m.verdicts.size())), m.verdicts.entries());
    write_entries(to.initStamps(count(m.stamps.size())), m.stamps.entries());
    auto points = to.initPoints(count(m.points.size()));
    for (capnp::uint i = 0; i < points.size(); ++i) {
        points[i].setOrigin(raw(m.points[i].origin));
        points[i].setCounter(m.points[i].counter);
        points[i].setLast(static_cast<std::uint64_t>(m.points[i].last));
    }
    auto findings = to.initFindings(count(m.findings.size()));
    for (std::size_t i = 0; i < m.findings.size(); ++i)
        findings[i] = static_cast<capnp::byte>(m.findings[i]);
}

void write(wire::Message::Builder out, const raft_message& m) {
    auto to = out.initRaft();
    to.setWhat(static_cast<std::uint8_t>(m.what));
    to.setAnswer(m.answer);
    to.setGranted(m.granted);
    to.setHandedOver(m.handed_over);
    to.setGroup(m.group);
    to.setFrom(raw(m.from));
    to.setTo(raw(m.to));
    to.setTerm(m.term);
    to.setNewestTerm(m.newest.term);
    to.setNewestIndex(m.newest.index);
    to.setCommitted(m.committed);
    to.setPing(m.ping);
    to.setEntry({reinterpret_cast<const capnp::byte*>(m.entry.data()), m.entry.size()});
    auto successors = to.initSuccessors(count(m.successors.size()));
    for (capnp::uint i = 0; i < successors.size(); ++i) successors.set(i, raw(m.successors[i]));
    to.setOperationReplica(raw(m.operation.replica));
    to.setOperationCounter(m.operation.counter);
    to.setLoad(m.load);
    to.setFitness(static_cast<std::uint8_t>(m.fitness));
}

void write(wire::Message::Builder out, const unknown_message& m) {
    out.setUnimplemented(m.discriminant);
}

bytes behind_mark(std::byte mark, byte_view content) {
    bytes out;
    out.reserve(1 + content.size());
    out.push_back(mark);
    out.insert(out.end(), content.begin(), content.end());
    return out;
}

} // namespace

bytes encode_message(const message& what) {
    const auto* runs = std::get_if<runs_message>(&what);
    if (runs != nullptr && runs->bare && runs->runs.size() == 1)
        return behind_mark(bare_run_mark, runs->runs.front().view);
    return std::visit(
        []<class Message>(const Message& m) {
            if constexpr (std::same_as<Message, area_message>) {
                return behind_mark(area_mark, m.content.view);
            } else {
                body_builder builder(fixed_words + variable_words(m));
                write(builder.initRoot<wire::Message>(), m);
                return builder.take();
            }
        },
        what);
}

} // namespace weft
